// DescribeGroups (key 15), versions 0-6: states and members of classic groups.
//
//   v0-v5   an unknown group is "Dead", without an error
//   v3      what the client may do with the group; everything here, and the gate clears bits
//   v6      an unknown group is GROUP_ID_NOT_FOUND
//
// Groups of other types count as unknown here, as in Kafka: keys 69, 77 and 89 describe them.
#include "proto/kafka/describe_groups.h"

#include <fmt/core.h>

#include <functional>

#include "broker/kafka/api/described_groups.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeGroupsRequest;
using kafka::DescribeGroupsResponse;
using AnsweredGroup = DescribeGroupsResponse::Group;

constexpr std::int16_t kNotFoundFirstVersion = 6;

void Fill(const DescribedGroup& group, AnsweredGroup& to) {
  to.group_state = Name(group.state);
  to.protocol_type = group.protocol_type;
  to.protocol_data = group.protocol;
  for (const StoredMember& member : group.members) {
    auto& out = to.members.emplace_back();
    out.member_id = member.id;
    out.group_instance_id = member.instance;
    out.client_id = member.client_id;
    out.client_host = member.client_host;
    out.member_metadata = Slice::CopyOf(member.subscription);
    out.member_assignment = Slice::CopyOf(member.assignment);
  }
}

void Answer(const Services& services, const RequestContext&, Allowed<DescribeGroupsRequest> request,
            Reply<DescribeGroupsResponse> reply) {
  DropRepeats(request->groups, std::identity());
  const auto fill = [version = reply.version()](const GroupMap&, const Coordinator& coordinator,
                                                AnsweredGroup& out) {
    const auto group = coordinator.Describe(out.group_id);
    if (group && !group->consumer_state) return Fill(*group, out);
    out.group_state = "Dead";
    if (version < kNotFoundFirstVersion) return;
    out.error_code = KafkaError::kGroupIdNotFound;
    out.error_message =
        fmt::format("Group {} {}.", out.group_id, group ? "is not a classic group" : "not found");
  };
  AnswerEachGroup(*services.groups, request->groups, request->include_authorized_operations,
                  std::move(reply), fill);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeGroups, &broker::Answer)
