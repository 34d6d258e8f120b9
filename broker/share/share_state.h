// ShareState: what the share groups of one partition have finished, as its committed share entries
// tell. Every replica has it, and it travels in the manifest.
//
//   offsets:  done ··· [unfinished] done [unfinished] ··· cursor │ never handed out ··· end
//
// Pure. Invariants:
// 1. It is a function of the share entries and log-start entries alone: no config, clock, segment
//    or local log start has a part in it (safety rule Q3).
// 2. An offset below a group's cursor is done unless a range says that it is unfinished. An offset
//    that is done stays so until the group is reset.
// 3. Opening never overwrites a group. A reset or deletion counts only if its epoch is newer than
//    the group's, or than that of its deletion (Q10).
// docs/internals/formats.md has the bytes of entries and of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "broker/share/range_map.h"

namespace kronika::broker {

// Where the coordinator's record of an opening, reset or deletion stands in __consumer_offsets.
struct ShareEpoch {
  std::int32_t leader_epoch = -1;
  std::int64_t offset = -1;
  auto operator<=>(const ShareEpoch&) const = default;
};

// Why a record is to become a dead letter.
enum class DeadLetterCause : std::uint8_t {
  kNone = 0,
  kRejected = 1,
  kExhausted = 2,  // it has had all its deliveries
  kExpired = 3,
};

struct Unfinished {
  std::int16_t deliveries = 0;  // that ended without acceptance
  DeadLetterCause dead_letter = DeadLetterCause::kNone;
  std::int64_t not_before_ms = 0;  // by the agreed clock
  bool operator==(const Unfinished&) const = default;
};

struct ShareGroupState {
  ShareEpoch epoch;
  std::int64_t cursor = 0;
  RangeMap<Unfinished> unfinished = {};

  std::int64_t start_offset() const { return unfinished.FirstOr(cursor); }
  // The offsets in `log` that are not done (KIP-1226).
  std::int64_t Lag(OffsetRange log) const;
  bool operator==(const ShareGroupState&) const = default;
};

// One group's part of an entry. It states results, not requests.
struct ShareChange {
  enum class Kind : std::uint8_t { kOpen = 1, kReset = 2, kDelete = 3, kProgress = 4 };
  // None: the offsets are done.
  using Outcome = RangeMap<std::optional<Unfinished>>::Part;

  Kind kind = Kind::kProgress;
  std::string group;
  ShareEpoch epoch;
  // Of kProgress: the offsets that it passes are unfinished, unless `outcomes` says otherwise.
  std::int64_t cursor = 0;
  std::vector<Outcome> outcomes = {};
  bool operator==(const ShareChange&) const = default;
};

std::string EncodeShareEntry(std::span<const ShareChange> changes);
// kCorruption; no length is trusted.
Result<std::vector<ShareChange>> DecodeShareEntry(Bytes bytes);

class ShareState {
 public:
  using Groups = std::map<std::string, ShareGroupState, std::less<>>;
  // Deletions that are remembered, so that a late reset does not bring its group back.
  static constexpr std::size_t kDeletionsMax = 256;

  const Groups& groups() const { return groups_; }
  const ShareGroupState* Find(std::string_view group) const;
  // Whether an opening, reset or deletion takes effect, by invariant 3.
  bool Admits(const ShareChange& change) const;
  // The lowest offset of which a dead letter is due.
  std::optional<std::int64_t> FirstDeadLetter() const;

  void Apply(const ShareChange& change);
  // The log begins at `log_start` now (Q8).
  void Trim(std::int64_t log_start);

  // Empty if no share group has read the partition.
  std::string Encode() const;
  // kCorruption; no length is trusted.
  static Result<ShareState> Decode(Bytes bytes);
  bool operator==(const ShareState&) const = default;

 private:
  struct Deletion {
    std::string group;
    ShareEpoch epoch;
    bool operator==(const Deletion&) const = default;
  };

  Groups groups_;
  std::vector<Deletion> deletions_;  // oldest first; of groups that are not in groups_
};

}  // namespace kronika::broker
