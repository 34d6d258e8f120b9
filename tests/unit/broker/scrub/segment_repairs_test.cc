// Checks and repairs of a corrupt replica on broker 1. The test answers for brokers 2 and 3.
#include "broker/scrub/segment_repairs.h"

#include <list>
#include <set>

#include "broker/rpc/peer_calls.h"
#include "broker/scrub/checks.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"
#include "wal/log/partition_log.h"
#include "wal/record_builder.h"

namespace kronika::broker::segment_repairs_test {

using namespace std::chrono_literals;
using replicas_test::kGroup;

struct ErrorCounter final : Log {
  bool Enabled(LogLevel level) const override { return level == LogLevel::kError; }
  void Write(LogLevel, std::string) override { ++lines; }
  int lines = 0;
};

// Two committed batches, too large to share a segment.
RecoveredReplicas WithTwoBatches() {
  RecoveredReplicas out{.metadata_last = Index{6}};
  auto& group = out.journal[kGroup] = replicas_test::WithEntries(replicas_test::Replica(1, 6));
  group.hard_state->commit = Index{2};
  const std::string value(600'000, 'x');
  for (std::int64_t offset = 0; auto& entry : group.entries) {
    Slice batch = wal::RecordBuilder({}).Add({.value = value}).Build();
    wal::StampBatch(batch.mutable_bytes(), offset++, 3);
    entry.type = raft::EntryType::kData;
    entry.payload = batch;
  }
  return out;
}

class CorruptReplica : public replicas_test::ReplicasTest {
 protected:
  void SetUp() override {
    Apply(5,
          metadata::ConfigSet{metadata::ConfigScope::kBroker, "", "log.segment.bytes", "1048576"});
    ApplyTopicCreated();
    Recover(1, 1, WithTwoBatches());
    manager_->Start([](const Error&) {});
    for (const int id : {2, 3}) AddPeer(BrokerId{id});
    scheduler_.RunFor(1s);
    scrub_.emplace(ScrubEnvironment{loop_, kv_, errors_, *manager_, *replicas_, BrokerId{1},
                                    [this] { return image_; }, [this] { return quarantined_; },
                                    [](BrokerId) { return true; }});
    repairs_.emplace(*scrub_);
    digests_ = std::make_unique<Digests>(*scrub_, *repairs_);
    scrubber_.emplace(*scrub_, *digests_, *repairs_);
    checks_.emplace(*scrub_, *digests_, *repairs_, *scrubber_);
    scrub_->FindOpen(kGroup)->open_log()->Checkpoint({.applied = Index{2}}, [](const auto&) {});
    scheduler_.RunFor(1s);
    const auto corrupt = [this](const std::string& name) {
      return name.ends_with(".log") && disk_.Corrupt(name, 1000);
    };
    ASSERT_EQ(std::ranges::count_if(disk_.Names(), corrupt), 2);
  }
  void AddPeer(BrokerId id) {
    const auto& transport = transports_.emplace_back(network_.Attach(id, loop_, 1));
    auto& peer = peers_.emplace_back(
        raft::ManagerEnvironment{loop_, *transport, stores_.emplace_back(loop_, peer_disk_), rng_,
                                 NullLog()},
        id, raft::ManagerOptions{});
    peer.Start([](const Error&) {});
    peer.AddPeer(BrokerId{1});
    manager_->AddPeer(id);
    rpc::FetchRange::Serve(peer.calls(),
                           [this](BrokerId, const RangeQuestion& request, Done<RangeAnswer> done) {
                             requested_.insert(request.range.from);
                             done(Fail(peer_error_, "no records"));
                           });
  }
  std::vector<Finding> CheckTopic() {
    std::vector<Finding> out;
    for (const bool begins : {true, false}) {
      checks_->AskAll({1, begins, "t"}, [&](const Checks::Reports& reports) {
        out = reports.at(BrokerId{1}).value().findings;
      });
      scheduler_.RunFor(10s);
    }
    return out;
  }
  bool IsFencedWith(std::initializer_list<int> isr) {
    raft::LeaderState state{.group = kGroup, .term = Term{++term_}, .leader = BrokerId{2}};
    for (const int id : isr) state.isr.push_back(BrokerId{id});
    manager_->leader_states().Learn(state);
    repairs_->Repair(kGroup, SegmentRepairs::FoundBy::kReader, [](const Status&) {});
    scheduler_.RunFor(1s);
    return replicas_->fenced().contains(kGroup);
  }

  ErrorCode peer_error_ = ErrorCode::kCorruption;
  std::set<std::int64_t> requested_;
  bool quarantined_ = false;
  std::uint32_t term_ = 9;
  ErrorCounter errors_;
  raft::FakeLogDisk peer_disk_;
  std::list<raft::FakeLogStore> stores_;
  std::list<std::unique_ptr<raft::Transport>> transports_;
  std::list<raft::GroupManager> peers_;
  std::optional<ScrubEnvironment> scrub_;
  std::optional<SegmentRepairs> repairs_;
  std::unique_ptr<Digests> digests_;
  std::optional<Scrubber> scrubber_;
  std::optional<Checks> checks_;
};

TEST_F(CorruptReplica, ACheckOfItsTopicTriesEverySegmentAndReportsTheFailureOnce) {
  EXPECT_EQ(std::ranges::count(CheckTopic(), Finding::Kind::kDamaged, &Finding::kind), 1);
  EXPECT_EQ(requested_, (std::set<std::int64_t>{0, 1}));
  EXPECT_EQ(errors_.lines, 1);
}

TEST_F(CorruptReplica, IsFencedOnlyIfItsPeersAreIntactAndInSync) {
  CheckTopic();
  EXPECT_FALSE(IsFencedWith({1, 2, 3}));
  peer_error_ = ErrorCode::kUnsupported;
  EXPECT_FALSE(IsFencedWith({1, 2}));
  EXPECT_TRUE(IsFencedWith({1, 2, 3}));
}

TEST_F(CorruptReplica, IsNoVoterIfTheMetadataLacksItsPartition) {
  EXPECT_TRUE(scrub_->IsOpenVoter(kGroup));
  image_ = std::make_shared<metadata::Image>();
  EXPECT_FALSE(scrub_->IsOpenVoter(kGroup));
}

TEST_F(CorruptReplica, QuarantineEndsTheScrubbersPass) {
  for (const bool quarantined : {false, true}) {
    quarantined_ = quarantined;
    scrubber_->SetOptions({.interval_ms = 500});
  }
  scheduler_.RunFor(5s);
  EXPECT_EQ(digests_->bytes_read(), 0U);
}

TEST_F(CorruptReplica, AStoppingBrokerRejectsDigestRequests) {
  checks_.reset();
  scrubber_.reset();
  digests_.reset();
  Result<DigestAnswer> response;
  rpc::Digest::Send(peers_.front().calls(), BrokerId{1}, {kMetadataPartition}, 1s,
                    [&](Result<DigestAnswer> given) { response = std::move(given); });
  scheduler_.RunFor(2s);
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().text, "the broker is stopping");
}

}  // namespace kronika::broker::segment_repairs_test
