// Groups of the consumer protocol in the coordinator: which requests make a step, and how a group
// changes its protocol.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/consumer_migration.h"
#include "broker/coordinator/group/coordinator.h"

namespace kronika::broker {
namespace {

bool IsOfMembers(const GroupRequest& request) {
  const auto& call = request.call;
  return std::holds_alternative<ConsumerHeartbeatCall>(call) ||
         std::holds_alternative<JoinCall>(call) || std::holds_alternative<SyncCall>(call) ||
         std::holds_alternative<MemberRef>(call) || std::holds_alternative<LeaveCall>(call);
}

std::size_t RequestBytes(const GroupRequest& request) {
  if (const auto* call = std::get_if<ConsumerHeartbeatCall>(&request.call))
    return RecordBytes(*call);
  std::size_t out = kRecordOverheadBytes;
  if (const auto* call = std::get_if<JoinCall>(&request.call)) {
    // The topics are stored once more beside the metadata.
    for (const auto& protocol : call->protocols) out += 2 * protocol.metadata.size();
  }
  return out;
}

GroupAnswer Serve(ConsumerGroup& group, const GroupRequest& request) {
  const auto& [ticket, any] = request;
  if (const auto* call = std::get_if<ConsumerHeartbeatCall>(&any))
    return {ticket, group.Heartbeat(*call)};
  if (const auto* call = std::get_if<JoinCall>(&any)) return {ticket, group.Join(*call)};
  if (const auto* call = std::get_if<SyncCall>(&any)) return {ticket, group.Sync(*call)};
  if (const auto* call = std::get_if<LeaveCall>(&any)) return {ticket, group.Leave(*call)};
  return {ticket, group.Heartbeat(std::get<MemberRef>(any))};
}

// Serves the members' requests at the front of the queue. Heartbeats also pass the commits of other
// members; otherwise a queue in which both alternate would cost a batch for each.
std::vector<GroupAnswer> Gather(ConsumerGroup& group, std::deque<GroupRequest>& waiting,
                                std::size_t bytes_max) {
  std::vector<GroupAnswer> answers;
  std::vector<GroupRequest> commits, heartbeats;  // left for later
  std::set<std::string> committers;
  for (std::size_t bytes = 0; !waiting.empty(); waiting.pop_front()) {
    GroupRequest& request = waiting.front();
    const auto* heartbeat = std::get_if<ConsumerHeartbeatCall>(&request.call);
    if (const auto* commit = std::get_if<CommitCall>(&request.call)) {
      committers.insert(commit->from.member);
      commits.push_back(std::move(request));
    } else if (heartbeat && committers.contains(heartbeat->member)) {
      heartbeats.push_back(std::move(request));
    } else {
      if (!heartbeat && (!IsOfMembers(request) || !commits.empty())) break;
      bytes += RequestBytes(request);
      if (bytes > bytes_max && !answers.empty()) break;
      answers.push_back(Serve(group, request));
    }
  }
  for (auto* left : {&heartbeats, &commits}) {
    for (; !left->empty(); left->pop_back()) waiting.push_front(std::move(left->back()));
  }
  return answers;
}

ConsumerHeartbeatAnswer NotFound(std::string text) {
  return {.error = KafkaError::kGroupIdNotFound, .text = std::move(text)};
}

ConsumerHeartbeatAnswer CannotUpgrade(std::string_view group, std::string_view reason) {
  return NotFound(
      fmt::format("Cannot upgrade classic group {} to consumer group because {}.", group, reason));
}

// Replaces what the classic protocol knows of the group. Its queue and its timer stay.
void SetClassicState(ClassicGroup& group, const StoredGroup& stored, GroupTime now) {
  ClassicGroup next = FromStored(group.name, stored, now.steady_ms);
  next.waiting = std::move(group.waiting);
  next.wake_ms = group.wake_ms;
  next.consumer = std::move(group.consumer);
  group = std::move(next);
}

}  // namespace

void Coordinator::TakeOverConsumers(GroupTime now) {
  if (!image_) image_ = std::make_shared<const metadata::Image>();
  for (const auto& [name, stored] : applied_.consumers().groups()) {
    if (stored.members.empty()) continue;
    ClassicGroup& group = Get(name);
    group.consumer = std::make_shared<ConsumerGroup>(ConsumerDraft(stored), options_, image_, now);
    Arm(group, now.steady_ms);
  }
}

void Coordinator::ConsumerHeartbeat(Ticket ticket, ConsumerHeartbeatCall call, GroupTime now) {
  if (auto refusal = CheckHeartbeat(call, options_)) return Answer({ticket, *std::move(refusal)});
  const std::string group = call.group;
  Submit(group, {ticket, std::move(call)}, now);
}

void Coordinator::OnImage(metadata::ImagePtr image, const TopicChangesPtr& changes, GroupTime now) {
  const metadata::ImagePtr before = std::exchange(image_, std::move(image));
  const bool enforced = image_->rights == metadata::RightsMode::kEnforce;
  const bool no_topic_acls = changes->principals && changes->principals->empty();
  const News news{.changes = changes,
                  .other_mode = before->rights != image_->rights,
                  .other_acls = enforced && !no_topic_acls && before->acls != image_->acls};
  if (!news.other_mode && !news.other_acls && changes->names.empty()) return;
  (telling_.empty() ? telling_ : untold_).push_back(news);
  TellSomeGroups(now);
}

void Coordinator::TellSomeGroups(GroupTime now) {
  auto next = groups_.lower_bound(tell_from_);
  for (std::size_t left = kToldAtOnceMax; left > 0 && next != groups_.end(); --left, ++next) {
    ClassicGroup& group = next->second;
    if (!group.consumer) continue;
    for (const News& news : telling_) {
      if (news.other_mode) group.consumer->OnRightsChanged(std::nullopt);
      if (news.other_acls) group.consumer->OnRightsChanged(news.changes->principals);
      group.consumer->OnTopicsChanged(news.changes);
    }
    Arm(group, std::max(group.consumer->NextStepMs(), now.steady_ms));
  }
  tell_from_ = next == groups_.end() ? "" : next->first;
  if (next == groups_.end()) telling_ = std::exchange(untold_, {});
  next_telling_ms_ = now.steady_ms + 1;
}

void Coordinator::OnJobDone(std::uint64_t job, GroupTime now) {
  const auto done = jobs_.extract(job);
  const auto found = done ? groups_.find(done.mapped()) : groups_.end();
  if (found == groups_.end() || !found->second.consumer) return;
  found->second.consumer->OnJobDone(job);
  Drain(found->second, now);
}

bool Coordinator::StepConsumers(ClassicGroup& group, GroupTime now) {
  if (!group.consumer) return false;
  ConsumerGroup& consumer = *group.consumer;
  if (consumer.stored().members.empty()) {
    group.consumer.reset();
    return false;
  }
  const bool asked = !group.waiting.empty() && IsOfMembers(group.waiting.front());
  if (!asked && now.steady_ms < consumer.NextStepMs()) {
    Arm(group, consumer.NextStepMs());
    return false;
  }
  if (consumer.Begin(now)) ++counters_.generations;
  InFlight step{.kind = InFlight::Kind::kConsumerStep};
  // Commits at the front are not passed again, so that a stream of joins cannot hold them up.
  if (asked) step.answers = Gather(consumer, group.waiting, options_.commit_bytes_per_proposal);
  EndStep(group, std::move(step));
  return true;
}

// The group has no members under the consumer protocol. Its classic state stays until the change is
// applied.
void Coordinator::HandleFirstHeartbeat(ClassicGroup& group, Ticket ticket,
                                       const ConsumerHeartbeatCall& call, GroupTime now) {
  const StoredConsumerGroup* stored = applied_.consumers().Find(group.name);
  if (!stored && call.epoch != kJoinEpoch) {
    auto refusal =
        NotFound(Absent(group) ? fmt::format("Consumer group {} not found.", group.name)
                               : fmt::format("Group {} is not a consumer group.", group.name));
    // The member's own expiry may have made the group classic. Clients join again after this code,
    // but give up after the other.
    if (call.epoch > 0 && !group.members.empty()) refusal.error = KafkaError::kUnknownMemberId;
    return Answer({ticket, std::move(refusal)});
  }
  auto draft = stored ? ConsumerDraft(*stored) : Upgrade(group, options_, *image_);
  if (!draft) return Answer({ticket, CannotUpgrade(group.name, draft.error())});
  auto consumer = std::make_shared<ConsumerGroup>(std::move(*draft), options_, image_, now);
  ConsumerHeartbeatAnswer answer = consumer->Heartbeat(call);
  if (answer.error != KafkaError::kNone) return Answer({ticket, std::move(answer)});
  group.consumer = std::move(consumer);
  InFlight step{.kind = stored ? InFlight::Kind::kConsumerStep : InFlight::Kind::kUpgrade};
  step.answers.push_back({ticket, std::move(answer)});
  EndStep(group, std::move(step));
}

void Coordinator::EndStep(ClassicGroup& group, InFlight step) {
  ConsumerGroup& consumer = *group.consumer;
  counters_.expired_members += consumer.End();
  if (step.kind != InFlight::Kind::kUpgrade && consumer.ShouldDowngrade()) {
    step.next = Downgrade(consumer.stored(), *image_);
    return ProposeDowngrade(group, std::move(step));
  }
  std::vector<GroupRecord> records = consumer.TakeRecords(group.name);
  if (step.kind == InFlight::Kind::kUpgrade && applied_.FindGroup(group.name))
    records.insert(records.begin(), {EncodeKey(GroupKey{group.name}), std::nullopt});
  // The job runs while the records are written.
  if (auto job = consumer.StartJob(last_job_ + 1)) {
    jobs_.emplace(++last_job_, group.name);
    output_.jobs.push_back(std::move(*job));
  }
  if (!records.empty()) return Propose(group, std::move(step), std::move(records));
  for (auto& answer : step.answers) Answer(std::move(answer));
}

void Coordinator::ProposeDowngrade(ClassicGroup& group, InFlight step) {
  step.kind = InFlight::Kind::kDowngrade;
  auto records = Tombstones(group.name, *applied_.consumers().Find(group.name));
  records.push_back({EncodeKey(GroupKey{group.name}), EncodeValue(step.next)});
  Propose(group, std::move(step), std::move(records));
}

// The join is served when the group has become an empty classic one.
void Coordinator::DowngradeEmpty(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now) {
  InFlight step{.next = {.protocol_type = call.protocol_type, .state_timestamp_ms = now.wall_ms}};
  step.answers.push_back({ticket, JoinAnswer{}});
  step.join = std::move(call);
  ProposeDowngrade(group, std::move(step));
}

void Coordinator::StepApplied(ClassicGroup& group, InFlight& done, GroupTime now) {
  if (done.kind == InFlight::Kind::kUpgrade) {
    FailSyncs(group, KafkaError::kRebalanceInProgress);
    for (const auto& [id, member] : group.members) {
      if (member.joining) Refuse(*member.joining, id, KafkaError::kRebalanceInProgress);
    }
    SetClassicState(group, {}, now);
  } else if (done.kind == InFlight::Kind::kDowngrade) {
    group.consumer.reset();
    SetClassicState(group, done.next, now);
    Arm(group, EarliestDeadline(group));
    if (!done.join) return;
    group.waiting.push_front({done.answers.front().ticket, std::move(*done.join)});
    done.answers.clear();
  }
}

void Coordinator::StepRefused(ClassicGroup& group, InFlight& refused, KafkaError error,
                              GroupTime now) {
  const bool upgrade = refused.kind == InFlight::Kind::kUpgrade;
  const bool too_large = error == KafkaError::kInvalidCommitOffsetSize;
  if (upgrade) group.consumer.reset();
  if (group.consumer) group.consumer->RollBack(*applied_.consumers().Find(group.name), now);
  if (upgrade && too_large) {
    return Answer(
        {refused.answers.front().ticket,
         CannotUpgrade(group.name, "its records exceed max.message.bytes of __consumer_offsets")});
  }
  // Refusals, too, may rest on the step. No member is to blame for its size: they all try again.
  if (too_large) error = KafkaError::kCoordinatorNotAvailable;
  for (const auto& answer : refused.answers) Answer({answer.ticket, error});
}

}  // namespace kronika::broker
