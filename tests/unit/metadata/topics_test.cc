// CreateTopics, DeleteTopics and the offsets topic, by Kafka's rules.
#include <gtest/gtest.h>

#include "metadata/controller/moves.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

void ExpectRefused(World& world, TopicRequest request, RefusalCode code) {
  const ImagePtr before = world.image;
  const std::string name = request.name;
  const auto result = world.Create(std::move(request));
  ASSERT_TRUE(result.refusal) << name;
  EXPECT_EQ(result.refusal->code, code) << result.refusal->text;
  EXPECT_FALSE(result.refusal->text.empty());
  EXPECT_EQ(world.image, before);
}

TEST(CreateTopics, DefaultsAreOnePartitionAndThreeReplicasAtMost) {
  for (std::int32_t brokers = 1; brokers <= 5; ++brokers) {
    World world = World::Registered(brokers);
    const auto result = world.Create({.name = "t"});
    ASSERT_FALSE(result.refusal) << result.refusal->text;
    EXPECT_EQ(result.partitions, 1);
    EXPECT_EQ(result.replication_factor, std::min(brokers, 3));
    const auto voters = world.image->FindTopic("t")->partitions[0]->members.voters.size();
    EXPECT_EQ(voters, static_cast<std::size_t>(std::min(brokers, 3)));
  }
}

TEST(CreateTopics, Names) {
  World world = World::Registered(3);
  for (const std::string name : {"", ".", "..", "a b", "a/b", "caf\xc3\xa9"}) {
    ExpectRefused(world, {.name = name}, RefusalCode::kInvalidTopicName);
  }
  ExpectRefused(world, {.name = std::string(250, 'a')}, RefusalCode::kInvalidTopicName);
  EXPECT_FALSE(world.Create({.name = std::string(249, 'a')}).refusal);
  EXPECT_FALSE(world.Create({.name = "a.b_c-D9"}).refusal);
  ExpectRefused(world, {.name = "a.b_c-D9"}, RefusalCode::kTopicExists);
  ExpectRefused(world, {.name = "a_b.c-D9"}, RefusalCode::kInvalidTopicName);
}

TEST(CreateTopics, OnlyAnOlderTopicHasTheNameOfTheMetadataLog) {
  const std::string name = "__cluster_metadata";
  World world = World::Registered(3);
  ExpectRefused(world, {.name = name}, RefusalCode::kInvalidRequest);
  const std::vector<TopicRequest> requests = {{.name = "t", .id = TestUuid(101)}};
  auto plan = CreateTopics(world.View(), requests);
  std::get<TopicCreated>(plan.records.at(0)).name = name;
  world.Must(plan.records);
  world.image = LoadImage(Dump(*world.image)).value();
  ExpectRefused(world, {.name = name}, RefusalCode::kTopicExists);
}

TEST(CreateTopics, Counts) {
  World world = World::Registered(3);
  ExpectRefused(world, {.name = "t", .partitions = 0}, RefusalCode::kInvalidPartitions);
  ExpectRefused(world, {.name = "t", .partitions = -2}, RefusalCode::kInvalidPartitions);
  ExpectRefused(world, {.name = "t", .replication_factor = 0},
                RefusalCode::kInvalidReplicationFactor);
  ExpectRefused(world, {.name = "t", .replication_factor = -2},
                RefusalCode::kInvalidReplicationFactor);
  ExpectRefused(world, {.name = "t", .replication_factor = 4},
                RefusalCode::kInvalidReplicationFactor);
  ExpectRefused(world, {.name = "t", .partitions = 10'001}, RefusalCode::kPolicyViolation);
}

TEST(CreateTopics, Assignments) {
  World world = World::Registered(3);
  const auto code = RefusalCode::kInvalidReplicaAssignment;
  ExpectRefused(world, {.name = "t", .assignment = {{{1}, {1}}}}, code);
  ExpectRefused(world, {.name = "t", .assignment = {{{1}, {9}}}}, code);
  ExpectRefused(world, {.name = "t", .assignment = {std::vector<BrokerId>{}}}, code);
  ExpectRefused(world, {.name = "t", .assignment = {{{1}, {2}}, {{3}}}}, code);
  const std::vector<std::vector<BrokerId>> one = {{BrokerId{1}}};
  ExpectRefused(world, {.name = "t", .partitions = 1, .assignment = one},
                RefusalCode::kInvalidRequest);
  ExpectRefused(world, {.name = "t", .replication_factor = 1, .assignment = one},
                RefusalCode::kInvalidRequest);
  const auto result = world.Create({.name = "t", .assignment = {{{3}, {1}}, {{2}, {3}}}});
  EXPECT_EQ(result.partitions, 2);
  EXPECT_EQ(result.replication_factor, 2);
  EXPECT_EQ(world.image->FindTopic("t")->partitions[0]->members.voters.front().broker, BrokerId{3});
}

TEST(CreateTopics, Configs) {
  World world = World::Registered(3);
  const auto code = RefusalCode::kInvalidConfig;
  ExpectRefused(world, {.name = "t", .configs = {{"flush.messages", "0"}}}, code);
  ExpectRefused(world, {.name = "t", .configs = {{"segment.bytes", "1"}}}, code);
  ExpectRefused(world, {.name = "t", .configs = {{"segment.bytes", std::nullopt}}}, code);
  ExpectRefused(world, {.name = "t", .configs = {{"retention.ms", "1"}, {"retention.ms", "2"}}},
                code);
  const auto result = world.Create({.name = "t",
                                    .configs = {{"retention.ms", "9"},
                                                {"message.format.version", "2.0"},
                                                {"flush.ms", "1000"},
                                                {"unclean.leader.election.enable", "False"},
                                                {"cleanup.policy", "compact, delete"}}});
  EXPECT_FALSE(result.refusal);
  const std::vector<ConfigValue> kept = {{"cleanup.policy", "compact,delete"},
                                         {"flush.ms", "1000"},
                                         {"message.format.version", "2.0"},
                                         {"retention.ms", "9"},
                                         {"unclean.leader.election.enable", "false"}};
  EXPECT_EQ(world.image->FindTopic("t")->configs, kept) << "also those without an effect";
}

TopicResult Enlarge(World& world, TopicRequest request) {
  const auto plan = CreatePartitions(world.View(), {&request, 1});
  if (!plan.records.empty()) world.Must(plan.records);
  return plan.results.front();
}

TEST(CreatePartitions, NumbersGoOnAndWhatIsThereStays) {
  World world = World::Registered(3);
  world.Create({.name = "t", .partitions = 2, .replication_factor = 2});
  world.Create({.name = "other"});
  const TopicPtr before = world.image->FindTopic("t");
  const auto result = Enlarge(world, {.name = "t", .partitions = 5});
  ASSERT_FALSE(result.refusal) << result.refusal->text;
  EXPECT_EQ(result.id, before->id);
  const TopicPtr after = world.image->FindTopic("t");
  ASSERT_EQ(after->partitions.size(), 5u);
  EXPECT_EQ(after->partitions[1], before->partitions[1]);
  for (std::size_t i = 2; i < 5; ++i) {
    const Partition& partition = *after->partitions[i];
    EXPECT_EQ(partition.number, static_cast<std::int32_t>(i));
    EXPECT_EQ(partition.members.voters.size(), 2u);
    EXPECT_TRUE(partition.BootsFounding(partition.members.voters.front()));
    EXPECT_EQ(world.image->FindGroup(partition.group).partition, after->partitions[i]);
  }
  const auto loaded = LoadImage(Dump(*world.image));
  ASSERT_TRUE(loaded);
  EXPECT_TRUE((*loaded)->SameContent(*world.image));
}

TEST(CreateTopics, ARestoreWithTooLargeABatchIsRefusedBeforeItBegins) {
  const World world = World::Registered(3);
  ControllerView view = world.View();
  view.batch_bytes_max = {{{1}, 40 << 20}, {{2}, 40 << 20}, {{3}, 5 << 20}};
  const auto refusal = [&](const char* bytes) {
    const TopicRequest topic{.name = "restored",
                             .id = TestUuid(99),
                             .configs = {{"kronika.restore", "1"}, {"max.message.bytes", bytes}}};
    return CreateTopics(view, {&topic, 1}).results.front().refusal.value_or(Refusal()).text;
  };
  EXPECT_EQ(refusal("5242880"), "");
  EXPECT_TRUE(refusal("5242881").contains("the journal of broker 3"));
}

TEST(CreatePartitions, RefusalsNameTheCause) {
  World world = World::Registered(3);
  world.Create({.name = "t", .partitions = 2, .replication_factor = 2});
  world.Create({.name = "__consumer_offsets"});
  const auto refused = [&](TopicRequest request) {
    const auto result = Enlarge(world, std::move(request));
    return result.refusal ? std::optional(result.refusal->code) : std::nullopt;
  };
  EXPECT_EQ(refused({.name = "gone", .partitions = 3}), RefusalCode::kUnknownTopic);
  EXPECT_EQ(refused({.name = "t", .partitions = 2}), RefusalCode::kInvalidPartitions);
  EXPECT_EQ(refused({.name = "t", .partitions = 1}), RefusalCode::kInvalidPartitions);
  EXPECT_EQ(refused({.name = "t", .partitions = 100'000}), RefusalCode::kPolicyViolation);
  EXPECT_EQ(refused({.name = "__consumer_offsets", .partitions = 60}),
            RefusalCode::kInvalidRequest);
  const auto code = RefusalCode::kInvalidReplicaAssignment;
  EXPECT_EQ(refused({.name = "t", .partitions = 4, .assignment = {{{1}, {2}}}}), code);
  EXPECT_EQ(refused({.name = "t", .partitions = 3, .assignment = {{{1}, {1}}}}), code);
  EXPECT_EQ(refused({.name = "t", .partitions = 3, .assignment = {{{1}}}}), code);
  EXPECT_EQ(refused({.name = "t", .partitions = 3, .assignment = {{{1}, {9}}}}), code);
  EXPECT_EQ(refused({.name = "t", .partitions = 3, .assignment = {{{3}, {1}}}}), std::nullopt);
}

TEST(CreateTopics, OneRequestOfManyAnswersEach) {
  World world = World::Registered(3);
  const std::vector<TopicRequest> requests = {{.name = "twice", .id = TestUuid(101)},
                                              {.name = "a.b", .id = TestUuid(102), .partitions = 2},
                                              {.name = "twice", .id = TestUuid(103)},
                                              {.name = "a_b", .id = TestUuid(104)},
                                              {.name = "c", .id = TestUuid(105), .partitions = 2}};
  const auto plan = CreateTopics(world.View(), requests);
  ASSERT_EQ(plan.results.size(), requests.size());
  EXPECT_EQ(plan.results[0].refusal->code, RefusalCode::kInvalidRequest);
  EXPECT_EQ(plan.results[2].refusal->code, RefusalCode::kInvalidRequest);
  EXPECT_FALSE(plan.results[1].refusal);
  EXPECT_EQ(plan.results[3].refusal->code, RefusalCode::kInvalidTopicName)
      << "it collides with one of this request";
  EXPECT_EQ(plan.results[4].id, TestUuid(105));
  world.Must(plan.records);
  EXPECT_EQ(world.image->FindGroup({3}).topic->name, "c") << "group ids go on within a request";
  EXPECT_EQ(world.image->next_group, GroupId{5});
}

// One broker of three is down: a topic with three replicas can be written by the other two, and two
// down are too many.
TEST(CreateTopics, TheDeadGetReplicasOnlyWhereAMajorityLives) {
  World world = World::Registered(3);
  ControllerView view = world.View();
  view.live = {{1}, {3}};
  auto plan = CreateTopics(
      view, std::vector<TopicRequest>{{.name = "t", .id = TestUuid(9), .partitions = 4}});
  ASSERT_FALSE(plan.results[0].refusal);
  for (const auto& partition : std::get<TopicCreated>(plan.records[0]).partitions) {
    EXPECT_EQ(partition.replicas.size(), 3u);
    EXPECT_NE(partition.replicas[0].broker, BrokerId{2});
    EXPECT_EQ(partition.replicas[2].broker, BrokerId{2});
  }
  view.live = {{1}};
  plan = CreateTopics(view, std::vector<TopicRequest>{{.name = "t", .id = TestUuid(9)}});
  EXPECT_EQ(plan.results[0].refusal->code, RefusalCode::kInvalidReplicationFactor);
}

TEST(CreateTopics, AnEntryHasABound) {
  World world = World::Registered(3);
  ControllerView view = world.View();
  view.entry_bytes_max = 2000;
  const std::vector<TopicRequest> requests = {{.name = "big", .id = TestUuid(9), .partitions = 100},
                                              {.name = "t", .id = TestUuid(8)}};
  const auto plan = CreateTopics(view, requests);
  EXPECT_EQ(plan.results[0].refusal->code, RefusalCode::kPolicyViolation);
  EXPECT_FALSE(plan.results[1].refusal);
}

// Safety rule C10: the floor lies above every epoch that anyone may have seen.
TEST(DeleteTopics, ByNameOrIdRaisesTheFloor) {
  World world = World::Registered(3);
  world.Create({.name = "a"});
  world.Create({.name = "b"});
  const Uuid b = world.image->FindTopic("b")->id;
  const std::vector<DeleteRequest> requests = {{.name = "a", .highest_leader_epoch = {7}},
                                               {.id = b, .highest_leader_epoch = {3}},
                                               {.name = "b"},
                                               {.name = "none"},
                                               {.id = TestUuid(1)}};
  const auto plan = DeleteTopics(world.View(), requests);
  EXPECT_FALSE(plan.results[0].refusal);
  EXPECT_EQ(plan.results[1].name, "b");
  EXPECT_EQ(plan.results[2].refusal->code, RefusalCode::kInvalidRequest);
  EXPECT_EQ(plan.results[3].refusal->code, RefusalCode::kUnknownTopic);
  EXPECT_EQ(plan.results[4].refusal->code, RefusalCode::kUnknownTopicId);
  world.Must(plan.records);
  EXPECT_TRUE(world.image->topic_names.empty());
  EXPECT_EQ(world.image->EpochFloorOf("a"), Term{23});
  EXPECT_EQ(world.image->EpochFloorOf("b"), Term{19});
  // A topic of which nobody has heard an epoch still lies above its own floor.
  world.Create({.name = "a"});
  world.Must(DeleteTopics(world.View(), std::vector<DeleteRequest>{{.name = "a"}}).records);
  EXPECT_EQ(world.image->EpochFloorOf("a"), Term{39});
}

Term FloorOfNew(World& world, const std::string& name, std::uint8_t id) {
  EXPECT_FALSE(world.Create({.name = name, .id = TestUuid(id)}).refusal);
  return world.image->FindTopic(name)->partitions[0]->epoch_floor;
}

void DeleteAtEpoch(World& world, const std::string& name, Term epoch) {
  const DeleteRequest request{
      .name = name, .highest_leader_epoch = epoch, .intent = DeleteIntent::kForGood};
  world.Must(DeleteTopics(world.View(), {&request, 1}).records);
}

TEST(DeleteTopics, OnlyTheNameThatWasUsedBeginsAboveItsEpochs) {
  World world = World::Registered(3);
  world.Create({.name = "used"});
  DeleteAtEpoch(world, "used", Term{7});
  world.image = *LoadImage(Dump(*world.image));
  EXPECT_EQ(FloorOfNew(world, "fresh", 1), Term{});
  EXPECT_EQ(FloorOfNew(world, "used", 2), Term{23});
  EXPECT_EQ(NameSlot("123456789"), 0xE3069283 % (1 << 18)) << "the slots are stored";
}

// Nobody knows which names were deleted before version 6.
TEST(DeleteTopics, TheFloorOfEarlierVersionsStaysForAllNamesAndRisesNoMore) {
  World world = World::Registered(3, 5);
  world.Create({.name = "early"});
  DeleteAtEpoch(world, "early", Term{7});
  EXPECT_EQ(FloorOfNew(world, "late", 1), Term{23});
  EXPECT_TRUE(world.image->name_floors.empty());
  world.Must({FormatVersionSet{.version = 6}});
  DeleteAtEpoch(world, "late", Term{24});
  EXPECT_EQ(FloorOfNew(world, "early", 2), Term{23});
  EXPECT_EQ(FloorOfNew(world, "late", 3), Term{40});
}

TEST(CreateTopics, AFounderThatHasNotStartedYetGetsItsReplicas) {
  World world(3);
  for (const std::int32_t id : {1, 2}) world.Must(*RegisterBroker(*world.image, Registration(id)));
  EXPECT_EQ(world.Create({.name = "default", .partitions = 3}).replication_factor, 3);
  for (const auto& partition : world.image->FindTopic("default")->partitions)
    EXPECT_EQ(partition->members.voters.back().broker, BrokerId{3}) << "it is the last to lead";
  EXPECT_FALSE(world.Create({.name = "three", .replication_factor = 3}).refusal);
  EXPECT_FALSE(world.Create({.name = "assigned", .assignment = {{{1}, {2}, {3}}}}).refusal);
  world.Create({.name = "two", .partitions = 6, .replication_factor = 2});
  for (const auto& partition : world.image->FindTopic("two")->partitions)
    EXPECT_FALSE(partition->members.ReplicaOf({3}).valid()) << "it could not be written";
}

TEST(CreateTopics, ATopicNotesADefaultNumberOfReplicasUntilSomebodyLowersIt) {
  World world = World::Registered(3);
  world.Create({.name = "default"});
  world.Create({.name = "counted", .replication_factor = 3});
  world.Create({.name = "assigned", .assignment = {{{1}}}});
  world.image = *LoadImage(Dump(*world.image));
  EXPECT_FALSE(world.image->FindTopic("counted")->default_replicas);
  EXPECT_FALSE(world.image->FindTopic("assigned")->default_replicas);
  const auto is_default_on = [&](const std::vector<BrokerId>& brokers) {
    world.Must({MoveTo(*world.image, *world.image->FindTopic("default")->partitions[0], brokers)});
    return world.image->FindTopic("default")->default_replicas;
  };
  EXPECT_TRUE(is_default_on({{3}, {2}, {1}}));
  EXPECT_FALSE(is_default_on({{1}}));
}

TEST(ProducerIds, BlocksDoNotOverlap) {
  World world = World::Registered(2);
  world.Must(AllocateProducerIds(*world.image, {1}));
  const auto second = AllocateProducerIds(*world.image, {2});
  EXPECT_EQ(std::get<ProducerIdsAllocated>(second[0]).first, 1000);
  world.Must(second);
  EXPECT_EQ(world.image->next_producer_id, 2000);
}

}  // namespace
}  // namespace kronika::metadata
