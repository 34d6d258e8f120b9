// DescribeTransactions (key 65), version 0: transactional ids as their coordinator knows them,
// after a quorum confirmed it (safety rule C1). A decided transaction shows the partitions that
// still lack their markers.
#include "proto/kafka/describe_transactions.h"

#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeTransactionsRequest;
using kafka::DescribeTransactionsResponse;

using DescribedTransaction = DescribeTransactionsResponse::Transaction;

constexpr Duration kDescribeTransactionsTimeout = std::chrono::seconds(5);

KafkaError Fill(DescribedTransaction& out, const TransactionMap& map,
                const TransactionCoordinator& coordinator) {
  const StoredTransaction& stored = map.Find(out.transactional_id);
  if (!stored.known()) return KafkaError::kTransactionalIdNotFound;
  out.transaction_state = Name(stored.state);
  out.transaction_timeout_ms = stored.timeout_ms;
  out.transaction_start_time_ms = stored.started_ms;
  out.producer_id = stored.producer.id;
  out.producer_epoch = stored.producer.epoch;
  std::map<std::string_view, std::set<std::int32_t>> by_name;
  for (const auto& [id, topic] : stored.partitions.topics) {
    for (const std::int32_t number : topic.partitions) {
      if (!coordinator.HasMarker(out.transactional_id, {id, number}))
        by_name[topic.name].insert(number);
    }
  }
  for (const auto& [name, numbers] : by_name) {
    auto& topic = out.topics.emplace_back();
    topic.topic = name;
    topic.partitions.assign(numbers.begin(), numbers.end());
  }
  return KafkaError::kNone;
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeTransactionsRequest> request,
            Reply<DescribeTransactionsResponse> reply) {
  auto& ids = request->transactional_ids;
  DropRepeats(ids, std::identity());
  const auto gathered =
      Gather(std::move(reply), MakeErrorResponse(*request, KafkaError::kCoordinatorNotAvailable));
  for (std::size_t i = 0; i < ids.size(); ++i) {
    auto read = gathered->Expect([i](auto& response, KafkaError error, const TransactionMap* map,
                                     const TransactionCoordinator* coordinator) {
      DescribedTransaction& out = response.transaction_states[i];
      out.error_code = map && coordinator ? Fill(out, *map, *coordinator) : error;
    });
    if (ids[i].empty()) {
      read(KafkaError::kInvalidRequest, nullptr, nullptr);
    } else {
      services.transactions->Confirmed(ids[i], std::move(read));
    }
  }
  gathered->SendWithin(*services.loop, kDescribeTransactionsTimeout);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeTransactions, &broker::Answer)
