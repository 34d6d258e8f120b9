// The bytes of lives, in messages and in the store: docs/internals/formats.md, "Lives".
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "raft/wire/life.h"

namespace kronika::raft {

std::string EncodeLives(const Lives& lives);
// kCorruption: not a whole number of them.
Result<Lives> DecodeLives(std::string_view bytes);

}  // namespace kronika::raft
