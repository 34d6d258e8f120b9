// The rules of the APIs that add to, commit offsets in, list and describe transactions.
//
// The broker's loop. Source: Kafka's KafkaApis; KIP-98, KIP-664.
#include <algorithm>
#include <utility>

#include "broker/kafka/rights/needs.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/txn_offset_commit.h"

namespace kronika::broker::rights {

// One denied topic keeps all out. The others are told what the handler would have found.
void ApplyRule(Check<kafka::AddPartitionsToTxnRequest>& check) {
  const auto& request = check.request();
  const Access& access = check.access();
  check.Demand(AddPartitionsToTxnNeeds::kTransaction, request.transactional_id);
  if (check.is_answered()) return;
  const auto denied = std::ranges::count_if(request.topics, [&](const auto& topic) {
    return !topic.partitions.empty() && !access.Allows(AddPartitionsToTxnNeeds::kTopic, topic.name);
  });
  if (denied == 0) return;
  auto response = MakeErrorResponse(request, KafkaError::kTopicAuthorizationFailed);
  for (auto& topic : response.results_by_topic) {
    const auto known = access.image().FindTopic(topic.name);
    if (!access.Shows(AddPartitionsToTxnNeeds::kTopic, topic.name) || (known && known->internal()))
      continue;
    for (auto& partition : topic.results_by_partition) {
      const bool exists = known && partition.partition_index >= 0 &&
                          std::cmp_less(partition.partition_index, known->partitions.size());
      partition.partition_error_code =
          exists ? KafkaError::kOperationNotAttempted : KafkaError::kUnknownTopicOrPartition;
    }
  }
  check.AnswerWith(response);
}

void ApplyRule(Check<kafka::TxnOffsetCommitRequest>& check) {
  constexpr std::int16_t kFirstWithTopicIds = 6;
  const bool by_id = check.version() >= kFirstWithTopicIds;
  check.Demand(TxnOffsetCommitNeeds::kTransaction, check.request().transactional_id);
  check.Demand(TxnOffsetCommitNeeds::kGroup, check.request().group_id);
  check.RefuseEach(&kafka::TxnOffsetCommitRequest::topics, &kafka::TxnOffsetCommitResponse::topics,
                   [&](const auto& topic) {
                     return check.JudgeTopic(TxnOffsetCommitNeeds::kTopic, topic, by_id);
                   });
}

void ApplyRule(Check<kafka::DescribeTransactionsRequest>& check) {
  check.Amend([access = check.access()](kafka::DescribeTransactionsResponse& response) {
    for (auto& transaction : response.transaction_states) {
      std::erase_if(transaction.topics, [&](const auto& topic) {
        return !access.Shows(DescribeTransactionsNeeds::kListed, topic.topic);
      });
    }
  });
}

void ApplyRule(Check<kafka::ListTransactionsRequest>& check) {
  if (check.request().pause_id != 0)
    check.Demand(ListTransactionsNeeds::kPause, metadata::kClusterResource.name);
  if (check.is_answered()) return;
  check.Amend([access = check.access()](kafka::ListTransactionsResponse& response) {
    std::erase_if(response.transaction_states, [&](const auto& transaction) {
      return !access.Shows(ListTransactionsNeeds::kListed, transaction.transactional_id);
    });
  });
}

}  // namespace kronika::broker::rights
