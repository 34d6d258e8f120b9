// The admin API's requests for the steps of a recovery. Plain values; see members.h.
#pragma once

#include <cstdint>

#include "broker/api/members.h"

namespace kronika::broker::api {

struct HoldRequest {
  Generation generation{0};

  static void Parameters(auto& io, auto& self) {
    io.Path({"generation", "The generation that the recovery will begin.",
             "expected the recovery's generation number at the end of the path"},
            self.generation);
  }
};

struct PlanPart {
  std::uint64_t position = 0;
  std::string bytes = {};

  static void Parameters(auto& io, auto& self) {
    io.Path({"position", "Where in the plan these bytes belong.",
             "expected a byte position in the recovery plan at the end of the path"},
            self.position);
    io.Body({"bytes", "Internal, and specific to the release."}, self.bytes);
  }
};

}  // namespace kronika::broker::api
