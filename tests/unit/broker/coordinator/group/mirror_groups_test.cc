// Groups whose offsets a mirror link copies (safety rule M5).
#include <gtest/gtest.h>

#include "broker/model/mirrored_commit.h"
#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker::mirror_groups_test {
namespace {

using enum KafkaError;
using metadata::MirrorState;

class MirrorGroups : public testing::Test, public GroupRig {
 protected:
  MirrorGroups() {
    options.offsets_retention_ms = 5'000;
    options.offsets_check_interval_ms = 1'000;
    FailOver();
    SetState(MirrorState::kMirroring);
  }
  void SetState(MirrorState next) {
    metadata::Topic topic = *image.FindTopic("t");
    topic.mirror = metadata::TopicMirror{.state = next};
    image.topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
    image.mirrored_topics.Set(topic.id, Uuid{});
    PublishImage();
  }
  void SetLink(metadata::MirrorLink link) {
    image.mirror_links.Set(Uuid{{1}}, std::make_shared<metadata::MirrorLink>(std::move(link)));
    PublishImage();
  }
  KafkaError Copy() {
    CommitCall call = Committing("", -1, {0});
    call.mirrored = true;
    return Ask<KafkaError>(call);
  }
  KafkaError ShareBeat(std::int32_t epoch) {
    return Ask<ConsumerHeartbeatAnswer>(
               ShareHeartbeatCall{
                   .group = "g", .member = "a", .epoch = epoch, .topics = SubscribedNames{"t"}})
        .error;
  }
  std::size_t OffsetsAfter(std::int64_t ms) {
    Pass(ms);
    Finish();
    return map.CountOffsets("g");
  }
};

TEST_F(MirrorGroups, ACopiedGroupIsClosedUntilTheEndAndTakesNoCopyAfterIt) {
  ASSERT_EQ(Copy(), kNone);
  FailOver();
  EXPECT_EQ(Ask(Joining("a")).error, kCoordinatorLoadInProgress);
  EXPECT_EQ(Ask<JoinAnswer>(ClassicJoining("b")).error, kCoordinatorLoadInProgress);
  EXPECT_EQ(Commit("", -1, {1}), kCoordinatorLoadInProgress);
  EXPECT_EQ(Copy(), kNone);
  SetState(MirrorState::kPromoted);
  EXPECT_EQ(Copy(), kPolicyViolation);
  EXPECT_EQ(Commit("", -1, {1}), kNone);
  EXPECT_EQ(Ask(Joining("a")).error, kNone);
}

TEST_F(MirrorGroups, AReservationClosesTheGroupAndKeepsItsOffset) {
  CommitCall call = Committing("", -1, {0});
  call.mirrored = true;
  for (const std::int64_t offset : {-1, 7, -1}) {
    call.offsets.front().offset.offset = offset;
    ASSERT_EQ(Ask<KafkaError>(call), kNone);
    EXPECT_EQ(Ask(Joining("a")).error, kCoordinatorLoadInProgress);
  }
  EXPECT_EQ(map.FindOffset({"g", "t", 0})->offset, 7);
}

TEST_F(MirrorGroups, ALinkRemovesOnlyCopiedOffsets) {
  ASSERT_EQ(Commit("", -1, {1}), kNone);
  ASSERT_EQ(Copy(), kNone);
  CommitCall call = Committing("", -1, {0, 1, 2});
  call.mirrored = true;
  for (auto& each : call.offsets) each.offset.offset = kRemoveCopiedOffset;
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(Ask<KafkaError>(call), kNone);
    EXPECT_EQ(map.CountOffsets("g"), 1U);
    EXPECT_GE(map.FindOffset({"g", "t", 1})->offset, 0);
  }
  EXPECT_EQ(Ask(Joining("a")).error, kNone);
}

TEST_F(MirrorGroups, ALocalGroupMayReadAMirrorAndIsNotOverwritten) {
  EXPECT_EQ(Commit("", -1, {1}), kNone);
  EXPECT_EQ(Ask(Joining("a")).error, kNone);
  EXPECT_EQ(Copy(), kNonEmptyGroup);
}

TEST_F(MirrorGroups, AStreamsGroupTakesTheTopologyThatRanAtTheSource) {
  const auto join = [this](const std::string& subtopology) {
    const StreamsHeartbeat says{
        .topology = std::make_shared<const StreamsTopology>(
            0, std::vector<Subtopology>{{.id = subtopology, .sources = {"t"}}})};
    const KafkaError error =
        Ask(ConsumerHeartbeatCall{.group = "g",
                                  .member = "a",
                                  .epoch = kJoinEpoch,
                                  .rebalance_timeout_ms = kRebalanceMs,
                                  .owned = Assignment{},
                                  .streams = std::make_shared<const StreamsHeartbeat>(says)})
            .error;
    Finish();
    return error;
  };
  options.offsets_retention_ms = 3'600'000;
  options.streams = {.session_timeout_ms = kSessionMs, .initial_delay_ms = 0};
  FailOver();
  ASSERT_EQ(join("old"), kNone);
  Ask(ConsumerHeartbeatCall{.group = "g",
                            .member = "a",
                            .epoch = kLeaveEpoch,
                            .streams = std::make_shared<const StreamsHeartbeat>()});
  Finish();
  ASSERT_EQ(join("new"), kInvalidRequest);
  ASSERT_EQ(Copy(), kNone);
  SetState(MirrorState::kFailedOver);
  EXPECT_EQ(join("new"), kNone);
  EXPECT_EQ(map.streams().Find("g")->topology->subtopologies().front().id, "new");
  EXPECT_EQ(map.CountOffsets("g"), 1U);
  EXPECT_EQ(join("third"), kInvalidRequest) << "it has a member";
}

TEST_F(MirrorGroups, RetentionStartsWhenTheMirrorEnds) {
  ASSERT_EQ(Copy(), kNone);
  EXPECT_EQ(OffsetsAfter(60'000), 1U);
  EXPECT_EQ(OffsetsAfter(60'000), 1U);
  SetState(MirrorState::kFailedOver);
  EXPECT_EQ(OffsetsAfter(1'000), 1U);
  FailOver();
  EXPECT_EQ(OffsetsAfter(4'000), 1U);
  EXPECT_EQ(OffsetsAfter(1'000), 0U);
}

TEST_F(MirrorGroups, MembersFromTheSourceAreToldToJoinAgain) {
  SetState(MirrorState::kPromoted);
  for (const KafkaError expected : {kUnknownMemberId, kGroupIdNotFound}) {
    EXPECT_EQ(Ask(ConsumerHeartbeatCall{.group = "g", .member = "a", .epoch = 5}).error, expected);
    EXPECT_EQ(ShareBeat(5), expected);
    EXPECT_EQ(Commit("a", 5, {0}), expected);
    image.mirrored_topics = {};
    PublishImage();
  }
}

TEST_F(MirrorGroups, AGroupWhoseMembersArriveBeforeItsOffsetsWaitsForTheLink) {
  SetLink({});
  EXPECT_EQ(Ask<KafkaError>(MemberRef{"g", 5, "a"}), kUnknownMemberId);
  EXPECT_EQ(Ask(Joining("a")).error, kCoordinatorLoadInProgress);
  EXPECT_EQ(Ask<JoinAnswer>(ClassicJoining("b")).error, kCoordinatorLoadInProgress);
  EXPECT_EQ(Copy(), kNone);
}

TEST_F(MirrorGroups, AnArrivingGroupThatIsNeverCopiedWaitsOnlyOnce) {
  const ConsumerHeartbeatCall from_source{.group = "g", .member = "a", .epoch = 5};
  SetLink({});
  Ask(from_source);
  Pass(ArrivingGroups::kHoldMs - 1);
  EXPECT_EQ(Ask(Joining("a")).error, kCoordinatorLoadInProgress);
  Pass(1);
  Ask(from_source);
  EXPECT_EQ(Ask(Joining("a")).error, kNone);
}

TEST_F(MirrorGroups, OnlyMembersOfAGroupThatALinkMayCopyAreHeld) {
  const auto is_held = [this](metadata::MirrorLink link, const GroupCall& first) {
    SetLink(std::move(link));
    ArrivingGroups arriving;
    arriving.Holds(image, "g", first, 0);
    return arriving.Holds(image, "g", Joining("a"), 0);
  };
  const CommitCall commit = Committing("a", 5, {0});
  EXPECT_TRUE(is_held({.state = metadata::LinkState::kPaused}, commit));
  EXPECT_FALSE(is_held({}, Joining("a")));
  EXPECT_FALSE(is_held({}, Committing("", -1, {0})));
  EXPECT_FALSE(is_held({.groups = {.exclude = {"g"}}}, commit));
  EXPECT_FALSE(is_held({.copies_offsets = false}, commit));
  EXPECT_FALSE(is_held({.state = metadata::LinkState::kEnded}, commit));
}

TEST_F(MirrorGroups, AShareGroupStaysEmptyForItsLastStartOffsets) {
  Send(ResetSharesCall{"g", {{"t", 0, 7}}});
  Finish();
  Confirm();
  Finish();
  EXPECT_EQ(ShareBeat(kJoinEpoch), kCoordinatorLoadInProgress);
  SetState(MirrorState::kPromoted);
  EXPECT_EQ(ShareBeat(kJoinEpoch), kNone);
}

}  // namespace
}  // namespace kronika::broker::mirror_groups_test
