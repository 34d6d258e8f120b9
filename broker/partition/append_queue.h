// AppendQueue: the batches that a partition's leader has checked and cannot propose yet, because
// there is no room for them, because they are being recompressed, or because consumers come first.
//
// On the partition's loop.
// 1. Batches are proposed in the order in which they were added.
// 2. A producer's batch waits up to its request's timeout, which bounds its memory. Any other waits
//    a second, and only while little else does.
// 3. When a batch expires, those of its connection behind it fail too, so none overtakes its retry.
// 4. A producer's batch takes of the journal's reserve (write_admission.h) only right after a
//    quorum has confirmed the leader. Partitions that have lost their majority therefore leave it
//    free.
// 5. A producer's batch yields to consumers (consumer_priority.h) for a quarter of its timeout at
//    most, so that it does not fail because of them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/queue.h"
#include "broker/partition/partition.h"
#include "broker/partition/replica_log.h"

namespace kronika::broker {

// A producer's batch that was checked, or a marker.
struct CheckedBatch {
  // Written beside the loop, and read once it is there.
  struct Recompressed {
    bool started = false;
    bool is_there = false;
    Result<Slice> batch;
    Duration took = {};
  };

  Slice batch;
  wal::BatchHeader header;
  Acks acks = Acks::kAll;
  AppendDone done;
  bool despite_low_disk = false;
  std::optional<TransactionMarker> marker = std::nullopt;
  Instant admitted = {};
  Duration timeout = {};  // these two as AppendRequest's
  std::optional<std::uint64_t> connection = std::nullopt;
  std::shared_ptr<Recompressed> recompressed = nullptr;  // null: it is ready
  bool misnumbered = false;
  std::optional<std::int64_t> expected_end = std::nullopt;  // these three as AppendRequest's
  std::function<bool()> follows_refusal = nullptr;
  ChargeWork charge_work = nullptr;
  bool leader_confirmed = false;  // by a quorum, after the batch arrived
  bool has_yielded = false;       // consumers delay it no longer
};

class AppendQueue {
 public:
  class Host {
   public:
    // Why a batch is refused now, if it is.
    virtual std::optional<AppendResult> Refuse(Acks acks, bool despite_low_disk) const = 0;
    // Proposes or answers the batch. False, and nothing has happened: there is no room now.
    virtual bool TryAppend(CheckedBatch& checked) = 0;
    virtual bool HasMajorityInSync() const = 0;

   protected:
    ~Host() = default;
  };

  // Both outlive the queue.
  AppendQueue(ReplicaLog& log, Host& host) : log_(log), host_(host) {}
  ~AppendQueue();

  // Proposes the batch inside the call if nothing waits and there is room.
  void Add(CheckedBatch checked);
  // The partition may have committed something. Waiting batches are tried in a later turn.
  void Wake();
  // The caller answers them.
  Queue<CheckedBatch> TakeAll();

 private:
  bool TryAppend(CheckedBatch& checked);
  // If so, the queue is tried again when the consumers allow it.
  bool YieldsToConsumers(CheckedBatch& checked);
  void Recompress(const CheckedBatch& checked);
  // Why its new form is not taken, if it is not.
  std::optional<AppendResult> TakeRecompressed(CheckedBatch& checked);
  bool MayWaitForTimeout(const CheckedBatch& checked) const;
  void Wait(CheckedBatch checked);
  // As far as they are ready and there is room. Returns whether any has left the queue.
  bool AppendWaiting();
  // Whether the first batch needs room that this partition's own commits may not free.
  bool NeedsSharedRoom() const;
  void JoinJournalWaiters();
  void ConfirmForReserve();
  void ExpireWaiting();

  ReplicaLog& log_;
  Host& host_;
  const PartitionEnvironment& environment_ = log_.environment();
  const metadata::TopicSettings& settings_ = log_.settings();
  Queue<CheckedBatch> waiting_;
  std::size_t waiting_bytes_ = 0;
  TimerId expiry_timer_;
  bool among_journal_waiters_ = false;
  bool awaits_consumers_ = false;
  bool woken_ = false;
  bool confirming_ = false;
  bool just_confirmed_ = false;
  bool uses_reserve_ = false;  // the last producer's batch did
  Lifetime lifetime_;
};

}  // namespace kronika::broker
