// Partition: one replica of a topic-partition as the Kafka handlers see it. Implemented over a Raft
// group and a partition log; by a fake in the handlers' tests.
//
// Everything is called on, and completes on, the partition's loop. Completions may run inside the
// call.
// 1. Append takes batches in call order: their offsets are in that order, and a batch is never
//    accepted over a refused one of the same producer.
// 2. Read gives committed batches only, whole, the first one containing the offset asked for.
// 3. Nothing here waits by polling: a parked fetch is woken through the partition's WaitList
//    (wait_list.h).
// 4. A transaction opens only on its coordinator's confirmation. Batches that wait for one keep
//    their order, but other producers' batches and markers pass them.
//
// Source: SAFETY C1, C2, C3, C9; Kafka's produce, fetch and list-offsets semantics.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/loop.h"
#include "broker/model/active_producer.h"
#include "broker/model/data_dir.h"
#include "broker/model/kafka_error.h"
#include "broker/model/tier_status.h"
#include "broker/model/transactional.h"
#include "broker/partition/waiting/wait_list.h"

namespace kronika::broker {

class PartitionMirror;
class ShareLeader;

// Acknowledge never (0), when the leader's own journal has it (1), or when it is committed and
// durable on max(majority, min.insync.replicas) voters (-1).
enum class Acks : std::int8_t { kNone = 0, kLeader = 1, kAll = -1 };

using ChargeWork = std::function<void(Duration)>;

struct AppendRequest {
  // One record batch as the client sent it, with nothing before or behind it. Not validated beyond
  // that: the partition checks it, and may stamp base offset and leader epoch in place.
  Slice batch;
  Acks acks = Acks::kAll;
  // The version of the Produce request; zstd is refused below 7.
  std::int16_t produce_version = 0;
  // The batch holds a transaction's offsets: it has a producer, but no sequence.
  bool without_sequence = false;
  // The batch lets a transaction end, so it is taken on a low disk as well.
  bool despite_low_disk = false;
  // A worker may check it. It then keeps its order only among such batches.
  bool from_client = false;
  // Called, perhaps later, if the batch would open a transaction that is not confirmed. An error
  // that it gives is the batch's. Without it such a batch is kInvalidTxnState.
  AskCoordinator ask_coordinator = nullptr;
  // How long the batch may wait for room; the caller counts its memory for that long. With less
  // than a second it waits a second, and only while little else does.
  std::int32_t timeout_ms = 0;
  // When a batch has waited too long, those of its connection that are behind it fail with it.
  std::optional<std::uint64_t> connection = std::nullopt;
  // Called on the loop with the time that other threads took for the batch. May be null.
  ChargeWork charge_work = nullptr;
  // A conditional append, which only the schema registry's topic takes. If the leader's log ends
  // elsewhere, the result is kOffsetOutOfRange, with that end as its base_offset.
  std::optional<std::int64_t> expected_end = std::nullopt;
  // Whether the producer was told to resend the batch before this one. Asked only about a producer
  // that the partition does not know, and only before the answer. May be null.
  std::function<bool()> follows_refusal = nullptr;
};

// A record that made its batch be refused.
struct RefusedRecord {
  std::int32_t index = 0;  // within the batch
  std::string text;
};

struct AppendResult {
  KafkaError error = KafkaError::kNone;
  std::string text = {};                    // for people, with an error
  std::vector<RefusedRecord> records = {};  // with kInvalidRecord
  std::int64_t base_offset = -1;            // of a duplicate: the offset it got the first time
  std::int64_t log_append_time_ms = -1;     // only with message.timestamp.type=LogAppendTime
  std::int64_t log_start_offset = -1;
  bool may_be_in_log = false;  // with an error: it was appended, and its fate is not known here
};
using AppendDone = std::move_only_function<void(AppendResult)>;

// A part of a log that comes from a backup.
struct RestoreRequest {
  // Whole batches at their own offsets, without a gap. Those that the log has are passed over, and
  // so are all if the first one lies beyond its end.
  Slice batches;
  std::int64_t log_start = 0;  // of the log when it is whole
  std::int64_t log_end = 0;
  // Of extents that end at `log_start`, encoded: the log begins with them. Empty: none.
  std::string catalog = {};
  bool records_are_checked = false;  // set by the leader, when it continues after a heavy check
};

enum class Isolation : std::int8_t { kReadUncommitted = 0, kReadCommitted = 1 };

struct ReadRequest {
  std::int64_t offset = 0;
  std::size_t bytes_max = 0;
  bool first_batch_whole = false;  // give the first batch even if it is larger than bytes_max
  Isolation isolation = Isolation::kReadUncommitted;
  // Else a read that needs a download gives nothing, and the waiters are woken when it has ended.
  bool waits_for_bucket = true;
  // Else a read that needs the disk or a quorum ends inside the call, with `would_wait`.
  bool may_wait = true;
};

struct ReadResult {
  KafkaError error =
      KafkaError::kNone;  // kOffsetOutOfRange, kKafkaStorageError, kNotLeaderOrFollower
  std::int64_t high_watermark = -1;
  std::int64_t last_stable_offset = -1;
  std::int64_t log_start_offset = -1;
  Slices records = {};
  std::vector<AbortedFrom> aborted = {};  // with kReadCommitted: those that reach into `records`
  bool from_bucket = false;               // the offset lies below the local start
  bool has_more = false;                  // readable records lie behind the last of `records`
  bool would_wait = false;                // nothing was read: ask again with `may_wait`
};
using ReadDone = std::move_only_function<void(ReadResult)>;

struct OffsetQuery {
  enum class Kind {
    kEarliest,               // the log start
    kEarliestLocal,          // the local start
    kLatestTiered,           // the last offset in the bucket
    kEarliestPendingUpload,  // the one behind it
    // The others are confirmed by a quorum (SAFETY C1).
    kLatest,        // the high watermark, or the last stable offset
    kMaxTimestamp,  // the record with the largest timestamp
    kTimestamp,     // the first record whose timestamp is at least `timestamp_ms`
    kEndOfEpoch,    // where the records of `leader_epoch` end, or of the last one before it
  };
  Kind kind = Kind::kLatest;
  std::int64_t timestamp_ms = -1;
  std::int32_t leader_epoch = -1;
  Isolation isolation = Isolation::kReadUncommitted;
};

struct OffsetAnswer {
  KafkaError error =
      KafkaError::kNone;     // kOffsetNotAvailable while no quorum confirms; kNotLeaderOrFollower
  std::int64_t offset = -1;  // -1 with no error: no record answers the query
  std::int64_t timestamp_ms = -1;
  std::int32_t leader_epoch = -1;  // of the record at the offset
};
using OffsetDone = std::move_only_function<void(OffsetAnswer)>;

struct PartitionStatus {
  bool leads =
      false;  // leads and has applied an entry of its own term: may append and answer queries
  // This replica's committed prefix may be read: not while it recovers, learns or is fenced.
  bool readable = false;
  std::int32_t leader_epoch = -1;
  std::int64_t log_start_offset = -1;
  std::int64_t high_watermark = -1;
  bool begins_to_lead = false;  // elected, and does not serve everything yet
  std::int64_t last_stable_offset = -1;
  std::uint32_t ended_mirror_period = 0;  // the last one whose end this replica has applied
};

class Partition {
 public:
  virtual ~Partition() = default;
  virtual PartitionStatus Status() const = 0;
  // Of its committed batches, in segments or not yet.
  virtual std::uint64_t LogBytes() const = 0;
  virtual ReplicaPlace Place() const { return {}; }
  // Begins a move to that data directory; its present one ends a move. kKafkaStorageError: one of
  // them is offline, or lacks room; kInvalidReplicaAssignment: it is cordoned;
  // kReplicaNotAvailable: the replica has no folder yet.
  virtual KafkaError MoveTo(DataDirId) { return KafkaError::kNone; }
  // None: its topic is not tiered, and the bucket has nothing of it.
  virtual std::optional<TierStatus> Tiers() const { return std::nullopt; }
  // By id, as its committed batches tell.
  virtual std::vector<ActiveProducer> Producers() const = 0;
  // Of a leader: the replicas that were level with it a moment ago, itself among them; a consumer
  // can go on reading from each. Empty on others.
  virtual std::vector<BrokerId> LevelReplicas() const = 0;
  // Answers kNotLeaderOrFollower on a replica that does not lead. acks=0 completes when the batch
  // was taken or refused. The caller keeps the time limit.
  virtual void Append(AppendRequest request, AppendDone done) = 0;
  // Gets the confirmation before the batch is made. `ask` is called inside this call, unless the
  // transaction is open, confirmed or asked about. After kNone, Append takes the producer's batches
  // until a marker ends the transaction. Errors: that of `ask`; kInvalidProducerEpoch or
  // kInvalidTxnState (a marker came first); kNotLeaderOrFollower; kNotEnoughReplicas (try again);
  // kPolicyViolation (the log holds too many aborted transactions).
  virtual void ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                                  AppendDone done) = 0;
  // Done when the marker is as durable as a batch with acks=all; a low disk takes it. The caller
  // keeps the time limit. A marker without an open transaction succeeds. Final errors:
  // kInvalidProducerEpoch (the producer has gone on), kTransactionCoordinatorFenced (a later
  // coordinator wrote here), kInvalidRequest (negative id or epoch). All others are worth a retry.
  virtual void AppendMarker(const TransactionMarker& marker, AppendDone done) = 0;
  // On any replica that is readable. Does not wait for records; an offset between the high
  // watermark and the log's end is an empty read.
  virtual void Read(ReadRequest request, ReadDone done) = 0;
  // Only on the leader.
  virtual void FindOffset(OffsetQuery query, OffsetDone done) = 0;
  // Everything below `before` is deleted; kToTheEnd: all that is committed. Only on the leader; the
  // answer's log_start_offset is where the log begins now.
  static constexpr std::int64_t kToTheEnd = -1;
  virtual void DeleteRecords(std::int64_t before, AppendDone done) = 0;
  // Only on the leader, and only while the topic is being restored. Takes as many batches as there
  // is room for; the answer's base_offset is where the log ends, as durably as with acks=all. A log
  // that has reached `log_end` forgets the producers of its batches. A request may be repeated.
  virtual void Restore(const RestoreRequest& request, AppendDone done) = 0;
  // Where fetches that found too little wait. The partition calls its WaitList when its high
  // watermark or last stable offset moves, and when its leadership, epoch, log start or existence
  // changes.
  virtual WaitList& waiters() = 0;
  // Hands out records to share groups; good for this turn. Null unless this replica leads.
  virtual ShareLeader* shares() { return nullptr; }
  // Good for this turn. Null unless the topic is or was a mirror, and this replica leads in a term
  // above the mirror's epoch floor.
  virtual PartitionMirror* mirror() { return nullptr; }
};

// The replicas of this broker. A Partition pointer is good for the current turn of the loop only.
class Partitions {
 public:
  virtual ~Partitions() = default;
  // Null: this broker has no replica of it (yet).
  virtual Partition* Find(const Uuid& topic, std::int32_t partition) = 0;
  // Also of a hidden topic.
  virtual Partition* FindStored(const Uuid& topic, std::int32_t partition) {
    return Find(topic, partition);
  }
};

}  // namespace kronika::broker
