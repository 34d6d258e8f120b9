// The bytes of a LogStart, as installs, replica records and the journal have it. Pure; any thread.
//
//   u64 index, u64 term, blob membership, and the terms (term_history.h) if one has an identity
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "raft/core/types.h"

namespace kronika::raft {

std::string EncodeLogStart(const LogStart& start);
// kCorruption.
Result<LogStart> DecodeLogStart(std::string_view bytes);

}  // namespace kronika::raft
