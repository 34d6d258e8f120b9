// The half of a Fetch request that runs in a shard: it checks that the shard's replicas may serve
// the client, and reads them (fetch_round.h).
//
// On the shard's loop. A replica is checked and read in one turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/kafka/request/shard/shard_services.h"

namespace kronika::broker {

struct PartitionRead {
  PartitionId partition;
  std::int32_t leader_epoch = -1;  // the client's
  std::int64_t offset = 0;
  std::size_t bytes_max = 0;
};

// What the reads of one question have in common.
struct ReadRules {
  Isolation isolation = Isolation::kReadUncommitted;
  bool from_any_replica = false;      // else only from the leader
  std::vector<BrokerId> nearer = {};  // a leader sends the client to a level replica among these
  bool watches = false;               // see partition/waiting/replica_watches.h
  std::size_t bytes_max = 0;          // of all reads together
  bool first_batch_whole = false;     // the first batch that is found may exceed the limits
};

struct ReadOutcome {
  ReadResult read = {};
  bool was_read = false;        // and watched; else `read` has only an error, or offsets
  BrokerId nearer = kNoBroker;  // the client is to read there
  // It has records, but the room for them was set aside for a read that would wait.
  bool is_deferred = false;
};

// Whether a read at `offset` has left records that the client could have had.
bool LeavesRecords(const ReadResult& read, std::int64_t offset, Isolation isolation);

// Reads in this order what is in memory, each with what the others leave of the limit. A read that
// would wait has its room set aside.
std::vector<ReadOutcome> ReadAtOnce(ShardServices& shard, std::span<const PartitionRead> reads,
                                    const ReadRules& rules);

// One read that may wait for the disk, or for a quorum.
void ReadWaiting(ShardServices& shard, const PartitionRead& read, const ReadRules& rules,
                 Callback<ReadOutcome> done);

}  // namespace kronika::broker
