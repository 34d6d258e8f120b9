// Seeded consumers with random limits, for Fetch and ShareFetch: each of n partitions with records
// gives some within n fetches, and no fetch waits while `min_bytes` are there to be read.
#include <gtest/gtest.h>

#include <numeric>

#include "broker/coordinator/share/shard/shard_shares.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/share_fetch.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"
#include "tests/unit/broker/share/share_world.h"
#include "tests/unit/broker/tiering/tiered_replica.h"

namespace kronika::broker::fetch_property_test {

constexpr std::int32_t kPartitionsMax = 6;
constexpr std::int32_t kWaitMs = 30'000;
constexpr Duration kPrompt = 5s;  // enough for any read or download

// From 1 byte to 1 MiB; all magnitudes are about equally likely.
std::int32_t AnyLimit(Rng& rng) {
  return static_cast<std::int32_t>(1 + rng.Below(std::uint64_t{16} << rng.Below(17)));
}

std::string AnyValue(Rng& rng) {
  return std::string(rng.Below(rng.Chance(0.3) ? 150'000 : 3'000), 'v');
}

// One connection to a FakeCluster whose handlers run on `loop`.
struct Client {
  Client(SimScheduler& time, SimLoop& loop, Partitions* partitions = nullptr,
         std::size_t further_shards = 0)
      : scheduler(time),
        cluster({.further_shards = further_shards, .shard_loop = &loop, .partitions = partitions}) {
    cluster.SetMetadataVersion(metadata::kFormatVersion);
    cluster.services.loop = &loop;
    cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
    cluster.peer.set_paused = [this](bool value) { paused = value; };
    cluster.peer.set_principal = [](const std::string&) {};
  }
  void MaybeSetQuota(Rng& rng) {
    if (rng.Chance(0.5)) return;
    cluster.ApplyRecord(metadata::QuotaSet{{{.user = "ANONYMOUS"}, metadata::QuotaType::kFetch},
                                           static_cast<double>(5'000 + rng.Below(100'000))});
  }
  template <class Request>
  typename Request::Response Call(const Request& request, std::int16_t version) {
    scheduler.RunUntilTrue([this] { return !paused; }, 1h);
    const Instant began = cluster.services.loop->Now();
    const std::size_t sent = cluster.Send(request, version);
    scheduler.RunUntilTrue([&] { return cluster.outcomes[sent].has_value(); }, 1h);
    waited = cluster.services.loop->Now() - began > kPrompt;
    return cluster.Answer<Request>(sent, version);
  }

  SimScheduler& scheduler;
  bool paused = false;
  bool waited = false;  // the last call
  FakeCluster cluster;
  const Uuid topic = cluster.AddTopic("t", kPartitionsMax);
};

// One real replica stands for all partitions, each of which is read from an offset of its own. Its
// log begins in the bucket, and has more on the disk than its cache holds.
class FetchProperty : public TieredReplica, public Partitions {
 public:
  Partition* Find(const Uuid&, std::int32_t) override { return partition_; }

 protected:
  static constexpr std::int64_t kLocalStart = 40;
  static constexpr std::int64_t kEnd = 140;
  using Asked = kafka::FetchRequest::Partition;

  void FillLog() {
    settings_.segment_bytes = 256 << 10;
    Pass(100ms);
    for (std::int64_t offset = 0; offset < kEnd; ++offset) {
      if (offset == kLocalStart) Pass(1s);
      may_upload_ = offset < kLocalStart;
      const std::string value = AnyValue(rng_);
      Write({.value = value});
      sizes_.push_back(std::ssize(wal::RecordBuilder({}).Add({.value = value}).Build()));
      if (offset % 5 == 4) Pass(200ms);
    }
    Checkpoint();
  }
  std::int64_t BytesAhead(const std::vector<Asked>& partitions) const {
    std::int64_t out = 0;
    for (const Asked& asked : partitions)
      out = std::accumulate(sizes_.begin() + asked.fetch_offset, sizes_.end(), out);
    return out;
  }
  static void Advance(Asked& asked, const Slice& batches) {
    for (std::size_t position = 0; position < batches.size();) {
      const auto header = wal::ParseBatchHeader(batches.bytes().subspan(position)).value();
      EXPECT_EQ(header.base_offset, asked.fetch_offset++);
      position += header.total_bytes;
    }
  }

  void Consume(Rng& rng) {
    Client client(scheduler_, loop_, this, 2 * rng.Below(3));
    client.MaybeSetQuota(rng);
    kafka::FetchRequest request{.max_wait_ms = kWaitMs, .topics = {{.topic = "t"}}};
    request.isolation_level = static_cast<std::int8_t>(rng.Below(2));
    request.session_epoch = rng.Chance(0.5) ? 0 : -1;
    std::vector<Asked>& all = request.topics[0].partitions;
    const auto count = static_cast<std::int32_t>(1 + rng.Below(kPartitionsMax));
    for (std::int32_t number = 0; number < count; ++number) {
      all.push_back({.partition = number,
                     .fetch_offset = static_cast<std::int64_t>(rng.Below(kEnd)),
                     .partition_max_bytes = AnyLimit(rng)});
    }
    std::map<std::int32_t, int> served_at;
    for (int fetch = 1; fetch <= 20 && BytesAhead(all) > 0; ++fetch) {
      request.min_bytes = AnyLimit(rng);
      request.max_bytes = AnyLimit(rng);
      const auto answer = client.Call(request, 12);
      ASSERT_FALSE(client.waited && BytesAhead(all) >= request.min_bytes) << "fetch " << fetch;
      request.session_id = answer.session_id;
      if (answer.session_id != 0) ++request.session_epoch;
      for (const auto& told : answer.responses.at(0).partitions) {
        ASSERT_EQ(told.error_code, KafkaError::kNone);
        const Slice batches = Flatten(told.records.value_or(Slices()));
        Advance(all.at(static_cast<std::size_t>(told.partition_index)), batches);
        if (!batches.empty()) served_at[told.partition_index] = fetch;
      }
      for (const Asked& asked : all) {
        if (asked.fetch_offset == kEnd) continue;
        // The fetch that starts a download does not wait for it if it has other records.
        const int download = asked.fetch_offset < kLocalStart ? 1 : 0;
        ASSERT_LT(fetch - served_at[asked.partition], count + download) << asked.partition;
      }
      scheduler_.RunFor(500ms);
    }
  }

  std::vector<std::int64_t> sizes_;  // of the batches, by offset
};

TEST_F(FetchProperty, EveryPartitionGetsItsTurnAndNoBacklogWaits) {
  FillLog();
  ASSERT_EQ(log().local_start_offset(), kLocalStart);
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SeededRng rng(seed);
    Consume(rng);
  }
}

// Real share leaders over logs in memory.
class ShareFetchProperty : public ShareLeaderTest {
 protected:
  struct Queue {
    Queue(SimLoop& loop, ShareEnvironment& broker) : host(loop), leader(broker, host) {}
    void Add(std::string_view value) {
      host.Append(wal::RecordBuilder({}).Add({.value = value}).Build());
    }

    FakeShareHost host;
    ShareLeader leader;
    std::int64_t delivered = 0;
    int served_at = 0;
  };

  // A new member, and so many empty partitions.
  void Join(std::int32_t count, std::size_t further_shards = 0) {
    client_.emplace(scheduler_, loop_, nullptr, further_shards);
    queues_.clear();
    request_ = {.group_id = "g", .member_id = "m", .max_wait_ms = kWaitMs, .max_records = 1};
    request_.topics.push_back({.topic_id = client_->topic});
    for (std::int32_t number = 0; number < count; ++number) {
      ShareLeader& leader = queues_.emplace_back(loop_, broker_).leader;
      leader.Reset(group_, {1, 1}, 0, [](KafkaError) {});
      client_->cluster.At(client_->topic, number).share_leader = &leader;
      request_.topics[0].partitions.push_back({.partition_index = number});
    }
    Wait(1);
    CommitAll();
  }
  void CommitAll() {
    for (Queue& queue : queues_) {
      queue.host.ApplyAll();
      queue.leader.OnApplied();
    }
  }
  void FetchOnce() {
    const auto answer = client_->Call(request_, 2);
    ASSERT_EQ(answer.error_code, KafkaError::kNone);
    ++request_.share_session_epoch;
    for (const auto& told : answer.responses.at(0).partitions) {
      Queue& queue = queues_.at(static_cast<std::size_t>(told.partition_index));
      for (const auto& range : told.acquired_records) {
        queue.delivered = std::max(queue.delivered, range.last_offset + 1);
        queue.served_at = request_.share_session_epoch;
      }
    }
  }
  // Gives each partition a record, and runs a fetch up to the moment at which some are locked.
  std::size_t LockOnTheWay() {
    Join(kPartitionsMax, 4);
    for (Queue& queue : queues_) queue.Add("job");
    request_.max_records = kPartitionsMax;
    const std::size_t sent = client_->cluster.Send(request_, 2);
    EXPECT_TRUE(scheduler_.RunUntilTrue([this] { return broker_.counts.locked > 0; }, 1s));
    EXPECT_FALSE(client_->cluster.outcomes[sent]);
    return sent;
  }
  // The delivery count of each record in the answer.
  static std::vector<int> Deliveries(const kafka::ShareFetchResponse& answer) {
    std::vector<int> out;
    for (const auto& topic : answer.responses) {
      for (const auto& partition : topic.partitions) {
        for (const auto& range : partition.acquired_records) {
          const auto count = static_cast<std::size_t>(range.last_offset - range.first_offset + 1);
          out.insert(out.end(), count, range.delivery_count);
        }
      }
    }
    return out;
  }

  std::deque<Queue> queues_;
  std::optional<Client> client_;
  kafka::ShareFetchRequest request_;
};

TEST_F(ShareFetchProperty, EveryPartitionGetsItsTurnAndNoBacklogWaits) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SeededRng rng(seed);
    Join(static_cast<std::int32_t>(1 + rng.Below(kPartitionsMax)), seed % 2 * 4);
    client_->MaybeSetQuota(rng);
    for (int fetch = 1; fetch <= 15; ++fetch) {
      for (Queue& queue : queues_) {
        while (queue.host.offsets.high_watermark < queue.delivered + 3) queue.Add(AnyValue(rng));
      }
      request_.min_bytes = AnyLimit(rng);
      request_.max_bytes = AnyLimit(rng);
      request_.max_records = static_cast<std::int32_t>(1 + rng.Below(8));
      FetchOnce();
      ASSERT_FALSE(client_->waited);
      for (const Queue& queue : queues_) ASSERT_LT(fetch - queue.served_at, std::ssize(queues_));
      CommitAll();
    }
  }
}

TEST_F(ShareFetchProperty, TheLimitsOfAnAnswerHoldForAllShardsTogether) {
  Join(kPartitionsMax, 4);
  for (Queue& queue : queues_) queue.Add(std::string(1000, 'v'));
  request_.max_records = 3;
  EXPECT_EQ(Deliveries(client_->Call(request_, 2)).size(), 3U);
  request_.share_session_epoch = 1;
  request_.max_bytes = 2500;
  EXPECT_EQ(Deliveries(client_->Call(request_, 2)).size(), 2U);
  EXPECT_EQ(broker_.counts.locked, 5);
}

TEST_F(ShareFetchProperty, RecordsOnTheirWayAreTakenBackWhenTheNextRequestEndsTheirFetch) {
  const std::size_t ended = LockOnTheWay();
  request_.share_session_epoch = 1;
  EXPECT_EQ(Deliveries(client_->Call(request_, 2)), std::vector(kPartitionsMax, 1));
  EXPECT_EQ(Deliveries(client_->cluster.Answer<kafka::ShareFetchRequest>(ended, 2)).size(), 0U);
}

TEST_F(ShareFetchProperty, RecordsOnTheirWayAreTakenBackWhenTheConnectionEnds) {
  LockOnTheWay();
  client_->cluster.dispatcher->OnClosed(client_->cluster.peer);
  Wait(10);
  EXPECT_EQ(broker_.counts.locked, 0);
  ++client_->cluster.peer.id;
  EXPECT_EQ(Deliveries(client_->Call(request_, 2)), std::vector(kPartitionsMax, 1));
}

TEST_F(ShareFetchProperty, AFetchThatEndsDuringItsAcknowledgementsLeavesTheShards) {
  Join(1, 4);
  queues_[0].Add("job");
  FetchOnce();
  request_.topics[0].partitions[0].acknowledgement_batches = {{.acknowledge_types = {1}}};
  client_->cluster.Send(request_, 2);
  Wait(10);
  const auto has_fetches = [this] {
    return std::ranges::any_of(client_->cluster.shard_shares,
                               [](const auto& shard) { return shard->fetch_count() > 0; });
  };
  EXPECT_TRUE(has_fetches());
  client_->cluster.dispatcher->OnClosed(client_->cluster.peer);
  Wait(10);
  EXPECT_FALSE(has_fetches());
}

TEST_F(ShareFetchProperty, ARecordInAnyShardWakesAWaitingFetch) {
  Join(kPartitionsMax, 4);
  for (Queue& queue : queues_) {
    loop_.RunAfter(200ms, [&queue] {
      queue.Add("job");
      queue.leader.WakeFetches();
    });
    FetchOnce();
    EXPECT_EQ(queue.delivered, 1);
    EXPECT_FALSE(client_->waited);
  }
}

TEST_F(ShareFetchProperty, ASlowCommitTimesOutOnlyItsOwnAcknowledgements) {
  Join(kPartitionsMax, 4);
  for (Queue& queue : queues_) queue.Add("job");
  request_.max_records = kPartitionsMax;
  FetchOnce();
  request_.max_records = 0;
  for (auto& partition : request_.topics[0].partitions)
    partition.acknowledgement_batches = {{.acknowledge_types = {1}}};
  queues_[0].host.has_room = false;
  loop_.RunAfter(300ms, [this] { CommitAll(); });
  const auto answer = client_->Call(request_, 2);
  ASSERT_EQ(answer.responses.at(0).partitions.size(), queues_.size());
  for (const auto& told : answer.responses[0].partitions) {
    EXPECT_EQ(told.acknowledge_error_code,
              told.partition_index == 0 ? KafkaError::kRequestTimedOut : KafkaError::kNone);
  }
}

TEST_F(ShareFetchProperty, NoBytesMeansNoRecords) {
  Join(1);
  queues_[0].Add("job");
  request_.max_bytes = 0;
  FetchOnce();
  EXPECT_EQ(queues_[0].delivered, 0);
  EXPECT_TRUE(client_->waited) << "or the client would ask again at once";
  request_.max_bytes = 1;
  FetchOnce();
  EXPECT_EQ(queues_[0].delivered, 1);
}

TEST_F(ShareFetchProperty, ASlowCommitDoesNotUseUpTheTurnOfAPartitionOnDisk) {
  Join(2);
  for (const std::size_t number : {0U, 0U, 1U}) queues_[number].Add("job");
  FetchOnce();
  request_.topics[0].partitions[0].acknowledgement_batches = {{.acknowledge_types = {1}}};
  queues_[1].host.delay_read = [this](Thunk end) { loop_.RunAfter(10ms, std::move(end)); };
  loop_.RunAfter(300ms, [this] { CommitAll(); });
  FetchOnce();
  EXPECT_EQ(queues_[1].delivered, 1);
}

}  // namespace kronika::broker::fetch_property_test
