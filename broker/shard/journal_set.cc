// See journal_set.h.
#include "broker/shard/journal_set.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "broker/model/store_keys.h"
#include "wal/journal/journal_files.h"
#include "wal/log/segment/in_order.h"

namespace kronika::broker {
namespace {

// Empty for the journal that a directory without shards has always had.
std::string SuffixOfJournal(const JournalSet& set, ShardId shard) {
  return set.number == 0 && shard == kMainShard ? "" : fmt::format("/{}-{}", set.number, shard);
}

}  // namespace

Result<JournalSet> JournalSet::Load(const Kv& kv) {
  KRONIKA_ASSIGN(const auto value, kv.Get(kJournalSetKey));
  JournalSet out;
  if (!value) return out;
  LeReader in(AsBytes(*value));
  out.number = in.Int<std::uint32_t>();
  out.shards = in.Int<std::uint32_t>();
  if (in.ok() && in.left() == 0 && raft::IsShardCount(out.shards)) return out;
  return Fail(ErrorCode::kCorruption, "the record of the shards' journals is malformed", "store");
}

void JournalSet::Replace(const JournalSet& old, KvBatch& batch) const {
  for (ShardId shard = old.number == number ? size() : 0; shard < old.size(); ++shard)
    batch.Delete(old.CheckpointKey(shard));
  if (*this == JournalSet()) return batch.Delete(std::string(kJournalSetKey));
  batch.Put(std::string(kJournalSetKey), LeWriter().Int(number).Int(shards).Take());
}

wal::JournalOptions JournalSet::OptionsOf(ShardId shard, wal::JournalOptions whole) const {
  whole.folder += SuffixOfJournal(*this, shard);
  // So that no journal takes the files of another.
  whole.directory_id ^= (std::uint64_t{number} << 8) | shard;
  whole.replay_memory_bytes /= size();
  whole.checkpoint_entries /= size();
  return whole;
}

std::string JournalSet::CheckpointKey(ShardId shard) const {
  return std::string(kCheckpointKey) + SuffixOfJournal(*this, shard);
}

void RemoveOtherJournals(Files& files, const std::string& folder, const JournalSet& set,
                         Done<void> done) {
  auto remove = [&files, folder, set,
                 done = std::move(done)](const Result<std::vector<DirEntry>>& entries) mutable {
    if (!entries && entries.error().code == ErrorCode::kNotFound) return done({});
    if (!entries) return done(std::unexpected(entries.error()));
    std::vector<wal::Step> steps;
    for (const DirEntry& entry : *entries) {
      std::string path = folder + "/" + entry.name;
      if (!entry.is_directory) {
        const bool is_journal =
            wal::ParseJournalFileName(entry.name) || wal::IsFillingName(entry.name);
        if (!is_journal || set.number == 0) continue;
        steps.emplace_back(
            [&files, path](Done<void> next) { files.Remove(path, std::move(next)); });
      } else if (const auto id = wal::ParseJournalFolderName(entry.name)) {
        if (id->set == set.number && id->shard <= set.shards) continue;
        // No change of the count has left this one; it may be an operator's, named by a date.
        if (id->set > set.number + 1 || id->shard > raft::kSlots) continue;
        steps.emplace_back(
            [&files, path](Done<void> next) { files.RemoveAll(path, std::move(next)); });
      }
    }
    if (steps.empty()) return done({});
    steps.emplace_back(
        [&files, folder](Done<void> next) { files.SyncDir(folder, std::move(next)); });
    wal::InOrder::Run(std::move(steps), std::move(done));
  };
  files.List(folder, std::move(remove));
}

}  // namespace kronika::broker
