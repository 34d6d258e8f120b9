// See leftovers.h.
#include "broker/replicas/lifecycle/leftovers.h"

#include "broker/partition/machine/replica_machine.h"
#include "wal/log/segment/directory.h"
#include "wal/log/segment/side_by_side.h"

namespace kronika::broker {

Status ForgetLeftoverInstalls(const ReplicasHere& here, const StoredOwners& owners, Kv& kv) {
  std::set<std::string> named;
  for (const auto& [id, replica] : here.replicas)
    named.merge(replica->snapshots().staged()->keys());
  return ForgetUnnamed(kv, named, [&](GroupId group) {
    return here.fences.contains(group) || owners.CleanerOf(group) != here.groups.options().shard;
  });
}

void ForgetLeftoverStates(const ReplicasHere& here, const Recovery& recovery, StoredStates& states,
                          Kv& kv) {
  std::set<std::string> known;
  for (const auto& [id, manifest] : recovery.awaits_files)
    known.insert(StateKeyPrefix(id, manifest.incarnation));
  for (const auto& [id, replica] : here.replicas) {
    if (const auto* group = here.groups.Find(id))
      known.insert(StateKeyPrefix(id, group->self().incarnation));
  }
  for (const auto& [id, files] : here.fences.offline())
    known.insert(StateKeyPrefix(id, here.fences.all().at(id).incarnation));
  KvBatch batch;
  std::erase_if(states, [&](const auto& state) {
    if (known.contains(state.first)) return false;
    for (const auto& [key, value] : state.second) batch.Delete(state.first + key);
    return true;
  });
  if (!batch.empty()) kv.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

void RemoveLeftoverFolders(const ReplicasHere& here,
                           const std::shared_ptr<const StoredOwners>& owners, Files& files,
                           const RoutedFiles* routed, Callback<std::set<std::string>> done) {
  const auto groups = std::make_shared<std::set<GroupId>>();
  for (const auto& [id, replica] : here.replicas) groups->insert(id);
  for (const auto& [id, fenced] : here.fences.all()) groups->insert(id);
  const ShardId shard = here.groups.options().shard;
  const auto stay = std::make_shared<std::set<std::string>>();
  const auto dirs = routed != nullptr ? routed->dirs() : std::vector{&files};
  std::vector<wal::Step> steps;
  for (DataDirId dir = 0; dir < dirs.size(); ++dir) {
    if (dirs[dir] == nullptr) continue;
    const auto is_stale = [=](GroupId group) {
      if (owners->CleanerOf(group) != shard) return false;
      return !groups->contains(group) ||
             (routed != nullptr && routed->DirOf(group).value_or(dir) != dir);
    };
    steps.emplace_back([=, in_dir = dirs[dir]](Done<void> next) {
      wal::RemoveLeftovers(*in_dir, {is_stale, shard == kMainShard},
                           [stay, next = std::move(next)](auto folders) mutable {
                             if (folders) stay->merge(*folders);
                             next(folders ? Status() : std::unexpected(folders.error()));
                           });
    });
  }
  wal::RunSideBySide(std::move(steps),
                     [stay, done = std::move(done)](const Status& removed) mutable {
                       if (!removed) return done(std::unexpected(removed.error()));
                       done(std::move(*stay));
                     });
}

}  // namespace kronika::broker
