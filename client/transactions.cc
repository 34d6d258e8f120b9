// Requests about transactions; see transactions.h.
#include "client/transactions.h"

#include <algorithm>

#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/features.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_transactions.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

constexpr std::size_t kDescribedAtOnce = 1000;

TransactionInfo InfoOf(const kafka::DescribeTransactionsResponse::Transaction& from,
                       std::int32_t coordinator) {
  TransactionInfo info{.id = from.transactional_id,
                       .state = from.transaction_state,
                       .producer = {.id = from.producer_id, .epoch = from.producer_epoch},
                       .timeout = Milliseconds(from.transaction_timeout_ms),
                       .coordinator = coordinator};
  if ((info.state == "Ongoing" || info.state.starts_with("Prepare")) &&
      from.transaction_start_time_ms >= 0)
    info.open_since_ms = from.transaction_start_time_ms;
  for (const auto& topic : from.topics) {
    for (const auto partition : topic.partitions)
      info.partitions.push_back({topic.topic, partition});
  }
  std::ranges::sort(info.partitions);
  return info;
}

Status ListAt(Cluster& cluster, const BrokerInfo& broker, const std::vector<std::string>& states,
              std::vector<TransactionInfo>& out) {
  kafka::ListTransactionsRequest list;
  list.state_filters.assign(states.begin(), states.end());
  KRONIKA_ASSIGN(const auto listed, cluster.CallAt(broker.id, list));
  if (listed.error_code != KafkaError::kNone)
    return std::unexpected(FromKafka(listed.error_code, broker.address.Describe()));
  const auto& all = listed.transaction_states;
  for (std::size_t next = 0; next < all.size();) {
    kafka::DescribeTransactionsRequest describe;
    while (next < all.size() && describe.transactional_ids.size() < kDescribedAtOnce)
      describe.transactional_ids.push_back(all[next++].transactional_id);
    KRONIKA_ASSIGN(const auto described, cluster.CallAt(broker.id, describe));
    for (const auto& each : described.transaction_states) {
      if (each.error_code == KafkaError::kTransactionalIdNotFound) continue;  // expired meanwhile
      if (each.error_code != KafkaError::kNone)
        return std::unexpected(
            FromKafka(each.error_code, "transactional id " + each.transactional_id));
      if (states.empty() || std::ranges::count(states, each.transaction_state) > 0)
        out.push_back(InfoOf(each, broker.id));
    }
  }
  return {};
}

Result<std::vector<TransactionInfo>> ListAtAll(Cluster& cluster,
                                               const std::vector<std::string>& states) {
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  std::vector<TransactionInfo> out;
  for (const auto& broker : info.brokers) KRONIKA_TRY(ListAt(cluster, broker, states, out));
  std::ranges::sort(out, {}, &TransactionInfo::id);
  return out;
}

}  // namespace

Result<std::int16_t> TransactionVersion(Cluster& cluster) {
  kafka::ApiVersionsRequest request;
  request.client_software_name = kClientId;
  request.client_software_version = "1";
  KRONIKA_ASSIGN(const auto answer,
                 cluster.CallAny(request, cluster.options().metadata_timeout, {3, 4}));
  for (const auto& feature : answer.finalized_features) {
    if (feature.name == kafka::kTransactionVersionFeature && feature.max_version_level >= 2)
      return std::int16_t{2};
  }
  for (const auto& api : answer.api_keys) {
    if (api.api_key == static_cast<std::int16_t>(kafka::ApiKey::kEndTxn)) return std::int16_t{1};
  }
  return Fail(ErrorCode::kUnsupported, "this cluster does not support transactions");
}

Result<std::vector<TransactionInfo>> ListTransactions(Cluster& cluster,
                                                      const std::vector<std::string>& states) {
  return cluster.RetryWhileUnavailable([&] { return ListAtAll(cluster, states); });
}

Result<TransactionInfo> DescribeTransaction(Coordinator& coordinator, Moment deadline) {
  kafka::DescribeTransactionsRequest request;
  request.transactional_ids = {coordinator.transactional_id()};
  const auto error_of = [](const auto& answer) {
    return answer.transaction_states.empty() ? KafkaError::kUnknownServerError
                                             : answer.transaction_states.front().error_code;
  };
  KRONIKA_ASSIGN(const auto answer, coordinator.Call(request, deadline, error_of));
  const KafkaError error = error_of(answer);
  if (error == KafkaError::kTransactionalIdNotFound) {
    return Fail(ErrorCode::kNotFound, "there is no such id; `kronika txn list` lists them",
                coordinator.Describe());
  }
  if (error != KafkaError::kNone) return std::unexpected(FromKafka(error, coordinator.Describe()));
  return InfoOf(answer.transaction_states.front(), coordinator.Find(deadline).value_or(-1));
}

Status DescribeProducers(Cluster& cluster, std::int32_t leader,
                         std::vector<TopicPartition> partitions,
                         const std::function<void(const PartitionProducer&)>& visit) {
  Status first_error;
  while (!partitions.empty()) {
    kafka::DescribeProducersRequest request;
    for (const TopicPartition& where : partitions) {
      if (request.topics.empty() || request.topics.back().name != where.topic)
        request.topics.emplace_back().name = where.topic;
      request.topics.back().partition_indexes.push_back(where.partition);
    }
    KRONIKA_ASSIGN(const auto answer, cluster.CallAt(leader, request));
    // An answer that is full of producers refuses the remaining partitions as INVALID_REQUEST.
    std::vector<TopicPartition> left_out;
    Status why_left_out;
    for (const auto& topic : answer.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition where{topic.name, partition.partition_index};
        const bool is_left_out = partition.error_code == KafkaError::kInvalidRequest;
        if (is_left_out) left_out.push_back(where);
        Status& error = is_left_out ? why_left_out : first_error;
        if (error && partition.error_code != KafkaError::kNone) {
          error = std::unexpected(FromKafka(partition.error_code, where.Describe(),
                                            partition.error_message.value_or("")));
        }
        for (const auto& each : partition.active_producers) {
          visit({.where = where,
                 .producer = {.id = each.producer_id,
                              .epoch = static_cast<std::int16_t>(each.producer_epoch)},
                 .last_timestamp_ms = each.last_timestamp,
                 .coordinator_epoch = each.coordinator_epoch,
                 .transaction_first_offset = each.current_txn_start_offset});
        }
      }
    }
    if (left_out.size() >= partitions.size()) return first_error ? why_left_out : first_error;
    partitions = std::move(left_out);
  }
  return first_error;
}

Status AddOpenTransactions(Cluster& cluster, std::int32_t leader,
                           std::vector<TopicPartition> partitions, std::set<OpenTransaction>& out) {
  const auto add = [&](const PartitionProducer& each) {
    if (each.transaction_first_offset < 0) return;
    out.insert({each.where, each.producer.id, each.transaction_first_offset, each.producer.epoch,
                each.coordinator_epoch, leader});
  };
  return DescribeProducers(cluster, leader, std::move(partitions), add);
}

std::map<TopicPartition, std::int64_t> FirstOffsets(Cluster& cluster,
                                                    const TransactionInfo& transaction) {
  std::map<std::int32_t, std::vector<TopicPartition>> by_leader;
  TopicInfo known;
  for (const auto& where : transaction.partitions) {
    if (known.name != where.topic)
      known = cluster.DescribeTopic(where.topic).value_or(TopicInfo{.name = where.topic});
    if (const PartitionInfo* partition = known.Find(where.partition))
      by_leader[partition->leader].push_back(where);
  }
  std::set<OpenTransaction> open;
  for (auto& [leader, partitions] : by_leader) {
    IgnoreError(AddOpenTransactions(cluster, leader, std::move(partitions), open),
                "a partition that is not told has no first offset");
  }
  std::map<TopicPartition, std::int64_t> out;
  for (const OpenTransaction& each : open) {
    if (each.producer_id == transaction.producer.id) out[each.where] = each.first_offset;
  }
  return out;
}

Result<ProducerIdentity> TakeTransactionalId(Coordinator& coordinator, Milliseconds timeout,
                                             Moment deadline) {
  kafka::InitProducerIdRequest request;
  request.transactional_id = coordinator.transactional_id();
  request.transaction_timeout_ms = static_cast<std::int32_t>(timeout.count());
  for (;;) {
    const auto answer =
        coordinator.Call(request, deadline, [](const auto& found) { return found.error_code; });
    if (!answer) return std::unexpected(answer.error());
    if (answer->error_code == KafkaError::kNone)
      return ProducerIdentity{.id = answer->producer_id, .epoch = answer->producer_epoch};
    const Error why = FromKafka(answer->error_code, coordinator.Describe());
    if (!kafka::IsRetriable(answer->error_code)) return std::unexpected(why);
    coordinator.cluster().PauseAfter(why);
    if (Now() >= deadline) return std::unexpected(why);
  }
}

}  // namespace kronika::client
