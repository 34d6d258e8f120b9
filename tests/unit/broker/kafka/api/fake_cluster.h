// FakeCluster: what the handlers need of a broker, in memory: an image, leaders, partitions, an
// admin forwarder.
//
// Partitions answer at once unless a test holds their completions back. One thread; the clock is
// simulated.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "base/scope.h"
#include "broker/controller/topic_creator.h"
#include "broker/coordinator/group/group_coordinator.h"
#include "broker/kafka/dispatcher.h"
#include "broker/kafka/rights/recent_rights.h"
#include "broker/model/audit_log.h"
#include "proto/kafka/frame.h"
#include "raft/calls.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/kafka/api/fake_shards.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "wal/record_builder.h"

namespace kronika::broker {

class ShardShares;
struct ShareParts;
struct TransactionParts;

// Batches are opaque bytes here; each counts as one offset.
class FakePartition final : public Partition {
 public:
  PartitionStatus Status() const override {
    PartitionStatus out = status;
    out.high_watermark = static_cast<std::int64_t>(batches.size());
    out.last_stable_offset = unstable_from.value_or(out.high_watermark);
    return out;
  }
  std::uint64_t LogBytes() const override {
    std::uint64_t out = 0;
    for (const Slice& batch : batches) out += batch.size();
    return out;
  }
  std::vector<ActiveProducer> Producers() const override { return producers; }
  std::vector<BrokerId> LevelReplicas() const override { return level; }
  void Append(AppendRequest request, AppendDone done) override {
    if (const auto ask = std::exchange(request.ask_coordinator, nullptr)) {
      const auto header = *wal::ParseBatchHeader(request.batch.bytes());
      auto confirmed = [this, request, done = std::move(done)](AppendResult result) mutable {
        if (result.error != KafkaError::kNone) return done(std::move(result));
        Append(std::move(request), std::move(done));
      };
      return ConfirmTransaction({header.producer_id, header.producer_epoch}, ask,
                                std::move(confirmed));
    }
    appended.push_back(request);
    if (hold_appends) {
      held.push_back(std::move(done));
      return;
    }
    if (append_error != KafkaError::kNone) return done({.error = append_error});
    const auto offset = static_cast<std::int64_t>(batches.size());
    Commit(request.batch);
    done({.base_offset = offset, .log_start_offset = 0});
  }
  // Asks every time.
  void ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                          AppendDone done) override {
    ask(producer, [done = std::move(done)](KafkaError error) mutable { done({.error = error}); });
  }
  void AppendMarker(const TransactionMarker& marker, AppendDone done) override {
    markers.push_back(marker);
    Append({.batch = wal::BuildTransactionMarker(
                {.producer_id = marker.producer_id, .producer_epoch = marker.producer_epoch}, 0,
                marker.commit, marker.coordinator_epoch)},
           std::move(done));
  }
  void Read(ReadRequest request, ReadDone done) override;
  void FindOffset(OffsetQuery query, OffsetDone done) override {
    queries.push_back(query);
    if (hold_queries) return held_queries.push_back(std::move(done));
    done(answer);
  }
  void DeleteRecords(std::int64_t before, AppendDone done) override {
    if (!status.leads) return done({.error = KafkaError::kNotLeaderOrFollower});
    status.log_start_offset = before;
    if (hold_appends) return held.push_back(std::move(done));
    done({.log_start_offset = before});
  }
  void Restore(const RestoreRequest& request, AppendDone done) override {
    done({.base_offset = request.log_end});
  }
  WaitList& waiters() override { return waiters_; }
  ShareLeader* shares() override { return share_leader; }

  // A batch becomes readable.
  void Commit(Slice batch) {
    const std::size_t bytes = batch.size();
    if (state) {
      if (auto header = wal::ParseBatchHeader(batch.bytes())) state->Apply(batch, *header);
    }
    batches.push_back(std::move(batch));
    if (unstable_from) return waiters_.NotifyUnstableAppended(bytes);
    waiters_.NotifyAppended(bytes);
  }

  PartitionStatus status{.leads = true, .readable = true, .leader_epoch = 5, .log_start_offset = 0};
  std::unique_ptr<PartitionState> state;  // of a partition of an internal topic
  ShareLeader* share_leader = nullptr;
  std::vector<Slice> batches;
  std::vector<ActiveProducer> producers;
  std::vector<BrokerId> level;
  std::vector<AppendRequest> appended;
  std::vector<TransactionMarker> markers;
  std::optional<std::int64_t> unstable_from;  // where an open transaction begins
  std::vector<AbortedFrom> aborted;
  std::vector<ReadRequest> reads;
  std::vector<OffsetQuery> queries;
  OffsetAnswer answer{.offset = 7, .timestamp_ms = -1, .leader_epoch = 5};
  KafkaError append_error = KafkaError::kNone;
  KafkaError read_error = KafkaError::kNone;
  bool hold_appends = false;
  std::deque<AppendDone> held;
  bool hold_queries = false;
  std::deque<OffsetDone> held_queries;
  bool hold_reads = false;
  std::deque<std::pair<ReadRequest, ReadDone>> held_reads;

 private:
  WaitList waiters_;
};

inline void FakePartition::Read(ReadRequest request, ReadDone done) {
  if (hold_reads && !request.may_wait)
    return done({.high_watermark = std::ssize(batches), .would_wait = true});
  reads.push_back(request);
  if (hold_reads) {
    held_reads.emplace_back(request, std::move(done));
    return;
  }
  const auto end = static_cast<std::int64_t>(batches.size());
  ReadResult out{.error = read_error,
                 .high_watermark = end,
                 .last_stable_offset = unstable_from.value_or(end),
                 .log_start_offset = status.log_start_offset};
  if (request.offset < status.log_start_offset || request.offset > end) {
    out.error = KafkaError::kOffsetOutOfRange;
  }
  const bool committed = request.isolation == Isolation::kReadCommitted;
  if (committed) out.aborted = aborted;
  const std::int64_t readable = committed ? out.last_stable_offset : end;
  std::size_t bytes = 0;
  for (auto i = request.offset; out.error == KafkaError::kNone && i < readable; ++i) {
    const Slice& batch = batches[static_cast<std::size_t>(i)];
    const bool whole = request.first_batch_whole && out.records.empty();
    if (bytes + batch.size() > request.bytes_max && !whole) break;
    bytes += batch.size();
    out.records.push_back(batch);
    out.has_more = i + 1 < readable;
  }
  done(std::move(out));
}

// A request as the controller got it.
template <class Op>
struct Forwarded : Op::Request {
  Instant deadline;
  metadata::Caller caller;
};

struct FakeClusterOptions {
  std::size_t group_memory_bytes = SIZE_MAX;
  std::size_t further_shards = 0;                // see fake_shards.h
  Loop* shard_loop = nullptr;                    // null: the cluster's own
  Partitions* partitions = nullptr;              // that the shards find; null: the cluster's own
  std::vector<Uuid>* blocking_topics = nullptr;  // gets those that MarkerCalls reports
};

class FakeCluster final : public MetadataView,
                          public LeadershipView,
                          public Partitions,
                          public AdminForwarder {
 public:
  FakeCluster() : FakeCluster(FakeClusterOptions()) {}
  explicit FakeCluster(const FakeClusterOptions& options);
  ~FakeCluster() override;

  // Three brokers, 1 to 3; this is broker 1.
  Uuid AddTopic(const std::string& name, std::int32_t partitions,
                std::vector<metadata::ConfigValue> configs = {});

  metadata::ImagePtr Image() const override { return image; }
  PartitionLeadership Find(const Uuid& topic, std::int32_t partition) const override {
    const auto found = led.find({topic, partition});
    return found == led.end() ? PartitionLeadership{} : found->second;
  }
  bool IsLive(BrokerId broker) const override { return !down.contains(broker); }
  BrokerId Controller() const override { return BrokerId{2}; }
  Partition* Find(const Uuid& topic, std::int32_t partition) override {
    const auto found = replicas.find({topic, partition});
    return found == replicas.end() ? nullptr : found->second.get();
  }
  void ElectPreferred(std::vector<PartitionId> partitions, Instant deadline,
                      std::move_only_function<void(std::vector<ElectionOutcome>)> done) override;
  void AllocateProducerId(std::move_only_function<void(ProducerIdentity)> done) override;

  void SetMetadataVersion(std::uint32_t version) {
    ApplyRecord(metadata::FormatVersionSet{.version = version});
  }
  void ApplyRecord(metadata::Record record);
  op::TopicResults DeleteTopics(const op::DeleteTopics::Request& request);

  FakePartition& At(const Uuid& topic, std::int32_t partition) {
    return *replicas.at({topic, partition});
  }

  bool HasWaitingFetch(const Uuid& topic, std::int32_t partition) {
    return !shards.wait_lists().Of({topic, partition}).empty();
  }

  // __consumer_offsets, coordinated here.
  Uuid AddOffsetsTopic(std::int32_t partitions);
  // The same for __transaction_state.
  Uuid AddTransactionTopic(std::int32_t partitions);

  // Sends one request through the dispatcher as a frame and waits for the answer.
  template <class Request>
  typename Request::Response Call(const Request& request, std::int16_t version);
  // Sends and does not wait; the outcome appears at the given position of `outcomes`.
  template <class Request>
  std::size_t Send(const Request& request, std::int16_t version);
  std::size_t SendFrame(Slice frame);
  // The answer at that position.
  template <class Request>
  typename Request::Response Answer(std::size_t position, std::int16_t version);

  using Key = std::pair<Uuid, std::int32_t>;

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  FakeGate deletion_gate{loop};
  Scope running{loop};
  // Before the replicas, which answer what still waits when they are destroyed.
  std::vector<std::optional<net::Outcome>> outcomes;
  metadata::ImagePtr image;
  std::map<Key, PartitionLeadership> led;
  std::map<Key, std::unique_ptr<FakePartition>> replicas;
  FakeShards shards;
  std::set<BrokerId> down;
  std::vector<Forwarded<op::CreateTopics>> created, enlarged;
  std::vector<metadata::DeleteRequest> deleted;
  // What is asked for, and what becomes of it; without an entry it is elected.
  std::vector<PartitionId> elected;
  Instant election_deadline;
  std::map<PartitionId, KafkaError> election_errors;
  std::optional<metadata::Refusal> create_refusal;
  std::vector<DataDirReport> data_dirs{{.path = "/data", .total_bytes = 1000, .usable_bytes = 400}};
  std::vector<raft::CatchUp> catch_ups;
  std::int64_t next_producer_id = 1000;
  std::vector<Forwarded<op::RaiseVersion>> raised;
  Status raise_result;
  std::vector<Forwarded<op::MovePartitions>> moved;
  Result<Quorum> quorum = Quorum{};
  std::optional<metadata::Refusal> move_refusal;  // of the last partition of each call

  LogLines audit_lines{LogLevel::kInfo};
  AuditLog audit{&loop, &audit_lines};
  RecentRights recent_rights;
  TopicCreator creator;
  std::unique_ptr<GroupCoordinator> groups;
  // What is sent to other brokers; tests answer through `peers`.
  std::vector<raft::Call> peer_calls;
  raft::Calls peers{loop, 1, [this](BrokerId, auto call, auto) {
                      if (call) peer_calls.push_back(*call);
                      return true;
                    }};
  std::unique_ptr<TransactionParts> transaction_parts;
  Services services;
  std::vector<std::unique_ptr<ShardShares>> shard_shares;  // by shard
  std::unique_ptr<ShareParts> share_parts;
  std::unique_ptr<Dispatcher> dispatcher;
  net::Peer peer{.id = 1, .address = "127.0.0.1:5", .host = "127.0.0.1", .listener = "PLAINTEXT"};
  std::string client_id = "tests";

 private:
  void MakeShareParts();
  Uuid AddCoordinated(std::string_view name, std::int32_t partitions);
  LocalView Local() const override { return {image, leader_states_}; }
  void Forward(ControllerCall call, Done<std::pair<Index, Slice>> done) override;
  void WaitUntil(std::move_only_function<bool(const LocalView&)>, Instant, Thunk done) override {
    done();
  }
  // These stand in for the controller.
  Result<std::string> Decide(const ControllerCall& call);
  op::TopicResults CreateTopics(const op::CreateTopics::Request& request);
  op::Refusals AlterConfigs(const op::AlterConfigs::Request& request);

  raft::LeaderStates leader_states_;
  std::uint64_t last_index_ = 0;
  std::uint32_t last_group_ = 0;
  std::uint8_t last_topic_ = 0;
};

template <class Request>
std::size_t FakeCluster::Send(const Request& request, std::int16_t version) {
  return SendFrame(Flatten(kafka::EncodeRequest(
      request, {.version = version, .correlation_id = 77, .client_id = client_id})));
}

template <class Request>
typename Request::Response FakeCluster::Answer(std::size_t position, std::int16_t version) {
  const auto& outcome = outcomes.at(position);
  KRONIKA_CHECK(outcome.has_value(), "no answer yet");
  KRONIKA_CHECK(outcome->kind == net::Outcome::Kind::kReply, "not a reply");
  auto frame =
      kafka::SplitResponse(Flatten(outcome->bytes), kafka::GetApi(Request::kApiKey), version);
  KRONIKA_CHECK(frame.has_value() && frame->header.correlation_id == 77);
  auto response = Request::Response::Decode(frame->body, version);
  KRONIKA_CHECK(response.has_value());
  return std::move(*response);
}

template <class Request>
typename Request::Response FakeCluster::Call(const Request& request, std::int16_t version) {
  const std::size_t position = Send(request, version);
  scheduler.RunUntilTrue([&] { return outcomes[position].has_value(); }, std::chrono::minutes(1));
  return Answer<Request>(position, version);
}

}  // namespace kronika::broker
