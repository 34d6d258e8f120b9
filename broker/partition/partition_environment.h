// What the partitions of one broker stand on together; made by Replicas, shared by all.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/disk/kv.h"
#include "base/log.h"
#include "base/loop.h"
#include "broker/model/data_dir.h"
#include "broker/partition/disk_reserve.h"
#include "broker/partition/partition.h"
#include "broker/partition/waiting/consumer_priority.h"
#include "broker/partition/waiting/journal_waiters.h"
#include "raft/leader_states.h"
#include "wal/journal/records.h"
#include "wal/log/partition_log.h"

namespace kronika::broker {

class BatchChecker;
struct SchemaCounters;
class SchemaValidator;
struct ShareEnvironment;
class Tiering;

// What the partitions of one broker count together.
struct PartitionCounters {
  std::uint64_t duplicates = 0;  // retried batches answered from producer state
  const SchemaCounters* schemas = nullptr;
  // When a batch was last applied, other than to a mirror or an internal topic.
  std::optional<Instant> produced_at;

  // Background work yields to producers until they have been silent for a few seconds.
  bool HasProducers(Instant now) const {
    return produced_at && now - *produced_at <= std::chrono::seconds(3);
  }
};

// What replicas need of a broker's data directories, if it has several (disks/shard/shard_dirs.h).
class ReplicaDirs {
 public:
  // That which limits a replica there.
  virtual const DiskState& DiskOf(DataDirId dir) const = 0;
  // That which has the folder.
  virtual const DiskState& OwnDiskOf(const std::string& folder) const = 0;
  virtual std::optional<ReplicaPlace::Move> FindMove(const std::string& folder) const = 0;
  // As Partition::MoveTo().
  virtual KafkaError Move(const std::string& folder, GroupId group, DataDirId target) = 0;
  // As SnapshotRoom::TryClaim(), in the folder's directory. If only another one has the room, the
  // balance mode full moves the replica there.
  virtual Result<SnapshotRoom::Claim> ClaimRoom(const std::string& folder, GroupId group,
                                                std::uint64_t bytes) = 0;

 protected:
  ~ReplicaDirs() = default;
};

// As wal::Journal::TakePayloads.
using TakePayloads = std::function<void(GroupId, std::vector<wal::JournalEntry>, Done<void>)>;

struct PartitionEnvironment {
  Loop& loop;
  Files& files;
  Kv& kv;
  wal::OpenFiles& open_files;
  wal::TailCache& tail_cache;
  raft::LeaderStates& leader_states;
  Log& log;
  PartitionCounters& counters;
  Duration tick;
  // This replica's own data is damaged: it must answer nothing any more (SAFETY A11). Not called
  // twice for a replica; the partition lives on until the turn ends.
  std::function<void(GroupId, const Error&)> fence;
  // A segment could not be written: the process has to end (decision 0009).
  std::function<void(const Error&)> segments_failed;
  Duration replica_lag_max = std::chrono::seconds(10);
  std::int64_t producer_expiration_ms = 86'400'000;
  const DiskState* disk = nullptr;  // none: room is not looked at
  // Replicas there take nothing, for want of room.
  std::function<bool(BrokerId)> disk_is_full = [](BrokerId) { return false; };
  // The largest batch that the journal there takes; none: this broker was never told.
  std::function<std::optional<std::size_t>(BrokerId)> batch_bytes_max = [](BrokerId) {
    return SIZE_MAX;
  };
  // A read has met damage in that group's segments. None: it is fenced for it.
  std::function<void(GroupId)> repair = nullptr;
  TakePayloads take_payloads = nullptr;
  BatchChecker* checker = nullptr;         // none: each batch is checked at once
  ShareEnvironment* shares = nullptr;      // none: no share group is served
  Tiering* tiering = nullptr;              // none: this broker has no bucket
  SchemaValidator* validator = nullptr;    // none: no record is validated
  ReplicaDirs* dirs = nullptr;             // none: the broker has one data directory
  wal::HeavyReads* heavy_reads = nullptr;  // the checker's
  std::shared_ptr<JournalWaiters> journal_waiters = std::make_shared<JournalWaiters>(loop);
  std::shared_ptr<ConsumerPriority> consumer_priority =
      std::make_shared<ConsumerPriority>(loop, log);
};
using PartitionEnvironmentPtr = std::shared_ptr<const PartitionEnvironment>;

}  // namespace kronika::broker
