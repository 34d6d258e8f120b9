// What AlterShareGroupOffsets and DeleteShareGroupOffsets have in common. Pure.
#pragma once

#include <fmt/core.h>

#include "base/text/utf8.h"
#include "broker/kafka/api/group_answer.h"

namespace kronika::broker {

inline bool IsShareGroupId(std::string_view id) {
  return !id.empty() && id.size() <= ShareOffsets::kGroupIdBytesMax && IsUtf8(id);
}

// The answer to a request that failed as a whole.
template <class Response>
Response ShareOffsetsRefusal(KafkaError error) {
  Response out{.error_code = error, .error_message = std::string(kafka::Text(error))};
  if (error == KafkaError::kInvalidGroupId) {
    out.error_message = fmt::format("A share group id must be 1 to {} bytes of UTF-8.",
                                    ShareOffsets::kGroupIdBytesMax);
  } else if (error == KafkaError::kGroupIdNotFound) {
    out.error_message = "There is no such group, or it is not a share group.";
  } else if (error == KafkaError::kNonEmptyGroup) {
    out.error_message = "The group has members. Stop them first.";
  } else if (error == KafkaError::kMessageTooLarge) {
    out.error_message =
        "The change does not fit into one batch. Specify fewer partitions at a time.";
  } else if (error == KafkaError::kCoordinatorNotAvailable) {
    out.error_message = "The change is not complete, and may still take effect. Retry it.";
  }
  return out;
}

}  // namespace kronika::broker
