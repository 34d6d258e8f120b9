// Uploader: takes a partition's committed batches to the bucket, one extent at a time.
//
//   due ─▶ a slot ─▶ read the log ─▶ PUT ─▶ propose the extent ─▶ applied: the next one
//
// On the shard's loop. A leader has one for its term.
// 1. An extent ends at or below the last stable offset, so its trailer knows all aborts.
// 2. Its entry follows a PUT that the store has confirmed (safety rule S1). An attempt that fails
//    leaves at most an object that nothing names, which goes when the log's start passes it.
// 3. The chain of a compacted log goes on only where it misses no deletion (removal_horizon.h).
//    Else a new chain begins, as it does when the old one has twice the log's size.
// 4. Reading and PUT are paced, unless a further extent waits: of this partition, or for a slot.
#pragma once

#include <optional>

#include "broker/tiering/tier_host.h"
#include "broker/tiering/tiering.h"
#include "wal/remote/extent_builder.h"

namespace kronika::broker {

class Uploader {
 public:
  // Without `tiering` it only tells the lag.
  Uploader(Loop& loop, Tiering* tiering, TierHost& host)
      : tiering_(tiering), host_(host), scope_(loop) {}

  // Does what is due. To be called now and then, and when an extent was applied.
  void Advance();
  // Takes the place of Advance() while uploads have to wait for a repair.
  void TrackLag();
  void InheritLag(const Uploader& predecessor) { due_ = predecessor.due_; }
  Duration lag() const { return due_ ? scope_.Now() - due_->since : Duration(); }
  // A pass of compaction might make the chain begin again, which is on its way.
  bool HoldsCompaction() const;
  // The bucket has lost objects of that chain of a compacted log, so a new one begins.
  void SetBrokenChain(std::uint32_t chain) { broken_chain_ = chain; }

 private:
  struct Plan {
    wal::ChainKind kind = wal::ChainKind::kTier;
    std::uint32_t chain = 0;
    std::int64_t end_offset = 0;  // at most
    std::uint64_t bytes = 0;      // roughly
    bool is_time = false;         // the topic's interval has passed
    bool is_behind = false;       // a second extent is full already, or the chain is not whole
  };
  struct Upload {
    Slot slot;
    Plan plan;
    std::uint32_t removals = 0;  // of the log, when the reading began
    wal::ExtentBuilder builder;
  };
  // The catalog of this sequence missed no deletion when the log had so many removals.
  struct Checked {
    std::uint64_t sequence = 0;
    std::uint32_t removals = 0;
    bool operator==(const Checked&) const = default;
  };
  struct Due {
    Instant since;
    std::int64_t end_offset = 0;
  };

  std::optional<Plan> PlanUpload() const;
  void NoteDue(const std::optional<Plan>& plan);
  bool NeedsNewChain(const wal::Catalog& catalog, const wal::PartitionLog& log) const;
  bool MayUpload() const {
    return tiering_ != nullptr && tiering_->environment().owner.MayUpload();
  }
  void Begin(Slot slot, std::uint64_t granted_bytes);
  void ReadOn();
  bool IsInAHurry(const wal::PartitionLog& log) const;
  void OnRead(Result<wal::BatchRange> range, std::uint32_t aborted_removals);
  Duration SpreadOfPut(const wal::PartitionLog& log) const;
  void Put(const wal::PartitionLog& log);
  void OnPut(const Status& stored);
  void Propose();
  void PauseAfter(const Error& error);
  void End();

  Tiering* const tiering_;
  TierHost& host_;
  bool busy_ = false;  // from asking for a slot until the PUT, or the pause after it, has ended
  std::unique_ptr<Upload> upload_;
  std::unique_ptr<wal::Extent> unproposed_;
  Index proposed_;
  // All below has waited for an interval, however many extents it takes.
  std::int64_t overdue_to_ = 0;
  std::optional<Checked> checked_;
  std::optional<std::uint32_t> broken_chain_;
  std::optional<Due> due_;
  // It shrinks when a PUT runs out of time, so that uploads go on over a slow link.
  std::uint64_t extent_bytes_max_ = kExtentBytesMax;
  Duration pause_{};  // after the last attempt; none if it went well
  Scope scope_;
};

}  // namespace kronika::broker
