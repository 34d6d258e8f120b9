// What the APIs that describe groups have in common: each named group is read at its coordinator,
// after a quorum confirmed that coordinator (safety rule C1). The broker's loop.
#pragma once

#include <fmt/core.h>

#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/kafka/api/gathered_answer.h"

namespace kronika::broker {

// READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS, as bits of Kafka's operation numbers.
inline constexpr std::int32_t kGroupOperations = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

// Deleted topics are left out.
template <class Response>
typename Response::Assignment WithNames(const metadata::Image& image,
                                        const Assignment& assignment) {
  typename Response::Assignment out;
  for (const auto& [id, numbers] : assignment) {
    if (const auto topic = image.FindTopic(id))
      out.topic_partitions.push_back({id, topic->name, {numbers.begin(), numbers.end()}});
  }
  return out;
}

// For a group that is not of the `type` that the API describes.
template <class Part>
void RefuseOtherGroup(const Coordinator& coordinator, std::string_view type, Part& out) {
  if (out.group_id.empty()) {
    out.error_code = KafkaError::kInvalidGroupId;
    return;
  }
  out.error_code = KafkaError::kGroupIdNotFound;
  out.error_message = coordinator.Facts(out.group_id)
                          ? fmt::format("Group {} is not a {} group.", out.group_id, type)
                          : fmt::format("Group {} not found.", out.group_id);
}

// `fill(map, coordinator, part)` writes the response's part for the group `part.group_id`.
template <class Response, class Fill>
void AnswerEachGroup(GroupCoordinator& groups, const std::vector<std::string_view>& names,
                     bool with_operations, Reply<Response> reply, Fill fill) {
  Response response;
  for (const auto name : names) response.groups.emplace_back().group_id = name;
  const auto gathered = Gather(std::move(reply), std::move(response));
  gathered->SendAfter(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto read = [=](Response& all, KafkaError error, const GroupMap* map,
                    const Coordinator* coordinator) {
      auto& part = all.groups[i];
      part.error_code = error;
      if (error == KafkaError::kNone) fill(*map, *coordinator, part);
      if (with_operations && part.error_code == KafkaError::kNone)
        part.authorized_operations = kGroupOperations;
    };
    groups.Confirmed(names[i], gathered->Expect(read));
  }
}

}  // namespace kronika::broker
