// MirrorHistory: what a partition's log records about the periods in which it was a mirror.
//
//   not begun ─▶ copying, perhaps stopped ─▶ sealed ─▶ (abort markers) ─▶ ended
//
// Pure. It follows from the committed entries alone, so it is equal on all replicas, and the
// manifest carries it. The formats are in docs/internals/formats.md.
// 1. Any entry of a new period begins that period, and ends the one before.
// 2. An epoch of the source counts only from the first batch after its entry. A leader that is
//    lost between the two therefore leaves no epoch of which nothing was copied.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/model/partition_mirror.h"
#include "broker/partition/state/control_entry.h"
#include "broker/partition/state/producer_state.h"
#include "metadata/configs/topic_configs.h"
#include "wal/log/segment/epochs.h"

namespace kronika::broker {

// A control entry of a mirror. ControlKind says what `offset` and `value` mean.
struct MirrorEntry {
  ControlKind kind = ControlKind::kMirrorBegins;
  std::int64_t offset = 0;
  std::int64_t value = 0;
  std::string text = {};
  std::vector<metadata::ProducerIdRange> forgotten = {};
  std::uint32_t period = 0;
  Term epoch_floor = {};
};

Slice EncodeMirrorEntry(const MirrorEntry& entry);
// kCorruption: the body is malformed.
Result<MirrorEntry> DecodeMirrorEntry(const ControlEntry& control);

// The numbers are stored.
enum class MirrorPhase : std::uint8_t { kCopying = 0, kSealed = 1, kEnded = 2 };

struct MirrorPeriod {
  std::uint32_t number = 0;
  Term epoch_floor = {};
  MirrorPhase phase = MirrorPhase::kCopying;
  std::int64_t log_start = 0;  // takes effect when the copy reaches it
  std::int64_t sealed_at = 0;
  std::int64_t copied_at_ms = -1;
  std::int64_t behind_since_ms = -1;
  std::int64_t lost_records = 0;
  std::int64_t lost_to = 0;  // losses below it are counted; the last gap ends here
  MirrorStop stop = MirrorStop::kNone;
  std::string stop_text = {};
  wal::EpochStart next_epoch = {.epoch = -1};   // of the batches that follow (invariant 2)
  wal::LeaderEpochs epochs = {};                // the source's
  std::vector<MirrorTransaction> aborted = {};  // those that were open when it was sealed

  // An entry of another period starts it afresh.
  void Apply(const MirrorEntry& entry);
  void BeginNextEpoch() { epochs.Begin(next_epoch.epoch, next_epoch.start_offset); }
};

// By producer id.
std::vector<MirrorTransaction> OpenTransactionsOf(const ProducerState& producers);

class MirrorHistory {
 public:
  // kCorruption: the entry's period is over.
  Status Apply(const MirrorEntry& entry, ProducerState& producers);
  // Notes an applied batch. Returns the log's new start, if that lies inside this batch.
  std::optional<std::int64_t> ApplyBatch(const wal::BatchHeader& batch,
                                         std::int64_t append_time_ms);
  // For a committed move of the log's start.
  void Trim(std::int64_t log_start);

  // Null: there is none.
  const MirrorPeriod* Find(std::uint32_t period) const;
  const MirrorPeriod* last() const { return periods_.empty() ? nullptr : &periods_.back(); }
  std::uint32_t ended_period() const;
  // Whether `batch` may follow batches of its producer that the source had removed before they
  // were copied. The sequence that the log knows is then outdated (safety rule M4).
  bool MayFollowGap(const wal::BatchHeader& batch, const ProducerStanding& producer) const;
  // Whether only the mirror may write. Either the log or the metadata may be the first to know of
  // a period, but only the log ends it (safety rule M1).
  bool IsOpen(const metadata::MirrorSettings& settings) const {
    if (periods_.empty()) return settings.period > 0;
    return periods_.back().phase != MirrorPhase::kEnded || periods_.back().number < settings.period;
  }
  // Whether the last period is open, and a recovery has lost the metadata record that began it.
  // `cluster_floor` is Image::epoch_floor, of the image that `settings` come from.
  bool IsOrphaned(const metadata::MirrorSettings& settings, Term cluster_floor) const;
  // Where an epoch ends, be it a source's or one of `own` (safety rule M7). None: the copy may not
  // have reached that end yet.
  std::optional<wal::EpochEnd> EndOfEpoch(std::int32_t epoch, const wal::LeaderEpochs& own,
                                          std::int64_t log_end,
                                          const metadata::MirrorSettings& settings) const;

  // Empty for a log that has never been a mirror.
  std::string Encode() const;
  // kCorruption, kUnsupported (another version).
  static Result<MirrorHistory> Decode(Bytes bytes);

 private:
  std::vector<MirrorPeriod> periods_;  // ascending
};

}  // namespace kronika::broker
