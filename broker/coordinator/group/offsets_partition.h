// OffsetsPartition: one partition of __consumer_offsets on this broker. It gives its batches
// to the map, turns its coordinator's proposals into batches, and runs its jobs off the loop.
//
// The broker's loop; coordinator_partition.h has the invariants.
#pragma once

#include <functional>
#include <memory>

#include "base/log.h"
#include "base/rarely.h"
#include "broker/coordinator/coordinator_partition.h"
#include "broker/coordinator/group/coordinator.h"

namespace kronika::broker {

// Sends the order until it expires, or every partition has answered; only then `done` runs, and
// never inside the call.
using SendShareOrder = std::function<void(std::weak_ptr<ShareOrder> order, Thunk done)>;

struct OffsetsContext {
  Log& log;
  GroupOptions options = {};
  std::function<std::shared_ptr<const metadata::Image>()> image = [] { return nullptr; };
  SendShareOrder send_order = nullptr;  // needed once there is a share group
  // The sum of GroupMap::memory_bytes() over the partitions that share it.
  std::shared_ptr<std::size_t> memory_bytes = std::make_shared<std::size_t>(0);
};

using GroupDone = std::move_only_function<void(GroupAnswer)>;

extern template class CoordinatorPartition<Coordinator, GroupMap>;

class OffsetsPartition final : public CoordinatorPartition<Coordinator, GroupMap> {
 public:
  OffsetsPartition(CoordinatorEnvironment environment, OffsetsContext context);
  ~OffsetsPartition() override;

  // PartitionState
  void Load(std::string_view key, std::string_view value) override;
  void Apply(const Slice& batch, const wal::BatchHeader& header) override;
  void Clear() override;

  // Has the transaction's coordinator confirm this partition, which the producer's commits need.
  void ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                          ConfirmationDone done);
  // There is a new image.
  void OnImage(const TopicChangesPtr& changes);
  // Of all leaderships here.
  CoordinatorCounters counters() const;

 private:
  std::unique_ptr<Coordinator> MakeCoordinator(Term term) override;
  void OnCoordinatorEnds(const Coordinator& ending) override { past_ += ending.counters(); }
  AppendRequest ToAppend(const GroupProposal& proposal) const override;
  KafkaError OnRefusal(const GroupProposal& proposal, KafkaError error) override;
  bool StartWork(GroupOutput& output) override;
  void SetCountedBytes(std::size_t bytes);

  OffsetsContext context_;
  std::size_t counted_bytes_ = 0;  // this partition's part of context_.memory_bytes
  CoordinatorCounters past_;       // of the coordinators before
  Rarely too_large_;
};

}  // namespace kronika::broker
