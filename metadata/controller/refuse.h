// How the controller's decisions say no.
#pragma once

#include <string>
#include <utility>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// To a request of Kafka's protocol.
inline Refusal Refuse(RefusalCode code, std::string text) {
  return {.code = code, .text = std::move(text)};
}

// To an operator's command.
inline std::unexpected<Error> Refused(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text), "nothing was changed");
}

}  // namespace kronika::metadata
