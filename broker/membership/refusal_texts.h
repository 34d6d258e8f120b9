// The refusals that brokers of earlier releases know by their words, and how theirs are read. The
// beginnings of these texts never change.
//
// Pure; any thread.
#pragma once

#include <string_view>

#include "raft/wire/refusal.h"

namespace kronika::broker {

// `rest` follows the words that are known.
raft::Refusal RecoveredAs(Generation generation, const Uuid& says, std::string_view rest);
raft::Refusal RecoveredFromACopy(std::string_view rest);

// With the code and fields that its text stands for, if it came without them. `refused` is this
// broker.
raft::Refusal WithCode(raft::Refusal refusal, BrokerId refused);

}  // namespace kronika::broker
