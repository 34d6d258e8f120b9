// Partitions of one topic as a broker sees them, in tests: who leads each, and what is here.
#pragma once

#include <map>

#include "broker/model/leadership_view.h"
#include "broker/partition/partition.h"

namespace kronika::broker {

class WorldPartition final : public Partition {
 public:
  PartitionStatus Status() const override { return status; }
  std::uint64_t LogBytes() const override { return 0; }
  std::vector<ActiveProducer> Producers() const override { return {}; }
  std::vector<BrokerId> LevelReplicas() const override { return {}; }
  void Append(AppendRequest, AppendDone) override {}
  void ConfirmTransaction(ProducerAndEpoch, const AskCoordinator&, AppendDone) override {}
  void AppendMarker(const TransactionMarker&, AppendDone) override {}
  void Read(ReadRequest, ReadDone) override {}
  void FindOffset(OffsetQuery, OffsetDone) override {}
  void DeleteRecords(std::int64_t, AppendDone) override {}
  void Restore(const RestoreRequest&, AppendDone) override {}
  WaitList& waiters() override { return waiters_; }
  PartitionStatus status;

 private:
  WaitList waiters_;
};

// Leaders and local replicas by partition number; the topic is always the same.
class PartitionWorld final : public LeadershipView, public Partitions {
 public:
  PartitionLeadership Find(const Uuid&, std::int32_t partition) const override {
    const auto found = leaders.find(partition);
    return {.leader = found == leaders.end() ? kNoBroker : found->second};
  }
  bool IsLive(BrokerId) const override { return true; }
  BrokerId Controller() const override { return BrokerId{1}; }
  Partition* Find(const Uuid&, std::int32_t partition) override {
    const auto found = local.find(partition);
    return found == local.end() ? nullptr : &found->second;
  }
  std::map<std::int32_t, BrokerId> leaders;
  std::map<std::int32_t, WorldPartition> local;
};

}  // namespace kronika::broker
