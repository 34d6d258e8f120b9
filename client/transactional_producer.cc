// TransactionalProducer; see transactional_producer.h.
#include "client/transactional_producer.h"

#include <utility>

#include "proto/kafka/add_offsets_to_txn.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/txn_offset_commit.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;
using kafka::VersionRange;

// A request's version tells the broker which version of the protocol is spoken.
constexpr VersionRange kFirstProduce{3, 11};
constexpr VersionRange kSecondProduce{12, 12};
constexpr VersionRange kFirstOthers{0, 4};
constexpr VersionRange kSecondOthers{5, 5};

constexpr auto kTopError = [](const auto& answer) { return answer.error_code; };

bool IsFinal(const Error& error) {
  return error.code == ErrorCode::kInvalidArgument || error.code == ErrorCode::kUnsupported ||
         error.code == ErrorCode::kDenied;
}

}  // namespace

TransactionalProducer::TransactionalProducer(Cluster& cluster, TransactionalOptions options)
    : cluster_(cluster),
      options_(std::move(options)),
      coordinator_(cluster, options_.id, CoordinatorOf::kTransactionalId) {}

Status TransactionalProducer::Repeat(const std::function<Status()>& attempt) {
  const Moment deadline = Now() + options_.timeout;
  for (;;) {
    Status status = attempt();
    if (status || IsFinal(status.error()) || Now() >= deadline) return status;
    cluster_.PauseAfter(status.error());
  }
}

template <class Request, class ErrorOf>
Result<typename Request::Response> TransactionalProducer::Call(Coordinator& coordinator,
                                                               Request request, ErrorOf error_of) {
  request.transactional_id = options_.id;
  request.producer_id = identity_.id;
  request.producer_epoch = identity_.epoch;
  Result<typename Request::Response> answer;
  const auto attempt = [&]() -> Status {
    answer = coordinator.CallOnce(request, cluster_.RequestDeadline(),
                                  options_.second_version ? kSecondOthers : kFirstOthers);
    if (answer && error_of(*answer) == KafkaError::kNone) return {};
    coordinator.Forget(!answer);
    if (answer) return std::unexpected(FromKafka(error_of(*answer), coordinator.Describe()));
    answer_lost_ = true;
    return std::unexpected(answer.error());
  };
  KRONIKA_TRY(Repeat(attempt));
  return answer;
}

Status TransactionalProducer::Begin() {
  if (std::exchange(ended_well_, false) && (options_.second_version || !answer_lost_)) return {};
  KRONIKA_ASSIGN(identity_,
                 TakeTransactionalId(coordinator_, options_.timeout, cluster_.RequestDeadline()));
  answer_lost_ = false;
  sent_.clear();
  return {};
}

Status TransactionalProducer::AddPartitions(const Records& records) {
  kafka::AddPartitionsToTxnRequest request;
  for (const auto& [where, batch] : records) {
    if (request.topics.empty() || request.topics.back().name != where.topic)
      request.topics.emplace_back().name = where.topic;
    request.topics.back().partitions.push_back(where.partition);
  }
  const auto error_of = [](const auto& answer) {
    for (const auto& topic : answer.results_by_topic) {
      for (const auto& each : topic.results_by_partition) {
        const KafkaError error = each.partition_error_code;
        if (error != KafkaError::kNone && error != KafkaError::kOperationNotAttempted) return error;
      }
    }
    return KafkaError::kNone;
  };
  KRONIKA_TRY(Call(coordinator_, std::move(request), error_of));
  return {};
}

std::int32_t TransactionalProducer::LeaderOf(const TopicPartition& where) {
  const auto [topic, is_new] = topics_.try_emplace(where.topic);
  if (is_new) topic->second = cluster_.DescribeTopic(where.topic).value_or(TopicInfo{});
  const PartitionInfo* partition = topic->second.Find(where.partition);
  return partition == nullptr ? -1 : partition->leader;
}

Status TransactionalProducer::SendMissing(const Batches& batches, BaseOffsets& stored) {
  std::map<std::int32_t, kafka::ProduceRequest> by_leader;
  for (const auto& [where, batch] : batches) {
    if (stored.contains(where)) continue;
    const std::int32_t leader = LeaderOf(where);
    if (leader < 0) return Fail(ErrorCode::kUnavailable, "no leader is known", where.Describe());
    auto& topics = by_leader[leader].topic_data;
    if (topics.empty() || topics.back().name != where.topic)
      topics.emplace_back().name = where.topic;
    topics.back().partition_data.push_back({.index = where.partition, .records = batch});
  }
  for (auto& [leader, request] : by_leader) {
    request.transactional_id = options_.id;
    request.acks = -1;
    request.timeout_ms = static_cast<std::int32_t>(cluster_.options().request_timeout.count());
    const auto answer =
        cluster_.CallAt(leader, request, options_.second_version ? kSecondProduce : kFirstProduce);
    if (!answer) {
      answer_lost_ = true;
      return std::unexpected(answer.error());
    }
    for (const auto& topic : answer->responses) {
      for (const auto& each : topic.partition_responses) {
        const TopicPartition where{std::string(topic.name), each.index};
        KRONIKA_TRY(CheckPart(each, where.Describe()));
        if (batches.contains(where)) stored[where] = each.base_offset;
      }
    }
  }
  if (stored.size() == batches.size()) return {};
  return Fail(ErrorCode::kCorruption, "a partition is missing from the broker's response");
}

Result<TransactionalProducer::BaseOffsets> TransactionalProducer::Send(const Records& records) {
  if (!options_.second_version) KRONIKA_TRY(AddPartitions(records));
  Batches batches;
  for (const auto& [where, batch] : records) {
    wal::RecordBuilder builder(
        {.producer_id = identity_.id,
         .producer_epoch = identity_.epoch,
         .base_sequence = static_cast<std::int32_t>(sent_[where] & INT32_MAX),
         .transactional = true});
    for (const auto& record : batch) builder.Add(record);
    batches[where] = builder.Build();
    sent_[where] += static_cast<std::uint32_t>(batch.size());
  }
  BaseOffsets stored;
  const auto attempt = [&] {
    Status sent = SendMissing(batches, stored);
    if (!sent) topics_.clear();
    return sent;
  };
  KRONIKA_TRY(Repeat(attempt));
  return stored;
}

Status TransactionalProducer::SendOffset(Coordinator& group, const TopicPartition& where,
                                         std::int64_t offset) {
  if (!options_.second_version) {
    kafka::AddOffsetsToTxnRequest add;
    add.group_id = group.group();
    KRONIKA_TRY(Call(coordinator_, std::move(add), kTopError));
  }
  kafka::TxnOffsetCommitRequest request;
  request.group_id = group.group();
  request.topics.emplace_back().name = where.topic;
  request.topics.back().partitions.push_back(
      {.partition_index = where.partition, .committed_offset = offset});
  const auto error_of = [](const auto& answer) {
    if (answer.topics.empty() || answer.topics.front().partitions.empty())
      return KafkaError::kUnknownServerError;
    return answer.topics.front().partitions.front().error_code;
  };
  KRONIKA_TRY(Call(group, std::move(request), error_of));
  return {};
}

Status TransactionalProducer::End(bool commit) {
  kafka::EndTxnRequest request;
  request.committed = commit;
  KRONIKA_ASSIGN(const auto answer, Call(coordinator_, std::move(request), kTopError));
  if (options_.second_version) {
    identity_ = {.id = answer.producer_id, .epoch = answer.producer_epoch};
    sent_.clear();
  }
  ended_well_ = true;
  return {};
}

}  // namespace kronika::client
