#include "broker/handlers/status_lists.h"

#include <algorithm>
#include <utility>

#include "metadata/controller/moves.h"

namespace kronika::broker {
namespace {

using api::GroupSummary;
using api::MemberSummary;

struct Lag {
  Duration tick;
  std::int64_t in_sync_ms_max = 0;
};

// The leader knows how far the others are; everybody else knows only who they are.
void AddMembers(GroupSummary& out, const raft::NodeStatus& status, const Lag& lag) {
  for (const auto* list : {&status.membership.voters, &status.membership.learners}) {
    for (const auto& replica : *list) {
      out.members.push_back({.id = replica.broker, .incarnation = replica.incarnation});
    }
  }
  for (const auto& replica : status.replicas) {
    const auto found = std::ranges::find_if(out.members, [&](const MemberSummary& member) {
      return member.id == replica.id.broker && member.incarnation == replica.id.incarnation;
    });
    if (found == out.members.end()) continue;
    found->match = replica.match;
    const Duration behind = replica.ticks_since_caught_up * lag.tick;
    found->lag_ms = std::chrono::duration_cast<std::chrono::milliseconds>(behind).count();
    found->isr = replica.voter && found->lag_ms <= lag.in_sync_ms_max;
  }
}

GroupSummary Summarize(raft::Group& group, const Lag& lag) {
  const raft::NodeStatus& status = group.status();
  GroupSummary out{.id = group.id(),
                   .role = std::string(RoleOf(status)),
                   .term = status.term,
                   .leader = status.leader.broker,
                   .last = status.last,
                   .commit = status.commit,
                   .applied = status.applied,
                   .durable = status.durable};
  AddMembers(out, status, lag);
  return out;
}

// What the partition's leader published is what clients are told, on every broker.
void TakePublished(GroupSummary& out, const raft::LeaderState* state) {
  if (state == nullptr) return;
  for (auto& member : out.members)
    member.isr = std::ranges::find(state->isr, member.id) != state->isr.end();
}

// Only the leader knows how far a move is.
std::optional<api::MoveSummary> MoveOf(const metadata::PartitionRef& place,
                                       const GroupSummary& group) {
  auto places = metadata::PlacesOf(place.partition->members);
  if (!places.moving() || group.leader == kNoBroker || group.role != "leader") return std::nullopt;
  api::MoveSummary out{.topic = group.topic,
                       .partition = group.partition,
                       .adding = std::move(places.adding),
                       .removing = std::move(places.removing)};
  for (const BrokerId added : out.adding) {
    const auto member = std::ranges::find(group.members, added, &MemberSummary::id);
    const Index match = member == group.members.end() ? Index{} : member->match;
    out.entries_left = std::max(out.entries_left, group.last.value - match.value);
  }
  return out;
}

}  // namespace

StatusLists::StatusLists(Broker& broker, api::BrokerStatus status)
    : broker_(broker), query_(status.query), status_(std::move(status)) {}

bool StatusLists::Gather() {
  groups_done_ = groups_done_ || GatherGroups();
  return groups_done_ && GatherConsumerGroups();
}

bool StatusLists::ListsMoreGroups() const {
  return query_.Wants("groups") && status_.groups.size() < query_.limit;
}

bool StatusLists::GatherGroups() {
  if (!ListsMoreGroups() && !query_.Wants("moves")) return true;
  const Lag lag{
      .tick = broker_.groups().options().tick,
      .in_sync_ms_max =
          metadata::ResolveBrokerSettings(broker_.config().broker_defaults).replica_lag_max_ms};
  const auto visit = [&](raft::Group& group, const metadata::PartitionRef& place) {
    const std::string_view topic = place ? std::string_view(place.topic->name) : "";
    const std::int32_t partition = place ? place.partition->number : -1;
    if (!query_.WantsGroup(group.id(), topic, partition)) return;
    GroupSummary summary = Summarize(group, lag);
    if (place) {
      summary.topic = topic;
      summary.partition = partition;
      TakePublished(summary, broker_.groups().leader_states().Find(group.id()));
      if (auto move = MoveOf(place, summary)) status_.moves.push_back(std::move(*move));
    }
    if (ListsMoreGroups()) status_.groups.push_back(std::move(summary));
  };
  return groups_.Step(broker_.groups(), *broker_.Image(), visit);
}

bool StatusLists::GatherConsumerGroups() {
  if (!query_.Wants("consumer_groups")) return true;
  if (!consumer_groups_.Step(broker_.CoordinatedHere(), *broker_.Image(), broker_.watermarks(),
                             broker_.loop().Now()))
    return false;
  status_.consumer_groups = consumer_groups_.Take();
  return true;
}

}  // namespace kronika::broker
