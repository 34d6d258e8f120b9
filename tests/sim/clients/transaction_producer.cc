// Makes the requests of a transaction; see transaction_producer.h.
#include "tests/sim/clients/transaction_producer.h"

#include <fmt/format.h>

#include "proto/kafka/add_offsets_to_txn.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/txn_offset_commit.h"
#include "wal/record_builder.h"

namespace kronika::sim {
namespace {

constexpr std::size_t kOldRequestsKept = 12;
// Keys go out of use, so that no later record hides what compaction lost.
constexpr std::size_t kTransactionsPerKey = 8;

Target LeaderOf(const TransactionalLog& log) {
  return {Target::kLeader, log.topic, log.partition};
}

}  // namespace

TransactionalProducer::TransactionalProducer(ClientWorld& world, TransactionOracle& oracle,
                                             TransactionalPlan plan)
    : world_(world),
      oracle_(oracle),
      plan_(std::move(plan)),
      coordinator_{Target::kTransaction, plan_.id},
      caller_(world, plan_.name),
      repeater_(world, plan_.name + "-late") {}

template <class Request>
Request TransactionalProducer::Stamped() const {
  Request request;
  request.transactional_id = plan_.id;
  request.producer_id = producer_.id;
  request.producer_epoch = producer_.epoch;
  return request;
}

template <class Request>
void TransactionalProducer::Send(Call<Request> call, SimCaller::Answered<Request> done) {
  old_requests_.push_back(
      {producer_, [this, call] { repeater_.Send(call, [](Outcome, const auto&) {}); }});
  if (old_requests_.size() > kOldRequestsKept) old_requests_.pop_front();
  call.attempts = attempts_;
  ++under_way_;
  caller_.Send(std::move(call), [this, done](Outcome outcome, const auto& answer) {
    --under_way_;
    if (outcome.in_doubt || !outcome.ok()) in_doubt_ = true;
    done(outcome, answer);
  });
}

void TransactionalProducer::RepeatOldRequest() {
  if (old_requests_.empty() || !ready_) return;
  const OldRequest& old = old_requests_[world_.rng.Below(old_requests_.size())];
  if (old.producer == producer_) return;
  world_.Count("late requests");
  old.repeat();
}

void TransactionalProducer::TakeEpoch(broker::ProducerAndEpoch producer) {
  producer_ = producer;
  sequences_.clear();
}

void TransactionalProducer::Init(const Then& then) {
  auto request = Stamped<kafka::InitProducerIdRequest>();
  request.transaction_timeout_ms = plan_.timeout_ms;
  caller_.Send<kafka::InitProducerIdRequest>(
      {coordinator_, request, world_.Version(producer_.id < 0 ? 0 : 3, 5), attempts_},
      [this, then](Outcome outcome, const auto& answer) {
        ready_ = outcome.ok();
        producer_ = {};
        if (!ready_) return then(false);
        TakeEpoch({answer.producer_id, answer.producer_epoch});
        oracle_.Granted(producer_, plan_.name);
        then(true);
      });
}

void TransactionalProducer::Begin() {
  transaction_ = &oracle_.Begin(plan_.name, producer_);
  added_.clear();
  in_doubt_ = false;
}

void TransactionalProducer::Add(const TransactionalLog& log, const Then& then) {
  if (plan_.second_version || added_.contains(LeaderOf(log))) return then(true);
  auto request = Stamped<kafka::AddPartitionsToTxnRequest>();
  request.topics.push_back({.name = log.topic, .partitions = {log.partition}});
  Send<kafka::AddPartitionsToTxnRequest>(
      {coordinator_, request, world_.Version(0, 3)},
      [this, &log, then, transaction = transaction_](Outcome outcome, const auto&) {
        const bool added = outcome.ok() && transaction == transaction_;
        if (added) added_.insert(LeaderOf(log));
        then(added);
      });
}

void TransactionalProducer::Write(TransactionalLog& log, const Then& then) {
  Add(log, [this, &log, then](bool added) { added ? Produce(log, then) : then(false); });
}

void TransactionalProducer::Produce(TransactionalLog& log, const Then& then) {
  std::int32_t& sequence = sequences_[LeaderOf(log)];
  wal::RecordBuilder builder({.producer_id = producer_.id,
                              .producer_epoch = producer_.epoch,
                              .base_sequence = sequence,
                              .transactional = true});
  std::vector<TransactionalWrite> writes(1 + world_.rng.Below(3));
  for (auto& write : writes) {
    write.transaction = transaction_;
    write.key = std::to_string(transaction_->number / kTransactionsPerKey + world_.rng.Below(3));
    write.value = fmt::format("{}.{}.{}", transaction_->number, sequence++,
                              std::string(world_.rng.Below(300), 'v'));
    if (log.kind == TransactionalLog::kCompacted && world_.rng.Chance(0.1)) write.value.reset();
    builder.Add({.timestamp = world_.loop.WallNowMs(), .key = write.key, .value = write.value});
  }
  kafka::ProduceRequest request;
  request.transactional_id = plan_.id;
  request.acks = -1;
  request.timeout_ms = 1000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = log.topic;
  topic.partition_data.push_back({.index = log.partition, .records = builder.Build()});
  Send<kafka::ProduceRequest>(
      {LeaderOf(log), request, plan_.second_version ? std::int16_t{12} : world_.Version(3, 11)},
      [this, &log, writes, then](Outcome outcome, const auto& answer) {
        if (!outcome.ok()) return then(false);
        std::int64_t offset = answer.responses[0].partition_responses[0].base_offset;
        for (const auto& write : writes) oracle_.Acknowledged(log, offset++, write);
        then(true);
      });
}

void TransactionalProducer::SendOffset(OffsetHistory& history, const Then& then) {
  if (plan_.second_version) return CommitOffset(history, then);
  auto request = Stamped<kafka::AddOffsetsToTxnRequest>();
  request.group_id = history.group;
  Send<kafka::AddOffsetsToTxnRequest>(
      {coordinator_, request, world_.Version(0, 4)},
      [this, &history, then, transaction = transaction_](Outcome outcome, const auto&) {
        outcome.ok() && transaction == transaction_ ? CommitOffset(history, then) : then(false);
      });
}

void TransactionalProducer::CommitOffset(OffsetHistory& history, const Then& then) {
  auto request = Stamped<kafka::TxnOffsetCommitRequest>();
  request.group_id = history.group;
  request.topics.push_back(
      {.name = kMainTopic, .partitions = {{.committed_offset = std::ssize(history.commits)}}});
  history.commits.push_back({.transaction = transaction_});
  const std::int16_t version = plan_.second_version ? std::int16_t{5} : world_.Version(0, 4);
  Send<kafka::TxnOffsetCommitRequest>({{Target::kGroup, history.group}, request, version},
                                      [this, then](Outcome outcome, const auto&) {
                                        if (outcome.ok()) world_.Count("offsets in transactions");
                                        then(outcome.ok());
                                      });
}

void TransactionalProducer::End(bool commit, const Then& then) {
  Transaction* transaction = std::exchange(transaction_, nullptr);
  if (commit) oracle_.CommitAsked(*transaction);
  if (under_way_ > 0) in_doubt_ = true;
  auto request = Stamped<kafka::EndTxnRequest>();
  request.committed = commit;
  Send<kafka::EndTxnRequest>(
      {coordinator_, request, plan_.second_version ? std::int16_t{5} : world_.Version(0, 4)},
      [this, transaction, commit, then](Outcome outcome, const auto& answer) {
        ready_ = outcome.ok() && (plan_.second_version || !in_doubt_);
        if (!outcome.ok()) {
          if (!outcome.in_doubt) oracle_.Aborted(*transaction, "its EndTxn was refused");
          return then(false);
        }
        if (commit) oracle_.Committed(*transaction, "its commit was acknowledged");
        if (plan_.second_version) TakeEpoch({answer.producer_id, answer.producer_epoch});
        world_.Count(fmt::format("{}, {} version", commit ? "commits" : "aborts",
                                 plan_.second_version ? "second" : "first"));
        then(true);
      });
}

}  // namespace kronika::sim
