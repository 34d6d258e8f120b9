// Which directories may stand for a broker, and which replicas an image means in one: safety rules
// A3, A4, A12 and D-8.
#include "metadata/image/directory_claim.h"

#include "tests/unit/metadata/world.h"

namespace kronika::metadata::directory_claim_test {
namespace {

constexpr BrokerId kTwo{2};

BrokerRegistered Life(std::uint64_t boot_epoch, std::uint64_t format_nonce,
                      std::uint64_t process_nonce) {
  auto registration = Registration(2, boot_epoch);
  registration.format_nonce = format_nonce;
  registration.process_nonce = process_nonce;
  return registration;
}

// The refusal of a registration, which is what a peer's hello and a record are refused with, too.
std::string Refusal(const World& world, const BrokerRegistered& registration) {
  const Status claim = CheckClaim(*world.image->FindBroker(kTwo), ClaimOf(registration));
  const auto records = RegisterBroker(*world.image, registration);
  EXPECT_EQ(claim.has_value(), records.has_value());
  auto applied = world;
  EXPECT_EQ(claim.has_value(), applied.Apply({registration}).has_value());
  if (claim) return "";
  EXPECT_EQ(claim.error().code, ErrorCode::kFenced);
  EXPECT_EQ(claim.error().text, records.error().text);
  return claim.error().text;
}

bool Says(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

TEST(DirectoryClaim, ANextLifeIsWelcomeAndSoIsTheSameOne) {
  World world(3);
  EXPECT_EQ(Refusal(world, Life(1, 77, 5)), "") << "a founder that was not heard of yet";
  world.Must(*RegisterBroker(*world.image, Life(1, 77, 5)));
  EXPECT_EQ(Refusal(world, Life(1, 77, 5)), "");
  EXPECT_EQ(Refusal(world, Life(2, 77, 6)), "");
}

// The broker had been started once; so has the new directory under its UUID, and nothing but the
// nonce tells them apart.
TEST(DirectoryClaim, ADirectoryThatWasFormattedAgainUnderItsUuidIsRefused) {
  World world(3);
  world.Must(*RegisterBroker(*world.image, Life(1, 77, 5)));
  EXPECT_TRUE(Says(Refusal(world, Life(2, 78, 6)), "was formatted again under UUID"));
  EXPECT_TRUE(Says(Refusal(world, Life(2, 78, 6)),
                   "`kronika format --config FILE --from FOUNDING --replace 2`"));
  EXPECT_TRUE(Says(Refusal(world, Life(1, 78, 5)), "formatted again"));
}

// The copy was taken in life 5 and opened again after life 6.
TEST(DirectoryClaim, AnOlderStateOfTheDirectoryIsRefused) {
  World world(3);
  world.Must(*RegisterBroker(*world.image, Life(6, 77, 16)));
  EXPECT_TRUE(Says(Refusal(world, Life(5, 77, 15)), "5, but had already reached 6"));
  EXPECT_TRUE(Says(Refusal(world, Life(6, 77, 26)), "another process already ran as broker 2"));
}

// Each start of a copy raises its own boot epoch, past the original's.
TEST(DirectoryClaim, ACopyIsRefusedHoweverOftenItIsStarted) {
  World world(3);
  auto original = Life(6, 77, 16);
  original.lives = {{5, 15, 40}, {6, 16, {}}};
  world.Must(*RegisterBroker(*world.image, original));
  EXPECT_TRUE(world.image->FindBroker(kTwo)->registered);
  auto copy = original;
  copy.lives = {{5, 15, 30}};  // taken in life 5
  for (std::uint64_t start = 6; start < 12; ++start) {
    copy.boot_epoch = start;
    copy.process_nonce = 100 + start;
    copy.lives.push_back({start, copy.process_nonce, {}});
    EXPECT_TRUE(Says(RegisterBroker(*world.image, copy).error().text, "rolled back or copied"));
  }
  original.boot_epoch = 7;
  original.process_nonce = 17;
  original.lives.push_back({7, 17, {}});
  const auto records = RegisterBroker(*world.image, original);
  ASSERT_TRUE(records);
  EXPECT_TRUE(std::get<BrokerRegistered>(records->front()).lives.empty()) << "none in the log";
}

// Whoever restarted from an image of long ago must not lock a healthy broker out.
TEST(DirectoryClaim, AnImageThatIsOlderThanAllLivesCannotJudge) {
  World world(3);
  world.Must(*RegisterBroker(*world.image, Life(3, 77, 13)));
  auto claim = ClaimOf(Life(9, 77, 19));
  claim.lives = {{8, 18, 40}, {9, 19, {}}};
  EXPECT_TRUE(CheckLives(*world.image->FindBroker(kTwo), claim));
  claim.lives = {{3, 0, 40}, {9, 19, {}}};
  EXPECT_TRUE(CheckLives(*world.image->FindBroker(kTwo), claim)) << "its program kept no nonces";
  claim.lives = {{2, 12, 40}, {9, 19, {}}};
  EXPECT_TRUE(CheckLives(*world.image->FindBroker(kTwo), claim)) << "left out for want of room";
}

TEST(DirectoryClaim, AReplacedBrokersNewDirectoryBeginsAtItsFirstLife) {
  World world(3);
  world.Must(*RegisterBroker(*world.image, Life(6, 77, 16)));
  world.Must(*ReplaceBroker(*world.image, kTwo, TestUuid(92)));
  EXPECT_TRUE(Says(Refusal(world, Life(7, 77, 17)), "kronika broker replace 2 --uuid"));
  auto successor = Life(1, 99, 1);
  successor.directory = TestUuid(92);
  EXPECT_EQ(Refusal(world, successor), "");
  world.Must(*RegisterBroker(*world.image, successor));
  EXPECT_EQ(world.image->FindBroker(kTwo)->format_nonce, 99u);
}

// Between the word that the broker is replaced and the wish that renews its replicas the image
// names replicas that nobody has any more.
TEST(PlacedIn, AReplicaThatWasLostIsNotMeantInTheNewDirectory) {
  World world = World::Registered(3);
  const auto created = world.Create({.name = "t", .partitions = 1, .replication_factor = 3});
  ASSERT_FALSE(created.refusal);
  const auto replica = [&] {
    return world.image->FindTopic("t")->partitions[0]->members.ReplicaOf(kTwo);
  };
  const raft::ReplicaId lost = replica();
  EXPECT_TRUE(PlacedIn(*world.image, lost, TestUuid(2)));
  EXPECT_FALSE(PlacedIn(*world.image, lost, TestUuid(92)));
  world.Must(*ReplaceBroker(*world.image, kTwo, TestUuid(92)));
  EXPECT_FALSE(PlacedIn(*world.image, lost, TestUuid(92))) << "it would vote a second time";
  EXPECT_FALSE(PlacedIn(*world.image, lost, TestUuid(2)));
  EXPECT_FALSE(PlacedIn(*world.image, {}, TestUuid(92)));
  const auto renewed = world.Must(
      *ReplaceReplica(*world.image, world.image->FindTopic("t")->partitions[0]->group, lost));
  EXPECT_EQ(replica().incarnation.value, renewed.value);
  EXPECT_TRUE(PlacedIn(*world.image, replica(), TestUuid(92)));
}

// A node file that was copied with its node_id: the advice to replace the true broker would end it.
TEST(RefusedBesideTheLiving, NothingIsToBeReplaced) {
  const World world = World::Registered(3);
  auto copied = Registration(2);
  for (const bool another_directory : {false, true}) {
    copied.format_nonce = 99;
    if (another_directory) copied.directory = TestUuid(92);
    const Status refused = CheckClaim(*world.image->FindBroker(kTwo), ClaimOf(copied));
    ASSERT_FALSE(refused);
    ASSERT_NE(refused.error().text.find("replace"), std::string::npos);
    const std::string text =
        CheckLives(*world.image->FindBroker(kTwo), ClaimOf(copied), /*alive=*/true).error().text;
    EXPECT_EQ(text.find("--replace"), std::string::npos) << text;
    EXPECT_EQ(text.find("broker replace"), std::string::npos) << text;
    EXPECT_NE(text.find("check 'node_id: 2'"), std::string::npos) << text;
  }
}

// A founder whose directory is empty has lost its votes.
TEST(MetadataReplicaFor, AFoundersOwnReplicaIsNeverGivenAway) {
  World world = World::Registered(3);
  ASSERT_EQ(world.image->metadata_group.ReplicaOf(kTwo).incarnation, Incarnation{});
  EXPECT_FALSE(MetadataReplicaFor(*world.image, kTwo, TestUuid(2)).valid());
  world.Must(*ReplaceBroker(*world.image, kTwo, TestUuid(92)));
  EXPECT_FALSE(MetadataReplicaFor(*world.image, kTwo, TestUuid(92)).valid()) << "not placed yet";
  const Index wished = world.Must(world.Due(1));
  EXPECT_EQ(MetadataReplicaFor(*world.image, kTwo, TestUuid(92)),
            (raft::ReplicaId{kTwo, Incarnation{wished.value}}));
  EXPECT_FALSE(MetadataReplicaFor(*world.image, kTwo, TestUuid(2)).valid());
}

}  // namespace
}  // namespace kronika::metadata::directory_claim_test
