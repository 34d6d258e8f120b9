// The error of DeleteTopics while delete.topic.enable is false. Any thread.
//
// Source: Kafka's ControllerApis.deleteTopics.
#pragma once

#include <cstdint>

#include "broker/model/kafka_error.h"

namespace kronika::broker::rights {

// Clients that send a version below 3 do not know TOPIC_DELETION_DISABLED.
inline KafkaError DeletionDisabledError(std::int16_t version) {
  return version < 3 ? KafkaError::kInvalidRequest : KafkaError::kTopicDeletionDisabled;
}

}  // namespace kronika::broker::rights
