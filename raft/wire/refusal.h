// Refusal: why a broker does not take another one's hello. Values only.
//
// The refused broker acts on the code and the fields; the text is for people.
#pragma once

#include <cstdint>
#include <expected>
#include <utility>

#include "base/error.h"
#include "base/ids.h"

namespace kronika::raft {

// The numbers are on the wire. One that only later programs know counts as kOther.
enum class RefusalCode : std::uint8_t {
  kOther = 1,           // another cluster, a copy, a directory that is not let in
  kDecommissioned = 2,  // the refused broker is
  kRecovered = 3,       // as `generation`, without the refused broker, says `directory`
  kOtherRecovery = 4,   // the refused broker's generation began from a copy
};

struct Refusal {
  Refusal() = default;
  // Implicit, so that a Status is a HelloVerdict.
  // NOLINTNEXTLINE(google-explicit-constructor)
  Refusal(Error error, RefusalCode why = RefusalCode::kOther)
      : error(std::move(error)), code(why) {}

  Error error;  // kUnavailable: not known yet; nothing is told, and the peer asks again
  RefusalCode code = RefusalCode::kOther;
  Generation generation{0};
  Uuid directory;

  bool operator==(const Refusal&) const = default;
};

using HelloVerdict = std::expected<void, Refusal>;

}  // namespace kronika::raft
