// GroupCoordinator: this broker's part in coordinating groups: which partition of
// __consumer_offsets a group belongs to, and the doors of the Kafka handlers to it.
//
// The broker's loop. A consumer group belongs to the partition that Java's hash of its id names;
// that partition's leader answers.
//
// The stored state of groups is in memory on every replica. Once that of this broker has reached
// `memory_bytes_max`, it refuses new groups. At twice as much it refuses new members and new
// offsets of existing groups too. What is there goes on working, and can be deleted.
#pragma once

#include <memory>
#include <string_view>

#include "base/rng.h"
#include "base/scope.h"
#include "broker/coordinator/coordinator_partitions.h"
#include "broker/coordinator/group/offsets_partition.h"
#include "broker/coordinator/transaction/confirmer.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/image/delta.h"

namespace kronika::broker {

GroupOptions ToGroupOptions(const metadata::BrokerSettings& settings);

class GroupCoordinator : private CoordinatorPartitions<OffsetsPartition> {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Rng& rng;
    std::function<metadata::ImagePtr()> image;
    std::function<Partition*(const Uuid& topic, std::int32_t partition)> partition;
    std::function<Duration()> stood_still;  // as CoordinatorEnvironment's
    metadata::BrokerSettings settings;
    CoordinatorClock clock = {};
    std::size_t memory_bytes_max = SIZE_MAX;
  };
  explicit GroupCoordinator(Environment environment);

  // What a replica of `place` keeps beside its log; null if it is of another topic.
  std::unique_ptr<PartitionState> MakeState(const metadata::PartitionRef& place);
  // Subscriptions follow the image, and offsets of topics that were deleted go.
  void OnImage(const metadata::Delta& delta);

  // Before any partition is led here.
  void SetShareSender(SendShareOrder send) { send_order_ = std::move(send); }

  // As OffsetsPartition's, for the group's partition.
  void Call(std::string_view group, GroupCall call, GroupDone done);
  // For calls that wait for no other member: with offsets.commit.timeout.ms.
  void CallInTime(std::string_view group, GroupCall call, GroupDone done);
  // A commit with `call.transaction`. The caller sets `confirm`'s transactional id and `add`.
  void CommitInTransaction(CommitCall call, TransactionConfirmer& confirmer, ConfirmRequest confirm,
                           GroupDone done);

  using CoordinatorPartitions::Confirmed;
  using CoordinatorPartitions::Led;
  using CoordinatorPartitions::PlaceOf;
  using CoordinatorPartitions::WhenLoaded;

  // As counted in partitions that have a replica here.
  CoordinatorCounters counters() const;
  std::size_t MemoryBytes() const { return *memory_bytes_; }

  // A fresh id for a new member: `prefix`-UUID.
  std::string NewMemberId(std::string_view prefix);
  const metadata::BrokerSettings& settings() const { return environment_.settings; }

 private:
  void Submit(std::string_view group, GroupCall call, Duration limit, GroupDone done);

  Environment environment_;
  std::shared_ptr<const metadata::Image> last_image_;  // of OnImage
  SendShareOrder send_order_;
  // Shared with the partitions, which may outlive this object.
  const std::shared_ptr<std::size_t> memory_bytes_ = std::make_shared<std::size_t>(0);
  Rarely memory_full_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
