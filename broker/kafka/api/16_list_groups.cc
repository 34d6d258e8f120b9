// ListGroups (key 16), versions 0-5: the groups that this broker coordinates.
//
//   v4   only those in some states, by name in any case
//   v5   only those of some types: "classic", "consumer", "share" or "streams"
//
// Clients ask every broker, and some give up at the first error. So a partition whose leader begins
// is waited for, and only one that is not ready in time is COORDINATOR_LOAD_IN_PROGRESS; each
// partition's leadership is confirmed by a quorum (safety rule C1), and the groups of one that is
// led elsewhere by now are left out.
#include "proto/kafka/list_groups.h"

#include <algorithm>
#include <memory>

#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::ListGroupsRequest;
using kafka::ListGroupsResponse;

// An election takes less, and clients wait longer for an answer.
constexpr Duration kListGroupsTimeout = std::chrono::seconds(5);

bool EqualNoCase(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](char x, char y) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
    return lower(x) == lower(y);
  });
}

bool Passes(const std::vector<std::string_view>& filter, std::string_view value) {
  return filter.empty() ||
         std::ranges::any_of(filter, [&](auto wanted) { return EqualNoCase(wanted, value); });
}

void AddGroups(const ListGroupsRequest& request, const Coordinator& coordinator,
               ListGroupsResponse& response) {
  for (const auto& [name, group] : coordinator.List()) {
    const std::string_view type = group.type();
    if (!Passes(request.types_filter, type)) continue;
    if (!Passes(request.states_filter, group.state_name())) continue;
    auto& out = response.groups.emplace_back();
    out.group_id = name;
    out.protocol_type = group.protocol_type;
    out.group_state = group.state_name();
    out.group_type = type;
  }
}

void Answer(const Services& services, const RequestContext&, Allowed<ListGroupsRequest> request,
            Reply<ListGroupsResponse> reply) {
  const auto asked = std::make_shared<ListGroupsRequest>(std::move(*request));
  const auto add = [asked](ListGroupsResponse& response, KafkaError error, const GroupMap*,
                           const Coordinator* coordinator) {
    if (error == KafkaError::kNone) AddGroups(*asked, *coordinator, response);
  };
  auto list = [groups = services.groups, asked, add,
               reply = std::move(reply)](bool loaded) mutable {
    if (!loaded) return reply(MakeErrorResponse(*asked, KafkaError::kCoordinatorLoadInProgress));
    GatherFrom(groups->Led(), std::move(reply), ListGroupsResponse(), add);
  };
  services.groups->WhenLoaded(kListGroupsTimeout, std::move(list));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListGroups, &broker::Answer)
