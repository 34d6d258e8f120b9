// Hold: the mark of a broker that takes part in nothing until a recovery gives it a generation.
//
// Pure but for LoadHold; any thread. Source: safety rule B14. In the store under `hold`:
// u8 1 (the format), u32 generation, u8 copy, u8 begun, u8 left behind, u8 witness.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/disk/kv.h"
#include "base/ids.h"

namespace kronika::broker {

inline constexpr std::string_view kHoldKey = "hold";

struct Hold {
  // Only this one may begin here, and a later hold has to name a higher one: of two recoveries that
  // share a broker, at most one ends with that number. 0: none was named yet.
  Generation generation{0};
  bool copy = false;         // the operator said that the directory was put back from one
  bool begun = false;        // replicas here may have gone on alone already
  bool left_behind = false;  // that generation has begun without this broker
  bool witness = false;      // the others have let in an older copy of a broker
  bool operator==(const Hold&) const = default;
};

std::string EncodeHold(const Hold& hold);
// kCorruption; kUnsupported: another format.
Result<Hold> DecodeHold(std::string_view value);
// None: the broker is not held. Reads the disk.
Result<std::optional<Hold>> LoadHold(const Kv& kv);

}  // namespace kronika::broker
