// Checks and repairs of a corrupt replica on broker 1. The test answers for brokers 2 and 3.
// Broker 1 has two shards behind mailboxes that take time, and the replica is in the second.
#include "broker/scrub/shard/segment_repairs.h"

#include <deque>
#include <list>
#include <set>

#include "broker/rpc/peer_calls.h"
#include "broker/scrub/scrub_service.h"
#include "broker/scrub/shard/scrub_parts.h"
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
    MakeShards();
    scrub().environment.FindOpen(kGroup)->open_log()->Checkpoint({.applied = Index{2}},
                                                                 [](const auto&) {});
    scheduler_.RunFor(1s);
    const auto corrupt = [this](const std::string& name) {
      return name.ends_with(".log") && disk_.Corrupt(name, 1000);
    };
    ASSERT_EQ(std::ranges::count_if(disk_.Names(), corrupt), 2);
  }
  void MakeShards() {
    const auto image = [this] { return image_; };
    const auto held = [this] { return quarantined_; };
    std::vector<Remote<ScrubParts>> remotes;
    for (ShardId id = 0; id < map_.size(); ++id) {
      const auto& ends =
          mailboxes_.emplace_back(Mailbox::Connect(loop_, loop_, [] { return 1ms; }));
      remotes.emplace_back(*ends.first, [this, id]() -> ScrubParts& { return shards_[id]; });
    }
    service_.emplace(ScrubService::Environment{running_,
                                               kv_,
                                               errors_,
                                               manager_->calls(),
                                               {map_, std::move(remotes)},
                                               BrokerId{1},
                                               image,
                                               held});
    no_replicas_.emplace(
        ReplicasEnvironment{loop_, files_, kv_, *manager_, NullLog(), gate_, BrokerId{1}});
    for (ShardId id = 0; id < map_.size(); ++id) {
      Mailbox& to_main = *mailboxes_[id].second;
      shards_.emplace_back(
          ScrubEnvironment{.loop = loop_,
                           .log = errors_,
                           .groups = *manager_,
                           .replicas = id == kMainShard ? *no_replicas_ : *replicas_,
                           .calls = RemoteCalls(RemoteTo(to_main, manager_->calls())),
                           .self = BrokerId{1},
                           .image = image,
                           .held = held,
                           .controller_hears = [](BrokerId) { return true; },
                           .has_metadata = id == kMainShard},
          service_->progress().LinkTo(id, to_main));
    }
  }
  ScrubParts& scrub() { return shards_.back(); }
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
    rpc::ConfirmVoter::Serve(peer.calls(), [](BrokerId, GroupId, auto done) { done(Nothing()); });
  }
  CheckReport Check(const std::string& topic) {
    CheckReport out;
    for (const bool begins : {true, false}) {
      service_->AskAllBrokers({1, begins, topic}, [&](const ScrubService::Reports& reports) {
        out = reports.at(BrokerId{1}).value();
      });
      scheduler_.RunFor(10s);
    }
    return out;
  }
  std::vector<Finding> CheckTopic() { return Check("t").findings; }
  bool IsFencedWith(std::initializer_list<int> isr) {
    raft::LeaderState state{.group = kGroup, .term = Term{++term_}, .leader = BrokerId{2}};
    for (const int id : isr) state.isr.push_back(BrokerId{id});
    manager_->leader_states().Learn(state);
    scrub().repairs.Repair(kGroup, SegmentRepairs::FoundBy::kReader, [](const Status&) {});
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
  std::optional<Replicas> no_replicas_;
  const ShardMap map_{2, [this] { return image_; }};
  std::vector<Mailbox::Ends> mailboxes_;
  Scope running_{loop_};
  std::optional<ScrubService> service_;
  std::deque<ScrubParts> shards_;
};

TEST_F(CorruptReplica, ACheckOfItsTopicTriesEverySegmentAndReportsTheFailureOnce) {
  EXPECT_EQ(std::ranges::count(CheckTopic(), Finding::Kind::kDamaged, &Finding::kind), 1);
  EXPECT_EQ(requested_, (std::set<std::int64_t>{0, 1}));
  EXPECT_EQ(errors_.lines, 1);
}

TEST_F(CorruptReplica, AFullCheckSumsTheShardsAndReadsTheMetadataOnce) {
  const CheckReport report = Check("");
  EXPECT_TRUE(report.done);
  EXPECT_EQ(report.replicas, 2U);
  EXPECT_EQ(report.replicas_done, 2U);
}

TEST_F(CorruptReplica, APeersQuestionReachesTheShardOfTheReplica) {
  const PartitionId partition = scrub().environment.PartitionOf(kGroup).value();
  Result<DigestAnswer> digest;
  Result<Nothing> voter = Fail(ErrorCode::kTimedOut, "");
  rpc::Digest::Send(peers_.front().calls(), BrokerId{1}, {partition}, 1s,
                    [&](Result<DigestAnswer> given) { digest = std::move(given); });
  rpc::ConfirmVoter::Send(peers_.front().calls(), BrokerId{1}, kGroup, 1s,
                          [&](Result<Nothing> given) { voter = std::move(given); });
  scheduler_.RunFor(2s);
  ASSERT_TRUE(digest);
  EXPECT_EQ(digest->bounds.end, 2);
  EXPECT_TRUE(voter);
}

TEST_F(CorruptReplica, IsFencedOnlyIfItsPeersAreIntactAndInSync) {
  CheckTopic();
  EXPECT_FALSE(IsFencedWith({1, 2, 3}));
  peer_error_ = ErrorCode::kUnsupported;
  EXPECT_FALSE(IsFencedWith({1, 2}));
  EXPECT_TRUE(IsFencedWith({1, 2, 3}));
}

TEST_F(CorruptReplica, IsNoVoterIfTheMetadataLacksItsPartition) {
  EXPECT_TRUE(scrub().environment.IsOpenVoter(kGroup));
  image_ = std::make_shared<metadata::Image>();
  EXPECT_FALSE(scrub().environment.IsOpenVoter(kGroup));
}

TEST_F(CorruptReplica, QuarantineEndsTheScrubbersPass) {
  for (const bool quarantined : {false, true}) {
    quarantined_ = quarantined;
    scrub().scrubber.SetOptions({.interval_ms = 500});
  }
  scheduler_.RunFor(5s);
  EXPECT_EQ(scrub().digests.bytes_read(), 0U);
}

TEST_F(CorruptReplica, AStoppingBrokerRejectsDigestRequests) {
  running_.End();
  shards_.clear();
  Result<DigestAnswer> response;
  rpc::Digest::Send(peers_.front().calls(), BrokerId{1}, {kMetadataPartition}, 1s,
                    [&](Result<DigestAnswer> given) { response = std::move(given); });
  scheduler_.RunFor(2s);
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().text, "the broker is stopping");
}

}  // namespace kronika::broker::segment_repairs_test
