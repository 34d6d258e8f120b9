// A broker that leaves gets rid of its partitions: who moves when, where to, and when it is gone.
#include "metadata/controller/brokers/departures.h"

#include <gtest/gtest.h>

#include <map>

#include "metadata/controller/broker_states.h"
#include "metadata/controller/moves.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::departures_test {
namespace {

using Brokers = std::vector<BrokerId>;

class DeparturesTest : public testing::Test {
 protected:
  void Leave(std::int32_t broker) {
    world_.Must({BrokerStateSet{.broker = {broker}, .state = BrokerState::kLeaving}});
  }
  ControllerView View() {
    ControllerView view = world_.View();
    std::erase_if(view.live, [this](BrokerId id) { return silent_.contains(id); });
    view.away.assign(away_.begin(), away_.end());
    return view;
  }
  // The places that are wished for now, by group.
  std::map<std::uint32_t, Brokers> Step(std::size_t at_once_max = 10) {
    const Records records = PlanDepartures(View(), at_once_max);
    std::map<std::uint32_t, Brokers> out;
    for (const auto& record : records) {
      if (const auto* wish = std::get_if<MembershipWished>(&record))
        out[wish->group.value] = BrokersOf(wish->voters);
    }
    if (!records.empty()) world_.Must(records);
    return out;
  }
  void Confirm(std::uint32_t group) {
    const auto* members = world_.image->FindMembers({group});
    world_.Must(ConfirmMembership(*world_.image, {group}, members->wish->metadata_index));
  }

  World world_ = World::Registered(5);
  std::set<BrokerId> silent_, away_;
};

TEST_F(DeparturesTest, AFewMoveAtATime) {
  world_.Create({.name = "t", .partitions = 30, .replication_factor = 3});
  std::size_t left = 0;
  for (const auto& partition : world_.image->FindTopic("t")->partitions)
    left += partition->members.ReplicaOf({2}).valid() ? 1 : 0;
  EXPECT_TRUE(Step().empty()) << "nobody leaves";
  Leave(2);
  auto moving = Step(4);
  EXPECT_EQ(moving.size(), 4u);
  EXPECT_TRUE(Step(4).empty());
  std::size_t moved = 0;
  while (!moving.empty()) {
    const auto next = *moving.begin();
    moving.erase(next.first);
    EXPECT_EQ(std::ranges::count(next.second, BrokerId{2}), 0);
    Confirm(next.first);
    ++moved;
    moving.merge(Step(4));
    EXPECT_LE(moving.size(), 4u);
  }
  EXPECT_EQ(moved, left);
  EXPECT_EQ(world_.image->FindBroker({2})->state, BrokerState::kLeaving) << "it votes yet";
}

TEST_F(DeparturesTest, EachGoesToWhoHasTheLeastAndKeepsItsPlaceInTheOrder) {
  world_.Create({.name = "t", .assignment = {{{1}, {2}, {3}}, {{2}, {3}, {1}}}});
  Leave(2);
  const auto moves = Step();
  EXPECT_EQ(moves.at(1), (Brokers{{1}, {4}, {3}}));
  EXPECT_EQ(moves.at(2), (Brokers{{5}, {3}, {1}}));
}

TEST_F(DeparturesTest, RacksStayApart) {
  world_ = World(5);
  for (std::int32_t id = 1; id <= 5; ++id) {
    const char* rack = id == 4 ? "a" : id % 2 == 1 ? "a" : "b";
    world_.Must(*RegisterBroker(*world_.image, Registration(id, 1, id == 5 ? "b" : rack)));
  }
  world_.Create({.name = "t", .assignment = {{{1}, {2}}}});
  Leave(2);
  EXPECT_EQ(Step().at(1), (Brokers{{1}, {5}})) << "1, 3 and 4 are in rack a";
}

TEST_F(DeparturesTest, WhatWaitsForADeadBrokerHoldsUpNobodyAndIsSentElsewhereInTheEnd) {
  world_.Create({.name = "t", .assignment = {{{1}, {2}, {3}}, {{1}, {2}, {3}}, {{1}, {2}, {3}}}});
  Leave(2);
  auto first = Step(1);
  ASSERT_EQ(first.at(1), (Brokers{{1}, {4}, {3}}));
  EXPECT_TRUE(Step(1).empty());
  silent_ = {{4}};
  const auto second = Step(1);
  ASSERT_EQ(second.size(), 1u) << "it copies nothing meanwhile";
  EXPECT_EQ(second.at(2), (Brokers{{1}, {5}, {3}}));
  Confirm(2);
  away_ = {{4}};
  EXPECT_EQ(Step(2).at(1), (Brokers{{1}, {5}, {3}})) << "it does not come back";
}

TEST_F(DeparturesTest, ADrainedBrokerComesLastAndIsNobodysMajority) {
  world_.Create({.name = "t", .assignment = {{{1}, {2}, {3}}}});
  world_.Must({BrokerStateSet{.broker = {4}, .state = BrokerState::kDrained}});
  Leave(2);
  EXPECT_EQ(Step().at(1), (Brokers{{1}, {5}, {3}}));
  Confirm(1);
  silent_ = {{2}};
  Leave(3);
  EXPECT_EQ(Step().at(1), (Brokers{{1}, {5}, {4}}));
  Confirm(1);
  world_.Create({.name = "single", .assignment = {{{5}}}});
  silent_ = {{1}, {2}, {3}};
  Leave(5);
  EXPECT_TRUE(Step().empty()) << "only a drained broker is there, and it may be stopped";
}

TEST_F(DeparturesTest, BrokersThatLeaveTogetherDoNotGetEachOthers) {
  world_.Create({.name = "t", .assignment = {{{1}, {2}, {3}}}});
  Leave(2);
  Leave(3);
  EXPECT_EQ(Step().at(1), (Brokers{{1}, {4}, {5}}));
}

TEST_F(DeparturesTest, WhoHasNothingIsGone) {
  world_.Must({BrokerAdded{.broker = {7}, .directory = TestUuid(7)}});
  Leave(7);
  Step();
  EXPECT_EQ(world_.image->FindBroker({7})->state, BrokerState::kGone);
  EXPECT_TRUE(PlanDepartures(World::Registered(3).View(), 10).empty());
}

}  // namespace
}  // namespace kronika::metadata::departures_test
