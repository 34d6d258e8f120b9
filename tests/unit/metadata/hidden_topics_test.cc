// A deleted topic is hidden, comes back, or ends (decision 0034).
#include "metadata/controller/hidden_topics.h"

#include <gtest/gtest.h>

#include "metadata/controller/broker_states.h"
#include "metadata/controller/brokers/departures.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::hidden_topics_test {
namespace {

using enum DeleteIntent;

constexpr std::int64_t kNowMs = 1'000'000;
constexpr std::int64_t kUntilMs = kNowMs + 3'600'000;

class HiddenTopicsTest : public testing::Test {
 protected:
  explicit HiddenTopicsTest(std::uint32_t version = kFormatVersion)
      : world_(World::Registered(4, version)),
        id_(world_
                .Create({.name = "a.b",
                         .assignment = {{{1}, {2}, {3}}},
                         .configs = {{"segment.ms", "7"}}})
                .id) {}

  ControllerView View() const {
    ControllerView view = world_.View();
    view.wall_ms = kNowMs;
    return view;
  }
  // What was refused; else the records are applied.
  std::optional<RefusalCode> Ask(const ControllerView& view, const DeleteRequest& request) {
    const auto plan = DeleteTopics(view, {&request, 1});
    world_.Must(plan.records);
    const auto& refusal = plan.results.at(0).refusal;
    return refusal ? std::optional(refusal->code) : std::nullopt;
  }
  std::optional<RefusalCode> Ask(DeleteIntent intent) {
    return Ask(View(), {.id = id_, .highest_leader_epoch = {7}, .intent = intent});
  }
  std::optional<RefusalCode> UndoAs(const std::string& name) {
    return Ask(View(), {.id = id_, .intent = kUndoAs, .new_name = name});
  }
  const Image& image() const { return *world_.image; }

  World world_;
  Uuid id_;
};

TEST_F(HiddenTopicsTest, WithDeletionDisabledOnlyABrokerDiscardsWhatWasDeletedEarlier) {
  const auto ask = [&](DeleteIntent intent, const Caller& caller = {}) {
    ControllerView view = View();
    view.settings.delete_topics = false;
    view.caller = caller;
    return Ask(view, {.id = id_, .intent = intent, .new_name = "kept"});
  };
  for (const DeleteIntent intent : {kDelete, kForGood})
    EXPECT_EQ(ask(intent, TheCluster()), RefusalCode::kPolicyViolation);
  EXPECT_FALSE(ask(kRename));
  EXPECT_FALSE(Ask(kDelete));
  EXPECT_FALSE(ask(kUndo));
  EXPECT_FALSE(Ask(kDelete));
  for (const DeleteIntent intent : {kForGood, kDiscard})
    EXPECT_EQ(ask(intent), RefusalCode::kPolicyViolation);
  EXPECT_FALSE(ask(kDiscard, TheCluster()));
  EXPECT_FALSE(image().FindStoredTopic(id_));
}

TEST_F(HiddenTopicsTest, ItIsGoneForClientsAndComesBackTheSame) {
  const TopicPtr before = image().FindTopic(id_);
  EXPECT_FALSE(Ask(kDelete));
  EXPECT_FALSE(image().FindTopic(id_) || image().FindTopic("a.b"));
  EXPECT_TRUE(image().FindGroup(before->partitions[0]->group));
  EXPECT_EQ(HiddenTopics(image()).at(0)->hidden, (Grace{kNowMs, kUntilMs}));
  EXPECT_EQ(Ask(kDelete), RefusalCode::kUnknownTopicId);
  EXPECT_EQ(Ask(View(), {.name = "a.b"}), RefusalCode::kUnknownTopic);
  EXPECT_FALSE(world_.Apply({ConfigSet{.subject = "a.b", .name = "segment.ms", .value = "8"}}));

  const auto loaded = LoadImage(Dump(image()));
  ASSERT_TRUE(loaded && (*loaded)->SameContent(image()));
  world_.image = *loaded;
  EXPECT_FALSE(Ask(kUndo));
  EXPECT_FALSE(Ask(kUndo)) << "the request came twice";
  Topic expected = *before;
  expected.epoch_floor = expected.floor_when_hidden = Term{7 + kEpochFloorMargin};
  EXPECT_EQ(*image().FindTopic("a.b"), expected);
  EXPECT_TRUE(HiddenTopics(image()).empty());
}

TEST_F(HiddenTopicsTest, ARenameKeepsATopicThatADeletionWouldDiscard) {
  const auto rename = [&](const std::string& name) {
    ControllerView view = View();
    view.settings.delete_topic_grace_ms = 0;
    return Ask(view, {.id = id_, .intent = DeleteIntent::kRename, .new_name = name});
  };
  EXPECT_EQ(rename("no spaces"), RefusalCode::kInvalidTopicName);
  EXPECT_TRUE(image().FindTopic("a.b"));
  EXPECT_FALSE(rename("kept"));
  EXPECT_FALSE(rename("kept")) << "the request came twice";
  EXPECT_FALSE(image().FindTopic("a.b") || image().FindHiddenTopic("a.b"));
  ASSERT_TRUE(image().FindTopic("kept"));
  EXPECT_EQ(image().FindTopic("kept")->id, id_);
  EXPECT_EQ(image().FindTopic("kept")->FolderPrefix(), "a.b");
}

// Safety rule C10.
TEST_F(HiddenTopicsTest, ANewTopicOfItsNameHasOtherFoldersAndBeginsAboveItsEpochs) {
  Ask(kDelete);
  EXPECT_FALSE(world_.Create({.name = "a.b", .id = TestUuid(9)}).refusal);
  const TopicPtr successor = image().FindTopic("a.b");
  EXPECT_EQ(successor->partitions[0]->epoch_floor, Term{7 + kEpochFloorMargin});
  ASSERT_EQ(successor->FolderPrefix(), "a.b@" + TestUuid(9).ToString());
  EXPECT_EQ(image().FindHiddenTopic("a.b")->FolderPrefix(), "a.b");
  const auto loaded = LoadImage(Dump(image()));
  EXPECT_TRUE(loaded && (*loaded)->SameContent(image()));
  EXPECT_EQ(Ask(kUndo), RefusalCode::kTopicExists);
  EXPECT_FALSE(world_.Apply({TopicUndeleted{.topic = id_}}));
  EXPECT_FALSE(Ask(kDiscard));
  EXPECT_EQ(image().FindTopic("a.b"), successor) << "the end of the hidden one frees no name";
}

TEST_F(HiddenTopicsTest, ItGetsItsNameBackAboveTheEpochsOfItsSuccessor) {
  Ask(kDelete);
  world_.Create({.name = "a.b", .id = TestUuid(9)});
  Ask(View(), {.name = "a.b", .highest_leader_epoch = {30}});
  EXPECT_EQ(image().FindHiddenTopic("a.b")->id, TestUuid(9));
  EXPECT_FALSE(Ask(kUndo));
  EXPECT_EQ(image().FindTopic("a.b")->epoch_floor, Term{30 + kEpochFloorMargin});
  EXPECT_EQ(HiddenTopics(image()).size(), 1u);
  Ask(kForGood);
  EXPECT_EQ(image().EpochFloorOf("a.b"), Term{30 + 2 * kEpochFloorMargin});
}

TEST_F(HiddenTopicsTest, ItComesBackUnderAnotherNameAndKeepsItsFolders) {
  Ask(kDelete);
  world_.Create({.name = "x.y", .id = TestUuid(8)});
  EXPECT_EQ(UndoAs("x.y"), RefusalCode::kTopicExists);
  for (const char* name : {"", "x_y", "a/b", "__consumer_offsets"})
    EXPECT_EQ(UndoAs(name), RefusalCode::kInvalidTopicName) << name;
  EXPECT_EQ(UndoAs("__cluster_metadata"), RefusalCode::kInvalidRequest);
  EXPECT_FALSE(UndoAs("c"));
  EXPECT_FALSE(UndoAs("c")) << "the request came twice";
  EXPECT_EQ(UndoAs("d"), RefusalCode::kUnknownTopicId) << "only a deleted topic gets a new name";
  world_.image = *LoadImage(Dump(image()));
  EXPECT_EQ(image().FindTopic("c")->FolderPrefix(), "a.b");
  EXPECT_EQ(image().FindTopic("c")->epoch_floor, Term{});
  EXPECT_FALSE(image().FindTopic("a.b") || image().FindHiddenTopic("a.b"));
  world_.Create({.name = "a.b", .id = TestUuid(9)});
  EXPECT_NE(image().FindTopic("a.b")->FolderPrefix(), "a.b");
  Ask(kForGood);
  Ask(View(), {.name = "a.b", .intent = kForGood});
  world_.Create({.name = "a.b", .id = TestUuid(10)});
  EXPECT_EQ(image().FindTopic("a.b")->FolderPrefix(), "a.b");
}

TEST_F(HiddenTopicsTest, AllOfOneNameStay) {
  Ask(kDelete);
  for (std::uint8_t id = 1; id <= 7; ++id) {
    world_.Create({.name = "a.b", .id = TestUuid(id)});
    Ask(View(), {.name = "a.b"});
  }
  EXPECT_EQ(HiddenTopics(image()).size(), 8u);
  EXPECT_TRUE(ExpiredTopics(image(), kNowMs, 9).empty());
  EXPECT_EQ(ExpiredTopics(image(), kUntilMs, 3).size(), 3u);
}

TEST_F(HiddenTopicsTest, ANameWithTooManyHiddenPartitionsIsRefusedUntilSomeEnd) {
  const auto create = [this](std::uint8_t id) {
    return world_
        .Create({.name = "t", .id = TestUuid(id), .partitions = 2000, .replication_factor = 1})
        .refusal;
  };
  for (std::uint8_t id = 1; id <= 6; ++id) {
    ASSERT_FALSE(create(id));
    Ask(View(), {.name = "t"});
  }
  EXPECT_EQ(create(7).value_or(Refusal()).code, RefusalCode::kPolicyViolation);
  Ask(View(), {.id = TestUuid(1), .intent = kDiscard});
  EXPECT_FALSE(create(7));
}

TEST_F(HiddenTopicsTest, APurgeByANameThatSeveralHaveIsRefused) {
  Ask(kDelete);
  world_.Create({.name = "a.b", .id = TestUuid(9)});
  EXPECT_EQ(Ask(View(), {.name = "a.b", .intent = kForGood}), RefusalCode::kInvalidRequest);
  EXPECT_FALSE(Ask(View(), {.name = "a.b"}));
  for (const DeleteIntent intent : {kForGood, kDiscard})
    EXPECT_EQ(Ask(View(), {.name = "a.b", .intent = intent}), RefusalCode::kInvalidRequest);
  EXPECT_FALSE(Ask(kDiscard));
  EXPECT_FALSE(Ask(View(), {.name = "a.b", .intent = kForGood}));
  EXPECT_TRUE(image().topics.empty());
}

TEST_F(HiddenTopicsTest, AnotherNameNeedsEachOfFourRights) {
  const auto right = [](Operation operation, const char* name) {
    return Acl{.type = ResourceType::kTopic,
               .name = name,
               .principal = std::string(kAnonymous),
               .operation = operation};
  };
  const Acl rights[] = {right(Operation::kDelete, "a.b"), right(Operation::kRead, "a.b"),
                        right(Operation::kCreate, "c"), right(Operation::kWrite, "c")};
  Ask(kDelete);
  world_.Must({ConfigSet{ConfigScope::kBroker, "", std::string(kRightsConfig), "enforce"}});
  for (const Acl& each : rights) world_.Must({AclAdded{each}});
  for (const Acl& missing : rights) {
    world_.Must({AclRemoved{missing}});
    EXPECT_EQ(UndoAs("c"), RefusalCode::kTopicDenied) << NameOf(missing.operation);
    world_.Must({AclAdded{missing}});
  }
  EXPECT_FALSE(UndoAs("c"));
  EXPECT_FALSE(UndoAs("c")) << "the request came twice";
}

class HiddenTopicsOfVersion5 : public HiddenTopicsTest {
 protected:
  HiddenTopicsOfVersion5() : HiddenTopicsTest(5) {}
};

TEST_F(HiddenTopicsOfVersion5, ReplayVoidsANewNameAndANamesake) {
  Ask(kDelete);
  EXPECT_FALSE(world_.Apply({TopicUndeleted{.topic = id_, .name = "c"}}));
  EXPECT_FALSE(world_.Apply({TopicCreated{
      .name = "a.b",
      .topic = TestUuid(9),
      .partitions = {{.group = image().next_group, .replicas = {{{1}, kPlacedHere}}}}}}));
}

TEST_F(HiddenTopicsTest, ItDoesNotComeBackBesideANameThatCollides) {
  Ask(kDelete);
  EXPECT_FALSE(world_.Create({.name = "a_b"}).refusal);
  EXPECT_EQ(Ask(kUndo), RefusalCode::kInvalidTopicName);
}

TEST_F(HiddenTopicsTest, ItEndsWhenItsGraceIsOverAndNoSooner) {
  Ask(kDelete);
  EXPECT_TRUE(ExpiredTopics(image(), kUntilMs - 1, 9).empty());
  world_.Must({RemovalOf(*ExpiredTopics(image(), kUntilMs, 9).at(0))});
  EXPECT_TRUE(image().topics.empty() && image().groups.empty() && image().hidden_names.empty());
}

TEST_F(HiddenTopicsTest, ItIsKeptAlthoughItsBrokersAreAwayOrLeaving) {
  world_.Must(*ChangeBrokerState(View(), {3}, StateChange::kDecommission));
  ControllerView view = View();
  view.away = {{1}, {2}};
  EXPECT_FALSE(Ask(view, {.id = id_}));
  EXPECT_TRUE(image().FindHiddenTopic("a.b"));
  EXPECT_EQ(PlanDepartures(View(), 9).size(), 1u) << "its replica moves like any other";
}

TEST_F(HiddenTopicsTest, ADecommissioningThatCouldNotKeepItIsRefused) {
  const Uuid wide = world_.Create({.name = "wide", .assignment = {{{1}, {2}, {3}, {4}}}}).id;
  Ask(View(), {.id = wide});
  const auto refused = ChangeBrokerState(View(), {4}, StateChange::kDecommission);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().text.contains("topic delete wide --now --id=" + wide.ToString()));
}

TEST_F(HiddenTopicsTest, SomeDeletionsAreForGoodAtOnce) {
  const ImagePtr before = world_.image;
  const auto is_kept = [&](const ControllerView& view, const DeleteRequest& request) {
    EXPECT_FALSE(Ask(view, request));
    return !std::exchange(world_.image, before)->hidden_names.empty();
  };
  EXPECT_TRUE(is_kept(View(), {.id = id_}));
  EXPECT_FALSE(is_kept(View(), {.id = id_, .intent = kForGood}));
  ControllerView without_grace = View();
  without_grace.settings.delete_topic_grace_ms = 0;
  EXPECT_FALSE(is_kept(without_grace, {.id = id_}));
  world_.Create({.name = "__consumer_offsets"});
  EXPECT_FALSE(is_kept(View(), {.name = "__consumer_offsets"}));
  Ask(kDelete);
  EXPECT_FALSE(is_kept(View(), {.name = "a.b", .intent = kForGood}));
}

TEST_F(HiddenTopicsTest, ALateDiscardSparesATopicThatCameBack) {
  Ask(kDelete);
  Ask(kUndo);
  EXPECT_EQ(Ask(kDiscard), RefusalCode::kUnknownTopicId);
  EXPECT_FALSE(Ask(kDelete));
  EXPECT_FALSE(Ask(kDiscard));
  EXPECT_TRUE(image().topics.empty());
}

TEST_F(HiddenTopicsTest, BringingItBackNeedsTheRightsToDeleteAndToCreate) {
  const auto right = [](Operation operation) {
    return Acl{.type = ResourceType::kTopic,
               .name = "a.b",
               .principal = std::string(kAnonymous),
               .operation = operation};
  };
  Ask(kDelete);
  world_.Must({ConfigSet{ConfigScope::kBroker, "", std::string(kRightsConfig), "enforce"},
               AclAdded{right(Operation::kCreate)}});
  EXPECT_EQ(Ask(kUndo), RefusalCode::kTopicDenied);
  EXPECT_EQ(Ask(kForGood), RefusalCode::kTopicDenied);
  world_.Must({AclRemoved{right(Operation::kCreate)}, AclAdded{right(Operation::kDelete)}});
  EXPECT_EQ(Ask(kUndo), RefusalCode::kTopicDenied);
  world_.Must({AclAdded{right(Operation::kCreate)}});
  EXPECT_FALSE(Ask(kUndo));
}

class HiddenTopicsBeforeVersion5 : public HiddenTopicsTest {
 protected:
  HiddenTopicsBeforeVersion5() : HiddenTopicsTest(4) {}
};

TEST_F(HiddenTopicsBeforeVersion5, NothingIsHidden) {
  EXPECT_FALSE(world_.Apply({TopicHidden{.topic = id_}}));
}

}  // namespace
}  // namespace kronika::metadata::hidden_topics_test
