// TransactionPartition: one partition of __transaction_state on this broker. It turns its
// coordinator's proposals into batches, and gets it markers and producer ids.
//
// The broker's loop; coordinator_partition.h has the invariants.
#pragma once

#include <functional>
#include <memory>

#include "base/log.h"
#include "base/rarely.h"
#include "broker/coordinator/coordinator_partition.h"
#include "broker/coordinator/transaction/coordinator.h"

namespace kronika::broker {

// What the partitions of one broker share.
struct TransactionContext {
  Log& log;
  TransactionOptions options;
  std::function<void(MarkerJob)> send_markers;
  // Completes with -1 if there is none to be had now.
  std::function<void(std::move_only_function<void(std::int64_t)>)> allocate_producer_id;
  TransactionCounters counters = {};
  Rarely timeout_line{std::chrono::seconds(1)};
  Rarely bound_line{std::chrono::minutes(1)};
};

extern template class CoordinatorPartition<TransactionCoordinator, TransactionMap>;

class TransactionPartition final
    : public CoordinatorPartition<TransactionCoordinator, TransactionMap> {
 public:
  TransactionPartition(CoordinatorEnvironment environment, TransactionContext& context)
      : CoordinatorPartition(std::move(environment)), context_(context) {}
  ~TransactionPartition() override { Close(); }

  // PartitionState
  void Load(std::string_view key, std::string_view value) override;
  void Apply(const Slice& batch, const wal::BatchHeader& header) override;

 private:
  std::unique_ptr<TransactionCoordinator> MakeCoordinator(Term term) override;
  AppendRequest ToAppend(const TransactionProposal& proposal) const override;
  KafkaError OnRefusal(const TransactionProposal& proposal, KafkaError error) override;
  bool StartWork(TransactionOutput& output) override;
  void WriteLogLines(const TransactionOutput& output);

  TransactionContext& context_;
};

}  // namespace kronika::broker
