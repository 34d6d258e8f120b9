// AlterShareGroupOffsets (key 91), version 0: a share group without members begins anew at the
// given offsets. A group that is missing is made.
//
// The answer leaves when every partition has the change (safety rule Q10). After
// offsets.commit.timeout.ms it is COORDINATOR_NOT_AVAILABLE, and the change goes on.
#include "proto/kafka/alter_share_group_offsets.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/share_offsets_answer.h"

namespace kronika::broker {
namespace {

using kafka::AlterShareGroupOffsetsRequest;
using kafka::AlterShareGroupOffsetsResponse;

std::optional<std::string> WhyNotReset(KafkaError error) {
  if (error == KafkaError::kNone) return std::nullopt;
  if (error == KafkaError::kInvalidRequest) return "The start offset can't be negative.";
  if (error != KafkaError::kPolicyViolation) return std::string(kafka::Text(error));
  return fmt::format(
      "The partition has reached its limit of {} share groups. Delete an unused one.",
      ShareOffsets::kGroupsMax);
}

void Answer(const Services& services, const RequestContext&,
            Allowed<AlterShareGroupOffsetsRequest> request,
            Reply<AlterShareGroupOffsetsResponse> reply) {
  if (!IsShareGroupId(request->group_id))
    return reply(ShareOffsetsRefusal<AlterShareGroupOffsetsResponse>(KafkaError::kInvalidGroupId));
  auto response = MakeErrorResponse(*request, KafkaError::kNone);
  response.error_message.reset();
  const auto image = services.metadata->Image();
  for (auto& part : response.responses) {
    if (const auto topic = image->FindTopic(part.topic_name)) part.topic_id = topic->id;
  }
  ResetSharesCall call{std::string(request->group_id)};
  for (const auto& [name, partitions] : request->topics) {
    for (const auto& [number, start] : partitions)
      call.starts.push_back({std::string(name), number, start});
  }
  auto done = [response = std::move(response),
               reply = std::move(reply)](GroupAnswer answer) mutable {
    const auto many = Unpack<ManyAnswer>(answer);
    if (many.error != KafkaError::kNone)
      return reply(ShareOffsetsRefusal<AlterShareGroupOffsetsResponse>(many.error));
    auto next = many.each.begin();
    for (auto& topic : response.responses) {
      for (auto& partition : topic.partitions) {
        partition.error_code = *next++;
        partition.error_message = WhyNotReset(partition.error_code);
      }
    }
    reply(response);
  };
  services.groups->CallInTime(request->group_id, std::move(call), std::move(done));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterShareGroupOffsets, &broker::Answer)
