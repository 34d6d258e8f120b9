// AdditionRequest: what an operator asks for with `kronika broker add`. A plain value.
#pragma once

#include "base/ids.h"

namespace kronika::broker {

struct AdditionRequest {
  BrokerId broker = kNoBroker;
  Uuid directory{};  // zero: the one that asks to join as that broker
  bool operator==(const AdditionRequest&) const = default;
};

// The directory that is let in, or was before.
struct AdditionOutcome {
  Uuid directory{};
  bool was_there = false;
  bool operator==(const AdditionOutcome&) const = default;
};

}  // namespace kronika::broker
