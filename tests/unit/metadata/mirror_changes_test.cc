// Mirror links and their topics: what the controller accepts, and that the store keeps it.
#include "metadata/controller/mirrors/mirror_changes.h"

#include <map>

#include "metadata/configs/topic_configs.h"
#include "metadata/image/delta.h"
#include "metadata/image/format_version.h"
#include "metadata/image/link_events.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/image/own_topic_ids.h"
#include "metadata/store/codec.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::mirror_changes_test {
namespace {

using enum MirrorState;

const Uuid kLink = TestUuid(1);
const Uuid kOtherLink = TestUuid(2);
const Uuid kA = TestUuid('a');
const Uuid kB = TestUuid('b');
constexpr Term kFloor{7 + kMirrorEpochDistance};

MirrorLinkCreated NewLink(std::uint8_t number) {
  return {.link = {.name = "l" + std::to_string(number),
                   .id = TestUuid(number),
                   .bootstrap = {"source:9092"},
                   .source_cluster = "c"},
          .skipped_producer_ids = 5000};
}

TopicToFollow AtSource(const std::string& name, std::int32_t partitions = 1) {
  const auto number = static_cast<std::uint8_t>(name.front());
  return {.name = name,
          .source_topic = TestUuid(number),
          .fresh_id = Uuid{{number}},
          .partitions = partitions,
          .source_epoch = 7};
}

// The first of two links mirrors the topics "a" and "b".
class MirrorChanges : public testing::Test {
 protected:
  MirrorChanges() {
    EXPECT_EQ(Change({NewLink(1), NewLink(2)}), 2);
    EXPECT_EQ(Follow({AtSource("a"), AtSource("b")}), "");
  }

  // Every change passes through the codec, and through a checkpoint.
  void Commit(const Records& records) {
    world_.Must(DecodeRecords(AsBytes(EncodeRecords(records))).value());
    KvBatch batch;
    AddChanges(*std::exchange(checkpointed_, world_.image), image(), batch);
    for (const auto& op : batch.ops) {
      stored_.erase(op.key);
      if (op.value) stored_[op.key] = *op.value;
    }
    EXPECT_TRUE(LoadImage({stored_.begin(), stored_.end()}).value()->SameContent(image()));
  }
  // The number of committed records, or -1 for a refusal.
  std::ptrdiff_t Change(const Records& wanted) {
    const auto records = ChangeMirrors(world_.View(), wanted);
    if (!records) return -1;
    const ImagePtr before = world_.image;
    Commit(*records);
    EXPECT_EQ(before->SameContent(image()), records->empty());
    return std::ssize(*records);
  }
  // All refusals, joined.
  std::string Follow(const std::vector<TopicToFollow>& topics, const Uuid& link = kLink) {
    const auto plan = FollowTopics(world_.View(), link, topics);
    if (!plan) return plan.error().text;
    Commit(plan->records);
    std::string out;
    for (const std::string& refusal : plan->refusals) out += refusal;
    return out;
  }
  const Image& image() const { return *world_.image; }
  TopicMirror MirrorOf(const Uuid& id) const { return image().FindStoredTopic(id)->mirror.value(); }

  World world_ = World::Registered(3);
  ImagePtr checkpointed_ = std::make_shared<Image>();
  std::map<std::string, std::string> stored_;
};

TEST_F(MirrorChanges, NothingIsAppliedBelowTheirVersion) {
  world_ = World::Registered(1, kVersionOfMirrors - 1);
  EXPECT_FALSE(world_.Apply({NewLink(1)}));
  world_.Must({TopicDeleted{.topic = world_.Create({.name = "t"}).id}});
  EXPECT_TRUE(image().spent_topic_ids.empty());
}

TEST_F(MirrorChanges, InvalidLinksAndOtherRecordsAreRefused) {
  const auto refused = [this]<class T>(T MirrorLink::* field, std::type_identity_t<T> value) {
    MirrorLinkCreated record = NewLink(3);
    record.link.*field = std::move(value);
    return !ChangeMirrors(world_.View(), {record});
  };
  EXPECT_FALSE(refused(&MirrorLink::profile, "East-1_a.b"));
  EXPECT_TRUE(refused(&MirrorLink::profile, "a/b"));
  EXPECT_TRUE(refused(&MirrorLink::profile, ".."));
  EXPECT_TRUE(refused(&MirrorLink::name, std::string(65, 'n')));
  EXPECT_TRUE(refused(&MirrorLink::bootstrap, {}));
  EXPECT_TRUE(refused(&MirrorLink::bootstrap, {"no-port"}));
  EXPECT_TRUE(refused(&MirrorLink::source_cluster, ""));
  EXPECT_TRUE(refused(&MirrorLink::source_cluster, image().cluster.ToString()));
  EXPECT_TRUE(refused(&MirrorLink::topics, MirrorFilter{.include = {"("}}));
  EXPECT_TRUE(refused(&MirrorLink::groups, MirrorFilter{.exclude = {"("}}));
  EXPECT_TRUE(refused(&MirrorLink::replication_factor, 4));
  EXPECT_TRUE(refused(&MirrorLink::state, LinkState::kEnded));
  EXPECT_EQ(Change({NewLink(3), TopicDeleted{.topic = kA}}), -1);
  EXPECT_EQ(Change(Records(kMirrorChangesMax + 1, MirrorLinkPaused{kLink})), -1);
  for (std::size_t i = 3; i <= kMirrorLinksMax; ++i)
    ASSERT_EQ(Change({NewLink(static_cast<std::uint8_t>(i))}), 1);
  EXPECT_EQ(Change({NewLink(99)}), -1);
}

TEST_F(MirrorChanges, EachChangeMayBeRepeated) {
  EXPECT_EQ(Change({MirrorLinkPaused{kLink}, MirrorLinkPaused{kLink}}), 1);
  EXPECT_TRUE(Follow({AtSource("c")}).contains("paused"));
  MirrorLinkCreated again = NewLink(1);
  again.link.id = TestUuid(9);
  EXPECT_EQ(Change({again}), 0);
  again.link.acls = AclScope::kNone;
  EXPECT_EQ(ChangeMirrors(world_.View(), {again}).error().code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(Change({MirrorEnded{kLink}, MirrorEnded{kLink}}), 1);
  EXPECT_EQ(Change({NewLink(1)}), -1);
  EXPECT_EQ(Change({MirrorLinkPaused{kLink, false}}), -1);
  EXPECT_EQ(Change({MirrorLinkDeleted{kLink}, MirrorLinkDeleted{kLink}}), 1);
}

// Safety rule M4.
TEST_F(MirrorChanges, SkippedProducerIdsAreNotOurOwn) {
  EXPECT_TRUE(OwnProducerIds(image()).empty());
  Commit(AllocateProducerIds(image(), {1}));
  ASSERT_EQ(Change({NewLink(3)}), 1);
  Commit(AllocateProducerIds(image(), {1}));
  EXPECT_EQ(OwnProducerIds(image()),
            (std::vector<ProducerIdRange>{{10'000, 11'000}, {16'000, 17'000}}));
}

// Safety rule M9.
TEST_F(MirrorChanges, ALinkThatIsNotPromotedLeavesAnEvent) {
  ASSERT_EQ(Change({MirrorEnded{kLink, MirrorState::kPromoted}, MirrorLinkDeleted{kLink}}), 2);
  EXPECT_EQ(CountLinkEvents(image()), 2);
  ASSERT_EQ(Change({MirrorEnded{kOtherLink}, MirrorLinkDeleted{kOtherLink}}), 2);
  EXPECT_EQ(CountLinkEvents(image()), 3);
  EXPECT_TRUE(LinkEventsAfter(image(), 2).abandoned);
  EXPECT_FALSE(LinkEventsAfter(image(), 2).abandoned_after_creation);
  ASSERT_EQ(Change({NewLink(3)}), 1);
  EXPECT_FALSE(LinkEventsAfter(image(), 2).abandoned_after_creation);
  ASSERT_EQ(Change({MirrorLinkDeleted{TestUuid(3)}}), 1);
  EXPECT_TRUE(LinkEventsAfter(image(), 3).abandoned_after_creation);
  EXPECT_TRUE(OwnProducerIds(image()).empty());

  Image earlier;
  earlier.format_version = kVersionOfLinkEvents - 1;
  RecordAbandonedLink(earlier);
  EXPECT_TRUE(earlier.skipped_producer_ids.empty());
}

// Safety rule M9.
TEST_F(MirrorChanges, TheFirstPartialEndOfALinkLeavesAnEvent) {
  Commit(AllocateProducerIds(image(), {1}));
  const auto own = OwnProducerIds(image());
  ASSERT_EQ(Change({MirrorEnded{kLink, MirrorState::kPromoted, {kA}}}), 1);
  ASSERT_EQ(Change({MirrorEnded{kLink, MirrorState::kFailedOver, {kB}}}), 1);
  EXPECT_EQ(CountLinkEvents(image()), 3);
  EXPECT_TRUE(LinkEventsAfter(image(), 0).partly_ended_after_creation);
  EXPECT_FALSE(LinkEventsAfter(image(), 0).abandoned);
  ASSERT_EQ(Change({NewLink(3)}), 1);
  EXPECT_FALSE(LinkEventsAfter(image(), 2).partly_ended_after_creation);
  EXPECT_EQ(OwnProducerIds(image()), own);
}

// Safety rule M7.
TEST_F(MirrorChanges, NewPartitionsBeginAboveTheSourcesEpochsAndTheNamesFloor) {
  Commit({TopicDeleted{.topic = kB, .epoch_floor = kFloor + 50}});
  ASSERT_EQ(Follow({AtSource("a", 3), AtSource("b", 2)}), "");
  const TopicPtr topic = image().FindTopic("a");
  ASSERT_EQ(topic->partitions.size(), 3U);
  EXPECT_EQ(topic->epoch_floor, kFloor);
  for (const auto& partition : topic->partitions) EXPECT_EQ(partition->epoch_floor, kFloor);
  EXPECT_EQ(image().FindTopic("b")->partitions.at(1)->epoch_floor, kFloor + 50);
}

// Safety rule M8.
TEST_F(MirrorChanges, AnIdIsAdoptedOnlyOnce) {
  ASSERT_EQ(image().FindTopic("a")->id, kA);
  Commit({TopicDeleted{.topic = kA}, TopicHidden{.topic = kB}});
  ASSERT_EQ(Follow({AtSource("a"), AtSource("b"), AtSource("c"), AtSource("c2")}), "");
  for (const char* name : {"a", "b", "c2"}) {
    EXPECT_EQ(image().FindTopic(name)->id, AtSource(name).fresh_id);
    EXPECT_EQ(MirrorOf(AtSource(name).fresh_id).source_topic, AtSource(name).source_topic);
  }
  EXPECT_EQ(TopicsOfLink(image(), kLink).size(), 4U);
}

TEST_F(MirrorChanges, AnIdOfThisClusterIsNeverAdoptedAndNeedsNoMemory) {
  TopicToFollow returning = AtSource("c");
  returning.source_topic = OwnTopicIds{image().cluster}.Mark(TestUuid(50));
  EXPECT_FALSE(OwnTopicIds{TestUuid(51)}.Contains(returning.source_topic));
  world_.Must(CreateTopics(world_.View(), std::vector<TopicRequest>{{"c", returning.source_topic}})
                  .records);
  Commit({TopicDeleted{.topic = returning.source_topic}});
  EXPECT_TRUE(image().spent_topic_ids.empty());
  ASSERT_EQ(Follow({returning}), "");
  EXPECT_EQ(image().FindTopic("c")->id, returning.fresh_id);
}

TEST_F(MirrorChanges, ALinkFollowsOnlyWhatItCanCopy) {
  world_.Create({.name = "local"});
  const ImagePtr before = world_.image;
  EXPECT_EQ(Follow({AtSource("a")}), "");
  EXPECT_TRUE(Follow({AtSource("local", 9)}).contains("already exists"));
  EXPECT_TRUE(Follow({AtSource("a", 9)}, kOtherLink).contains("another link"));
  EXPECT_TRUE(Follow({AtSource("__consumer_offsets")}).contains("internal"));
  EXPECT_TRUE(Follow({AtSource("c", -1)}).contains("no partitions"));
  EXPECT_TRUE(Follow({{.name = "c", .partitions = 1}}).contains("no topic id"));
  EXPECT_TRUE(Follow({{.name = "a", .source_topic = kB, .partitions = 9}}).contains("recreated"));
  TopicToFollow topic = AtSource("c");
  topic.configs = {{"retention.ms", "x"}};
  EXPECT_TRUE(Follow({topic}).contains("retention.ms"));
  topic.source_epoch = INT32_MAX - 1;
  EXPECT_TRUE(Follow({topic}).contains("too high"));
  EXPECT_TRUE(before->SameContent(image()));
}

TEST_F(MirrorChanges, WhatExceedsOneEntryIsLeftForTheNextRequest) {
  const std::vector topics = {AtSource("c"), AtSource("d", 2), AtSource("a", 2)};
  ControllerView view = world_.View();
  view.entry_bytes_max = EncodeRecords(FollowTopics(view, kLink, topics)->records).size() - 100;
  const FollowPlan plan = FollowTopics(view, kLink, topics).value();
  EXPECT_TRUE(plan.refusals.at(1).contains("too large"));
  Commit(plan.records);
  EXPECT_EQ(image().FindTopic("a")->partitions.size(), 2U);
  EXPECT_EQ(Follow(topics), "");
}

TEST_F(MirrorChanges, ClientsAddPartitionsOnlyAfterTheEnd) {
  const TopicRequest request{.name = "a", .partitions = 2};
  EXPECT_TRUE(CreatePartitions(world_.View(), {&request, 1}).results.at(0).refusal);
  ASSERT_EQ(Change({MirrorEnded{kLink}}), 1);
  EXPECT_FALSE(CreatePartitions(world_.View(), {&request, 1}).results.at(0).refusal);
}

TEST_F(MirrorChanges, EndingOneTopicTwiceLeavesTheOthers) {
  const ImagePtr before = world_.image;
  EXPECT_EQ(Change({MirrorEnded{kOtherLink, kPromoted, {kA}}}), -1);
  EXPECT_EQ(Change({MirrorEnded{kLink, kMirroring, {kA}}}), -1);
  EXPECT_EQ(Change({MirrorEnded{kLink, kPromoted, {kA}}}), 1);
  EXPECT_EQ(Change({MirrorEnded{kLink, kFailedOver, {kA}}}), 0);
  EXPECT_EQ(Diff(*before, image()).topics.size(), 1U);
  EXPECT_EQ(MirrorOf(kA).state, kPromoted);
  Commit({TopicDeleted{.topic = kA}});
  EXPECT_TRUE(Follow({AtSource("a")}).contains("does not copy it again"));
}

TEST_F(MirrorChanges, TheFloorOfAnEndedMirrorOutlastsItsTopicUntilTheNameIsMirroredAgain) {
  using Floors = std::map<std::string, Term>;
  ASSERT_EQ(Change({MirrorEnded{kLink, kPromoted, {kA}}}), 1);
  Commit({TopicDeleted{.topic = kA}});
  EXPECT_EQ(FindMirrorLink(image(), kLink)->ended_floors, (Floors{{"a", kFloor}}));
  EXPECT_EQ(Change({NewLink(1)}), 0) << "its settings are the same";
  TopicToFollow recreated = AtSource("a");
  recreated.source_topic = TestUuid('z');
  ASSERT_EQ(Follow({recreated}), "");
  EXPECT_EQ(FindMirrorLink(image(), kLink)->ended_floors, Floors{});
}

// Safety rule M3.
TEST_F(MirrorChanges, TheControllerDatesAnEndUnlessARecoveryMayHaveLostAnEarlierOne) {
  const auto end = [this](const Uuid& topic, MirrorState state) {
    ControllerView view = world_.View();
    view.wall_ms = 7000;
    Commit(ChangeMirrors(view, {MirrorEnded{kLink, state, {topic}, /*at_ms=*/9000}}).value());
    return MirrorOf(topic).switched_at_ms;
  };
  ASSERT_EQ(Follow({AtSource("c")}), "");
  EXPECT_EQ(end(kA, kPromoted), 7000);
  EXPECT_EQ(end(kB, kFailedOver), 7000);
  const auto recovered = std::make_shared<Image>(image());
  recovered->epoch_floor = kFloor + 1;
  world_.image = recovered;
  EXPECT_EQ(end(TestUuid('c'), kFailedOver), -1);
}

TEST_F(MirrorChanges, APromotionFailsHiddenTopicsOver) {
  Commit({TopicHidden{.topic = kA}});
  ASSERT_EQ(Change({MirrorEnded{kLink, kPromoted}}), 1);
  EXPECT_EQ(MirrorOf(kA).state, kFailedOver);
  EXPECT_EQ(MirrorOf(kB).state, kPromoted);
}

TEST_F(MirrorChanges, ALinkIsDeletedOnlyWithoutVisibleMirrors) {
  EXPECT_EQ(Change({MirrorLinkDeleted{kLink}}), -1);
  Commit({TopicHidden{.topic = kA}, TopicDeleted{.topic = kB}});
  EXPECT_EQ(Change({MirrorLinkDeleted{kLink}}), 1);
  EXPECT_EQ(MirrorOf(kA).state, kFailedOver);
}

TEST_F(MirrorChanges, ARenamedMirrorLeavesItsLink) {
  Commit({TopicHidden{.topic = kA}, TopicHidden{.topic = kB}});
  Commit({TopicUndeleted{kA, "kept"}, TopicUndeleted{kB}});
  EXPECT_EQ(MirrorOf(kA).state, kFailedOver);
  EXPECT_EQ(MirrorOf(kB).state, kMirroring);
  EXPECT_EQ(TopicsOfLink(image(), kLink).size(), 1U);
  EXPECT_EQ(Follow({AtSource("a")}), "");
}

TEST_F(MirrorChanges, AReversalBeginsTheNextPeriodAndKeepsThePartitions) {
  MirrorBegun begun{
      kA, {.link = kOtherLink, .source_topic = kA, .epoch_floor = kFloor + 9, .begins_at = {5}}};
  EXPECT_EQ(Change({begun}), -1);
  ASSERT_EQ(Change({MirrorEnded{kLink}, begun, begun}), 2);
  begun.mirror.period = 2;
  EXPECT_EQ(MirrorOf(kA), begun.mirror);
  EXPECT_EQ(image().FindTopic(kA)->epoch_floor, kFloor + 9);
  EXPECT_EQ(image().FindTopic(kA)->partitions.at(0)->epoch_floor, kFloor);
  begun.topic = world_.Create({.name = "__consumer_offsets"}).id;
  EXPECT_TRUE(ChangeMirrors(world_.View(), {begun}).error().text.contains("internal"));
  Commit({ConfigSet{ConfigScope::kTopic, "b", std::string(kRestoreConfig), "x"}});
  begun.topic = kB;
  EXPECT_EQ(Change({begun}), -1);
}

// Safety rule M6.
TEST_F(MirrorChanges, ALinkRemovesOnlyItsOwnAcls) {
  const Acl acl{.name = "a", .principal = "User:u"};
  const MirrorAclSet add{kLink, acl};
  const MirrorAclSet remove{kLink, acl, false};
  EXPECT_EQ(Change({MirrorAclSet{kLink, {.name = "a", .principal = "untyped"}}}), -1);
  EXPECT_EQ(Change({add, add, MirrorAclSet{kOtherLink, acl, false}}), 1);
  EXPECT_EQ(Change({remove}), 1);
  EXPECT_FALSE(image().acls.Contains(acl));
  Commit({add, AclRemoved{acl}, AclAdded{acl}});
  EXPECT_EQ(Change({remove}), 0);
  EXPECT_FALSE(world_.Apply({remove}));
}

TEST_F(MirrorChanges, ALinkAdoptsWhatNoRunningLinkOwns) {
  const Acl acl{.name = "a", .principal = "User:u"};
  const QuotaKey key{{.user = "u"}};
  const auto adopt = [&](const Uuid& link) {
    return Change({MirrorAclSet{link, acl}, MirrorQuotaSet{link, {key, 3}}});
  };
  Commit({AclAdded{acl}, QuotaSet{key, 3}});
  EXPECT_EQ(adopt(kLink), 4);
  EXPECT_TRUE(image().acls.Contains(acl) && *image().quotas.Find(key) == 3);
  EXPECT_TRUE(LinkOwns(image(), kLink, acl) && LinkOwns(image(), kLink, key));
  EXPECT_EQ(adopt(kLink), 0);
  EXPECT_EQ(adopt(kOtherLink), 0);
  Commit({MirrorEnded{kLink}});
  EXPECT_EQ(adopt(kOtherLink), 4);
}

TEST_F(MirrorChanges, AnEndedNameIsFollowedAgainOnlyForAnotherTopic) {
  Commit({MirrorEnded{kLink, kFailedOver, {kA}}});
  TopicToFollow recreated = AtSource("a");
  recreated.source_topic = TestUuid('z');
  EXPECT_TRUE(Follow({recreated}).contains("already exists"));
  Commit({TopicDeleted{kA}});
  EXPECT_TRUE(Follow({AtSource("a")}).contains("has ended"));
  EXPECT_EQ(Follow({recreated, AtSource("__heartbeats")}), "");
  EXPECT_TRUE(FindMirrorLink(image(), kLink)->ended_topics.empty());
}

TEST_F(MirrorChanges, ALinkChangesOnlyItsOwnQuotas) {
  const QuotaKey key{{.user = "u"}};
  EXPECT_EQ(Change({MirrorQuotaSet{kLink, {key, -1}}}), -1);
  EXPECT_EQ(Change({MirrorQuotaSet{kLink, {key, 1}}, MirrorQuotaSet{kLink, {key, 2}}}), 2);
  EXPECT_EQ(Change({MirrorQuotaSet{kLink, {key, 2}}, MirrorQuotaSet{kOtherLink, {key}}}), 0);
  Commit({QuotaSet{key, 3}});
  EXPECT_EQ(Change({MirrorQuotaSet{kLink, {key, 2}}, MirrorQuotaSet{kLink, {key}}}), 0);
}

TEST_F(MirrorChanges, AclsAndQuotasOutliveTheirLink) {
  const Acl acl{.name = "a", .principal = "User:u"};
  const QuotaKey key{{.user = "u"}};
  Commit({MirrorAclSet{kLink, acl}, MirrorQuotaSet{kLink, {key, 1}}, MirrorEnded{kLink}});
  EXPECT_EQ(Change({MirrorAclSet{kLink, {.name = "b", .principal = "User:u"}}}), -1);
  EXPECT_EQ(Change({MirrorQuotaSet{kLink, {key}}}), -1);
  ASSERT_EQ(Change({MirrorLinkDeleted{kLink}}), 1);
  EXPECT_TRUE(image().acls.Contains(acl) && image().quotas.Find(key));
  EXPECT_TRUE(image().mirrored_acls.empty() && image().mirrored_quotas.empty());
}

TEST_F(MirrorChanges, OnlyTheLatestAttemptOfASwitchPromotes) {
  const auto promote = [&](std::uint64_t attempt) {
    return Change({MirrorEnded{.link = kLink, .state = kPromoted, .switch_attempt = attempt}});
  };
  EXPECT_EQ(Change({SwitchAttemptSet{kLink, 5}}), 1);
  EXPECT_EQ(Change({SwitchAttemptSet{kLink, 0}}), 1);
  EXPECT_EQ(promote(5), -1);
  EXPECT_EQ(Change({SwitchAttemptSet{kLink, 7}}), 1);
  EXPECT_EQ(promote(5), -1);
  EXPECT_EQ(promote(7), 1);
  EXPECT_EQ(promote(7), 0);
  EXPECT_EQ(Change({SwitchAttemptSet{kLink, 0}}), -1) << "it is too late to cancel";
}

TEST_F(MirrorChanges, AKeptTailReservesItsNameForTheLink) {
  TopicToFollow namesake = AtSource("x");
  namesake.name = "kept.tail-lights";
  TopicToFollow alone = AtSource("y");
  alone.name = "kep.tail-lights";
  EXPECT_EQ(Follow({AtSource("kept.tail-12345678"), namesake, alone}), "");
  EXPECT_EQ(FindLinkThatAwaits(image(), "kep"), nullptr);
  EXPECT_NE(FindLinkThatAwaits(image(), "kept"), nullptr);
  Commit({MirrorEnded{kLink}, MirrorEnded{kOtherLink}});
  EXPECT_EQ(FindLinkThatAwaits(image(), "kept"), nullptr);
}

TEST_F(MirrorChanges, ASwitchTakesOnlyItsOwnNextStep) {
  using enum SwitchPhase;
  const auto state = [](SwitchPhase phase) {
    return phase == kNone ? SiteSwitch() : SiteSwitch{phase, "c", {"CLIENTS"}, "l", 5};
  };
  const auto enter = [&](SwitchPhase phase, SwitchPhase from = kNone) {
    return Change({SiteSwitchSet{state(phase), state(from)}});
  };
  EXPECT_EQ(enter(kClosed, kDraining), -1) << "it was cancelled";
  EXPECT_EQ(enter(kDraining), 1);
  EXPECT_EQ(enter(kDraining), 0);
  EXPECT_EQ(enter(kClosed, kDraining), 1);
  EXPECT_EQ(enter(kNone, kDraining), -1) << "another command has closed the listeners";
  EXPECT_EQ(enter(kStandby, kClosed), 1);
  EXPECT_EQ(enter(kDraining), -1);
  EXPECT_EQ(Change({MirrorEnded{kLink, kFailedOver, {kA}}}), 1);
  EXPECT_TRUE(image().site_switch.closes_listeners());
  EXPECT_EQ(Change({MirrorEnded{kLink}}), 1);
  EXPECT_EQ(image().site_switch, SiteSwitch());
}

}  // namespace
}  // namespace kronika::metadata::mirror_changes_test
