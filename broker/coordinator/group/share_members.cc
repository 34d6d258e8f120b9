// See share_members.h.
#include "broker/coordinator/group/share_members.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "metadata/configs/share_settings.h"

namespace kronika::broker {
namespace {

// While targets are being computed, members come back after this time, or after 1 ms for each
// member if that is more.
constexpr std::int64_t kShareAssigningMs = 50;
constexpr std::size_t kShareMemberIdBytesMax = 36;  // Kafka's

// Empty if there is none. Most texts are Kafka's, which clients show to their users.
std::string ShareFormFault(const ShareHeartbeatCall& call, const GroupOptions& options) {
  const auto blank = [](std::string_view text) {
    return std::ranges::all_of(text, [](unsigned char c) { return c <= ' '; });
  };
  if (blank(call.member)) return "MemberId can't be empty.";
  if (call.member.size() > kShareMemberIdBytesMax)
    return fmt::format("MemberId can't have more than {} bytes.", kShareMemberIdBytesMax);
  if (blank(call.group)) return "GroupId can't be empty.";
  if (call.group.size() > ShareOffsets::kGroupIdBytesMax)
    return fmt::format("GroupId can't have more than {} bytes.", ShareOffsets::kGroupIdBytesMax);
  if (call.rack && blank(*call.rack)) return "RackId can't be empty.";
  if (call.epoch < kLeaveEpoch) return "MemberEpoch is invalid.";
  if (call.epoch == kJoinEpoch && (!call.topics || call.topics->empty()))
    return "SubscribedTopicNames must be set in first request.";
  if (RecordBytes(call) <= options.commit_bytes_per_proposal) return {};
  return fmt::format("The subscription is larger than {} bytes. Subscribe to fewer topics.",
                     options.commit_bytes_per_proposal);
}

ConsumerDraft ShareDraftOf(const GroupMap& map, std::string_view name) {
  const StoredShareGroup* stored = map.shares().Find(name);
  return stored ? ConsumerDraft(stored->membership) : ConsumerDraft();
}

}  // namespace

std::size_t RecordBytes(const ShareHeartbeatCall& call) {
  std::size_t out =
      kRecordOverheadBytes + call.group.size() + call.member.size() + call.client_id.size();
  if (call.rack) out += call.rack->size();
  if (!call.topics) return out;
  for (const auto& topic : *call.topics) out += topic.size() + 1;
  return out;
}

std::optional<ConsumerHeartbeatAnswer> CheckHeartbeat(const ShareHeartbeatCall& call,
                                                      const GroupOptions& options) {
  std::string fault = ShareFormFault(call, options);
  if (fault.empty()) return std::nullopt;
  return ConsumerHeartbeatAnswer{.error = KafkaError::kInvalidRequest, .text = std::move(fault)};
}

ShareMembers::ShareMembers(GroupContext& context, GroupQueue& queue, GroupTime now)
    : context_(context),
      queue_(queue),
      draft_(ShareDraftOf(context.applied, queue.name())),
      now_(now) {
  ReadTimes();
  for (const auto& [id, member] : stored().members) Renew(id);
}

void ShareMembers::ReadTimes() {
  const auto own = metadata::OwnGroupConfigs(*context_.image, queue_.name());
  times_ = metadata::ResolveShareSettings(own, context_.options.share_defaults).times;
  // The group's configs were checked against another node file, or an earlier one.
  if (times_.heartbeat_interval_ms >= times_.session_timeout_ms)
    times_.heartbeat_interval_ms = std::max(times_.session_timeout_ms / 3, 1);
}

void ShareMembers::Renew(const std::string& member) {
  const std::int64_t deadline_ms = now_.steady_ms + times_.session_timeout_ms;
  deadlines_ms_[member] = deadline_ms;
  earliest_deadline_ms_ = std::min(earliest_deadline_ms_, deadline_ms);
}

void ShareMembers::Remove(const std::string& member) {
  draft_.Remove(member);
  removed_.insert(deadlines_ms_.extract(member));
}

void ShareMembers::Begin(GroupTime now) {
  now_ = now;
  ReadTimes();
  removed_.clear();
  if (!job_ || !job_->done) return;
  const RunningJob job = *std::exchange(job_, std::nullopt);
  if (job.outdated || job.assign->epoch != stored().epoch()) return;
  for (auto& member : job.assign->members) draft_.SetTarget(member.id, std::move(member.target));
  draft_.SealTargets(now.wall_ms);
  ++context_.counters.generations;
}

std::optional<ConsumerHeartbeatAnswer> ShareMembers::Check(const ShareHeartbeatCall& call) const {
  using Answer = ConsumerHeartbeatAnswer;
  const bool known = stored().Find(call.member) != nullptr;
  if (call.epoch == kJoinEpoch) {
    const std::int32_t most = context_.options.share_defaults.share_members_max;
    if (known || std::ssize(stored().members) < most) return std::nullopt;
    return Answer{KafkaError::kGroupMaxSizeReached,
                  fmt::format("The share group has reached its maximum capacity of {} members "
                              "(group.share.max.size).",
                              most)};
  }
  if (!known) {
    return Answer{KafkaError::kUnknownMemberId,
                  fmt::format("Member {} is not a member of group {}.", call.member, call.group)};
  }
  const MemberProgress& progress = stored().ProgressOf(call.member);
  if (call.epoch == kLeaveEpoch || call.epoch == progress.epoch ||
      call.epoch == progress.previous_epoch)
    return std::nullopt;
  return Answer{KafkaError::kFencedMemberEpoch,
                fmt::format("The share group member has epoch {}, and the group coordinator knows "
                            "{}. The member must abandon all its partitions and rejoin.",
                            call.epoch, progress.epoch)};
}

ConsumerHeartbeatAnswer ShareMembers::Heartbeat(const ShareHeartbeatCall& call) {
  if (auto refusal = Check(call)) return *std::move(refusal);
  if (call.epoch == kLeaveEpoch) {
    Remove(call.member);
    return {.member = call.member, .epoch = kLeaveEpoch};
  }
  const bool updated = Update(call);
  Renew(call.member);
  const std::int32_t before = stored().ProgressOf(call.member).epoch;
  // A member that missed its epoch is not moved on: it could miss the next answer too.
  const bool repeated = call.epoch != kJoinEpoch && call.epoch != before;
  const bool due = !repeated && (updated || before != stored().target_epoch());
  const bool reassigned = due && Reconcile(call.member);
  const MemberProgress& progress = stored().ProgressOf(call.member);
  ConsumerHeartbeatAnswer out{
      .member = call.member, .epoch = progress.epoch, .interval_ms = IntervalMs()};
  if (call.topics || repeated || reassigned) out.assignment = WithoutEpochs(progress.assigned);
  return out;
}

bool ShareMembers::Update(const ShareHeartbeatCall& call) {
  const MemberDetails* known = stored().Find(call.member);
  if (known && call.client_id == known->client_id && call.client_host == known->client_host &&
      (!call.rack || call.rack == known->rack) && (!call.topics || *call.topics == known->topics))
    return false;
  MemberDetails next = known ? *known : MemberDetails{};
  next.client_id = call.client_id;
  next.client_host = call.client_host;
  if (call.rack) next.rack = call.rack;
  if (call.topics) next.topics = *call.topics;
  draft_.SetDetails(call.member, std::move(next));
  return true;
}

bool ShareMembers::Reconcile(const std::string& member) {
  const MemberProgress& before = stored().ProgressOf(member);
  MemberProgress next{.epoch = stored().target_epoch(), .previous_epoch = before.epoch};
  for (const auto& [id, numbers] : stored().TargetOf(member)) {
    // The target may be older than the member's subscription.
    const auto topic = context_.image->FindTopic(id);
    if (topic && !stored().Find(member)->topics.contains(topic->name)) continue;
    for (const std::int32_t number : numbers) next.assigned[{id, number}] = 0;
  }
  const bool reassigned = next.assigned != before.assigned;
  if (reassigned || next.epoch != before.epoch) draft_.SetProgress(member, std::move(next));
  return reassigned;
}

std::int32_t ShareMembers::IntervalMs() const {
  if (stored().epoch() == stored().target_epoch()) return times_.heartbeat_interval_ms;
  const auto soon = std::max<std::int64_t>(kShareAssigningMs, std::ssize(stored().members));
  return static_cast<std::int32_t>(std::min<std::int64_t>(soon, times_.heartbeat_interval_ms));
}

void ShareMembers::RemoveExpired() {
  if (now_.steady_ms < earliest_deadline_ms_) return;
  earliest_deadline_ms_ = INT64_MAX;
  std::vector<std::string> expired;
  for (const auto& [id, deadline_ms] : deadlines_ms_) {
    if (deadline_ms <= now_.steady_ms) {
      expired.push_back(id);
    } else {
      earliest_deadline_ms_ = std::min(earliest_deadline_ms_, deadline_ms);
    }
  }
  for (const auto& id : expired) Remove(id);
  context_.counters.expired_members += expired.size();
}

void ShareMembers::FollowTopics() {
  std::set<std::string_view> names;
  for (const auto& [name, count] : draft_.named_topics()) names.insert(name);
  draft_.SetTopicsHash(TopicsHash(names, *context_.image));
}

void ShareMembers::StartJob() {
  if (job_ || empty() || stored().epoch() == stored().target_epoch()) return;
  auto assign = std::make_shared<AssignJob>(AssignJob{
      .image = context_.image, .epoch = stored().epoch(), .assignor = std::string(kShareAssignor)});
  for (const auto& [id, member] : stored().members)
    assign->members.push_back({.id = id, .details = member, .target = stored().TargetOf(id)});
  job_ = RunningJob{.id = queue_.next_job(), .assign = assign};
  queue_.StartJob({job_->id, [assign] { assign->Run(); }});
}

// Time limits that ran go on.
void ShareMembers::RollBack() {
  draft_ = ShareDraftOf(context_.applied, queue_.name());
  deadlines_ms_.merge(removed_);
  std::erase_if(deadlines_ms_, [&](const auto& item) { return !stored().Find(item.first); });
  earliest_deadline_ms_ = 0;
  if (job_) job_->outdated = true;
}

void ShareMembers::OnJobDone(std::uint64_t id) {
  if (job_ && job_->id == id) job_->done = true;
}

std::int64_t ShareMembers::NextStepMs() const {
  return job_ && job_->done ? 0 : earliest_deadline_ms_;
}

}  // namespace kronika::broker
