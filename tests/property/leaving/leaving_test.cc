// Brokers that are drained, taken back, taken out, killed and started in any order, while topics
// come and go: whoever is drained may be off, and every group has its majority; whoever leaves gets
// rid of everything.
//
// Groups do what Raft would do: a change of members is carried out while most of the old and of the
// new ones run, and those that are new.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <set>

#include "broker/controller/absence_check.h"
#include "metadata/controller/brokers/departures.h"
#include "metadata/controller/moves.h"
#include "metadata/controller/voters.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::leaving_test {
namespace {

using metadata::BrokerState;
using metadata::GroupMembers;
using metadata::Image;
using metadata::StateChange;

constexpr std::size_t kAtOnceMax = 3;

int Draw(int from, int below) {
  return *rc::gen::inRange(from, below);
}

class Cluster {
 public:
  explicit Cluster(int brokers) : world_(metadata::World::Registered(brokers)), brokers_(brokers) {
    for (int id = 1; id <= brokers; ++id) up_.insert({id});
  }

  void Act() {
    const BrokerId broker{Draw(1, brokers_ + 1)};
    switch (Draw(0, 12)) {
      case 0:
        return Command(broker, StateChange::kDrain);
      case 1:
        return Command(broker, StateChange::kUndrain);
      case 2:
      case 3:
        return Command(broker, StateChange::kDecommission);
      case 4:
        return void(up_.erase(broker));
      case 5:
      case 6:
        return void(up_.insert(broker));
      case 7:
        return Create();
      case 8:
        return Delete();
      default:
        Go();
    }
  }

  // The controller's next decision, and what the groups made of the last ones.
  bool Go() {
    const Index before = world_.image->applied;
    for (const GroupId group : Groups()) CarryOut(group);
    if (!HasMajority(world_.image->metadata_group.voters, up_)) return false;
    if (auto members = metadata::NextMetadataMembers(View())) {
      world_.Must({std::move(*members)});
    } else if (auto departures = metadata::PlanDepartures(View(), kAtOnceMax);
               !departures.empty()) {
      world_.Must(departures);
    }
    return world_.image->applied != before;
  }

  void StartAll() {
    for (int id = 1; id <= brokers_; ++id) {
      up_.insert({id});
      if (StateOf({id}) == BrokerState::kDrained) Command({id}, StateChange::kUndrain);
    }
  }

  // Whoever is drained may be off.
  void Check() const {
    std::set<BrokerId> stay;
    for (int id = 1; id <= brokers_; ++id) {
      if (StateOf({id}) != BrokerState::kDrained) stay.insert({id});
    }
    for (const GroupId group : Groups()) {
      const GroupMembers& members = *world_.image->FindMembers(group);
      RC_ASSERT(HasMajority(members.voters, stay));
      if (members.wish) RC_ASSERT(HasMajority(members.wish->voters, stay));
    }
  }

  void CheckEnd() const {
    for (int id = 1; id <= brokers_; ++id) {
      RC_ASSERT(StateOf({id}) != BrokerState::kLeaving);
      if (StateOf({id}) == BrokerState::kGone) RC_ASSERT(!world_.image->HasReplicaOn({id}));
    }
  }

 private:
  static bool HasMajority(const std::vector<raft::ReplicaId>& voters,
                          const std::set<BrokerId>& there) {
    const auto count = std::ranges::count_if(
        voters, [&](raft::ReplicaId voter) { return there.contains(voter.broker); });
    return static_cast<std::size_t>(count) > voters.size() / 2;
  }

  BrokerState StateOf(BrokerId broker) const { return world_.image->FindBroker(broker)->state; }

  std::vector<GroupId> Groups() const {
    std::vector<GroupId> out{kMetadataGroup};
    world_.image->groups.ForEach(
        [&](GroupId id, const metadata::GroupPlace&) { out.push_back(id); });
    return out;
  }

  metadata::ControllerView View() const {
    metadata::ControllerView view{.image = *world_.image, .live = {}, .settings = {}};
    for (const BrokerId id : world_.image->RegisteredBrokers())
      (up_.contains(id) ? view.live : view.away).push_back(id);
    return view;
  }

  // As the leaders would tell it.
  Absence AbsenceOf(const StateRequest& request) const {
    std::set<BrokerId> stay = up_;
    for (const BrokerId id : AbsentFor(request, *world_.image)) stay.erase(id);
    Absence out{.live = up_, .safe = {}};
    for (const GroupId group : Groups()) {
      if (HasMajority(world_.image->FindMembers(group)->voters, stay)) out.safe.insert(group);
    }
    return out;
  }

  void Command(BrokerId broker, StateChange change) {
    if (!HasMajority(world_.image->metadata_group.voters, up_)) return;
    const StateRequest request{.broker = broker, .change = change};
    const auto records = metadata::ChangeBrokerState(View(), broker, change);
    if (!records || records->empty()) return;
    if (!ObjectionTo(request, *world_.image, AbsenceOf(request))) world_.Must(*records);
  }

  void Create() {
    metadata::TopicRequest request{.name = "t" + std::to_string(++topics_),
                                   .id = metadata::TestUuid(static_cast<std::uint8_t>(topics_)),
                                   .partitions = Draw(1, 6),
                                   .replication_factor = Draw(1, 4)};
    const auto plan = metadata::CreateTopics(View(), {&request, 1});
    if (!plan.records.empty()) world_.Must(plan.records);
  }

  void Delete() {
    const metadata::DeleteRequest request{.name = "t" + std::to_string(Draw(1, topics_ + 2)),
                                          .id = {},
                                          .highest_leader_epoch = {},
                                          .intent = metadata::DeleteIntent::kForGood};
    const auto plan = metadata::DeleteTopics(View(), {&request, 1});
    if (!plan.records.empty()) world_.Must(plan.records);
  }

  void CarryOut(GroupId group) {
    const GroupMembers members = *world_.image->FindMembers(group);
    if (!members.wish) return;
    const auto runs = [&](raft::ReplicaId voter) {
      return members.Contains(voter) &&
             (std::ranges::find(members.voters, voter) != members.voters.end() ||
              up_.contains(voter.broker));
    };
    if (HasMajority(members.voters, up_) && HasMajority(members.wish->voters, up_) &&
        std::ranges::all_of(members.wish->voters, runs))
      world_.Must(metadata::ConfirmMembership(*world_.image, group, members.wish->metadata_index));
  }

  metadata::World world_;
  const int brokers_;
  std::set<BrokerId> up_;
  int topics_ = 0;
};

RC_GTEST_PROP(LeavingProperty, EveryGroupKeepsItsMajorityAndWhoeverLeavesIsEmptied, ()) {
  Cluster cluster(Draw(3, 7));
  const int steps = Draw(10, 80);
  for (int step = 0; step < steps; ++step) {
    cluster.Act();
    cluster.Check();
  }
  cluster.StartAll();
  int rounds = 0;
  while (cluster.Go()) RC_ASSERT(++rounds < 500);
  cluster.CheckEnd();
}

}  // namespace
}  // namespace kronika::broker::leaving_test
