// Safety rule C11: what may end a doubt about the clock, and what may not.
#include "broker/replicas/clock_watch.h"

#include "base/bytes.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/replicas/peer_clocks.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"

namespace kronika::broker::clock_watch_test {

using namespace std::chrono_literals;

constexpr std::int64_t kWeekMs = 7 * 86'400'000;

class ClockWatchTest : public replicas_test::ReplicasTest {
 protected:
  static std::string Record(std::int64_t reading_ms, std::int64_t left_ms = 0,
                            std::uint8_t format = 1) {
    return LeWriter().Int(format).Int(reading_ms).Int(left_ms).Take();
  }
  void StartWith(const std::string& record) {
    kv_store_.WriteAll({{"clock", record}});
    Start(kv_);
  }
  void Start(Kv& kv) {
    questions_.clear();
    watch_ = std::make_unique<ClockWatch>(ClockWatch::Environment{
        loop_, kv, 1h, [] { return true; }, [this] { return clocks_; }, [this] { return peers_; },
        [this](BrokerId, Done<Duration> done) { questions_.push_back(std::move(done)); }});
    watch_->AskPeers();
  }
  // How long the doubt lasts after the answers of both peers.
  Duration DoubtAfter(const Result<Duration>& first, const Result<Duration>& second) {
    questions_.at(0)(first);
    questions_.at(1)(second);
    return watch_->AnswerPeer().value();
  }

  const std::int64_t now_ms_ = loop_.WallNowMs();
  const Result<Duration> no_answer_ = Fail(ErrorCode::kTimedOut, "no answer");
  std::vector<BrokerId> peers_ = {BrokerId{2}, BrokerId{3}};
  std::vector<std::int64_t> clocks_;
  std::vector<Done<Duration>> questions_;
  std::unique_ptr<ClockWatch> watch_;
};

TEST_F(ClockWatchTest, NoPeerEndsTheDoubtOfAnUnreadableRecord) {
  for (const auto& record : {Record(now_ms_).substr(0, 12), Record(now_ms_, 0, 2), Record(-1)}) {
    StartWith(record);
    EXPECT_EQ(DoubtAfter(0s, 0s), 1h);
  }
  struct Unreadable final : Kv {
    void Apply(KvBatch, Durability, Done<void>) override {}
    Result<std::optional<std::string>> Get(std::string_view) const override {
      return Fail(ErrorCode::kIo, "a read failed");
    }
    Result<std::vector<std::pair<std::string, std::string>>> Scan(std::string_view) const override {
      return {};
    }
  } unreadable;
  Start(unreadable);
  EXPECT_EQ(DoubtAfter(0s, 0s), 1h);
}

TEST_F(ClockWatchTest, OnlyAPeerWithoutADoubtExplainsALongStopAndNothingElse) {
  StartWith(Record(now_ms_ - kWeekMs));
  EXPECT_EQ(DoubtAfter(no_answer_, 0s), 0s);
  StartWith(Record(now_ms_ - kWeekMs));
  EXPECT_EQ(DoubtAfter(no_answer_, 1min), 1h);
  StartWith(Record(now_ms_ - kWeekMs, 1000));
  EXPECT_EQ(DoubtAfter(0s, 0s), 1h) << "it was in doubt before the stop";
  StartWith(Record(now_ms_ - kWeekMs));
  loop_.SetWallClockOffsetMs(-kWeekMs);
  watch_->Tick();
  EXPECT_EQ(DoubtAfter(0s, 0s), 1h) << "it has jumped since the start";
}

TEST_F(ClockWatchTest, TheLongestDoubtOfThePeersIsTakenOver) {
  Start(kv_);
  EXPECT_EQ(DoubtAfter(1min, 9min), 9min);
}

TEST_F(ClockWatchTest, AJumpIsToldToPeersAtOnceAndOutlastsAPowerLoss) {
  peers_.clear();
  Start(kv_);
  loop_.SetWallClockOffsetMs(600'000);
  EXPECT_EQ(watch_->AnswerPeer().value(), 1h);
  Run();
  kv_store_.CrashLosing(SIZE_MAX);
  FakeKv reopened(kv_store_, loop_);
  Start(reopened);
  EXPECT_TRUE(watch_->InDoubt());
}

TEST_F(ClockWatchTest, TheClocksAreComparedBeforeTheFirstPermit) {
  peers_.clear();
  clocks_ = {kWeekMs};
  Start(kv_);
  EXPECT_TRUE(watch_->InDoubt());
}

TEST_F(ClockWatchTest, APeerCountsWhileItIsHeardAndVouchesOnlyIfItCanTell) {
  Recover(1, 1, {});
  const auto transport = network_.Attach({2}, loop_, 1);
  raft::GroupManager peer({loop_, *transport, store_, rng_, NullLog()}, {2}, {});
  manager_->AddPeer({2});
  peer.AddPeer({1});
  EXPECT_EQ(ClocksAheadMs(peer).size(), 0U);
  for (raft::GroupManager* each : {&*manager_, &peer}) each->Start([](const Error&) {});
  Run();
  Start(kv_);
  ServeClockDoubt(manager_->calls(), *watch_);
  const auto vouches = [&] {
    bool out = false;
    AskForClockDoubt(peer.calls(), {1}, [&](const Result<Duration>& left) { out = left == 0s; });
    Run();
    return out;
  };
  EXPECT_FALSE(vouches());
  DoubtAfter(0s, 0s);
  EXPECT_TRUE(vouches());
  manager_->Halt();
  scheduler_.RunFor(DeletionGuard::kMetadataAgeMax + 1s);
  EXPECT_EQ(ClocksAheadMs(peer).size(), 1U) << "for longer than confirmed metadata";
  scheduler_.RunFor(DeletionGuard::kMetadataAgeMax);
  EXPECT_EQ(ClocksAheadMs(peer).size(), 0U);
}

}  // namespace kronika::broker::clock_watch_test
