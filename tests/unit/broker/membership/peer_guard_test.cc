// Which hellos are refused, one test per sentence of safety rule D-8.
#include "broker/membership/peer_guard.h"

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "raft/wire/founding_nonce.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

raft::PeerHello Hello(int broker, std::uint64_t boot_epoch, std::uint64_t process_nonce) {
  return {.cluster_id = "ours",
          .broker = BrokerId{broker},
          .uuid = {},
          .boot_epoch = boot_epoch,
          .process_nonce = process_nonce};
}

class PeerGuardTest : public testing::Test {
 protected:
  PeerGuard Guard(PeerGuard::Known known = [](const metadata::DirectoryClaim&) {
    return Status();
  }) {
    return PeerGuard(self_, *memory_, std::move(known),
                     [this](BrokerId broker) { return speaks_ && broker == BrokerId{2}; });
  }
  // This broker dies and comes back; `power_loss`: with what was synced.
  void StartAgain(bool power_loss) {
    memory_.reset();
    kv_.reset();
    power_loss ? store_.CrashLosing(1000) : store_.Kill();
    kv_ = std::make_unique<FakeKv>(store_, loop_);
    memory_ = std::make_unique<PeerMemory>(loop_, *kv_, NullLog());
    ASSERT_TRUE(memory_->Load());
  }

  SeededRng rng_{4};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeKvStore store_{rng_};
  std::unique_ptr<FakeKv> kv_ = std::make_unique<FakeKv>(store_, loop_);
  std::unique_ptr<PeerMemory> memory_ = std::make_unique<PeerMemory>(loop_, *kv_, NullLog());
  raft::PeerHello self_ = Hello(1, 1, 1);
  bool speaks_ = false;
};

TEST_F(PeerGuardTest, APeerIsAcceptedOnEveryStreamOfItsLife) {
  PeerGuard guard = Guard();
  for (int stream = 0; stream < 3; ++stream) EXPECT_TRUE(guard.Check(Hello(2, 5, 77)));
  EXPECT_TRUE(guard.Check(Hello(2, 6, 78))) << "its next life";
  EXPECT_TRUE(guard.Check(Hello(3, 1, 77))) << "another broker";
}

TEST_F(PeerGuardTest, AnotherFoundingWithTheSameClusterIdIsRefused) {
  self_.uuid = raft::WithFoundingNonce({}, 7);
  raft::PeerHello peer = Hello(2, 5, 77);
  for (const std::uint64_t nonce : {0, 7, 8}) {
    peer.uuid = raft::WithFoundingNonce({}, nonce);
    EXPECT_EQ(Guard().Check(peer).has_value(), nonce != 8);
  }
}

TEST_F(PeerGuardTest, WhatARegisteredLifeWroteIsRememberedBeyondItsSuccessor) {
  const auto naming = [](std::uint64_t boot_epoch, std::uint64_t process_nonce) {
    metadata::Broker known{.id = BrokerId{2}};
    known.boot_epoch = boot_epoch;
    known.process_nonce = process_nonce;
    metadata::Image out;
    out.brokers.Set(known.id, known);
    return out;
  };
  PeerGuard guard = Guard();
  ASSERT_TRUE(guard.Check(Hello(2, 5, 77)));
  EXPECT_FALSE(guard.NoteRegistrations(naming(5, 77)));
  EXPECT_TRUE(guard.NoteRegistrations(naming(6, 78)));
  EXPECT_FALSE(guard.NoteRegistrations(naming(6, 78))) << "once";
  EXPECT_EQ(guard.JudgeAgain(naming(6, 78)).size(), 1U);
  EXPECT_NE(memory_->Find(BrokerId{2}), nullptr);
}

TEST_F(PeerGuardTest, AnotherClusterIsNamed) {
  PeerGuard guard = Guard();
  auto hello = Hello(2, 1, 1);
  hello.cluster_id = "theirs";
  const Status checked = guard.Check(hello);
  ASSERT_FALSE(checked);
  EXPECT_EQ(ErrorCode::kFenced, checked.error().code);
  EXPECT_NE(std::string::npos, checked.error().text.find("cluster theirs"));
}

TEST_F(PeerGuardTest, NobodyElseIsThisBroker) {
  PeerGuard guard = Guard();
  EXPECT_FALSE(guard.Check(Hello(1, 9, 9)));
}

TEST_F(PeerGuardTest, WhatTheMetadataRefusesLeavesNoTrace) {
  bool known = false;
  PeerGuard guard = Guard([&](const metadata::DirectoryClaim&) -> Status {
    if (known) return {};
    return Fail(ErrorCode::kUnavailable, "starting");
  });
  EXPECT_EQ(ErrorCode::kUnavailable, guard.Check(Hello(2, 9, 9)).error().code);
  known = true;
  EXPECT_TRUE(guard.Check(Hello(2, 1, 1)));
}

TEST_F(PeerGuardTest, AnOlderLifeIsRefused) {
  PeerGuard guard = Guard();
  ASSERT_TRUE(guard.Check(Hello(2, 5, 77)));
  EXPECT_FALSE(guard.Check(Hello(2, 4, 76)));
}

TEST_F(PeerGuardTest, TwoProcessesOfOneBootEpoch) {
  PeerGuard guard = Guard();
  ASSERT_TRUE(guard.Check(Hello(2, 5, 77)));
  EXPECT_FALSE(guard.Check(Hello(2, 5, 78)));
  EXPECT_TRUE(guard.Check(Hello(2, 5, 77))) << "the first goes on";
}

// The image knows the nonce once the broker registered; a vote may have been given before.
TEST_F(PeerGuardTest, ADirectoryThatWasFormattedAgain) {
  PeerGuard guard = Guard();
  auto hello = Hello(2, 1, 77);
  hello.format_nonce = 5;
  ASSERT_TRUE(guard.Check(hello));
  hello = Hello(2, 2, 78);
  hello.format_nonce = 6;
  EXPECT_FALSE(guard.Check(hello));
  hello.uuid.bytes[0] = 9;
  EXPECT_TRUE(guard.Check(hello)) << "another directory: the image says whether it may";
}

// A copy that was started once more than the original is no later life while the original speaks.
TEST_F(PeerGuardTest, ANewerBootEpochWaitsForTheEndOfTheOlderProcess) {
  PeerGuard guard = Guard();
  ASSERT_TRUE(guard.Check(Hello(2, 5, 77)));
  speaks_ = true;
  const Status checked = guard.Check(Hello(2, 6, 78));
  ASSERT_FALSE(checked);
  EXPECT_EQ(ErrorCode::kFenced, checked.error().code);
  EXPECT_TRUE(guard.Check(Hello(2, 5, 77))) << "another stream of the original";
  speaks_ = false;
  EXPECT_TRUE(guard.Check(Hello(2, 6, 78))) << "its next life";
}

raft::PeerHello WithLives(raft::Lives lives) {
  auto hello = Hello(2, lives.back().boot_epoch, lives.back().process_nonce);
  hello.lives = std::move(lives);
  return hello;
}

// The copy was taken in life 5, in which the original went on to acknowledge more.
TEST_F(PeerGuardTest, ACopyOfARunningBrokerLacksWhatTheOriginalAcknowledged) {
  PeerGuard guard = Guard();
  ASSERT_TRUE(guard.Check(WithLives({{5, 15, {}}})));
  memory_->Wrote(BrokerId{2}, 0, {5, 15, 100});
  memory_->Wrote(BrokerId{2}, 0, {4, 14, 900});  // a frame of an earlier life
  raft::Lives copy{{5, 15, 99}};
  for (std::uint64_t start = 6; start < 10; ++start) {
    copy.push_back({start, 100 + start, {}});
    const Status checked = guard.Check(WithLives(copy));
    ASSERT_FALSE(checked) << "start " << start;
    EXPECT_NE(checked.error().text.find("had acknowledged writes up to 100"), std::string::npos)
        << checked.error().text;
    copy.back().journal_end = 99 + start;
  }
  EXPECT_TRUE(guard.Check(WithLives({{5, 15, 100}, {6, 16, {}}}))) << "the original's next life";
}

TEST_F(PeerGuardTest, WhatWasAcknowledgedIsRememberedAcrossThisBrokersDeath) {
  ASSERT_TRUE(Guard().Check(WithLives({{5, 15, {}}})));
  memory_->Wrote(BrokerId{2}, 0, {5, 15, 90});
  scheduler_.RunFor(std::chrono::seconds(1));
  for (std::uint64_t sequence = 91; sequence <= 100; ++sequence)
    memory_->Wrote(BrokerId{2}, 0, {5, 15, sequence});
  scheduler_.RunFor(std::chrono::milliseconds(300));
  StartAgain(true);
  EXPECT_FALSE(Guard().Check(WithLives({{5, 15, 99}, {6, 26, {}}})));
  EXPECT_TRUE(Guard().Check(WithLives({{5, 15, 100}, {6, 16, {}}})));
  scheduler_.RunFor(std::chrono::milliseconds(10));
  StartAgain(true);
  EXPECT_FALSE(Guard().Check(WithLives({{5, 15, 100}, {6, 26, {}}}))) << "life 6 is known";
}

TEST_F(PeerGuardTest, OneShardsJournalThatIsBehindIsRefusedAlthoughTheSumIsNot) {
  ASSERT_TRUE(Guard().Check(WithLives({{5, 15, {}}})));
  memory_->Wrote(BrokerId{2}, 2, {5, 15, 50});
  memory_->Wrote(BrokerId{2}, 0, {5, 15, 100});
  memory_->Wrote(BrokerId{2}, 1, {5, 15, 70});
  memory_->Wrote(BrokerId{2}, 2, {5, 15, 40});  // overtaken on another lane
  scheduler_.RunFor(std::chrono::seconds(1));
  StartAgain(true);
  const Status checked = Guard().Check(WithLives({{5, 15, 900, {900, 49}}, {6, 26, {}}}));
  ASSERT_FALSE(checked);
  EXPECT_EQ(ErrorCode::kFenced, checked.error().code);
  EXPECT_TRUE(checked.error().text.contains("the journal of shard 2 of broker 2 ends at write 49"))
      << checked.error().text;
  EXPECT_TRUE(Guard().Check(WithLives({{5, 15, 100, {70, 50}}, {6, 16, {}}})));
}

// This broker was away, knew little, and let a copy in. The original is not locked out for it.
TEST_F(PeerGuardTest, TheOriginalTakesTheCopysPlaceAgain) {
  PeerGuard guard = Guard();
  ASSERT_TRUE(guard.Check(WithLives({{5, 15, 60}, {6, 26, {}}})));
  EXPECT_TRUE(guard.Check(WithLives({{5, 15, 100}, {6, 16, {}}}))) << "it has more of life 5";
  EXPECT_FALSE(guard.Check(WithLives({{5, 15, 60}, {6, 26, 70}, {7, 27, {}}})));
}

TEST_F(PeerGuardTest, WhomANewerImageDoesNotKnowIsForgotten) {
  metadata::World world(3);
  auto life = metadata::Registration(2, 6);
  life.process_nonce = 16;
  PeerGuard guard = Guard();
  auto copy = WithLives({{5, 15, 60}, {6, 26, {}}});
  copy.uuid = life.directory;
  ASSERT_TRUE(guard.Check(copy));
  EXPECT_TRUE(guard.JudgeAgain(*world.image).empty()) << "an image of before";
  world.Must(*metadata::RegisterBroker(*world.image, life));
  const auto refused = guard.JudgeAgain(*world.image);
  ASSERT_EQ(refused.size(), 1U);
  EXPECT_EQ(refused.begin()->first, BrokerId{2});
  auto original = WithLives({{5, 15, 60}, {6, 16, {}}});
  original.uuid = life.directory;
  EXPECT_TRUE(guard.Check(original));
}

// Two empty directories take each other's hello. The one that is let in first must not testify that
// the other broker is alive.
TEST_F(PeerGuardTest, OneThatWaitsToJoinIsForgottenOnceThisOneIsLetIn) {
  const metadata::World world = metadata::World::Registered(3);
  auto applicant = Hello(2, 1, 1), replaced = Hello(3, 1, 1);
  applicant.uuid = metadata::TestUuid(42);
  replaced.uuid = metadata::TestUuid(43);
  replaced.metadata_end = 9;
  PeerGuard outside = Guard();
  ASSERT_TRUE(outside.Check(applicant) && outside.Check(replaced));
  EXPECT_TRUE(outside.JudgeAgain(*world.image).empty()) << "the image is older than this directory";
  self_.uuid = world.image->FindBroker(self_.broker)->directory;
  const auto refused = Guard().JudgeAgain(*world.image);
  ASSERT_EQ(refused.size(), 1U);
  EXPECT_EQ(refused.begin()->first, BrokerId{2});
  EXPECT_NE(memory_->Find(BrokerId{2}), nullptr) << "a start may replay an image from before it";
  speaks_ = true;
  EXPECT_EQ(Guard().JudgeAgain(*world.image).size(), 1U);
  EXPECT_EQ(memory_->Find(BrokerId{2}), nullptr);
}

TEST_F(PeerGuardTest, TheStoreIsAskedAtMostFourTimesASecond) {
  ASSERT_TRUE(Guard().Check(WithLives({{5, 15, {}}})));
  int writes = 0;
  std::string before;
  for (std::uint64_t sequence = 1; sequence <= 1000; ++sequence) {
    memory_->Wrote(BrokerId{2}, 0, {5, 15, sequence});
    scheduler_.RunFor(std::chrono::milliseconds(1));
    const std::string now = store_.pairs().begin()->second;
    writes += now != std::exchange(before, now) ? 1 : 0;
  }
  EXPECT_LE(writes, 5);
  EXPECT_GE(writes, 3);
}

}  // namespace
}  // namespace kronika::broker
