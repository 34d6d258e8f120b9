#include "broker/coordinator/transaction/transactions.h"

#include <utility>

#include "broker/controller/topic_creator.h"
#include "broker/coordinator/transaction/mirror_guards.h"

namespace kronika::broker {
namespace {

// For a record that does not reach enough replicas. Clients wait 30 s for an answer.
constexpr Duration kCallTimeMax = std::chrono::seconds(15);

}  // namespace

Transactions::Transactions(Environment environment, TransactionContext context)
    : CoordinatorPartitions(kTransactionTopic, environment),
      loop_(environment.loop),
      context_(std::move(context)) {}

std::unique_ptr<PartitionState> Transactions::MakeState(const metadata::PartitionRef& place) {
  return CoordinatorPartitions::MakeState(place, context_);
}

void Transactions::Call(std::string_view id, TransactionCall call,
                        TransactionPartition::Answered done) {
  if (id.empty()) return done({0, KafkaError::kInvalidRequest});
  if (WaitsForPause(id, call)) return done({0, KafkaError::kConcurrentTransactions});
  const metadata::ImagePtr image = CurrentImage();
  if (HasHadLinks(*image) || image->site_switch.in_progress()) {
    const TransactionPartition* state = Find(id);
    if (state && state->coordinator()) {
      const StoredTransaction& stored = state->map().Find(id);
      if (WaitsForSwitch(*image, stored, call))
        return done({0, KafkaError::kCoordinatorLoadInProgress});
      const KafkaError error = CheckAgainstMirrors(*image, stored, call);
      if (error != KafkaError::kNone) return done({0, error});
      if (UsesUncountedCopy(*image, stored, call) && FollowsFailover(image))
        return done({0, KafkaError::kProducerFenced});
      std::visit([&](auto& each) { each.links = FindLinkFacts(*image, stored, call); }, call);
    }
  }
  auto ask = [&](TransactionCoordinator& coordinator, Ticket ticket, CoordinatorTime now) {
    coordinator.Call(ticket, std::string(id), std::move(call), now);
  };
  CoordinatorPartitions::Call(id, ask, kCallTimeMax, std::move(done));
}

// A backup must not make a transaction time out, so one that has used half of its time commits.
bool Transactions::WaitsForPause(std::string_view id, const TransactionCall& call) const {
  const auto* end = std::get_if<EndTransactionCall>(&call);
  if (end == nullptr || !end->commit || !pause_.IsActive(loop_.Now())) return false;
  const TransactionPartition* state = Find(id);
  if (state == nullptr || state->coordinator() == nullptr) return false;
  const StoredTransaction& stored = state->map().Find(id);
  return stored.ongoing() && state->Now().wall_ms - stored.started_ms < stored.timeout_ms / 2;
}

// The answer is kept, since each copied id asks once, and a link can have many topics.
bool Transactions::FollowsFailover(const metadata::ImagePtr& image) {
  if (failover_checked_in_.lock() != image) follows_failover_ = HasFailedOverLink(*image);
  failover_checked_in_ = image;
  return follows_failover_;
}

TransactionGauges Transactions::Gauges() const {
  TransactionGauges out;
  for (const TransactionPartition* partition : Led())
    partition->coordinator()->AddTo(out, partition->Now());
  return out;
}

}  // namespace kronika::broker
