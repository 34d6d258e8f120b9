// ShardMirrors is a shard's part in all mirror links. It *watches* each topic whose mirror has not
// ended in all of the shard's replicas. A periodic *pass* over their partitions starts a copy where
// this broker has become the leader, and ends the logs' mirrors when the metadata says so.
//
// On the shard's loop. It has no timer while it watches nothing. It sends each new copy and each
// pass's totals to BrokerMirrors, whose pullers then give the copies the source's responses.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/mailbox.h"
#include "base/scope.h"
#include "broker/mirror/shard_messages.h"
#include "broker/partition/partition.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/delta.h"

namespace kronika::broker {

class BrokerMirrors;

class ShardMirrors {
 public:
  struct Environment {
    Loop& loop;
    Partitions& partitions;
    std::function<metadata::ImagePtr()> image;  // the shard's
    BrokerId self;
    metadata::ConfigMap topic_defaults;  // of the node file
    ShardId shard;
    std::size_t shard_count;
    Remote<BrokerMirrors> main;
  };
  explicit ShardMirrors(Environment environment);

  // Once the replicas are recovered, and before the first OnImage().
  void Start();
  void OnImage(const metadata::Delta& delta);
  // The next pass starts new ones.
  void RetireCopies();
  // Null: it is over.
  PartitionCopy* FindCopy(const CopyKey& key);
  // Of the partitions of these mirrored topics that are led here.
  void Report(std::vector<metadata::TopicPtr> topics, Callback<std::vector<LedMirror>> done);

 private:
  struct Slot {
    std::unique_ptr<PartitionCopy> copy;  // null where this shard copies nothing
    std::uint64_t serial = 0;
  };
  struct Watched {
    metadata::TopicPtr topic;
    std::vector<Slot> slots;  // by number
    bool unfinished = true;   // in this pass
  };

  const Slot* FindSlot(const PartitionId& id) const;
  void Watch(const Uuid& id);
  void SchedulePass(Duration delay);
  // True: the pass has ended.
  bool VisitSome();
  void EndPass();
  void Visit(Watched& watched, std::int32_t number);
  void Copy(Watched& watched, std::int32_t number, const PartitionStatus& status,
            const MirrorPosition& position);
  std::optional<MirrorPartitionReport> ReportOne(const metadata::Topic& topic, std::int32_t number);

  Environment environment_;
  const ShardMap map_{environment_.shard_count, environment_.image};
  const PartitionCopy::Environment for_copies_;
  std::map<Uuid, Watched> watched_;
  std::uint64_t last_serial_ = 0;
  bool pass_scheduled_ = false;  // or under way
  PartitionId next_visit_;
  std::int64_t visits_ = 0;  // in this pass
  MirrorPass pass_;
  std::vector<RemoteCopy> new_copies_;  // of this turn
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
