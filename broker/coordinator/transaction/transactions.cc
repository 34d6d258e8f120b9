#include "broker/coordinator/transaction/transactions.h"

#include <utility>

#include "broker/controller/topic_creator.h"

namespace kronika::broker {
namespace {

// For a record that does not reach enough replicas. Clients wait 30 s for an answer.
constexpr Duration kCallTimeMax = std::chrono::seconds(15);

}  // namespace

Transactions::Transactions(Environment environment, TransactionContext context)
    : CoordinatorPartitions(kTransactionTopic, std::move(environment)),
      context_(std::move(context)) {}

std::unique_ptr<PartitionState> Transactions::MakeState(const metadata::PartitionRef& place) {
  return CoordinatorPartitions::MakeState(place, context_);
}

void Transactions::Call(std::string_view id, TransactionCall call,
                        TransactionPartition::Answered done) {
  if (id.empty()) return done({0, KafkaError::kInvalidRequest});
  auto ask = [&](TransactionCoordinator& coordinator, Ticket ticket, CoordinatorTime now) {
    coordinator.Call(ticket, std::string(id), std::move(call), now);
  };
  CoordinatorPartitions::Call(id, ask, kCallTimeMax, std::move(done));
}

TransactionGauges Transactions::Gauges() const {
  TransactionGauges out;
  for (const TransactionPartition* partition : Led())
    partition->coordinator()->AddTo(out, partition->Now());
  return out;
}

}  // namespace kronika::broker
