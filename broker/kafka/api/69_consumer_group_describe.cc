// ConsumerGroupDescribe (key 69), versions 0-1: members and assignments of groups of the consumer
// protocol (KIP-848).
//
//   v1   which protocol each member speaks
//
// A classic group is GROUP_ID_NOT_FOUND, upon which clients send DescribeGroups.
#include "proto/kafka/consumer_group_describe.h"

#include <functional>

#include "broker/kafka/api/described_groups.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using DescribeConsumersRequest = kafka::ConsumerGroupDescribeRequest;
using DescribeConsumersResponse = kafka::ConsumerGroupDescribeResponse;

constexpr std::int8_t kClassicMember = 0;
constexpr std::int8_t kConsumerMember = 1;

void Fill(const Services& services, const StoredConsumerGroup& group,
          DescribeConsumersResponse::Group& to) {
  const auto image = services.metadata->Image();
  to.group_state = StateOf(group);
  to.group_epoch = group.epoch();
  to.assignment_epoch = group.target_epoch();
  to.assignor_name = AssignorOf(group, services.settings.consumer_assignors);
  for (const auto& [id, details] : group.members) {
    const MemberProgress& progress = group.ProgressOf(id);
    // A member owns a partition until it has released it.
    HeldPartitions owned = progress.assigned;
    owned.insert(progress.revoking.begin(), progress.revoking.end());
    to.members.push_back(
        {.member_id = id,
         .instance_id = details->instance,
         .rack_id = details->rack,
         .member_epoch = progress.epoch,
         .client_id = details->client_id,
         .client_host = details->client_host,
         .subscribed_topic_names = {details->topics.begin(), details->topics.end()},
         .subscribed_topic_regex = details->pattern,
         .assignment = WithNames<DescribeConsumersResponse>(*image, WithoutEpochs(owned)),
         .target_assignment = WithNames<DescribeConsumersResponse>(*image, group.TargetOf(id)),
         .member_type = details->classic ? kClassicMember : kConsumerMember});
  }
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeConsumersRequest> request, Reply<DescribeConsumersResponse> reply) {
  DropRepeats(request->group_ids, std::identity());
  const auto fill = [&services](const GroupMap& map, const Coordinator& coordinator,
                                DescribeConsumersResponse::Group& out) {
    if (const auto* group = map.consumers().Find(out.group_id)) {
      Fill(services, *group, out);
    } else {
      RefuseOtherGroup(coordinator, "consumer", out);
    }
  };
  AnswerEachGroup(*services.groups, request->group_ids, request->include_authorized_operations,
                  std::move(reply), fill);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ConsumerGroupDescribe, &broker::Answer)
