// What the handlers of the group APIs share.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/coordinator/group/group_coordinator.h"

namespace kronika::broker {

inline KafkaError UnpackError(const GroupAnswer& answer) {
  const auto* error = std::get_if<KafkaError>(&answer.what);
  return error ? *error : KafkaError::kUnknownServerError;
}

// The coordinator's answer in the API's own words; an error alone is an answer, too.
template <class T>
T Unpack(GroupAnswer& answer) {
  if (auto* given = std::get_if<T>(&answer.what)) return std::move(*given);
  return T{.error = UnpackError(answer)};
}

// Of ConsumerGroupHeartbeat and ShareGroupHeartbeat.
template <class Response>
Response ToHeartbeatResponse(ConsumerHeartbeatAnswer answer) {
  Response out;
  out.error_code = answer.error;
  if (!answer.text.empty()) out.error_message = std::move(answer.text);
  if (answer.error != KafkaError::kNone) return out;
  out.member_id = std::move(answer.member);
  out.member_epoch = answer.epoch;
  out.heartbeat_interval_ms = answer.interval_ms;
  if (!answer.assignment) return out;
  auto& topics = out.assignment.emplace().topic_partitions;
  for (const auto& [topic, numbers] : *answer.assignment)
    topics.push_back({.topic_id = topic, .partitions = {numbers.begin(), numbers.end()}});
  return out;
}

inline std::optional<std::string> Own(const std::optional<std::string_view>& text) {
  if (!text) return std::nullopt;
  return std::string(*text);
}

// Of Heartbeat, SyncGroup and OffsetCommit, whose requests have these fields.
template <class Request>
MemberRef ToMember(const Request& request, std::int32_t generation) {
  return {.group = std::string(request.group_id),
          .generation = generation,
          .member = std::string(request.member_id),
          .instance = Own(request.group_instance_id)};
}

}  // namespace kronika::broker
