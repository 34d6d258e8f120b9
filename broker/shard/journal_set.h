// JournalSet: how many shards a data directory has, and where their journals are. A change of the
// count writes a whole new set (count_change.h), and one key of the store names the set in use.
//
//   set 0, shard 0    journal/        checkpoint
//   any other         journal/2-3/    checkpoint/2-3     (set 2, shard 3)
//
// Source: docs/internals/formats.md, "Journal sets".
#pragma once

#include <cstdint>
#include <string>

#include "base/disk/kv.h"
#include "broker/model/sharded.h"
#include "wal/journal/options.h"

namespace kronika::broker {

struct JournalSet {
  std::uint32_t number = 0;
  std::uint32_t shards = 0;  // beside the main one
  bool operator==(const JournalSet&) const = default;

  // Reads the disk: for start-up. kCorruption.
  static Result<JournalSet> Load(const Kv& kv);
  // Adds the operations that put this set in the place of `old`, whose marks go.
  void Replace(const JournalSet& old, KvBatch& batch) const;

  std::size_t size() const { return std::size_t{shards} + 1; }
  // `whole` is that of a broker without shards, whose memory the journals share.
  wal::JournalOptions OptionsOf(ShardId shard, wal::JournalOptions whole) const;
  std::string CheckpointKey(ShardId shard) const;
};

// Removes, durably, all journals below `folder` that are not of `set`.
void RemoveOtherJournals(Files& files, const std::string& folder, const JournalSet& set,
                         Done<void> done);

}  // namespace kronika::broker
