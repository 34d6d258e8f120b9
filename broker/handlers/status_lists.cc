#include "broker/handlers/status_lists.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/steps.h"
#include "broker/leadership/shard/replica_walk.h"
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

struct GroupAndMove {
  GroupSummary group;
  std::optional<api::MoveSummary> move = std::nullopt;
};

// On the shard's loop.
std::optional<GroupAndMove> DescribeIfWanted(const api::StatusQuery& query, const Lag& lag,
                                             raft::Group& group,
                                             const metadata::PartitionRef& place) {
  const std::string_view topic = place ? std::string_view(place.topic->name) : "";
  const std::int32_t partition = place ? place.partition->number : -1;
  if (!query.WantsGroup(group.id(), topic, partition)) return std::nullopt;
  GroupAndMove out{Summarize(group, lag)};
  if (!place) return out;
  out.group.topic = topic;
  out.group.partition = partition;
  out.move = MoveOf(place, out.group);
  return out;
}

using SharedStatus = std::shared_ptr<api::BrokerStatus>;

bool ListsMoreGroups(const api::BrokerStatus& status) {
  return status.query.Wants("groups") && status.groups.size() < status.query.limit;
}

bool NeedsMoreGroups(const api::BrokerStatus& status) {
  return ListsMoreGroups(status) || status.query.Wants("moves");
}

void AddGroupsAndMoves(const WalkOwner& owner, Broker& broker, const SharedStatus& status,
                       Callback<void> done) {
  if (!NeedsMoreGroups(*status)) return done({});
  const Lag lag{
      .tick = broker.groups().options().tick,
      .in_sync_ms_max =
          metadata::ResolveBrokerSettings(broker.config().broker_defaults).replica_lag_max_ms};
  auto describe = [query = status->query, lag](Shard&, raft::Group& group,
                                               const metadata::PartitionRef& place) {
    return DescribeIfWanted(query, lag, group, place);
  };
  auto add = [&broker, status](GroupAndMove each) {
    if (each.group.partition >= 0)
      TakePublished(each.group, broker.groups().leader_states().Find(each.group.id));
    if (each.move) status->moves.push_back(*std::move(each.move));
    if (ListsMoreGroups(*status)) status->groups.push_back(std::move(each.group));
    return NeedsMoreGroups(*status);
  };
  WalkGroups<GroupAndMove>(owner, broker.shards().all(), std::move(describe), std::move(add),
                           std::move(done));
}

void AddConsumerGroups(const WalkOwner& owner, Broker& broker, const SharedStatus& status,
                       Callback<api::BrokerStatus> done) {
  if (!status->query.Wants("consumer_groups")) return done(std::move(*status));
  auto step = [&broker, status, walk = ConsumerGroupWalk(status->query),
               done = std::move(done)]() mutable {
    if (!walk.Step(broker.CoordinatedHere(), *broker.Image(), broker.watermarks(),
                   broker.loop().Now()))
      return false;
    status->consumer_groups = walk.Take();
    done(std::move(*status));
    return true;
  };
  RunInSteps(owner.loop, owner.watch, owner.name, std::move(step));
}

}  // namespace

void AddStatusLists(const WalkOwner& owner, Broker& broker, api::BrokerStatus status,
                    Callback<api::BrokerStatus> done) {
  const auto shared = std::make_shared<api::BrokerStatus>(std::move(status));
  AddGroupsAndMoves(owner, broker, shared,
                    [owner, &broker, shared, done = std::move(done)](const Status& added) mutable {
                      if (!added) return done(std::unexpected(added.error()));
                      AddConsumerGroups(owner, broker, shared, std::move(done));
                    });
}

}  // namespace kronika::broker
