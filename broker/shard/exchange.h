// What the main loop and a shard regularly send each other, so that each can decide without asking.
//
// These are values. They are sent every Shards::kExchangePeriod, less often for a shard at rest,
// and earlier if a change matters at once. Whoever reads them has to expect that they are that old,
// and older on a stalled loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/bucket/owner_lease.h"
#include "broker/leadership/brokers_view.h"
#include "broker/model/data_dir.h"
#include "broker/model/failing_compactions.h"
#include "broker/model/tier_status.h"
#include "broker/partition/disk_reserve.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/shard/shard_schemas.h"
#include "broker/share/share_counts.h"
#include "raft/wire/disk_room.h"

namespace kronika::broker {

// From the main loop to each shard. It also follows each image.
struct MainState {
  bool is_registered = false;  // the image has the registration of this start
  DiskState disk = DiskState();
  std::vector<DiskState> data_dirs = {};  // by directory
  PermitLease permit = {};
  SchemaView schemas = {};
  OwnerLease bucket_owner = {};
  BrokersView brokers = {};
  std::optional<std::int64_t> agreed_clock = {};  // as AgreedClock::agreed_offset_ms()
  Index stored_image;                             // the store has one of this index, or a later one
  std::optional<Error> store_obstacle = {};       // as Kv::Obstacle()
  std::map<BrokerId, std::size_t> batch_limits = {};  // membership/peer_batch_limits.h
};

// What a shard's use of the disk contributes to the broker's fitness (leadership/fitness.h).
struct ShardSymptoms {
  JournalSample journal = {};
  bool segment_write_hangs = false;
  Duration checkpoint_stalled = {};
  raft::DiskRoom room = raft::DiskRoom::kUnsaid;  // as its frames report it
  // Of a further shard, which has a LocalDisk of its own.
  Symptoms disk = {};
  std::map<DataDirId, Error> room_refusals = {};
};

// From a shard to the main loop. Gathering it walks nothing, and allocates nothing while all is
// well. What only a report needs is asked for instead (admin/metrics/shard_metrics.h).
struct ShardStatus {
  bool is_replaying = true;    // it still applies the journal's backlog, or has not reported yet
  bool has_producers = false;  // a client's batch was applied in the last seconds
  bool is_at_rest = false;     // all its groups sleep
  std::size_t replicas = 0;
  std::uint64_t journal_end = 0;  // as Journal::AcknowledgedSequence()
  // Sums over all writes of its journal so far.
  double write_seconds = 0;
  double write_seconds_squared = 0;
  ShardSymptoms symptoms = {};
  std::shared_ptr<const std::vector<GroupId>> fenced = nullptr;  // as Fences::groups()
  // The rest is for the health warnings. A text is empty while there is no such problem.
  std::string schema_problem = {};   // why records could not be validated in the last minute
  std::string journal_problem = {};  // why it stays full
  TierSummary tiering = {};
  StuckDeadLetterSummary stuck_dead_letters = {};
  FailingCompactions failing_compactions = {};
  MoveCounters moves = {};
  std::size_t replicas_damaged = 0;  // with those that are fenced, but not offline
  std::size_t replicas_differing = 0;
};

}  // namespace kronika::broker
