// See share_group.h.
#include "broker/coordinator/group/share_group.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/coordinator/group/mirrored_groups.h"
#include "broker/coordinator/group/reconciling_group.h"

namespace kronika::broker {
namespace {

bool ChangesShareOffsets(const GroupCall& call) {
  return std::holds_alternative<ResetSharesCall>(call) ||
         std::holds_alternative<DeleteSharesCall>(call) ||
         std::holds_alternative<DeleteGroupCall>(call);
}

}  // namespace

bool MakesShareGroup(const GroupCall& call) {
  const auto* heartbeat = std::get_if<ShareHeartbeatCall>(&call);
  return heartbeat ? heartbeat->epoch == kJoinEpoch : std::holds_alternative<ResetSharesCall>(call);
}

ShareGroup::ShareGroup(GroupContext& context, GroupQueue& queue, GroupTime now)
    : context_(context), queue_(queue), members_(context, queue, now), topics_(context, queue) {
  topics_.OnApplied();
}

bool ShareGroup::Step(GroupTime now) {
  if (queue_.waiting().empty() && now.steady_ms < NextStepMs()) {
    queue_.Arm(NextStepMs());
    return false;
  }
  const bool pausing = now.steady_ms < pause_until_ms_;
  InFlight step{.kind = InFlight::Kind::kShareStep};
  members_.Begin(now);
  ShareTopics::Records of_topics;
  if (topics_.Confirmed() && !pausing) {
    of_topics = topics_.Finish();
  } else if (auto change = TakeChange(step)) {
    of_topics = std::move(*change);
  } else {
    Serve(step);
    if (!pausing) members_.RemoveExpired();
    if ((!pausing && std::exchange(review_due_, false)) || members_.draft().epoch_raised()) {
      members_.FollowTopics();
      of_topics = topics_.Review(members_.draft().named_topics());
    }
  }
  std::vector<GroupRecord> records = members_.TakeRecords();
  std::ranges::move(of_topics, std::back_inserter(records));
  // The job runs while the records are written.
  if (!pausing) members_.StartJob();
  if (records.empty()) {
    queue_.AnswerAll(step);
  } else {
    queue_.Propose(std::move(step), std::move(records));
  }
  return true;
}

std::optional<ShareTopics::Records> ShareGroup::TakeChange(InFlight& step) {
  auto& waiting = queue_.waiting();
  if (waiting.empty() || !ChangesShareOffsets(waiting.front().call)) return std::nullopt;
  const GroupRequest request = std::move(waiting.front());
  waiting.pop_front();
  if (!members_.empty()) {
    step.answers.push_back({request.ticket, KafkaError::kNonEmptyGroup});
    return std::nullopt;
  }
  if (const auto* call = std::get_if<ResetSharesCall>(&request.call))
    return topics_.Reset(request.ticket, *call, step);
  if (const auto* call = std::get_if<DeleteSharesCall>(&request.call))
    return topics_.Delete(request.ticket, *call, step);
  return topics_.DeleteGroup(request.ticket, step);
}

// What is meant for another type of group gets Kafka's errors.
void ShareGroup::Serve(InFlight& step) {
  using What = decltype(GroupAnswer::what);
  const Overloaded serve{
      [&](const ShareHeartbeatCall& call) -> What { return Heartbeat(call); },
      [](const ConsumerHeartbeatCall& call) -> What { return RefuseOtherType(call); },
      [](const JoinCall&) -> What { return JoinAnswer{KafkaError::kInconsistentGroupProtocol}; },
      [](const SyncCall&) -> What { return SyncAnswer{KafkaError::kUnknownMemberId}; },
      [](const MemberRef&) -> What { return KafkaError::kUnknownMemberId; },
      [](const LeaveCall&) -> What { return ManyAnswer{KafkaError::kUnknownMemberId}; },
      [](const auto&) -> What { return KafkaError::kGroupIdNotFound; },
  };
  auto& waiting = queue_.waiting();
  for (std::size_t bytes = 0; !waiting.empty(); waiting.pop_front()) {
    const GroupRequest& request = waiting.front();
    if (ChangesShareOffsets(request.call)) break;
    if (const auto* call = std::get_if<ShareHeartbeatCall>(&request.call))
      bytes += RecordBytes(*call);
    if (bytes > context_.options.commit_bytes_per_proposal && !step.answers.empty()) break;
    if (std::holds_alternative<ForgetOffsetsCall>(request.call)) {
      review_due_ = true;
    } else {
      step.answers.push_back({request.ticket, std::visit(serve, request.call)});
    }
  }
}

ConsumerHeartbeatAnswer ShareGroup::Heartbeat(const ShareHeartbeatCall& call) {
  if (call.epoch == kJoinEpoch && topics_.UnderWay()) {
    return {KafkaError::kCoordinatorLoadInProgress,
            "The group's offsets are being reset or deleted. Members can join once all partitions "
            "have applied the change."};
  }
  if (call.epoch == kJoinEpoch && members_.empty() && SharesOnlyMirrors(context_, call.group))
    return RefuseUntilMirrorEnds();
  return members_.Heartbeat(call);
}

void ShareGroup::OnApplied(InFlight& done) {
  queue_.AnswerAll(done);
  topics_.OnApplied();
}

// Refusals, too, may rest on the step.
void ShareGroup::OnRefused(const InFlight& refused, KafkaError error, GroupTime now) {
  const bool too_large = error == KafkaError::kInvalidCommitOffsetSize;
  members_.RollBack();
  topics_.OnRefused(too_large ? KafkaError::kMessageTooLarge : error);
  review_due_ = true;
  pause_until_ms_ = now.steady_ms + context_.options.retry_ms;
  // No member is to blame for the size: they all try again.
  for (const auto& answer : refused.answers)
    queue_.Answer({answer.ticket, too_large ? KafkaError::kCoordinatorNotAvailable : error});
}

void ShareGroup::OnJobDone(std::uint64_t id) {
  members_.OnJobDone(id);
  topics_.OnJobDone(id);
}

void ShareGroup::OnTopicsChanged(const TopicChanges& changes) {
  if (HasAnyOf(members_.draft().named_topics(), changes)) review_due_ = true;
}

std::int64_t ShareGroup::NextStepMs() const {
  if (review_due_ || topics_.Confirmed()) return pause_until_ms_;
  return std::max(members_.NextStepMs(), pause_until_ms_);
}

}  // namespace kronika::broker
