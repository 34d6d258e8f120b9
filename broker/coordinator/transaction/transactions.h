// Transactions: this broker's part in coordinating transactions, as handlers and other brokers
// reach it. A transactional id's coordinator is the leader of its partition of __transaction_state.
//
// The broker's loop.
#pragma once

#include <memory>

#include "broker/coordinator/coordinator_partitions.h"
#include "broker/coordinator/transaction/commit_pause.h"
#include "broker/coordinator/transaction/transaction_partition.h"

namespace kronika::broker {

class Transactions : private CoordinatorPartitions<TransactionPartition> {
 public:
  using CoordinatorPartitions::Environment;
  Transactions(Environment environment, TransactionContext context);

  // What a replica of `place` keeps beside its log; null if it is of another topic.
  std::unique_ptr<PartitionState> MakeState(const metadata::PartitionRef& place);
  // `done` runs within seconds, possibly inside the call.
  void Call(std::string_view id, TransactionCall call, TransactionPartition::Answered done);

  // As CommitPause::Request(). Meanwhile a commit gets the retriable kConcurrentTransactions.
  bool PauseCommits(std::int64_t owner, Duration length) {
    return pause_.Request(owner, length, loop_.Now());
  }

  using CoordinatorPartitions::all;
  using CoordinatorPartitions::Confirmed;
  using CoordinatorPartitions::Led;
  using CoordinatorPartitions::PlaceOf;
  using CoordinatorPartitions::WhenLoaded;

  const TransactionCounters& counters() const { return context_.counters; }
  TransactionGauges Gauges() const;

 private:
  bool FollowsFailover(const metadata::ImagePtr& image);
  bool WaitsForPause(std::string_view id, const TransactionCall& call) const;

  Loop& loop_;
  TransactionContext context_;
  CommitPause pause_;
  std::weak_ptr<const metadata::Image> failover_checked_in_;
  bool follows_failover_ = false;
};

// PRODUCER_FENCED came with KIP-588; requests before `first_version` get the code that they know.
inline KafkaError FencedAsKnown(KafkaError error, std::int16_t version,
                                std::int16_t first_version) {
  const bool unknown = error == KafkaError::kProducerFenced && version < first_version;
  return unknown ? KafkaError::kInvalidProducerEpoch : error;
}

}  // namespace kronika::broker
