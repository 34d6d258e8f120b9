// GroupCoordinator: this broker's part in coordinating groups: which partition of
// __consumer_offsets a group belongs to, and the doors of the Kafka handlers to it.
//
// The broker's loop. A consumer group belongs to the partition that Java's hash of its id names;
// that partition's leader answers.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "broker/group/offsets_partition.h"
#include "broker/transaction/confirmer.h"
#include "metadata/broker_configs.h"
#include "metadata/delta.h"

namespace kronika::broker {

GroupOptions ToGroupOptions(const metadata::BrokerSettings& settings);

class GroupCoordinator {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Rng& rng;
    std::function<metadata::ImagePtr()> image;
    std::function<Partition*(const Uuid& topic, std::int32_t partition)> partition;
    std::function<Duration()> stood_still;  // as OffsetsEnvironment's
    metadata::BrokerSettings settings;
  };
  explicit GroupCoordinator(Environment environment) : environment_(std::move(environment)) {}

  // What a replica of `place` keeps beside its log; null if it is of another topic.
  std::unique_ptr<PartitionState> MakeState(const metadata::PartitionRef& place);
  // Subscriptions follow the image, and offsets of topics that were deleted go.
  void OnImage(const metadata::Delta& delta);

  // As OffsetsPartition's, for the group's partition.
  void Call(std::string_view group, OffsetsPartition::Ask ask, GroupDone done);
  // For commits and whatever else is only a record: with offsets.commit.timeout.ms.
  void CallInTime(std::string_view group, OffsetsPartition::Ask ask, GroupDone done);
  // A commit that has `call.transaction`. Of `confirm` the caller sets the transactional id and `add`.
  void CommitInTransaction(CommitCall call, TransactionConfirmer& confirmer, ConfirmRequest confirm,
                           GroupDone done);
  void Confirmed(std::string_view group, OffsetsPartition::Read read);
  // Every partition that this broker coordinates.
  std::vector<OffsetsPartition*> Led() const;
  // As counted in partitions that have a replica here.
  CoordinatorCounters counters() const;
  // Runs `done` as soon as every partition that is led here is ready, or when `patience` is over;
  // `loaded` says whether they are.
  using Loaded = std::move_only_function<void(bool loaded)>;
  void WhenLoaded(Duration patience, Loaded done);

  // A fresh id for a new member: `prefix`-UUID.
  std::string NewMemberId(std::string_view prefix);
  const metadata::BrokerSettings& settings() const { return environment_.settings; }

 private:
  using Place = std::pair<Uuid, std::int32_t>;
  // Null with an error.
  OffsetsPartition* Find(std::string_view group, KafkaError& error) const;
  bool Loading() const;
  void LookAgainSoon();

  Environment environment_;
  std::map<Place, OffsetsPartition*> partitions_;  // owned by their replicas
  struct Waiting {
    Loaded done;
    TimerId limit;
  };
  std::map<std::uint64_t, Waiting> waiting_;  // for what is led here to be ready
  std::uint64_t last_waiting_ = 0;
  bool looks_again_ = false;  // in a turn of its own
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kronika::broker
