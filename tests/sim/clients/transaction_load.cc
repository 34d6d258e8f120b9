// Sets the clients to work, and plays the operator; see transaction_load.h.
#include "tests/sim/clients/transaction_load.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/produce.h"
#include "wal/record_builder.h"

namespace kronika::sim {
namespace {

constexpr std::int32_t kRequestMs = 1000;
constexpr std::int64_t kFirstCrowdId = std::int64_t{1} << 50;  // beyond those that brokers give

}  // namespace

TransactionLoad::TransactionLoad(ClientWorld& world)
    : world_(world),
      oracle_([&world](const std::string& what) { world.Violation(what); }),
      admin_(world, "operator") {
  for (std::int32_t partition = 0; partition < kMainPartitions; ++partition)
    logs_.push_back({.topic = kMainTopic, .partition = partition});
  if (world.rng.Chance(0.5)) logs_.push_back({.topic = "tr", .kind = TransactionalLog::kExpiring});
  if (world.rng.Chance(0.5)) logs_.push_back({.topic = "td", .kind = TransactionalLog::kRecreated});
  // The final check goes in this order: the other logs tell which records may replace others.
  logs_.push_back({.topic = "tk", .kind = TransactionalLog::kCompacted});
}

std::vector<std::string> TransactionLoad::RequiredCounts() {
  return {"commits, first version",
          "commits, second version",
          "aborts, first version",
          "aborts, second version",
          "offsets in transactions",
          "unstable offsets",
          "late requests",
          "transactions abandoned",
          "EndTxnRequest PRODUCER_FENCED",
          "reads over aborted transactions",
          "records compacted away",
          "segments expired",
          "installs",
          "broker replaced",
          "topics deleted under transactions",
          "partitions released",
          "heartbeats repeated",
          "commits with an older epoch",
          "assignments in mixed groups",
          "assignments by a classic leader"};
}

void TransactionLoad::Start() {
  for (const auto& log : logs_) {
    Follow(log);
    if (log.partition > 0) continue;
    ++topics_changing_;
    Create(log);
  }
  StartWriters();
  if (!world_.queues && !world_.tiers) StartConsumers();
}

void TransactionLoad::StartWriters() {
  std::vector<TransactionalLog*> logs{&logs_.back()};  // the compacted one has a double share
  for (auto& log : logs_) logs.push_back(&log);
  const auto add = [&](const std::string& id, bool second_version, int writers) {
    OffsetHistory& offsets = NewOffsets(id);
    for (int i = 1; i <= writers; ++i) {
      WriterPlan plan{.producer = {fmt::format("writer-{}{}", id, i), id, second_version},
                      .shares_id = writers > 1,
                      .logs = logs,
                      .offsets = &offsets};
      writers_.emplace_back(world_, oracle_, std::move(plan)).Start();
    }
  };
  add("a", false, 1);
  add("b", true, 1);
  add("z", world_.rng.Chance(0.5), 2);
}

void TransactionLoad::StartConsumers() {
  groups_.push_back({.name = "modern"});
  groups_.push_back({.name = "mixed", .classic_share = 0.6});
  for (auto& group : groups_) {
    for (int number = 1; number <= kMainPartitions; ++number)
      consumers_.emplace_back(world_, group, number).Start();
  }
}

void TransactionLoad::Create(const TransactionalLog& log) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kRequestMs;
  auto& topic = request.topics.emplace_back();
  topic.name = log.topic;
  topic.num_partitions = log.topic == kMainTopic ? kMainPartitions : 1;
  topic.replication_factor = 3;
  if (log.kind == TransactionalLog::kExpiring)
    topic.configs = {{"segment.ms", "300"}, {"retention.ms", "1500"}};
  if (log.kind == TransactionalLog::kCompacted) {
    topic.configs = {{"cleanup.policy", "compact"},
                     {"segment.ms", "250"},
                     {"min.cleanable.dirty.ratio", "0.01"},
                     {"delete.retention.ms", world_.rng.Chance(0.5) ? "0" : "1500"}};
  }
  admin_.Send<kafka::CreateTopicsRequest>(
      {{}, request, 7}, [this, &log](Outcome outcome, const auto&) {
        if (!outcome.ok() && outcome.error != kafka::KafkaError::kTopicAlreadyExists)
          return world_.After(50, 200, [this, &log] { Create(log); });
        --topics_changing_;
        if (log.kind == TransactionalLog::kRecreated)
          world_.After(500, 5000, [this, &log] { Delete(log); });
      });
}

void TransactionLoad::Delete(const TransactionalLog& log) {
  if (finishing_) return;
  ++topics_changing_;
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kRequestMs;
  request.topics.push_back({.name = log.topic});
  admin_.Send<kafka::DeleteTopicsRequest>({{}, request, 6},
                                          [this, &log](Outcome outcome, const auto&) {
                                            if (outcome.ok())
                                              world_.Count("topics deleted under transactions");
                                            world_.After(0, 300, [this, &log] { Create(log); });
                                          });
}

TransactionalProducer& TransactionLoad::NewProducer(bool second_version) {
  const auto id = fmt::format("scheduled-{}", scheduled_.size());
  return scheduled_.emplace_back(world_, oracle_, TransactionalPlan{id, id, second_version, 6000});
}

OffsetHistory& TransactionLoad::NewOffsets(const std::string& name) {
  offsets_.push_back({.group = "offsets-" + name});
  offset_readers_.emplace_back(world_, oracle_, offsets_.back()).Start();
  return offsets_.back();
}

TransactionalLog& TransactionLoad::NewLog(BrokerId broker) {
  logs_.push_back({.topic = fmt::format("tn{}", logs_.size())});
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kRequestMs;
  request.topics.push_back({.name = logs_.back().topic,
                            .num_partitions = -1,
                            .replication_factor = -1,
                            .assignments = {{0, {broker.value}}},
                            .configs = {{"min.insync.replicas", "1"}}});
  admin_.Send<kafka::CreateTopicsRequest>(
      {{.kind = Target::kBroker, .number = broker.value}, request, 7}, [](Outcome, const auto&) {});
  return logs_.back();
}

void TransactionLoad::Follow(const TransactionalLog& log) {
  readers_.emplace_back(world_, oracle_, log).Start();
}

void TransactionLoad::SendCrowd(const TransactionalLog& log, int producers) {
  for (int i = 0; i < producers; ++i) {
    wal::RecordBuilder builder(
        {.producer_id = kFirstCrowdId + i, .producer_epoch = 0, .base_sequence = 0});
    builder.Add({.timestamp = world_.loop.WallNowMs(), .value = "crowd"});
    kafka::ProduceRequest request;
    request.transactional_id = std::nullopt;
    request.acks = -1;
    request.timeout_ms = kRequestMs;
    request.topic_data.push_back(
        {.name = log.topic, .partition_data = {{log.partition, builder.Build()}}});
    admin_.Send<kafka::ProduceRequest>({{Target::kLeader, log.topic, log.partition}, request, 11},
                                       [](Outcome, const auto&) {});
  }
}

void TransactionLoad::Finish() {
  finishing_ = true;
  for (auto& writer : writers_) writer.Finish();
  for (auto& reader : readers_) reader.Finish();
  for (auto& reader : offset_readers_) reader.Finish();
  for (auto& consumer : consumers_) consumer.Finish();
  AwaitCoordinator(world_.first_id);
}

// Asks one broker after the other, until it lists no transaction that has yet to end.
void TransactionLoad::AwaitCoordinator(std::int32_t broker) {
  coordinators_rest_ = broker >= world_.first_id + world_.brokers;
  if (coordinators_rest_) return;
  const auto again = [this, broker] { AwaitCoordinator(broker); };
  if (!std::ranges::all_of(writers_, &TransactionWriter::settled))
    return world_.After(100, 100, again);
  kafka::ListTransactionsRequest request;
  request.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"};
  admin_.Send<kafka::ListTransactionsRequest>(
      {{.kind = Target::kBroker, .number = broker}, request, world_.Version(0, 2)},
      [this, broker, again](Outcome outcome, const kafka::ListTransactionsResponse& answer) {
        open_transaction_.clear();
        if (outcome.ok() && answer.transaction_states.empty()) return AwaitCoordinator(broker + 1);
        for (const auto& open : answer.transaction_states) {
          open_transaction_ = fmt::format("\n  the transaction of {} hangs on broker {}: {}",
                                          open.transactional_id, broker, open.transaction_state);
        }
        world_.After(100, 100, again);
      });
}

bool TransactionLoad::settled() const {
  return coordinators_rest_ && topics_changing_ == 0 &&
         std::ranges::all_of(offset_readers_, &OffsetReader::settled) &&
         std::ranges::all_of(consumers_, &SimConsumer::settled);
}

std::string TransactionLoad::Describe() const {
  std::string out = open_transaction_ + "\n  the operator's last failure: " + admin_.last_failure();
  for (const auto& writer : writers_) out += writer.Describe();
  for (const auto& reader : offset_readers_) out += reader.Describe();
  for (const auto& consumer : consumers_) out += consumer.Describe();
  return out;
}

}  // namespace kronika::sim
