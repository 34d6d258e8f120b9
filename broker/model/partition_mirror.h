// PartitionMirror: how a partition's leader takes the batches of a mirror's source.
//
// On the partition's loop. Each call only proposes entries, and Position() shows their effect at
// once. What is proposed and not committed may be lost with the leader.
// 1. A batch is taken only at the appended end, for this term and period (safety rule M1).
// 2. Batches keep everything but their leader epoch, which goes into a replicated table (M7).
// 3. Producers are refused until the period's end entry is applied (M4).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "metadata/image/mirror.h"

namespace kronika::broker {

// Why a partition copies nothing more in this period. The numbers are stored.
enum class MirrorStop : std::uint8_t {
  kNone = 0,
  kDiverged = 1,          // the source no longer has what was copied (M2)
  kTopicRecreated = 2,    // the source's topic has another id (M2)
  kTombstonesMissed = 3,  // a compacted partition lagged beyond delete.retention.ms (M3)
  kEpochTooHigh = 4,      // the source has reached this cluster's terms (M7)
  kInvalidBatch = 5,      // an old message format, or a batch that straddles the end
  kLocalTail = 6,         // a reversed log does not end at TopicMirror::begins_at
};

struct MirrorTransaction {
  std::int64_t producer_id = -1;
  std::int64_t first_offset = -1;
  bool operator==(const MirrorTransaction&) const = default;
  static void Fields(auto& io, auto& self) { io(self.producer_id, self.first_offset); }
};

// Of the period that the call names, with all that this leader has proposed.
struct MirrorPosition {
  Term term = {};
  // The next offset to copy. Once the end has begun: where the copy ended, before abort markers.
  std::int64_t copied_end = 0;
  std::int32_t source_epoch = -1;  // of the last batch copied in this period; -1: none
  std::int64_t copied_at_ms = -1;  // the append time of the last applied one; -1: none
  std::int64_t lost_records = 0;   // offsets that the source deleted before they were copied
  MirrorStop stop = MirrorStop::kNone;
  std::string stop_text = {};
  bool ended = false;                 // the end entry is applied, so producers may write
  std::int64_t behind_since_ms = -1;  // as in the last MirrorAppend
  std::int64_t now_ms = 0;  // all of these times go by the clock that most brokers agree on
};

struct MirrorAppend {
  std::uint32_t period = 0;
  Term term = {};         // as in the position when the fetch began
  std::int64_t from = 0;  // likewise, its copied_end
  // Ascending, with the source's offsets and epochs, and with checked CRCs. Each has a block of its
  // own, and is stamped in place only when it is taken. Gaps before each are filled (M3).
  std::span<Slice> batches = {};
  // An empty log begins here, even inside the first batch. In another log, missing offsets below
  // it are filled and count as lost. Both also happen without batches, so the caller passes none
  // only if the source has no batch at or above this offset.
  std::int64_t source_log_start = 0;
  // When the copy last had all of the source's records, for the next leader (M3). -1: just now.
  // Each change takes a log entry.
  std::int64_t behind_since_ms = -1;
};

class PartitionMirror {
 public:
  virtual ~PartitionMirror() = default;

  virtual MirrorPosition Position(std::uint32_t period) const = 0;
  // Those that are open, or after the end those that it aborted.
  virtual std::vector<MirrorTransaction> Transactions(std::uint32_t period) const = 0;

  // Returns how many batches were taken. Fewer than all: there is no room now, and the caller
  // offers the rest later, from the new copied_end. After an error it drops them all.
  // kFenced: term, period or `from` is outdated, or the mirror has stopped or ended. It stops by
  // itself for kEpochTooHigh, kInvalidBatch and kLocalTail. Any other error is an obstacle that
  // an operator should see, such as a low disk or a batch that is too large for a journal.
  virtual Result<std::size_t> Append(const MirrorAppend& append) = 0;
  // After an error the caller tries again. The first cause stays.
  virtual Status Stop(std::uint32_t period, MirrorStop cause, std::string text) = 0;
  // Takes the next steps towards the end: abort markers, then the end entry, which forgets the
  // producers in `forgotten`. The caller repeats it until the position shows `ended`.
  virtual void End(std::uint32_t period, std::span<const metadata::ProducerIdRange> forgotten) = 0;
};

}  // namespace kronika::broker
