// What DescribeGroups and ConsumerGroupDescribe share: each named group is read at its coordinator,
// after a quorum confirmed that coordinator (safety rule C1). The broker's loop.
#pragma once

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/kafka/request/request.h"

namespace kronika::broker {

// READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS, as bits of Kafka's operation numbers.
inline constexpr std::int32_t kGroupOperations = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

// `fill(map, coordinator, part)` writes the response's part for the group `part.group_id`.
template <class Response, class Fill>
void AnswerEachGroup(GroupCoordinator& groups, const std::vector<std::string_view>& names,
                     bool with_operations, Reply<Response> reply, Fill fill) {
  if (names.empty()) return reply(Response{});
  struct Gathered {
    Reply<Response> reply;
    std::size_t missing;
    Response response = {};
  };
  const auto all = std::make_shared<Gathered>(Gathered{std::move(reply), names.size()});
  for (const auto name : names) all->response.groups.emplace_back().group_id = name;
  for (std::size_t i = 0; i < names.size(); ++i) {
    groups.Confirmed(names[i],
                     [=](KafkaError error, const GroupMap* map, const Coordinator* coordinator) {
                       auto& part = all->response.groups[i];
                       part.error_code = error;
                       if (error == KafkaError::kNone) fill(*map, *coordinator, part);
                       if (with_operations && part.error_code == KafkaError::kNone)
                         part.authorized_operations = kGroupOperations;
                       if (--all->missing == 0) all->reply(all->response);
                     });
  }
}

}  // namespace kronika::broker
