// ShareGroupDescribe (key 77), version 1: members and assignments of share groups (KIP-932).
#include "proto/kafka/share_group_describe.h"

#include <fmt/core.h>

#include <functional>

#include "broker/kafka/api/described_groups.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/repeats.h"

namespace kronika::broker {
namespace {

using kafka::ShareGroupDescribeRequest;
using kafka::ShareGroupDescribeResponse;

void Fill(const metadata::Image& image, const StoredShareGroup& group,
          ShareGroupDescribeResponse::Group& to) {
  const StoredConsumerGroup& membership = group.membership;
  to.group_state = group.state();
  to.group_epoch = membership.epoch();
  to.assignment_epoch = membership.target_epoch();
  to.assignor_name = kShareAssignor;
  for (const auto& [id, details] : membership.members) {
    const MemberProgress& progress = membership.ProgressOf(id);
    to.members.push_back(
        {.member_id = id,
         .rack_id = details->rack,
         .member_epoch = progress.epoch,
         .client_id = details->client_id,
         .client_host = details->client_host,
         .subscribed_topic_names = {details->topics.begin(), details->topics.end()},
         .assignment =
             WithNames<ShareGroupDescribeResponse>(image, WithoutEpochs(progress.assigned))});
  }
}

void Answer(const Services& services, const RequestContext&,
            Allowed<ShareGroupDescribeRequest> request, Reply<ShareGroupDescribeResponse> reply) {
  DropRepeats(request->group_ids, std::identity());
  const auto fill = [&services](const GroupMap& map, const Coordinator& coordinator,
                                ShareGroupDescribeResponse::Group& out) {
    if (const auto* group = map.shares().Find(out.group_id)) {
      Fill(*services.metadata->Image(), *group, out);
    } else if (out.group_id.empty()) {
      out.error_code = KafkaError::kInvalidGroupId;
    } else {
      const bool other = coordinator.Facts(out.group_id).has_value();
      out.error_code = KafkaError::kGroupIdNotFound;
      out.error_message =
          fmt::format("Group {} {}.", out.group_id, other ? "is not a share group" : "not found");
    }
  };
  AnswerEachGroup(*services.groups, request->group_ids, request->include_authorized_operations,
                  std::move(reply), fill);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ShareGroupDescribe, &broker::Answer)
