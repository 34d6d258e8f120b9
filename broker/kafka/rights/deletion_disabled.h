// How DeleteTopics is refused for a protected topic, or while delete.topic.enable is false: the
// error and the audit line. Both the gate and the handler refuse. The request's loop.
//
// Source: Kafka's ControllerApis.deleteTopics.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/kafka/rights/access.h"
#include "broker/model/kafka_error.h"

namespace kronika::broker::rights {

// Clients that send a version below 3 do not know TOPIC_DELETION_DISABLED.
inline KafkaError DeletionDisabledError(std::int16_t version) {
  return version < 3 ? KafkaError::kInvalidRequest : KafkaError::kTopicDeletionDisabled;
}

// The request gives the topic's `name`, or else its `id`.
inline void TraceRefusedDeletion(const Access& access, std::string_view name, const Uuid& id,
                                 std::string_view why) {
  const metadata::TopicPtr by_id = name.empty() ? access.image().FindStoredTopic(id) : nullptr;
  access.TraceRefusal({metadata::ResourceType::kTopic, by_id ? by_id->name : name}, why);
}

}  // namespace kronika::broker::rights
