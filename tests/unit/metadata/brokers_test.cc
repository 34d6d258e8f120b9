// Registration, and how a broker that lost its disk comes back (safety rules A4, A12, A13, D-8).
#include <gtest/gtest.h>

#include "metadata/image/directory_claim.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::brokers_test {
namespace {

std::string Refusal(const World& world, const BrokerRegistered& registration) {
  const auto records = RegisterBroker(*world.image, registration);
  if (records) return "";
  EXPECT_EQ(records.error().code, ErrorCode::kFenced);
  return records.error().text;
}

TEST(RegisterBroker, AFounderIsBoundToItsDirectoryBeforeItEverRegistered) {
  World world(3);
  auto registration = Registration(2);
  registration.directory = TestUuid(99);
  EXPECT_NE(Refusal(world, registration).find("kronika broker replace 2 --uuid"),
            std::string::npos);
  world.Must(*RegisterBroker(*world.image, Registration(2)));
  EXPECT_EQ(world.image->RegisteredBrokers(), (std::vector<BrokerId>{{2}}));
}

TEST(RegisterBroker, RefusesCopiesAndOldDirectories) {
  World world = World::Registered(3);
  world.Must(*RegisterBroker(*world.image, Registration(1, 5)));
  EXPECT_NE(Refusal(world, Registration(1, 4)).find("rolled back or copied"), std::string::npos);
  auto copy = Registration(4);
  copy.directory = TestUuid(1);
  EXPECT_NE(Refusal(world, copy).find("belongs to broker 1"), std::string::npos);
  EXPECT_EQ(world.image->RegisteredBrokers().size(), 3u);
}

TEST(RegisterBroker, SayingTheSameTwiceDecidesNothing) {
  World world = World::Registered(3);
  EXPECT_TRUE(RegisterBroker(*world.image, Registration(2))->empty());
  auto moved = Registration(2, 2);
  moved.peer.host = "elsewhere";
  world.Must(*RegisterBroker(*world.image, moved));
  EXPECT_EQ(world.image->FindBroker({2})->peer.host, "elsewhere");
}

TEST(RegisterBroker, ANewBrokerBecomesALearnerOfTheMetadataGroup) {
  World world = World::Registered(3);
  const Index index = world.Must(*RegisterBroker(*world.image, Registration(4)));
  const GroupMembers members = world.image->metadata_group;
  ASSERT_TRUE(members.wish);
  EXPECT_EQ(members.wish->voters, members.voters);
  EXPECT_EQ(members.wish->learners, (std::vector<raft::ReplicaId>{{{4}, {index.value}}}));
  EXPECT_TRUE(RegisterBroker(*world.image, Registration(4))->empty());
  // Another one before the first is confirmed joins the same wish.
  world.Must(*RegisterBroker(*world.image, Registration(5)));
  EXPECT_EQ(world.image->metadata_group.wish->learners.size(), 2u);
}

TEST(ReplaceBroker, NeedsAKnownBrokerAndAFreshDirectory) {
  World world = World::Registered(3);
  EXPECT_EQ(ReplaceBroker(*world.image, {9}, TestUuid(77)).error().code, ErrorCode::kNotFound);
  EXPECT_EQ(ReplaceBroker(*world.image, {2}, TestUuid(2)).error().code, ErrorCode::kAlreadyExists);
  const Error taken = ReplaceBroker(*world.image, {2}, TestUuid(3)).error();
  EXPECT_EQ(taken.code, ErrorCode::kInvalidArgument);
  EXPECT_NE(taken.text.find("belongs to broker 3,"), std::string::npos) << taken.text;
  EXPECT_NE(taken.text.find("`" + ReplaceCommand({2}) + "`"), std::string::npos) << taken.text;
  EXPECT_EQ(ReplaceBroker(*world.image, {2}, Uuid{}).error().code, ErrorCode::kInvalidArgument);
}

TEST(ReplaceBroker, WhoIsGoneHasNoSuccessorWhateverDirectoryIsNamed) {
  World world = World::Registered(3);
  world.Must({BrokerAdded{.broker = {4}, .directory = TestUuid(4)},
              BrokerStateSet{.broker = {4}, .state = BrokerState::kGone}});
  for (const std::uint8_t directory : {3, 4, 77})
    EXPECT_EQ(ReplaceBroker(*world.image, {4}, TestUuid(directory)).error().text,
              DecommissionedText({4}));
}

// What is started in a replaced broker's new directory registers once it has a place in the
// metadata group.
void StartReplaced(World& world, BrokerId broker) {
  const Broker* known = world.image->FindBroker(broker);
  if (known->registered || !MetadataReplicaFor(*world.image, broker, known->directory).valid())
    return;
  auto registration = Registration(broker.value);
  registration.directory = known->directory;
  world.Must(*RegisterBroker(*world.image, registration));
}

// Runs the replacements to their end, every group reporting its wish as done at once; false if
// there is no end. All but `never_started` start.
bool FinishReplacements(World& world, BrokerId never_started = kNoBroker) {
  for (int round = 0; round < 100; ++round) {
    for (const auto& voter : world.voters) {
      if (voter.broker != never_started) StartReplaced(world, voter.broker);
    }
    const Records wishes = world.Due(2);
    if (wishes.empty()) return true;
    const Index index = world.Must(wishes);
    for (const auto& record : wishes) {
      world.Must(
          ConfirmMembership(*world.image, std::get<MembershipWished>(record).group, index.value));
    }
  }
  return false;
}

std::vector<std::int32_t> VotersOf(const World& world, GroupId group) {
  std::vector<std::int32_t> out;
  for (const auto& voter : world.image->FindMembers(group)->voters)
    out.push_back(voter.broker.value);
  return out;
}

TEST(ReplaceBroker, EveryReplicaGetsANewIncarnationTheMetadataGroupsFirst) {
  World world = World::Registered(3);
  world.Create({.name = "t", .partitions = 5});
  const ImagePtr before = world.image;
  const Index replaced = world.Must(*ReplaceBroker(*world.image, {2}, TestUuid(77)));
  EXPECT_NE(Refusal(world, Registration(2, 9)), "") << "the old directory stays outside";
  const Records first = world.Due(100);
  ASSERT_EQ(first.size(), 1u);
  EXPECT_EQ(std::get<MembershipWished>(first[0]).group, kMetadataGroup);
  const Index wished = world.Must(first);
  world.Must(ConfirmMembership(*world.image, kMetadataGroup, wished.value));
  EXPECT_EQ(VotersOf(world, kMetadataGroup), (std::vector{1, 3})) << "who lost its votes has none";
  EXPECT_TRUE(world.Due(100).empty()) << "partitions wait until the new directory has started";
  ASSERT_TRUE(FinishReplacements(world));
  for (std::uint32_t group = 0; group <= 5; ++group) {
    const GroupMembers old_members = *before->FindMembers({group});
    const GroupMembers members = *world.image->FindMembers({group});
    EXPECT_FALSE(members.wish);
    ASSERT_EQ(members.voters.size(), 3u);
    for (std::size_t i = 0; i < 3; ++i) {
      EXPECT_EQ(members.voters[i].broker, old_members.voters[i].broker)
          << "places in the order stay";
      const bool renewed = members.voters[i].incarnation.value > replaced.value;
      EXPECT_EQ(renewed, members.voters[i].broker == BrokerId{2});
    }
  }
}

// An accepted directory whose disk dies before its first start must not keep the next broker out.
TEST(ReplaceBroker, OneThatNeverStartsHoldsUpNobody) {
  World world = World::Registered(5);
  world.Create({.name = "t", .partitions = 10});
  world.Must(*ReplaceBroker(*world.image, {2}, TestUuid(77)));
  ASSERT_TRUE(FinishReplacements(world, {2}));
  const Index replaced = world.Must(*ReplaceBroker(*world.image, {4}, TestUuid(78)));
  ASSERT_TRUE(FinishReplacements(world, {2}));
  EXPECT_EQ(VotersOf(world, kMetadataGroup), (std::vector{1, 3, 5})) << "an odd number votes";
  for (const PartitionPtr& partition : world.image->FindTopic("t")->partitions) {
    const GroupMembers* members = &partition->members;
    EXPECT_FALSE(members->wish);
    const raft::ReplicaId renewed = members->ReplicaOf({4});
    EXPECT_TRUE(!renewed.valid() || renewed.incarnation.value > replaced.value);
  }
  ASSERT_TRUE(FinishReplacements(world)) << "it starts after all";
  EXPECT_EQ(VotersOf(world, kMetadataGroup), (std::vector{1, 2, 3, 4, 5}));
}

// Safety rule A4: nothing under the old identity.
TEST(ReplaceBroker, TheMetadataReplicaGetsANewIdentity) {
  World world = World::Registered(3);
  world.Create({.name = "t"});
  const Index replaced = world.Must(*ReplaceBroker(*world.image, {2}, TestUuid(77)));
  FinishReplacements(world);
  const raft::ReplicaId replica = world.image->metadata_group.ReplicaOf({2});
  EXPECT_GT(replica.incarnation.value, replaced.value);
}

TEST(ReplaceBroker, TwiceInARowRenewsWhatTheFirstHadBegun) {
  World world = World::Registered(3);
  world.Create({.name = "t"});
  world.Must(*ReplaceBroker(*world.image, {2}, TestUuid(77)));
  world.Must(world.Due(100));
  StartReplaced(world, {2});
  world.Must(world.Due(100));
  const Index again = world.Must(*ReplaceBroker(*world.image, {2}, TestUuid(78)));
  ASSERT_TRUE(FinishReplacements(world));
  EXPECT_GT(world.image->FindMembers({0})->ReplicaOf({2}).incarnation.value, again.value);
  EXPECT_GT(world.image->FindMembers({1})->ReplicaOf({2}).incarnation.value, again.value);
}

TEST(ReplaceReplica, OnlyTheNamedReplicaIsRenewed) {
  World world = World::Registered(3);
  world.Create({.name = "t", .partitions = 2});
  const auto damaged = world.image->FindMembers({1})->ReplicaOf({3});
  const Index index = world.Must(*ReplaceReplica(*world.image, {1}, damaged));
  EXPECT_EQ(world.image->FindMembers({1})->ReplicaOf({3}).incarnation.value, index.value);
  EXPECT_FALSE(world.image->FindMembers({2})->wish);
  EXPECT_EQ(ReplaceReplica(*world.image, {1}, damaged).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(ReplaceReplica(*world.image, {8}, damaged).error().code, ErrorCode::kNotFound);
}

TEST(ConfirmMembership, OnlyTheNewestWishCounts) {
  World world = World::Registered(4);
  world.Create({.name = "t"});
  const auto replica = world.image->FindMembers({1})->voters.back();
  const Index first = world.Must(*ReplaceReplica(*world.image, {1}, replica));
  const auto renewed = world.image->FindMembers({1})->ReplicaOf(replica.broker);
  const Index second = world.Must(*ReplaceReplica(*world.image, {1}, renewed));
  EXPECT_TRUE(ConfirmMembership(*world.image, {1}, first.value).empty());
  EXPECT_FALSE(ConfirmMembership(*world.image, {1}, second.value).empty());
  EXPECT_TRUE(ConfirmMembership(*world.image, {9}, second.value).empty());
}

}  // namespace
}  // namespace kronika::metadata::brokers_test
