// OffsetCommit (key 8), versions 2-10: stores offsets for a consumer group, as its members or a
// client outside of it ask.
//
//   v2-v4   a retention time, in place of offsets.retention.minutes; -1: that
//   v6      the leader epoch of the last record that was consumed
//   v7      static members
//   v9      members of the new protocol, with their epochs; GROUP_ID_NOT_FOUND for an absent group
//   v10     topics by id
//
// offsets_to_commit.h says which offsets are refused.
#include "proto/kafka/offset_commit.h"

#include "base/text/utf8.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/offsets_to_commit.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::OffsetCommitRequest;
using kafka::OffsetCommitResponse;

constexpr std::int16_t kMemberEpochsFirstVersion = 9;
constexpr std::int16_t kCommitTopicIdsFirstVersion = 10;
constexpr std::int64_t kRetentionOfTheBroker = -1;

void Answer(const Services& services, const RequestContext& context,
            Allowed<OffsetCommitRequest> request, Reply<OffsetCommitResponse> reply) {
  if (!IsUtf8(request->group_id))
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidGroupId));
  CommitCall call{.from = ToMember(*request, request->generation_id_or_member_epoch)};
  if (request->mirrored) {
    if (*context.caller != metadata::TheCluster())
      return reply(MakeErrorResponse(*request, KafkaError::kClusterAuthorizationFailed));
    call.mirrored = true;
  }
  if (request->retention_time_ms != kRetentionOfTheBroker)
    call.retention_ms = request->retention_time_ms;
  call.knows_member_epochs = reply.version() >= kMemberEpochsFirstVersion;
  const bool by_id = reply.version() >= kCommitTopicIdsFirstVersion;
  OffsetCommitResponse response = TakeOffsets(services, *request, by_id, call);
  auto done = [response = std::move(response),
               reply = std::move(reply)](GroupAnswer answer) mutable {
    AnswerTaken(response, UnpackError(answer));
    reply(response);
  };
  services.groups->CallInTime(request->group_id, std::move(call), std::move(done));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(OffsetCommit, &broker::Answer)
