// Fetches records and offsets; see transaction_readers.h.
#include "tests/sim/clients/transaction_readers.h"

#include <fmt/format.h>

#include "proto/kafka/offset_fetch.h"
#include "tests/sim/clients/transaction_producer.h"

namespace kronika::sim {

using kafka::KafkaError;

CommittedReader::CommittedReader(ClientWorld& world, TransactionOracle& oracle,
                                 const TransactionalLog& log)
    : world_(world),
      oracle_(oracle),
      log_(log),
      caller_(world, fmt::format("reader-{}-{}", log.topic, log.partition)) {}

void CommittedReader::Fetch() {
  if (broker_ == kNoBroker || world_.rng.Chance(0.1)) broker_ = world_.AnyBroker();
  // The bucket gives one extent a fetch: a reader that kept seeking would never reach the end.
  if (!finishing_ && (at_end_ || !world_.tiers) && world_.rng.Chance(0.1))
    next_ = std::max<std::int64_t>(0, next_ - static_cast<std::int64_t>(world_.rng.Below(150)));
  kafka::FetchRequest request;
  request.isolation_level = 1;
  request.max_wait_ms = static_cast<std::int32_t>(world_.rng.Below(1000));
  request.min_bytes = 1;
  request.max_bytes = static_cast<std::int32_t>(1 + world_.rng.Below(20'000));
  request.topics.push_back({.topic = log_.topic,
                            .partitions = {{.partition = log_.partition,
                                            .fetch_offset = next_,
                                            .partition_max_bytes = request.max_bytes}}});
  caller_.Send<kafka::FetchRequest>(
      {{.kind = Target::kBroker, .number = broker_.value}, request, world_.Version(11, 12)},
      [this](Outcome outcome, const kafka::FetchResponse& answer) {
        if (outcome.ok()) {
          Take(answer.responses[0].partitions[0]);
        } else {
          broker_ = kNoBroker;
          if (log_.kind == TransactionalLog::kRecreated) next_ = 0;
        }
        if (outcome.error == KafkaError::kOffsetOutOfRange && world_.tiers)
          CheckOutOfRange(answer.responses[0].partitions[0].log_start_offset);
        if (outcome.error == KafkaError::kOffsetOutOfRange &&
            log_.kind == TransactionalLog::kExpiring)
          next_ = std::max(next_, answer.responses[0].partitions[0].log_start_offset);
        world_.After(1, outcome.ok() ? 20 : 200, [this] { Fetch(); });
      });
}

void CommittedReader::Take(const kafka::FetchResponsePartition& answer) {
  CommittedRead read{.broker = broker_.value,
                     .from = next_,
                     .last_stable_offset = answer.last_stable_offset,
                     .high_watermark = answer.high_watermark,
                     .batches = answer.records.value_or(Slices{})};
  if (answer.aborted_transactions) {
    for (const auto& aborted : *answer.aborted_transactions)
      read.aborted.push_back({aborted.producer_id, aborted.first_offset});
  }
  if (!read.aborted.empty()) world_.Count("reads over aborted transactions");
  next_ = oracle_.Shown(log_, std::move(read));
  at_end_ = next_ >= answer.last_stable_offset;
}

void CommittedReader::CheckOutOfRange(std::int64_t log_start) {
  if (log_.kind == TransactionalLog::kRecreated) return;
  if (log_.kind == TransactionalLog::kExpiring && next_ < log_start) return;
  world_.Violation(
      fmt::format("{}-{}: {} is out of range, inside the log", log_.topic, log_.partition, next_));
}

OffsetReader::OffsetReader(ClientWorld& world, TransactionOracle& oracle, OffsetHistory& history)
    : world_(world), oracle_(oracle), history_(history), caller_(world, history.group) {}

void OffsetReader::Fetch() {
  kafka::OffsetFetchRequest request;
  request.require_stable = finishing_ || world_.rng.Chance(0.5);
  auto& group = request.groups.emplace_back();
  group.group_id = history_.group;
  group.topics->push_back({.name = kMainTopic, .partition_indexes = {0}});
  caller_.Send<kafka::OffsetFetchRequest>(
      {{Target::kGroup, history_.group}, request, world_.Version(8, 9)},
      [this, last = finishing_, floor = history_.Floor(request.require_stable)](
          Outcome outcome, const kafka::OffsetFetchResponse& answer) {
        settled_ = last && outcome.ok();
        if (outcome.error == KafkaError::kUnstableOffsetCommit) world_.Count("unstable offsets");
        if (outcome.ok()) {
          const auto& partition = answer.groups[0].topics[0].partitions[0];
          oracle_.Fetched(history_, floor, partition.committed_offset);
        }
        world_.After(10, 500, [this] { Fetch(); });
      });
}

std::string OffsetReader::Describe() const {
  if (settled_) return "";
  return fmt::format("\n  group {} has no stable offset; last failure: {}", history_.group,
                     caller_.last_failure());
}

}  // namespace kronika::sim
