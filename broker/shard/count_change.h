// CountChange: gives a data directory another number of shards, at a start and before any peer is
// contacted. Segments and manifests stay where they are; only the journals are replaced.
//
//   1 open the old journals, with all checks    3 name the new set in one synced batch
//   2 copy what no manifest covers, synced      4 (the start, after its checks) remove the old set
//
// On the main loop. A crash before step 3 leaves the old set as it was, and one after it the new.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/shard/journal_set.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

// The replica that the store has of a group, and up to where.
struct CheckpointedReplica {
  std::pair<Generation, Incarnation> identity;
  Index applied;
};

class CountChange {
 public:
  struct Environment {
    wal::JournalSeams seams;
    Kv& kv;
    wal::JournalOptions journal;  // as for a broker without shards
    JournalSet from;
    std::uint32_t shards = 0;             // the new count
    std::vector<wal::JournalBase> bases;  // of the old journals
    std::map<GroupId, CheckpointedReplica> checkpointed;
    metadata::ImagePtr image;         // the stored one
    std::uint64_t reserve_bytes = 0;  // that further journals have to leave free
  };

  explicit CountChange(Environment environment) : environment_(std::move(environment)) {}

  // Answers why the count stays as it is; empty: it has changed. An error ends the start.
  void Run(Done<std::string> done);

 private:
  void OnSpace(const SpaceInfo& space);
  void OnOldOpened();
  // Empty, or why the group prevents the change.
  std::string TakeGroup(ShardId old_shard, GroupId group, wal::RecoveredLog log);
  void WriteJournal(ShardId shard);
  void Fill(ShardId shard);
  void NameNewSet();
  void Abandon(std::string why);
  // Closes all journals first.
  void Finish(std::string why_not);
  void Fail(const Error& error);

  Environment environment_;
  const JournalSet to_{environment_.from.number + 1, environment_.shards};
  Done<std::string> done_;
  std::vector<wal::OpenedJournal> old_;
  std::unique_ptr<wal::Journal> writing_;
  std::vector<std::vector<wal::JournalWrite>> writes_{to_.size()};  // by new shard
  wal::CheckpointMark first_;                                       // of each new journal
  std::size_t open_calls_ = 0;
  bool lacks_room_ = false;  // in a new journal
  Scope scope_{environment_.seams.loop};
};

}  // namespace kronika::broker
