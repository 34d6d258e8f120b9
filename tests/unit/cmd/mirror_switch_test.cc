// The decisions of `kronika mirror switch`.
#include <gtest/gtest.h>

#include "cmd/kronika/mirror/switch_plan.h"

namespace kronika::cmd::mirrors::switch_test {
namespace {

using metadata::LinkState;
using metadata::SwitchPhase;
using mirror::control::DifferenceKind;
using mirror::inspect::Site;
using Texts = std::vector<std::string>;

broker::MirrorReport ClusterWith(const std::string& id, std::optional<LinkState> link,
                                 SwitchPhase phase = SwitchPhase::kNone) {
  const std::string other = id == "west" ? "east" : "west";
  broker::MirrorReport out{.cluster = id, .site_switch = {.phase = phase, .target_cluster = other}};
  if (link) out.links.push_back({.link = {.source_cluster = other, .state = *link}});
  return out;
}

std::optional<SwitchStep> StepOf(std::optional<LinkState> in_west, std::optional<LinkState> in_east,
                                 SwitchPhase phase) {
  const auto step = FindNextStep(ClusterWith("west", in_west), ClusterWith("east", in_east, phase));
  return step ? std::optional(*step) : std::nullopt;
}

TEST(MirrorSwitch, GoesOnFromEveryPointOfInterruption) {
  using enum SwitchPhase;
  for (const SwitchPhase phase : {kNone, kDraining, kClosed})
    EXPECT_EQ(StepOf(LinkState::kActive, {}, phase), SwitchStep::kPromote);
  EXPECT_EQ(StepOf(LinkState::kEnded, {}, kClosed), SwitchStep::kReverse);
  EXPECT_EQ(StepOf(LinkState::kEnded, LinkState::kPaused, kClosed), SwitchStep::kReverse);
  EXPECT_EQ(StepOf({}, LinkState::kActive, kClosed), SwitchStep::kReverse);
  EXPECT_EQ(StepOf({}, LinkState::kActive, kStandby), SwitchStep::kNone);
}

TEST(MirrorSwitch, TakesUpNothingThatItDidNotBegin) {
  EXPECT_FALSE(StepOf(LinkState::kEnded, {}, SwitchPhase::kNone));
  EXPECT_FALSE(StepOf({}, LinkState::kActive, SwitchPhase::kNone));
  EXPECT_FALSE(StepOf({}, {}, SwitchPhase::kClosed));
  EXPECT_FALSE(StepOf(LinkState::kActive, LinkState::kActive, SwitchPhase::kStandby));
  broker::MirrorReport east = ClusterWith("east", {}, SwitchPhase::kClosed);
  east.site_switch.target_cluster = "north";
  EXPECT_FALSE(FindNextStep(ClusterWith("west", LinkState::kActive), east));
}

TEST(MirrorSwitch, NeverClosesTheListenerOfTheLink) {
  Site source{.listeners = {{"LINK", "a:1"}, {"LINK", "b:1"}, {"TLS", "a:2"}, {"APPS", "a:3"}}};
  const mirror::inspect::LinkClients link{.source_addresses = {"b:1"}};
  EXPECT_EQ(ChooseListeners(source, link, {}).value(), (Texts{"APPS", "TLS"}));
  EXPECT_EQ(ChooseListeners(source, link, {"TLS", "TLS"}).value(), Texts{"TLS"});
  EXPECT_FALSE(ChooseListeners(source, link, {"LINK"}));
  EXPECT_FALSE(ChooseListeners(source, link, {"tls"}));
  EXPECT_FALSE(ChooseListeners(source, {.source_addresses = {"proxy:1"}}, {}));
  source.listeners.resize(2);
  EXPECT_FALSE(ChooseListeners(source, link, {}));
}

TEST(MirrorSwitch, WaitsOnlyForObstaclesThatCanPass) {
  const auto counts = [](std::int64_t lag_ms, DifferenceKind kind, bool accept_loss) {
    const auto found =
        FindObstacles({.lag_ms = lag_ms}, {}, {}, {.differences = {{kind, "t"}}}, accept_loss);
    return std::pair(std::ssize(found.lasting), std::ssize(found.passing));
  };
  using Counts = std::pair<std::ptrdiff_t, std::ptrdiff_t>;
  EXPECT_EQ(counts(0, DifferenceKind::kAclOnlyHere, false), Counts(0, 0));
  EXPECT_EQ(counts(-1, DifferenceKind::kAclOnlyHere, false), Counts(0, 1));
  EXPECT_EQ(counts(6000, DifferenceKind::kTopicMissing, false), Counts(0, 2));
  EXPECT_EQ(counts(0, DifferenceKind::kStopped, true), Counts(1, 0));
  EXPECT_EQ(counts(0, DifferenceKind::kLateRecords, false), Counts(1, 0));
  EXPECT_EQ(counts(0, DifferenceKind::kLateRecords, true), Counts(0, 0));
  EXPECT_EQ(FindObstacles({.lag_ms = 0}, {}, {.groups_in_use = {"g"}}, {}, true).passing.size(),
            1U);
  EXPECT_EQ(FindObstacles({.lag_ms = 0}, {}, {}, {.problems = {"unread"}}, true).passing.size(),
            1U);
  EXPECT_EQ(FindObstacles({.lag_ms = 0}, {.unended_links = {"other"}}, {}, {}, true).lasting.size(),
            1U);
}

TEST(MirrorSwitch, ReturningProducersAreKeptUnlessBothClustersGaveOutTheirIds) {
  const broker::MirrorLinkReport link{.link = {.source_cluster = "west"}};
  Site east{.own_producer_ids = {{0, 5000}, {70'000, 71'000}}};
  Site west{.own_producer_ids = {{90'000, 91'000}}};
  EXPECT_EQ(SharedProducerIdsEnd(link, east, west), INT64_MAX) << "nobody has left east";
  east.site_switch = {.phase = SwitchPhase::kStandby, .target_cluster = "west"};
  EXPECT_EQ(SharedProducerIdsEnd(link, east, west), 0);
  west.own_producer_ids.push_back({0, 1000});
  EXPECT_EQ(SharedProducerIdsEnd(link, east, west), 1000);
}

}  // namespace
}  // namespace kronika::cmd::mirrors::switch_test
