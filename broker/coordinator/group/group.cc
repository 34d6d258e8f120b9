#include "broker/coordinator/group/group.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/consumer_migration.h"
#include "broker/coordinator/group/mirrored_groups.h"
#include "broker/coordinator/group/streams_group.h"

namespace kronika::broker {
namespace {

ConsumerHeartbeatAnswer NotFound(std::string text) {
  return {.error = KafkaError::kGroupIdNotFound, .text = std::move(text)};
}

ConsumerHeartbeatAnswer CannotUpgrade(std::string_view group, std::string_view reason) {
  return NotFound(
      fmt::format("Cannot upgrade classic group {} to consumer group because {}.", group, reason));
}

// For a heartbeat that is no join, to a group that has no records of the heartbeat's type.
ConsumerHeartbeatAnswer RefuseStranger(const GroupContext& context, const ClassicGroup& group,
                                       const ConsumerHeartbeatCall& call) {
  ConsumerHeartbeatAnswer out = RefuseOtherType(call);
  if (group.Absent())
    out.text =
        fmt::format("{} group {} not found.", call.streams ? "Streams" : "Consumer", call.group);
  // The member's own expiry may have made the group classic. Clients join again after this code,
  // but give up after the other.
  if (call.epoch > 0) out.error = ErrorForArrivingMember(context);
  if (call.epoch > 0 && !group.members().empty()) out.error = KafkaError::kUnknownMemberId;
  return out;
}

// The target epoch also rises when the last member leaves.
bool IsAssignedSince(const StoredConsumerGroup& group, std::int32_t target_epoch) {
  return group.target_epoch() != target_epoch && !group.members.empty();
}

StoredGroup StoredOrNew(const GroupMap& map, std::string_view name) {
  const StoredGroup* stored = map.FindGroup(name);
  return stored ? *stored : StoredGroup{};
}

}  // namespace

Group::Group(const std::string& name, GroupContext& context, GroupEffects& effects,
             OffsetManager& offsets, std::int64_t now_ms)
    : context_(context),
      offsets_(offsets),
      queue_(name, effects),
      protocol_(std::in_place_type<ClassicGroup>, context, queue_,
                StoredOrNew(context.applied, name), now_ms) {
  if (context.applied.shares().Find(name))
    protocol_.emplace<ShareGroup>(context, queue_, GroupTime{.steady_ms = now_ms});
}

Group::ReconcilingPtr Group::MakeReconciling(ConsumerDraft draft, GroupTime now) const {
  const GroupOptions& options = context_.options;
  if (draft.stored().topology)
    return std::make_unique<StreamsGroup>(queue_.name(), std::move(draft), options, context_.image,
                                          now);
  return std::make_unique<ConsumerGroup>(queue_.name(), std::move(draft), options, context_.image,
                                         now);
}

void Group::TakeOver(GroupTime now) {
  if (const auto* stored = stored_members(); stored && !stored->members.empty())
    protocol_.emplace<ReconcilingPtr>(MakeReconciling(ConsumerDraft(*stored), now));
  queue_.Arm(classic() ? classic()->EarliestDeadline() : now.steady_ms);
}

bool Group::Idle() {
  const ClassicGroup* group = classic();
  const bool unused = share() ? share()->Idle() : group && group->Empty() && !group->has_pending();
  return unused && !queue_.busy() && queue_.waiting().empty();
}

void Group::Submit(GroupRequest request, GroupTime now) {
  if (queue_.busy() && reconciling()) reconciling()->OnQueued(request.call, now);
  // Offsets can wait for min.insync.replicas longer than a session lasts, and change no member.
  const bool passes = queue_.writes_offsets() && std::holds_alternative<MemberRef>(request.call);
  if ((queue_.busy() && !passes) || reconciling() || share()) {
    queue_.Push(std::move(request));
  } else {
    Handle(std::move(request), now);
  }
  Drain(now);
}

void Group::Handle(GroupRequest request, GroupTime now) {
  const Ticket ticket = request.ticket;
  ClassicGroup* group = classic();
  // Another protocol has taken its members' requests from the queue before they get here.
  if (!group && request.IsOfMembers())
    return queue_.Refuse(request, KafkaError::kCoordinatorNotAvailable);
  std::visit(
      Overloaded{
          [&](JoinCall& call) { Join(*group, ticket, std::move(call), now); },
          [&](SyncCall& call) { group->Sync(ticket, call, now); },
          [&](MemberRef& from) { group->Heartbeat(ticket, from, now); },
          [&](LeaveCall& call) { group->Leave(ticket, call, now); },
          [&](ConsumerHeartbeatCall& call) { FirstHeartbeat(*group, ticket, call, now); },
          [&](CommitCall& call) {
            Commits one;
            one.emplace_back(ticket, std::move(call));
            offsets_.Commit(queue_, group, std::move(one), now);
          },
          [&](DeleteOffsetsCall& call) { offsets_.DeleteOffsets(queue_, group, ticket, call); },
          [&](DeleteGroupCall&) { offsets_.DeleteGroup(queue_, group, ticket); },
          [&](ForgetOffsetsCall& call) { offsets_.Forget(queue_, call, now); },
          [&](ShareHeartbeatCall&) { FirstShareCall(std::move(request), now); },
          [&](ResetSharesCall&) { FirstShareCall(std::move(request), now); },
          [&](DeleteSharesCall&) { FirstShareCall(std::move(request), now); },
      },
      request.call);
}

// Takes waiting requests in order, until a proposal is in flight again.
void Group::Drain(GroupTime now) {
  while (!queue_.busy()) {
    if (share() ? share()->Step(now) : Step(now)) continue;
    if (queue_.waiting().empty()) break;
    if (Commits commits = queue_.TakeCommits(context_.options); !commits.empty()) {
      offsets_.Commit(queue_, classic(), std::move(commits), now);
      continue;
    }
    GroupRequest request = std::move(queue_.waiting().front());
    queue_.waiting().pop_front();
    Handle(std::move(request), now);
  }
}

void Group::OnApplied(std::uint64_t proposal, GroupTime now) {
  InFlight done = queue_.TakeInFlight(proposal);
  if (share()) {
    share()->OnApplied(done);
    return AfterShareStep(now);
  }
  if (done.kind == InFlight::Kind::kUpgrade) {
    if (ClassicGroup* old = classic()) {
      old->FailSyncs(KafkaError::kRebalanceInProgress);
      old->FailJoins(KafkaError::kRebalanceInProgress);
    }
    protocol_.emplace<ReconcilingPtr>(std::exchange(upgrade_, nullptr));
  } else if (done.kind == InFlight::Kind::kDowngrade) {
    const auto& next = protocol_.emplace<ClassicGroup>(context_, queue_, done.next, now.steady_ms);
    queue_.Arm(next.EarliestDeadline());
    if (done.join) {
      queue_.waiting().push_front({done.answers.front().ticket, std::move(*done.join)});
      done.answers.clear();
    }
  }
  if (done.kind == InFlight::Kind::kDeletion && context_.applied.Knows(queue_.name())) {
    offsets_.GoOnDeleting(queue_, std::move(done.answers));
  } else {
    if (ClassicGroup* group = classic()) group->OnApplied(done, now);
    queue_.AnswerAll(done);
  }
  Drain(now);
}

// Nothing of it was written, and nothing ever will be.
void Group::OnRefused(std::uint64_t proposal, KafkaError error, GroupTime now) {
  InFlight refused = queue_.TakeInFlight(proposal);
  if (share()) {
    share()->OnRefused(refused, error, now);
    return AfterShareStep(now);
  }
  if (refused.kind == InFlight::Kind::kConsumerStep || refused.kind == InFlight::Kind::kUpgrade ||
      refused.kind == InFlight::Kind::kDowngrade) {
    StepRefused(refused, error, now);
    return Drain(now);
  }
  // Members know that code of commits alone.
  if (error == KafkaError::kInvalidCommitOffsetSize && refused.kind != InFlight::Kind::kOffsets)
    error = KafkaError::kUnknownServerError;
  queue_.RefuseAll(refused, error);
  if (ClassicGroup* group = classic()) group->OnRefused(refused, error, now);
  Drain(now);
}

void Group::OnJobDone(std::uint64_t job, GroupTime now) {
  if (reconciling()) reconciling()->OnJobDone(job);
  if (share()) share()->OnJobDone(job);
  Drain(now);
}

void Group::OnDeadline(GroupTime now) {
  if (queue_.busy()) return queue_.Arm(now.steady_ms + context_.options.retry_ms / 10);
  if (ClassicGroup* group = classic()) group->OnDeadline(now);
  Drain(now);
}

void Group::Join(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now) {
  if (group.members().empty() && AwaitsMirrorEnd(context_, queue_.name()))
    return queue_.RefuseJoin(ticket, call.member, KafkaError::kCoordinatorLoadInProgress);
  if (const KafkaError error = group.Admit(call); error != KafkaError::kNone)
    return queue_.RefuseJoin(ticket, call.member, error);
  if (!call.member.empty() || !stored_members()) return group.Join(ticket, std::move(call), now);
  // The join is served when the group has become an empty classic one.
  InFlight step{.next = {.protocol_type = call.protocol_type, .state_timestamp_ms = now.wall_ms}};
  step.answers.push_back({ticket, JoinAnswer{}});
  step.join = std::move(call);
  ProposeDowngrade(std::move(step));
}

// The group has no members under the consumer or streams protocol.
void Group::FirstHeartbeat(const ClassicGroup& group, Ticket ticket,
                           const ConsumerHeartbeatCall& call, GroupTime now) {
  if (call.epoch == kJoinEpoch && group.members().empty() && AwaitsMirrorEnd(context_, call.group))
    return queue_.Answer({ticket, RefuseUntilMirrorEnds()});
  const GroupMap& map = context_.applied;
  const auto* stored = (call.streams ? map.streams() : map.consumers()).Find(call.group);
  if (stored && HasTopologyFromBeforeTheMirror(context_, *stored, call)) stored = nullptr;
  if (!stored && call.epoch != kJoinEpoch)
    return queue_.Answer({ticket, RefuseStranger(context_, group, call)});
  if (call.streams && !group.members().empty())
    return queue_.Answer({ticket, RefuseOtherType(call)});
  auto draft = stored ? ConsumerDraft(*stored) : Upgrade(group, context_.options, *context_.image);
  if (!draft) return queue_.Answer({ticket, CannotUpgrade(call.group, draft.error())});
  if (call.streams && !stored) draft->SetTopology(call.streams->topology);
  ReconcilingPtr next = MakeReconciling(std::move(*draft), now);
  const std::int32_t target_epoch = next->stored().target_epoch();
  ConsumerHeartbeatAnswer answer = next->Heartbeat(call);
  if (IsAssignedSince(next->stored(), target_epoch)) ++context_.counters.generations;
  if (answer.error != KafkaError::kNone) return queue_.Answer({ticket, std::move(answer)});
  InFlight step{.kind = stored ? InFlight::Kind::kConsumerStep : InFlight::Kind::kUpgrade};
  step.answers.push_back({ticket, std::move(answer)});
  if (stored) {
    protocol_.emplace<ReconcilingPtr>(std::move(next));
  } else {
    upgrade_ = std::move(next);
  }
  EndStep(*reconciling(), std::move(step));
}

void Group::FirstShareCall(GroupRequest request, GroupTime now) {
  const bool absent = classic() && classic()->Absent();
  if (absent && MakesShareGroup(request.call)) {
    protocol_.emplace<ShareGroup>(context_, queue_, now);
    return queue_.waiting().push_front(std::move(request));
  }
  if (!std::holds_alternative<ShareHeartbeatCall>(request.call))
    return queue_.Refuse(request, KafkaError::kGroupIdNotFound);
  auto refusal = NotFound(absent ? fmt::format("Share group {} not found.", queue_.name())
                                 : fmt::format("Group {} is not a share group.", queue_.name()));
  if (absent) refusal.error = ErrorForArrivingMember(context_);
  queue_.Answer({request.ticket, std::move(refusal)});
}

// A group that was deleted, or whose first records were refused, leaves its name free.
void Group::AfterShareStep(GroupTime now) {
  if (!context_.applied.shares().Find(queue_.name()))
    protocol_.emplace<ClassicGroup>(context_, queue_, StoredGroup{}, now.steady_ms);
  Drain(now);
}

bool Group::Step(GroupTime now) {
  ReconcilingGroup* group = reconciling();
  if (!group) return false;
  if (group->stored().members.empty()) {
    protocol_.emplace<ClassicGroup>(context_, queue_, StoredGroup{}, now.steady_ms);
    return false;
  }
  const bool asked = !queue_.waiting().empty() && queue_.waiting().front().IsOfMembers();
  if (!asked && now.steady_ms < group->NextStepMs()) {
    queue_.Arm(group->NextStepMs());
    return false;
  }
  const std::int32_t target_epoch = group->stored().target_epoch();
  group->Begin(now);
  InFlight step{.kind = InFlight::Kind::kConsumerStep};
  // Commits at the front are not passed again, so that a stream of joins cannot hold them up.
  if (asked) step.answers = group->Serve(queue_.waiting());
  if (IsAssignedSince(group->stored(), target_epoch)) ++context_.counters.generations;
  EndStep(*group, std::move(step));
  return true;
}

void Group::EndStep(ReconcilingGroup& group, InFlight step) {
  context_.counters.expired_members += group.End();
  if (step.kind != InFlight::Kind::kUpgrade && group.ShouldDowngrade()) {
    step.next = Downgrade(group.stored(), *context_.image);
    return ProposeDowngrade(std::move(step));
  }
  std::vector<GroupRecord> records;
  if (step.kind == InFlight::Kind::kUpgrade) records = context_.applied.TombstonesOf(queue_.name());
  std::ranges::move(group.TakeRecords(), std::back_inserter(records));
  // The job runs while the records are written.
  if (auto job = group.StartJob(queue_.next_job())) queue_.StartJob(std::move(*job));
  if (records.empty()) return queue_.AnswerAll(step);
  queue_.Propose(std::move(step), std::move(records));
}

void Group::ProposeDowngrade(InFlight step) {
  step.kind = InFlight::Kind::kDowngrade;
  auto records = context_.applied.TombstonesOf(queue_.name());
  records.push_back({EncodeKey(GroupKey{queue_.name()}), EncodeValue(step.next)});
  queue_.Propose(std::move(step), std::move(records));
}

void Group::StepRefused(const InFlight& refused, KafkaError error, GroupTime now) {
  const bool upgrade = refused.kind == InFlight::Kind::kUpgrade;
  const bool too_large = error == KafkaError::kInvalidCommitOffsetSize;
  const bool of_streams = reconciling() && reconciling()->stored().topology;
  if (upgrade) upgrade_.reset();
  if (reconciling()) reconciling()->RollBack(*stored_members(), now);
  if (upgrade && too_large && of_streams) {
    return queue_.Answer(
        {refused.answers.front().ticket,
         RefuseHeartbeat(KafkaError::kStreamsInvalidTopology,
                         "The topology exceeds max.message.bytes of __consumer_offsets.")});
  }
  if (upgrade && too_large) {
    return queue_.Answer(
        {refused.answers.front().ticket,
         CannotUpgrade(queue_.name(),
                       "its records exceed max.message.bytes of __consumer_offsets")});
  }
  // Refusals, too, may rest on the step. No member is to blame for its size: they all try again.
  if (too_large) error = KafkaError::kCoordinatorNotAvailable;
  for (const auto& answer : refused.answers) queue_.Answer({answer.ticket, error});
}

}  // namespace kronika::broker
