#include "broker/coordinator/group/coordinator.h"

#include <algorithm>

#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/streams_group.h"

namespace kronika::broker {
namespace {

const std::string& GroupOf(const GroupCall& any) {
  return *std::visit(Overloaded{[](const SyncCall& call) { return &call.from.group; },
                                [](const CommitCall& call) { return &call.from.group; },
                                [](const auto& call) { return &call.group; }},
                     any);
}

}  // namespace

Coordinator::Coordinator(const GroupMap& applied, const GroupOptions& options, GroupTime now,
                         metadata::ImagePtr image)
    : context_{applied, options, std::move(image)}, offsets_(context_, *this, now) {
  if (!context_.image) context_.image = std::make_shared<const metadata::Image>();
  const auto take_over = [&](const auto& groups) {
    for (const auto& [name, stored] : groups) {
      if (!stored.members.empty()) Get(name, now.steady_ms).TakeOver(now);
    }
  };
  take_over(applied.groups());
  take_over(applied.consumers().groups());
  take_over(applied.streams().groups());
  for (const auto& [name, stored] : applied.shares().groups()) {
    if (stored.Changing() || !stored.membership.members.empty())
      Get(name, now.steady_ms).TakeOver(now);
  }
}

Group& Coordinator::Get(std::string_view name, std::int64_t now_ms) {
  const auto found = groups_.find(name);
  if (found != groups_.end()) return found->second;
  const std::string text(name);
  return groups_.try_emplace(text, text, context_, effects_, offsets_, now_ms).first->second;
}

const ClassicGroup* Coordinator::FindClassic(std::string_view name) const {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : found->second.classic();
}

void Coordinator::DropIfIdle(Group& group) {
  if (!group.Idle()) return;
  group.queue().Disarm();
  groups_.erase(groups_.find(group.queue().name()));
}

void Coordinator::Submit(Ticket ticket, GroupCall call, GroupTime now) {
  const GroupOptions& options = context_.options;
  auto& answers = effects_.output.answers;
  // What is wrong whatever the group is like does not wait in its queue.
  if (const auto* join = std::get_if<JoinCall>(&call)) {
    if (join->session_timeout_ms < options.session_timeout_min_ms ||
        join->session_timeout_ms > options.session_timeout_max_ms)
      return answers.push_back(
          {ticket, JoinAnswer{KafkaError::kInvalidSessionTimeout, join->member}});
  } else if (const auto* heartbeat = std::get_if<ConsumerHeartbeatCall>(&call)) {
    auto refusal = heartbeat->streams ? CheckStreamsHeartbeat(*heartbeat, options)
                                      : CheckHeartbeat(*heartbeat, options);
    if (refusal) return answers.push_back({ticket, *std::move(refusal)});
  } else if (const auto* shared = std::get_if<ShareHeartbeatCall>(&call)) {
    if (auto refusal = CheckHeartbeat(*shared, options))
      return answers.push_back({ticket, *std::move(refusal)});
  }
  const std::string_view name = GroupOf(call);
  if (!context_.image->mirror_links.empty() && !groups_.contains(name) &&
      !context_.applied.Knows(name) &&
      arriving_.Holds(*context_.image, name, call, now.steady_ms)) {
    const auto* join = std::get_if<JoinCall>(&call);
    if (!join) return answers.push_back({ticket, RefuseUntilMirrorEnds()});
    return answers.push_back(
        {ticket, JoinAnswer{KafkaError::kCoordinatorLoadInProgress, join->member}});
  }
  Group& group = Get(name);
  group.Submit({ticket, std::move(call)}, now);
  DropIfIdle(group);
}

void Coordinator::OnApplied(std::uint64_t proposal, GroupTime now) {
  const auto done = effects_.proposals.extract(proposal);
  if (!done) return;
  Group& group = Get(done.mapped());
  group.OnApplied(proposal, now);
  DropIfIdle(group);
}

void Coordinator::OnRefused(std::uint64_t proposal, KafkaError error, GroupTime now) {
  const auto refused = effects_.proposals.extract(proposal);
  if (!refused) return;
  Group& group = Get(refused.mapped());
  group.OnRefused(proposal, error, now);
  DropIfIdle(group);
}

void Coordinator::OnJobDone(std::uint64_t job, GroupTime now) {
  const auto done = effects_.jobs.extract(job);
  const auto found = done ? groups_.find(done.mapped()) : groups_.end();
  if (found == groups_.end()) return;
  found->second.OnJobDone(job, now);
  DropIfIdle(found->second);
}

void Coordinator::OnImage(metadata::ImagePtr image, const TopicChangesPtr& changes, GroupTime now) {
  const metadata::ImagePtr before = std::exchange(context_.image, std::move(image));
  const bool enforced = context_.image->rights == metadata::RightsMode::kEnforce;
  const bool no_topic_acls = changes->principals && changes->principals->empty();
  const News news{.changes = changes,
                  .other_mode = before->rights != context_.image->rights,
                  .other_acls = enforced && !no_topic_acls && before->acls != context_.image->acls};
  if (!news.other_mode && !news.other_acls && changes->names.empty()) return;
  (telling_.empty() ? telling_ : untold_).push_back(news);
  TellSomeGroups(now);
}

void Coordinator::TellSomeGroups(GroupTime now) {
  auto next = groups_.lower_bound(tell_from_);
  for (std::size_t left = kToldAtOnceMax; left > 0 && next != groups_.end(); --left, ++next) {
    if (ShareGroup* share = next->second.share()) {
      for (const News& news : telling_) share->OnTopicsChanged(*news.changes);
      next->second.queue().Arm(std::max(share->NextStepMs(), now.steady_ms));
    }
    ReconcilingGroup* group = next->second.reconciling();
    if (!group) continue;
    for (const News& news : telling_) {
      if (news.other_mode) group->OnRightsChanged(std::nullopt);
      if (news.other_acls) group->OnRightsChanged(news.changes->principals);
      group->OnTopicsChanged(news.changes);
    }
    next->second.queue().Arm(std::max(group->NextStepMs(), now.steady_ms));
  }
  tell_from_ = next == groups_.end() ? "" : next->first;
  if (next == groups_.end()) telling_ = std::exchange(untold_, {});
  next_telling_ms_ = now.steady_ms + 1;
}

std::int64_t Coordinator::NextDeadline() const {
  std::int64_t out = offsets_.NextDeadline();
  if (!effects_.timers.empty()) out = std::min(out, effects_.timers.begin()->first);
  if (!telling_.empty()) out = std::min(out, next_telling_ms_);
  return out;
}

void Coordinator::Tick(GroupTime now) {
  if (!telling_.empty() && now.steady_ms >= next_telling_ms_) TellSomeGroups(now);
  const auto& timers = effects_.timers;
  for (std::size_t woken = 0; woken < kWakesPerTickMax; ++woken) {
    if (timers.empty() || timers.begin()->first > now.steady_ms) break;
    // A group's timer ends with the group.
    Group& group = Get(timers.begin()->second);
    group.queue().Disarm();
    group.OnDeadline(now);
    DropIfIdle(group);
  }
  offsets_.Tick(now);
}

std::optional<DescribedGroup> Coordinator::Facts(std::string_view name) const {
  if (const StoredConsumerGroup* group = context_.applied.FindReconciling(name)) {
    const bool streams = group->topology != nullptr;
    return DescribedGroup{.generation = group->epoch(),
                          .protocol_type = std::string(streams ? kStreamsType : kConsumerType),
                          .protocol = streams
                                          ? std::string(kStickyAssignor)
                                          : AssignorOf(*group, context_.options.consumer_assignors),
                          .member_count = group->members.size(),
                          .consumer_state = StateOf(*group)};
  }
  if (const StoredShareGroup* group = context_.applied.shares().Find(name)) {
    return DescribedGroup{.generation = group->membership.epoch(),
                          .protocol_type = std::string(kShareType),
                          .protocol = std::string(kShareAssignor),
                          .member_count = group->membership.members.size(),
                          .consumer_state = group->state()};
  }
  const ClassicGroup* group = FindClassic(name);
  if (!group || group->Absent()) {
    if (!context_.applied.Knows(name)) return std::nullopt;
    const StoredGroup* stored = context_.applied.FindGroup(name);
    // The map may have a downgrade of which the group has not heard yet.
    if (!stored || groups_.contains(name)) return DescribedGroup{};
    return DescribedGroup{.generation = stored->generation, .protocol_type = stored->protocol_type};
  }
  DescribedGroup out{.state = group->state(),
                     .generation = group->generation(),
                     .protocol_type = group->protocol_type(),
                     .member_count = group->members().size()};
  if (out.state == GroupState::kStable) out.protocol = group->protocol().value_or("");
  return out;
}

std::optional<DescribedGroup> Coordinator::Describe(std::string_view name) const {
  auto out = Facts(name);
  if (!out || out->member_count == 0 || out->consumer_state) return out;
  const bool stable = out->state == GroupState::kStable;
  for (const auto& [id, member] : FindClassic(name)->members()) {
    out->members.push_back(member.stored);
    out->members.back().subscription = stable ? MetadataFor(member, out->protocol) : "";
  }
  return out;
}

LocalState Coordinator::LocalStateOf(std::string_view group, std::string_view member) const {
  const auto found = groups_.find(group);
  const ReconcilingGroup* members = found == groups_.end() ? nullptr : found->second.reconciling();
  return members ? members->LocalStateOf(member) : LocalState{};
}

std::optional<std::string> Coordinator::FirstGroupFrom(std::string_view from) const {
  std::optional<std::string> out = context_.applied.FirstGroupFrom(from);
  const auto soft = groups_.lower_bound(from);
  if (soft != groups_.end() && (!out || soft->first < *out)) out = soft->first;
  return out;
}

std::vector<std::pair<std::string, DescribedGroup>> Coordinator::List() const {
  std::vector<std::pair<std::string, DescribedGroup>> out;
  for (auto name = FirstGroupFrom(""); name; name = FirstGroupFrom(NameAfter(*name))) {
    if (auto group = Facts(*name)) out.emplace_back(*name, std::move(*group));
  }
  return out;
}

}  // namespace kronika::broker
