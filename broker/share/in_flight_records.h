// InFlightRecords: one share group's unfinished records in one partition, as its leader knows them.
//
//   cursor ─▶ locked ── accept ──────────────────────▶ done
//     │        ▲ │ └─── reject, last delivery ─▶ dead letter due ─▶ done
//     │        │ └───── release, lock expires ─┐
//     └─▶ waiting ─▶ available ◀───────────────┘ (waiting, with a back-off)
//
// Pure: calls and time in, changes for share entries out. Invariants:
// 1. An unfinished record is in one of the four states, and a locked one has one holder (Q5).
// 2. Handing out changes nothing that has to be written. All else is in the next TakeChange, and is
//    never taken back (Q6).
// 3. The limit of locks counts locked records, so a stuck record holds up no other.
// 4. At the bound of unfinished records the cursor stops, and nothing else does (Q12).
// 5. A config ends a record only with a permit (G1). Without one, a record that is given up becomes
//    a dead letter that is due, and one that is filtered out or has expired is postponed.
// Source: KIP-932, KIP-1206, KIP-1222; KAFKA-17541 for smaller redeliveries.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/loop.h"
#include "broker/model/deletion_gate.h"
#include "broker/share/read_window.h"
#include "broker/share/share_counts.h"
#include "broker/share/share_state.h"

namespace kronika::broker {

// A share session of this broker.
enum class Holder : std::uint64_t {};

// Kafka's numbers.
enum class AckType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };

struct ShareAck {
  OffsetRange range;
  AckType type = AckType::kAccept;
};

// What one answer may hold, and what it holds so far, of all its partitions.
struct ShareBudget {
  std::int64_t records_max = 0;
  bool strict = false;        // else records_max may be exceeded up to the end of a batch
  std::size_t bytes_max = 0;  // the first batch may be larger
  std::int64_t records = 0;
  std::size_t bytes = 0;
  bool full() const { return records >= records_max || (bytes > 0 && bytes >= bytes_max); }
};

struct AcquiredRecords {
  struct Range {
    OffsetRange offsets;
    std::int16_t delivery_count = 0;
  };
  std::vector<Range> ranges = {};  // ascending
  Slices batches = {};             // those that hold them
  std::int64_t batches_end = 0;    // the offset behind the last of these
  bool reduced = false;            // they have failed often, and no others may come with them
};

class InFlightRecords {
 public:
  // Both clocks of the leader.
  struct Time {
    Instant now;
    std::int64_t wall_ms = 0;
  };
  struct Request {
    Holder holder;
    Time time;
    std::int64_t room = 0;  // for more unfinished records, by the partition's bound
  };

  // `settings` may change between calls. It, `counts` and `gate` outlive this object.
  InFlightRecords(const ShareGroupState& state, const metadata::ShareSettings& settings,
                  ShareCounts& counts, DeletionGate& gate);

  // The lowest offset that might be handed out.
  std::int64_t next_offset() const { return available_.FirstOr(cursor_); }
  std::int64_t cursor() const { return cursor_; }
  std::int64_t locked() const { return locked_.offset_count(); }
  std::int64_t waiting() const { return waiting_count_ + postponed_.offset_count(); }
  const RangeMap<Unfinished>& dead_letters() const { return dead_letters_; }
  std::int64_t unfinished() const;
  // By how many records the cursor may go on; `room` as Request's.
  std::int64_t RoomAtCursor(std::int64_t room) const;
  // About how many records Acquire could give from a log that is readable up to `end`.
  std::int64_t Backlog(std::int64_t end, std::int64_t wall_ms, std::int64_t room) const;
  // When OnTime has something to do, or Backlog grows by itself; it may be too early.
  std::optional<Instant> NextDeadline(Time time) const;

  // Locks records of the window, which lies behind all that `out` has. True: it came to its end.
  bool Acquire(const ReadWindow& window, Request request, ShareBudget& budget,
               AcquiredRecords& out);
  // All or none. `acks` are ascending and disjoint; offsets below `start` are passed over. False:
  // `holder` does not hold one of the records.
  bool Acknowledge(Holder holder, std::span<const ShareAck> acks, std::int64_t start, Time time);
  void ReleaseAll(Holder holder, Time time);
  // These records of Acquire() never reached `holder`, so their delivery does not count.
  void TakeBack(Holder holder, OffsetRange range);
  void ExtendLocks(Holder holder, Duration by);
  // Ends locks and waits that are over.
  void OnTime(Time time);
  // Their dead letters are committed.
  void EndDeadLetters(OffsetRange range);
  // The group wants none. Records that a lower limit of deliveries had exhausted are available
  // again.
  void DropDeadLetters(const DeletionPermit& permit, OffsetRange range);
  // Records in `range` cannot be read now. The available ones step aside until then, and so do
  // those at the cursor if that leaves it room to go on. `room` as Request's.
  void PassOver(OffsetRange range, Instant until, std::int64_t room);
  void Trim(std::int64_t log_start);

  bool has_changes() const { return !unwritten_.empty(); }
  // The first `count_max` outcomes that are not written yet.
  std::vector<ShareChange::Outcome> TakeChanges(std::size_t count_max);

 private:
  struct Lock {
    Holder holder;
    std::int16_t deliveries = 0;  // this one included
    Instant until;
    bool operator==(const Lock&) const = default;
  };
  // Records that are neither locked nor waiting, with their deliveries so far.
  using Free = RangeMap<std::int16_t>::Part;

  bool AcquireRuns(const ReadWindow& window, Request request, ShareBudget& budget,
                   AcquiredRecords& out);
  // Decides on a front part of `records`, which all lie in `run`. False: it cannot go on.
  bool Decide(Free records, const ReadWindow& window, const ReadWindow::Run& run, Request& request,
              std::pair<ShareBudget&, AcquiredRecords&> answer);
  bool HandOut(Free records, const ReadWindow::Batch& batch, const Request& request,
               ShareBudget& budget, AcquiredRecords& out);
  // The size of a reduced delivery that begins with `records`.
  std::int64_t ReducedSize(Free records, std::int64_t records_max) const;
  // From the available ones, or from behind the cursor.
  void Take(OffsetRange range);
  void SetLock(OffsetRange range, Holder holder, std::int16_t deliveries, Instant now);
  void ApplyAck(AckType type, const RangeMap<Lock>::Part& held, Time time);
  void Release(const RangeMap<Lock>::Part& held, Time time);
  void Wait(Free records, std::int64_t until_ms);
  // Nothing is written: the next leader finds them available.
  void Postpone(Free records, Instant until);
  // As a dead letter, if the group has a topic for those.
  void GiveUp(Free records, DeadLetterCause cause);
  void End(OffsetRange range);

  const metadata::ShareSettings& settings_;
  ShareCounts& counts_;
  DeletionGate& gate_;
  std::int64_t cursor_ = 0;
  std::optional<std::int64_t> young_batch_ms_;  // the time of the batch at which the cursor waits
  RangeMap<std::int16_t> available_;
  RangeMap<Lock> locked_;
  std::optional<Instant> first_expiry_;        // no lock ends earlier
  std::multimap<std::int64_t, Free> waiting_;  // by their time
  std::int64_t waiting_count_ = 0;
  RangeMap<std::int16_t> postponed_;
  std::multimap<Instant, OffsetRange> postponed_until_;
  RangeMap<Unfinished> dead_letters_;
  // For unfinished records that have had their last full delivery from this leader: its size.
  RangeMap<std::int64_t> full_sizes_;
  RangeMap<std::optional<Unfinished>> unwritten_;
};

}  // namespace kronika::broker
