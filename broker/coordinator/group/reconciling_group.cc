// See reconciling_group.h.
#include "broker/coordinator/group/reconciling_group.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

using State = MemberProgress::State;

// Members of a group that has not settled come back after this time, or after 1 ms for each member
// if that is more: such a group sends at most 1,000 heartbeats a second.
constexpr std::int64_t kUnsettledIntervalMs = 50;
// A group may wait minutes for a slow or dead member. The interval grows to this part of the wait.
constexpr std::int64_t kStalledDivisor = 8;
// 0.618 of 2^16: any number of such steps lie evenly around a circle.
constexpr std::uint16_t kGoldenPhaseStep = 40503;
// A heartbeat that is due sooner will probably come before the targets that are computed now.
constexpr std::int64_t kAssigningMs = 20;

bool IsBlank(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c <= ' '; });
}

bool Contains(const Assignment& assignment, const HeldPartitions::key_type& partition) {
  const auto topic = assignment.find(partition.first);
  return topic != assignment.end() && topic->second.contains(partition.second);
}

bool IsPartOf(const Assignment& owned, const HeldPartitions& held) {
  for (const auto& [topic, numbers] : owned) {
    for (const std::int32_t number : numbers) {
      if (!held.contains({topic, number})) return false;
    }
  }
  return true;
}

// A member that does not say what it owns has released nothing.
bool MayOwnAny(const std::optional<Assignment>& owned, const HeldPartitions& held) {
  return std::ranges::any_of(
      held, [&](const auto& item) { return !owned || Contains(*owned, item.first); });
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

}  // namespace

std::string_view MemberFormFault(const ConsumerHeartbeatCall& call) {
  if (IsBlank(call.member)) return "MemberId can't be empty.";
  if (IsBlank(call.group)) return "GroupId can't be empty.";
  if (call.instance && IsBlank(*call.instance)) return "InstanceId can't be empty.";
  if (call.rack && IsBlank(*call.rack)) return "RackId can't be empty.";
  if (call.epoch < kStaticLeaveEpoch) return "MemberEpoch is invalid.";
  if (call.epoch == kStaticLeaveEpoch && !call.instance) return "InstanceId can't be null.";
  if (call.rebalance_timeout_ms.value_or(0) < 0) return "RebalanceTimeoutMs can't be negative.";
  if (call.epoch == kJoinEpoch && !call.rebalance_timeout_ms)
    return "RebalanceTimeoutMs must be provided in first request.";
  return {};
}

std::size_t RecordBytes(const ConsumerHeartbeatCall& call) {
  std::size_t out =
      kRecordOverheadBytes + call.group.size() + call.member.size() + call.client_id.size();
  if (call.streams) out += RecordBytes(*call.streams);
  if (call.pattern) out += call.pattern->size();
  if (!call.topics) return out;
  for (const auto& topic : *call.topics) out += topic.size() + 1;
  return out;
}

ConsumerHeartbeatAnswer RefuseOtherType(const ConsumerHeartbeatCall& call) {
  return RefuseHeartbeat(KafkaError::kGroupIdNotFound, "Group {} is not a {} group.", call.group,
                         call.type());
}

ReconcilingGroup::ReconcilingGroup(std::string name, ConsumerDraft draft,
                                   const GroupOptions& options, const metadata::ImagePtr& image,
                                   GroupTime now)
    : name_(std::move(name)),
      draft_(std::move(draft)),
      options_(options),
      image_(image),
      now_(now) {}

metadata::SessionTimes ReconcilingGroup::Times() const {
  metadata::SessionTimes times = CurrentLimits().times;
  // The group's configs were checked against another node file, or an earlier one.
  if (times.heartbeat_interval_ms >= times.session_timeout_ms)
    times.heartbeat_interval_ms = std::max(times.session_timeout_ms / 3, 1);
  return times;
}

// Makes the sessions agree with the records. Time limits that run already go on.
void ReconcilingGroup::StartSessions() {
  std::erase_if(sessions_, [&](const auto& item) { return !stored().Find(item.first); });
  for (const auto& [id, member] : stored().members) {
    Session& session = sessions_.contains(id) ? sessions_.at(id) : Renew(id);
    session.knows_assignment = false;
    if (stored().ProgressOf(id).revoking.empty()) {
      session.rebalance_deadline_ms = kNever;
    } else {
      StartRebalanceTimer(id);
    }
    earliest_deadline_ms_ = std::min(earliest_deadline_ms_, session.deadline_ms);
  }
}

ReconcilingGroup::Session& ReconcilingGroup::Renew(const std::string& member) {
  const auto& classic = stored().Find(member)->classic;
  Session& session = sessions_[member];
  session.deadline_ms =
      now_.steady_ms + (classic ? classic->session_timeout_ms : Times().session_timeout_ms);
  earliest_deadline_ms_ = std::min(earliest_deadline_ms_, session.deadline_ms);
  return session;
}

// A timer that runs already goes on.
void ReconcilingGroup::StartRebalanceTimer(const std::string& member) {
  std::int64_t& deadline = sessions_.at(member).rebalance_deadline_ms;
  deadline = std::min(deadline, now_.steady_ms + stored().Find(member)->rebalance_timeout_ms);
  earliest_deadline_ms_ = std::min(earliest_deadline_ms_, deadline);
}

void ReconcilingGroup::Remove(const std::string& member) {
  draft_.Remove(member);
  removed_.insert(sessions_.extract(member));
  members_changed_ = true;
}

std::size_t ReconcilingGroup::RemoveExpired() {
  if (Pausing() || now_.steady_ms < earliest_deadline_ms_) return 0;
  earliest_deadline_ms_ = kNever;
  std::vector<std::string> expired;
  for (const auto& [id, session] : sessions_) {
    const std::int64_t deadline = std::min(session.deadline_ms, session.rebalance_deadline_ms);
    if (deadline <= now_.steady_ms) {
      expired.push_back(id);
    } else {
      earliest_deadline_ms_ = std::min(earliest_deadline_ms_, deadline);
    }
  }
  for (const auto& id : expired) Remove(id);
  return expired.size();
}

ReconcilingGroup::RunningJob ReconcilingGroup::BeginStep(GroupTime now) {
  now_ = now;
  removed_.clear();
  if (!job_ || !job_->done) return {};
  RunningJob job = *std::exchange(job_, std::nullopt);
  return job.outdated ? RunningJob{} : job;
}

// Heartbeats also pass the commits of other members; otherwise a queue in which both alternate
// would cost a batch for each.
std::vector<GroupAnswer> ReconcilingGroup::Serve(std::deque<GroupRequest>& waiting) {
  const auto serve = [this](const GroupRequest& request) -> GroupAnswer {
    if (const auto* call = std::get_if<LeaveCall>(&request.call))
      return {request.ticket, Leave(*call)};
    const auto* call = std::get_if<ConsumerHeartbeatCall>(&request.call);
    if (!call) return ServeClassic(request);
    const bool same_type = (call->streams != nullptr) == (stored().topology != nullptr);
    return {request.ticket, same_type ? Heartbeat(*call) : RefuseOtherType(*call)};
  };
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
      if (!heartbeat && (!request.IsOfMembers() || !commits.empty())) break;
      bytes += RequestBytes(request);
      if (bytes > options_.commit_bytes_per_proposal && !answers.empty()) break;
      answers.push_back(serve(request));
    }
  }
  for (auto* left : {&heartbeats, &commits}) {
    for (; !left->empty(); left->pop_back()) waiting.push_front(std::move(left->back()));
  }
  return answers;
}

std::vector<GroupRecord> ReconcilingGroup::TakeRecords() {
  if (draft_.changed()) changed_ms_ = now_.steady_ms;
  return draft_.TakeRecords(name_, stored().topology ? &StreamsRecordOf : &RecordOf);
}

void ReconcilingGroup::RollBack(const StoredConsumerGroup& applied, GroupTime now) {
  now_ = now;
  draft_ = ConsumerDraft(applied);
  sessions_.merge(removed_);
  StartSessions();
  if (job_) job_->outdated = true;
  review_due_ = members_changed_ = true;
  pause_until_ms_ = now.steady_ms + options_.retry_ms;
}

void ReconcilingGroup::OnQueued(const GroupCall& call, GroupTime now) {
  const auto* heartbeat = std::get_if<ConsumerHeartbeatCall>(&call);
  const std::string* member = heartbeat ? &heartbeat->member : nullptr;
  if (const auto* classic = std::get_if<MemberRef>(&call)) member = &classic->member;
  if (!member || !stored().Find(*member)) return;
  now_ = now;
  Session& session = Renew(*member);
  if (!heartbeat || session.rebalance_deadline_ms == kNever) return;
  if (MayOwnAny(heartbeat->owned, stored().ProgressOf(*member).revoking)) return;
  // The member has released its partitions. The timer ends only when the heartbeat is served.
  session.rebalance_deadline_ms = kNever;
  StartRebalanceTimer(*member);
}

void ReconcilingGroup::OnJobDone(std::uint64_t id) {
  if (job_ && job_->id == id) job_->done = true;
}

std::int64_t ReconcilingGroup::NextStepMs() const {
  if (review_due_ || (job_ && job_->done)) return pause_until_ms_;
  return std::max(earliest_deadline_ms_, pause_until_ms_);
}

LocalState ReconcilingGroup::LocalStateOf(std::string_view member) const {
  const auto found = sessions_.find(member);
  return found == sessions_.end() ? LocalState{} : found->second.state;
}

std::int64_t ReconcilingGroup::NextHeartbeatInMs(const std::string& member) const {
  const std::int64_t in_ms = sessions_.at(member).next_heartbeat_ms - now_.steady_ms;
  return in_ms < kAssigningMs ? kNever : in_ms;
}

KafkaError ReconcilingGroup::Identify(std::string_view member,
                                      const std::optional<std::string>& instance) const {
  if (!instance) return stored().Find(member) ? KafkaError::kNone : KafkaError::kUnknownMemberId;
  const std::string* holder = draft_.MemberOf(*instance);
  if (!holder) return KafkaError::kUnknownMemberId;
  return *holder == member ? KafkaError::kNone : KafkaError::kFencedInstanceId;
}

bool ReconcilingGroup::IsFullFor(std::string_view member,
                                 const std::optional<std::string>& instance) const {
  if (stored().Find(member) || (instance && draft_.MemberOf(*instance))) return false;
  return std::ssize(stored().members) >= CurrentLimits().members_max;
}

std::optional<ConsumerHeartbeatAnswer> ReconcilingGroup::CheckJoin(
    const ConsumerHeartbeatCall& call) const {
  if (IsFullFor(call.member, call.instance)) {
    return RefuseHeartbeat(KafkaError::kGroupMaxSizeReached,
                           "The {} group has reached its maximum capacity of {} members.",
                           call.type(), CurrentLimits().members_max);
  }
  const std::string* holder = call.instance ? draft_.MemberOf(*call.instance) : nullptr;
  // A classic static member stops without a word, so its instance is always free.
  if (!holder || *holder == call.member || stored().Find(*holder)->classic ||
      stored().ProgressOf(*holder).epoch == kStaticLeaveEpoch)
    return std::nullopt;
  return RefuseHeartbeat(
      KafkaError::kUnreleasedInstanceId,
      "Static member {} with instance id {} cannot join the group because the instance "
      "id is owned by {} member.",
      call.member, *call.instance, *holder);
}

std::optional<ConsumerHeartbeatAnswer> ReconcilingGroup::CheckMember(
    const ConsumerHeartbeatCall& call) const {
  const KafkaError error = Identify(call.member, call.instance);
  if (error == KafkaError::kFencedInstanceId) {
    return RefuseHeartbeat(error, "Static member {} with instance id {} was fenced by member {}.",
                           call.member, *call.instance, *draft_.MemberOf(*call.instance));
  }
  if (error != KafkaError::kNone && call.instance)
    return RefuseHeartbeat(error, "Instance id {} is unknown.", *call.instance);
  if (error != KafkaError::kNone || stored().Find(call.member)->classic) {
    return RefuseHeartbeat(KafkaError::kUnknownMemberId, "Member {} is not a member of group {}.",
                           call.member, call.group);
  }
  const MemberProgress& progress = stored().ProgressOf(call.member);
  if (call.epoch < 0 || call.epoch == progress.epoch) return std::nullopt;
  const bool smaller = call.epoch < progress.epoch;
  const bool repeated = smaller && call.epoch == progress.previous_epoch &&
                        (!call.owned || IsPartOf(*call.owned, progress.assigned));
  if (repeated) return std::nullopt;
  return RefuseHeartbeat(
      KafkaError::kFencedMemberEpoch,
      "The {} group member has a {} member epoch ({}) than the one known by the "
      "group coordinator ({}). The member must abandon all its partitions and rejoin.",
      call.type(), smaller ? "smaller" : "greater", call.epoch, progress.epoch);
}

// A static member's successor gets its partitions, and the other members notice nothing.
void ReconcilingGroup::TakeInstance(const std::string& member,
                                    const std::optional<std::string>& instance) {
  const std::string* holder = instance ? draft_.MemberOf(*instance) : nullptr;
  if (!holder || *holder == member) return;
  const std::string predecessor = *holder;
  if (stored().Find(member)) Remove(member);
  Suspend(predecessor);
  draft_.Rename(predecessor, member);
  removed_.insert(sessions_.extract(predecessor));
  if (job_ && !job_->match) job_->outdated = true;
}

// The partitions of a static member that has stopped stay its own for one session timeout.
void ReconcilingGroup::Suspend(const std::string& member) {
  MemberProgress next = stored().ProgressOf(member);
  next.epoch = kStaticLeaveEpoch;
  next.state = State::kStable;
  next.revoking.clear();
  for (auto& [partition, epoch] : next.assigned) epoch = 0;
  draft_.SetProgress(member, std::move(next));
  Session& session = Renew(member);
  session.rebalance_deadline_ms = kNever;
  session.next_heartbeat_ms = 0;
}

ConsumerHeartbeatAnswer ReconcilingGroup::Depart(const ConsumerHeartbeatCall& call) {
  if (call.epoch == kLeaveEpoch) {
    Remove(call.member);
  } else {
    Suspend(call.member);
  }
  return {.member = call.member, .epoch = call.epoch};
}

ConsumerHeartbeatAnswer ReconcilingGroup::Advance(const ConsumerHeartbeatCall& call, bool updated) {
  // A member that missed its epoch is not moved on: it could miss the next answer too, and what it
  // reports is older than what it was given.
  const MemberProgress& progress = stored().ProgressOf(call.member);
  const bool repeated = call.epoch != kJoinEpoch && call.epoch != progress.epoch;
  if (repeated) return AnswerTo(call, true);
  const bool due = updated || !progress.Reached(stored().target_epoch());
  return AnswerTo(call, due && Reconcile(call.member, call.owned));
}

bool ReconcilingGroup::IsFree(const std::string& member,
                              const HeldPartitions::key_type& partition) const {
  return !draft_.IsHeld(partition) || stored().ProgressOf(member).revoking.contains(partition);
}

bool ReconcilingGroup::Reconcile(const std::string& member,
                                 const std::optional<Assignment>& owned) {
  const MemberProgress& before = stored().ProgressOf(member);
  if (MayOwnAny(owned, before.revoking)) return false;
  const Assignment target = UsableTarget(member);
  MemberProgress next{.epoch = before.epoch, .previous_epoch = before.previous_epoch};
  for (const auto& item : before.assigned)
    (Contains(target, item.first) ? next.assigned : next.revoking).insert(item);
  if (MayOwnAny(owned, next.revoking)) {
    next.state = State::kRevoking;
  } else {
    next.revoking.clear();
    next.epoch = stored().target_epoch();
    for (const auto& [topic, numbers] : target) {
      for (const std::int32_t number : numbers) {
        const std::pair partition{topic, number};
        if (next.assigned.contains(partition)) continue;
        if (IsFree(member, partition) || KRONIKA_PLANTED("assigned-before-released")) {
          next.assigned.emplace(partition, next.epoch);
        } else {
          next.state = State::kWaiting;
        }
      }
    }
  }
  Session& session = sessions_.at(member);
  session.rebalance_deadline_ms = kNever;
  if (next == before) return false;
  next.previous_epoch = std::max(before.epoch, kJoinEpoch);
  const bool reassigned = next.assigned != before.assigned;
  if (reassigned) session.knows_assignment = false;
  if (next.state == State::kRevoking) StartRebalanceTimer(member);
  draft_.SetProgress(member, std::move(next));
  return reassigned;
}

// Hurried members have fallen into step with each other. One shortened interval spreads them out
// again, so that some member is always about to ask when partitions become free.
std::int32_t ReconcilingGroup::NextIntervalMs(Session& session) {
  const std::int64_t full = Times().heartbeat_interval_ms;
  // A first member is asked back soon, too: those that started with it wait for its partitions.
  const bool is_changing = !IsSettled() || draft_.epoch_raised();
  const bool was_hurried = std::exchange(session.hurried, is_changing);
  std::int64_t out = full;
  if (session.hurried) {
    const std::int64_t stalled_ms = draft_.changed() ? 0 : now_.steady_ms - changed_ms_;
    out = std::max<std::int64_t>(
        {kUnsettledIntervalMs, std::ssize(stored().members), stalled_ms / kStalledDivisor});
  } else if (was_hurried) {
    phase_ += kGoldenPhaseStep;
    out = std::max(kUnsettledIntervalMs, (full * phase_) >> 16);
  }
  return static_cast<std::int32_t>(std::min(out, full));
}

// An answer can be lost without a change of epoch, so the assignment is repeated until the member
// has reported it.
ConsumerHeartbeatAnswer ReconcilingGroup::AnswerTo(const ConsumerHeartbeatCall& call, bool news) {
  const MemberProgress& progress = stored().ProgressOf(call.member);
  Session& session = sessions_.at(call.member);
  ConsumerHeartbeatAnswer out{
      .member = call.member, .epoch = progress.epoch, .interval_ms = NextIntervalMs(session)};
  // Kafka Streams goes on joining until it gets an assignment, even an empty one.
  const bool says_all = call.epoch == kJoinEpoch ||
                        (call.rebalance_timeout_ms && (call.topics || call.pattern) && call.owned);
  if (call.owned) session.knows_assignment = *call.owned == WithoutEpochs(progress.assigned);
  if (says_all || news || !session.knows_assignment)
    out.assignment = WithoutEpochs(progress.assigned);
  session.next_heartbeat_ms = now_.steady_ms + out.interval_ms;
  return out;
}

ManyAnswer ReconcilingGroup::Leave(const LeaveCall& call) {
  ManyAnswer out;
  for (const LeavingMember& leaving : call.members) {
    // An administrator names static members by their instances alone.
    const std::string* holder =
        leaving.instance && leaving.member.empty() ? draft_.MemberOf(*leaving.instance) : nullptr;
    const std::string id = holder ? *holder : leaving.member;
    out.each.push_back(Identify(id, leaving.instance));
    if (out.each.back() == KafkaError::kNone) Remove(id);
  }
  return out;
}

}  // namespace kronika::broker
