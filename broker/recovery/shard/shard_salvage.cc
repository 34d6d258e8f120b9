// See shard_salvage.h.
#include "broker/recovery/shard/shard_salvage.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/disks/salvage.h"
#include "broker/replicas/replicas.h"
#include "wal/log/segment/names.h"
#include "wal/log/segment/side_by_side.h"

namespace kronika::broker {
namespace {

constexpr Duration kFlushPatience = std::chrono::seconds(10);

// Empty: it is not known, or another group has it.
std::string FolderOfFenced(GroupId group, const Fences& fences, FolderOwners& owners,
                           const metadata::Image& first) {
  if (const auto offline = fences.offline().find(group); offline != fences.offline().end())
    return offline->second.folder;
  const metadata::PartitionRef place = first.FindGroup(group);
  if (!place) return "";
  std::string folder =
      wal::PartitionDirectory(place.topic->FolderPrefix(), place.partition->number);
  owners.Reserve(folder, group);
  return owners.Owns(group, folder) ? folder : "";
}

// A log keeps its newest records in memory and in the journal for minutes. A disk that fails or
// has no room must not stop the recovery, so the wait is limited.
void FlushReplacedReplicas(Replicas& replicas, const metadata::Image& first,
                           std::vector<wal::Step>& steps) {
  std::vector<wal::Step> flushes;
  for (auto at = replicas.WalkFrom({}); at; at = replicas.WalkFrom({at->group.value + 1})) {
    ReplicaLog& log = replicas.FindGroup(at->group)->log();
    if (log.local() == nullptr || log.AllInSegments() || log.group() == nullptr ||
        !WasUnplaced(at->group, log.group()->self(), first))
      continue;
    flushes.emplace_back([local = log.local()](Callback<void> next) {
      local->WhenPendingBelow(0, std::move(next));
    });
  }
  if (flushes.empty()) return;
  steps.emplace_back([&replicas, flushes = std::move(flushes)](Callback<void> next) mutable {
    const auto end = [waiting = std::make_shared<Callback<void>>(std::move(next))] {
      if (*waiting) std::exchange(*waiting, nullptr)({});
    };
    replicas.scope().RunAfter(kFlushPatience, end);
    wal::RunSideBySide(std::move(flushes), [end](const Status&) { end(); });
  });
}

}  // namespace

void SalvageReplicas(Replicas& replicas, const ShardStorage& storage, const metadata::Image& first,
                     Callback<void> done) {
  const ShardDirs* dirs = replicas.dirs();
  std::vector<wal::Step> steps;
  FlushReplacedReplicas(replicas, first, steps);
  KvBatch records;
  for (const auto& [group, fenced] : replicas.fenced()) {
    const bool is_open = replicas.FindGroup(group) != nullptr;
    if (is_open || !WasUnplaced(group, {storage.broker, fenced.incarnation}, first)) continue;
    std::string folder = FolderOfFenced(group, replicas.fences(), storage.folders, first);
    if (folder.empty()) continue;
    const DataDirId dir = dirs != nullptr ? dirs->placements().Find(folder).dir : kFirstDataDir;
    Files* files = dirs != nullptr ? dirs->files().dirs()[dir] : &storage.files;
    Salvage salvage = Salvage::Of(std::move(folder), group, first.generation);
    storage.log.Info("{}: the recovery cannot use this fenced replica; keeping its files as {}",
                     salvage.folder, salvage.name);
    if (files == nullptr) {
      PutPlacement(salvage.RecordKey(), {.dir = dir, .wanted = dir}, records);
      continue;
    }
    steps.emplace_back([files, salvage = std::move(salvage)](Callback<void> next) {
      MoveAside(*files, salvage, std::move(next));
    });
  }
  if (!records.empty()) {
    steps.emplace_back([&kv = storage.kv, batch = std::move(records)](Callback<void> next) mutable {
      kv.Apply(std::move(batch), Durability::kSynced, std::move(next));
    });
  }
  if (steps.empty()) return done({});
  wal::RunSideBySide(std::move(steps), std::move(done));
}

}  // namespace kronika::broker
