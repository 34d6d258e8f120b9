// DeleteShareGroupOffsets (key 92), version 0: a share group without members forgets topics.
//
// The answer leaves when every partition has the change (safety rule Q10). After
// offsets.commit.timeout.ms it is COORDINATOR_NOT_AVAILABLE, and the change goes on.
#include "proto/kafka/delete_share_group_offsets.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/share_offsets_answer.h"

namespace kronika::broker {
namespace {

using kafka::DeleteShareGroupOffsetsRequest;
using kafka::DeleteShareGroupOffsetsResponse;

void Answer(const Services& services, const RequestContext&,
            Allowed<DeleteShareGroupOffsetsRequest> request,
            Reply<DeleteShareGroupOffsetsResponse> reply) {
  if (!IsShareGroupId(request->group_id))
    return reply(ShareOffsetsRefusal<DeleteShareGroupOffsetsResponse>(KafkaError::kInvalidGroupId));
  DeleteShareGroupOffsetsResponse response;
  DeleteSharesCall call{std::string(request->group_id)};
  const auto image = services.metadata->Image();
  for (const auto& asked : request->topics) {
    const auto topic = image->FindTopic(asked.topic_name);
    call.topics.emplace_back(asked.topic_name);
    response.responses.push_back(
        {.topic_name = call.topics.back(), .topic_id = topic ? topic->id : Uuid{}});
  }
  auto done = [response = std::move(response),
               reply = std::move(reply)](GroupAnswer answer) mutable {
    const auto many = Unpack<ManyAnswer>(answer);
    if (many.error != KafkaError::kNone)
      return reply(ShareOffsetsRefusal<DeleteShareGroupOffsetsResponse>(many.error));
    auto next = many.each.begin();
    for (auto& topic : response.responses) {
      topic.error_code = *next++;
      if (topic.error_code == KafkaError::kNone) continue;
      topic.error_message = topic.topic_id.IsZero() ? kafka::Text(topic.error_code)
                                                    : "There is no offset information to delete.";
    }
    reply(response);
  };
  services.groups->CallInTime(request->group_id, std::move(call), std::move(done));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DeleteShareGroupOffsets, &broker::Answer)
