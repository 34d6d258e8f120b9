// Admission: when a broker that starts may vote, by whom it reached and who refuses it.
#include "broker/membership/admission.h"

#include <gtest/gtest.h>

#include <memory>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "raft/fake/fake_log_store.h"
#include "raft/fake/fake_transport.h"

namespace kronika::broker::admission_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr BrokerId kSelf{1}, kSecond{2}, kThird{3};

class AdmissionTest : public testing::Test {
 protected:
  struct Process {
    Process(AdmissionTest& world, BrokerId self)
        : loop(world.scheduler_),
          store(loop, disk),
          transport(world.network_.Attach(self, loop, 1)),
          groups({loop, *transport, store, world.rng_, NullLog()}, self, {}) {
      for (BrokerId peer : {kSelf, kSecond, kThird}) groups.AddPeer(peer);
      groups.Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
    }
    ~Process() { loop.Kill(); }

    SimLoop loop;
    raft::FakeLogDisk disk;
    raft::FakeLogStore store;
    std::unique_ptr<raft::Transport> transport;
    raft::GroupManager groups;
  };
  Admission MakeAdmission(std::vector<BrokerId> others) {
    others_ = std::move(others);
    return Admission({self_.loop, self_.groups, [this] { return others_; },
                      [this] { may_vote_ = true; },
                      [this](const Error& error) { refused_ = error.Describe(); }});
  }
  bool MayVoteWithin(Duration limit) {
    return scheduler_.RunUntilTrue([this] { return may_vote_; }, limit);
  }

  SeededRng rng_{5};
  SimScheduler scheduler_{rng_};
  raft::SimNetwork network_{scheduler_, rng_};
  Process self_{*this, kSelf};
  std::vector<BrokerId> others_;
  bool may_vote_ = false;
  std::string refused_;
};

TEST_F(AdmissionTest, WhoIsAloneAsksNobody) {
  Admission admission = MakeAdmission({});
  admission.Start();
  EXPECT_TRUE(may_vote_);
}

// The first founding of a cluster waits for this.
TEST_F(AdmissionTest, NoLongerThanUntilAllHaveTakenItsHello) {
  const Process second(*this, kSecond), third(*this, kThird);
  Admission admission = MakeAdmission({kSecond, kThird});
  admission.Start();
  EXPECT_FALSE(may_vote_);
  EXPECT_TRUE(MayVoteWithin(milliseconds(600)));
}

// The others may have been away since the cluster grew, and for good.
TEST_F(AdmissionTest, WhoJoinedSinceCountsForThoseThatAreAway) {
  const Process third(*this, kThird);
  Admission admission = MakeAdmission({kSecond, BrokerId{4}});
  admission.Start();
  EXPECT_FALSE(MayVoteWithin(seconds(5)));
  admission.AlsoAsk(kThird);
  EXPECT_FALSE(MayVoteWithin(seconds(5))) << "two of four";
}

TEST_F(AdmissionTest, AMajorityGoesOnWithoutOneThatIsAway) {
  Admission admission = MakeAdmission({kSecond, kThird});
  admission.Start();
  EXPECT_FALSE(MayVoteWithin(seconds(5))) << "alone it is no majority";
  const Process second(*this, kSecond);
  EXPECT_FALSE(MayVoteWithin(Admission::kAbsentAfter - milliseconds(1)));
  EXPECT_TRUE(MayVoteWithin(seconds(1)));
}

// Its image is from when the second one alone voted beside it, and that one lost its disk since.
TEST_F(AdmissionTest, WhoeverVotesByNowCounts) {
  const Process third(*this, kThird);
  Admission admission = MakeAdmission({kSecond});
  admission.Start();
  EXPECT_FALSE(MayVoteWithin(seconds(5)));
  others_ = {kSecond, kThird};
  EXPECT_TRUE(MayVoteWithin(seconds(2)));
}

TEST_F(AdmissionTest, NotWhileSomebodyRefusesIt) {
  const Process second(*this, kSecond);
  Admission admission = MakeAdmission({kSecond, kThird});
  admission.Start();
  for (int attempt = 0; attempt < 4; ++attempt) {
    admission.OnRefused(kThird, "it is a copy");
    EXPECT_NE(admission.Refusal().find("broker 3 rejects this broker: it is a copy"),
              std::string::npos);
    EXPECT_FALSE(MayVoteWithin(milliseconds(300)));
  }
  EXPECT_EQ(refused_, "") << "it may be over soon";
  for (int attempt = 0; attempt < 4; ++attempt) {
    admission.OnRefused(kThird, "it is a copy");
    scheduler_.RunFor(milliseconds(300));
  }
  EXPECT_NE(refused_.find("it is a copy"), std::string::npos);
  EXPECT_FALSE(may_vote_);
}

}  // namespace
}  // namespace kronika::broker::admission_test
