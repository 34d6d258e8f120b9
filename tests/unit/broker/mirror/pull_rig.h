// PullRig: one broker's mirrors, between a scripted source and logs in memory.
#pragma once

#include <gtest/gtest.h>

#include <set>

#include <algorithm>
#include <deque>
#include <map>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/mirror/broker_mirrors.h"
#include "tests/support/cpp/log_lines.h"
#include "wal/record_builder.h"

namespace kronika::broker::pull_test {

inline Uuid IdOf(int number) {
  Uuid out;
  out.bytes[0] = static_cast<decltype(out.bytes)::value_type>(number);
  return out;
}

class CountingLog final : public Partition, private PartitionMirror {
 public:
  PartitionStatus Status() const override {
    return {.leads = leads,
            .leader_epoch = static_cast<std::int32_t>(position.term.value),
            .high_watermark = position.copied_end - uncommitted,
            .ended_mirror_period = position.ended ? 1U : 0U};
  }
  PartitionMirror* mirror() override { return leads ? this : nullptr; }

  bool leads = true;
  bool has_room = true;
  std::int64_t uncommitted = 0;
  MirrorPosition position{.term = Term{101}};
  std::vector<metadata::ProducerIdRange> forgotten;
  std::map<std::int64_t, Slice> batches;  // by last offset
  bool reads_hang = false;
  Loop* loop = nullptr;

 private:
  MirrorPosition Position(std::uint32_t) const override {
    MirrorPosition out = position;
    out.now_ms = loop->WallNowMs();
    return out;
  }
  std::vector<MirrorTransaction> Transactions(std::uint32_t) const override { return {}; }
  Result<std::size_t> Append(const MirrorAppend& append) override {
    EXPECT_EQ(append.from, position.copied_end);
    EXPECT_EQ(append.term.value, position.term.value);
    if (!has_room) return 0;
    position.behind_since_ms = append.behind_since_ms;
    if (append.source_log_start > position.copied_end) {
      position.lost_records += append.source_log_start - position.copied_end;
      position.copied_end = append.source_log_start;
    }
    for (const Slice& batch : append.batches) {
      const wal::BatchHeader header = wal::ParseBatchHeader(batch.bytes()).value();
      position.copied_end = header.next_offset();
      batches[header.last_offset()] = batch;
      position.source_epoch = header.leader_epoch;
      position.copied_at_ms = loop->WallNowMs();
    }
    return append.batches.size();
  }
  kronika::Status Stop(std::uint32_t, MirrorStop cause, std::string text) override {
    if (!has_room) return Fail(ErrorCode::kBusy, "no room");
    position.stop = cause;
    position.stop_text = std::move(text);
    return {};
  }
  void End(std::uint32_t, std::span<const metadata::ProducerIdRange> ranges) override {
    forgotten.assign(ranges.begin(), ranges.end());
    position.ended = true;
  }

  std::uint64_t LogBytes() const override { return 0; }
  std::vector<ActiveProducer> Producers() const override { return {}; }
  std::vector<BrokerId> LevelReplicas() const override { return {}; }
  void Append(AppendRequest, AppendDone) override {}
  void ConfirmTransaction(ProducerAndEpoch, const AskCoordinator&, AppendDone) override {}
  void AppendMarker(const TransactionMarker&, AppendDone) override {}
  void Read(ReadRequest request, ReadDone done) override {
    ReadResult out;
    if (const auto at = batches.lower_bound(request.offset); at != batches.end())
      out.records.push_back(at->second);
    if (!reads_hang) done(std::move(out));
  }
  void FindOffset(OffsetQuery, OffsetDone) override {}
  void DeleteRecords(std::int64_t, AppendDone) override {}
  void Restore(const RestoreRequest&, AppendDone) override {}
  WaitList& waiters() override { return waiters_; }

  WaitList waiters_;
};

// All partitions have the same batches, of one record and about 1 KB each.
class ScriptedSource final : public MirrorSource {
 public:
  explicit ScriptedSource(Loop& loop) : loop_(loop) {}

  void Write(int count, char letter = 'v') {
    for (const std::string value(930, letter); count > 0; --count, ++end) {
      batches[end] = wal::RecordBuilder({.base_offset = end, .leader_epoch = epoch})
                         .Add({0, std::nullopt, value, {}})
                         .Build();
    }
  }
  void Describe(const metadata::MirrorLink&, std::vector<std::string>,
                Callback<std::vector<Topic>> done) override {
    Topic out{.id = std::exchange(other_id_once, false) ? IdOf(9) : id};
    for (std::size_t i = 0; i < partitions; ++i)
      out.partitions.push_back(
          {.broker = static_cast<std::int32_t>(1 + i % brokers), .epoch = epoch});
    Respond(std::move(done), std::vector{out});
  }
  void Locate(const metadata::MirrorLink&, std::int32_t, std::vector<Query> queries,
              Callback<std::vector<Located>> done) override {
    std::vector<Located> out;
    for (const Query& query : queries) {
      located.insert(query.partition);
      out.push_back({ErrorOf(query), found_epoch.value_or(query.copied_epoch),
                     epoch_end.value_or(end), start, HighWatermarkOf(query)});
    }
    Respond(std::move(done), std::move(out));
  }
  void Fetch(const metadata::MirrorLink&, std::int32_t, std::vector<Query> queries,
             FetchLimits limits, Callback<std::vector<Fetched>> done) override {
    ++fetches;
    const Duration idle = loop_.Now() - std::exchange(fetched_at_, loop_.Now());
    if (idle_max && idle > *idle_max) located.clear();
    std::vector<Fetched> out;
    std::size_t bytes = 0;
    for (const std::size_t position : OrderOf(queries, limits.in_session)) {
      const Query& query = queries[position];
      out.push_back({position, ErrorOf(query), start, HighWatermarkOf(query)});
      KafkaError& error = out.back().error;
      if (!located.contains(query.partition)) error = KafkaError::kFetchSessionIdNotFound;
      if (error == KafkaError::kNone && (query.offset < start || query.offset > end))
        error = KafkaError::kOffsetOutOfRange;
      if (error != KafkaError::kNone || query.offset == withheld) continue;
      for (auto at = batches.lower_bound(query.offset); at != batches.end(); ++at) {
        if (!unlimited && bytes > 0 && bytes + at->second.size() > limits.bytes) break;
        bytes += at->second.size();
        out.back().batches.push_back(at->second);
      }
    }
    sent_bytes += bytes;
    Respond(std::move(done), std::move(out));
  }
  void Release(const Uuid&) override { released = true; }

  Uuid id = IdOf(2);
  std::size_t partitions = 1000;
  std::size_t brokers = 1;
  Duration round_trip = std::chrono::milliseconds(1);
  bool keeps_session = false;  // it serves first the partitions that the last fetch named too
  // A partition that is not written beyond that end.
  std::pair<std::int32_t, std::int64_t> quiet_partition{-1, 0};
  bool unlimited = false;  // it ignores the limits of a fetch
  bool other_id_once = false;
  bool reachable = true;
  std::int32_t epoch = 5;
  std::optional<std::int32_t> found_epoch;
  std::optional<std::int64_t> epoch_end;
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t unreplicated = 0;
  std::int64_t withheld = -1;  // a fetch at this offset gets no batch
  std::map<std::int64_t, Slice> batches;
  std::set<std::int32_t> located;  // over the current connection
  std::optional<Duration> idle_max;
  int fetches = 0;
  std::size_t new_partitions = 0;  // that fetches named, and their session did not have
  std::size_t sent_bytes = 0;
  bool released = false;

 private:
  std::vector<std::size_t> OrderOf(const std::vector<Query>& queries, bool in_session) {
    const auto known = in_session ? std::exchange(session_, {}) : std::set<std::int32_t>();
    std::vector<std::size_t> out;
    for (const bool is_known : {true, false}) {
      for (std::size_t i = 0; i < queries.size(); ++i) {
        if (known.contains(queries[i].partition) == is_known) out.push_back(i);
        if (keeps_session && in_session) session_.insert(queries[i].partition);
      }
      if (is_known) new_partitions += queries.size() - out.size();
    }
    return out;
  }
  std::int64_t HighWatermarkOf(const Query& query) const {
    return query.partition == quiet_partition.first ? quiet_partition.second : end - unreplicated;
  }
  KafkaError ErrorOf(const Query& query) const {
    if (query.topic_id != id) return KafkaError::kUnknownTopicId;
    return query.leader_epoch == epoch ? KafkaError::kNone : KafkaError::kFencedLeaderEpoch;
  }
  void Respond(auto done, auto response) {
    loop_.RunAfter(round_trip, [this, done = std::move(done), response]() mutable {
      if (!reachable) return done(Fail(ErrorCode::kIo, "connection refused"));
      done(std::move(response));
    });
  }

  Loop& loop_;
  Instant fetched_at_;
  std::set<std::int32_t> session_;
};

class PullRig : public ::testing::Test {
 protected:
  static constexpr std::size_t kMemoryBytes = 60'000;

  // One shard's part, and its view of the metadata and of `logs`.
  struct RigShard final : Partitions {
    RigShard(PullRig& owner, ShardId own_id, const Mailbox::Delay& delay)
        : rig(owner),
          id(own_id),
          ends(delay ? Mailbox::Connect(rig.loop, rig.loop, delay) : Mailbox::ConnectDirectly()) {}
    Partition* Find(const Uuid& topic_id, std::int32_t number) override {
      if (rig.map.Of(PartitionId{topic_id, number}) != id) return nullptr;
      ++rig.lookups;
      rig.logs[number].loop = &rig.loop;
      return &rig.logs[number];
    }

    PullRig& rig;
    const ShardId id;
    const Mailbox::Ends ends;
    metadata::ImagePtr image = rig.image;
    ShardMirrors mirrors{{rig.loop,
                          *this,
                          [this] { return image; },
                          BrokerId{1},
                          metadata::ConfigMap(),
                          id,
                          rig.map.size(),
                          {*ends.second, [this]() -> BrokerMirrors& { return rig.mirrors; }}}};
  };

  // Without a `delay` the shards are connected directly.
  explicit PullRig(std::size_t shard_count = 1, Duration delay = {})
      : map(shard_count, [this] { return image; }), delay_max(delay) {
    topic.name = "orders";
    topic.id = IdOf(2);
    topic.mirror = {.link = link.id, .source_topic = topic.id, .epoch_floor = Term{100}};
    mirrors.SetSource(&source);
  }

  // Makes `link` and `topic` part of the metadata.
  void Publish(std::size_t partitions = 1) {
    topic.partitions.resize(partitions);
    for (std::uint32_t number = 0; number < partitions; ++number) {
      auto partition = std::make_shared<metadata::Partition>();
      partition->group = GroupId{number + 1};
      if (placed_here) partition->members.voters = {{BrokerId{1}, Incarnation{1}}};
      topic.partitions[number] = std::move(partition);
    }
    const auto stored = std::make_shared<metadata::Topic>(topic);
    const auto next = std::make_shared<metadata::Image>(*image);
    next->next_producer_id = 7;
    next->topics.Set(topic.id, stored);
    next->mirrored_topics.Set(topic.id, link.id);
    next->mirror_links.Set(link.id, std::make_shared<metadata::MirrorLink>(link));
    image = next;
    metadata::Delta delta;
    delta.topics.push_back({nullptr, stored});
    for (RigShard& shard : shards) {
      shard.ends.first->Send([&shard, next, delta] {
        shard.image = next;
        shard.mirrors.OnImage(delta);
      });
    }
    mirrors.UpdateLinks();
  }
  void Wait(int seconds = 1) { scheduler.RunFor(std::chrono::seconds(seconds)); }
  void CopyTen() {
    source.Write(10);
    Publish();
    Wait();
    ASSERT_EQ(position.copied_end, 10);
  }
  MirrorLinkReport Gather() {
    std::optional<MirrorLinkReport> out;
    mirrors.Gather("old", [&](Result<MirrorReport> report) { out = report.value().links.at(0); });
    while (!out && scheduler.Step()) {
    }
    return out.value();
  }
  std::string Warning(MirrorWarning kind) const {
    const auto lines = DescribeMirrorWarnings(mirrors.Summaries(), kind);
    return lines.empty() ? "" : lines.front();
  }
  // The journal is always writing, and each write takes `write_seconds()`.
  LocalLoad SampleLoad() {
    const Duration passed = loop.Now() - std::exchange(load_sampled_at, loop.Now());
    const double seconds = std::chrono::duration<double>(passed).count();
    load.write_seconds += seconds;
    if (seconds > 0) load.write_seconds_squared += seconds * write_seconds(seconds);
    load.has_producers = has_producers;
    return load;
  }
  Sharded<ShardMirrors> MakeShards() {
    Mailbox::Delay delay;
    if (delay_max > Duration::zero())
      delay = [this] { return delay_max * static_cast<int>(1 + rng.Below(100)) / 100; };
    std::vector<Remote<ShardMirrors>> parts;
    for (ShardId id = 0; id < map.size(); ++id) {
      RigShard& shard = shards.emplace_back(*this, id, delay);
      parts.push_back(RemoteTo(*shard.ends.first, shard.mirrors));
    }
    return {map, std::move(parts)};
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  LogLines lines{LogLevel::kWarn};
  raft::Calls calls{loop, 1, [](auto&&...) { return false; }};
  ScriptedSource source{loop};
  std::map<std::int32_t, CountingLog> logs;
  MirrorPosition& position = logs[0].position;
  metadata::MirrorLink link{.name = "old", .id = IdOf(1)};
  metadata::Topic topic;
  metadata::ImagePtr image = std::make_shared<metadata::Image>();
  bool is_controller = true;
  bool placed_here = false;  // the metadata names this broker's replicas
  bool has_producers = false;
  // Gets the seconds since its last call.
  std::function<double(double)> write_seconds = [](double) { return 0.001; };
  LocalLoad load;
  Instant load_sampled_at = loop.Now();
  int lookups = 0;  // of partitions
  const ShardMap map;
  Duration delay_max;  // of the mailboxes
  std::deque<RigShard> shards;
  BrokerMirrors mirrors{{loop, lines, calls, MakeShards(), BrokerId{1}, [this] { return image; },
                         [this] { return is_controller; }, kMemoryBytes,
                         [this] { return SampleLoad(); }, metadata::ConfigMap()}};
};

}  // namespace kronika::broker::pull_test
