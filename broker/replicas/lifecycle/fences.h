// Fences: the replicas here that may answer nothing any more, because their data is damaged or gone
// (SAFETY A11), and their records in the Kv store.
//
// On the shard's loop. A fenced replica does not vote, acknowledge, lead or serve reads until the
// controller gives it a new incarnation (replica_repairs.h), which begins with an empty folder.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/disk/kv.h"
#include "base/log.h"
#include "broker/model/store_keys.h"
#include "broker/partition/partition.h"
#include "metadata/image/image.h"
#include "wal/log/segment/manifest.h"

namespace kronika::broker {

// What the Kafka handlers see of a fenced replica: it refuses, and says why by its code.
class FencedPartition final : public Partition {
 public:
  explicit FencedPartition(DataDirId dir = kFirstDataDir) : dir_(dir) {}

  PartitionStatus Status() const override { return {}; }
  ReplicaPlace Place() const override { return {.dir = dir_}; }
  KafkaError MoveTo(DataDirId target) override {
    return target == dir_ ? KafkaError::kNone : KafkaError::kKafkaStorageError;
  }
  std::uint64_t LogBytes() const override { return 0; }
  std::vector<ActiveProducer> Producers() const override { return {}; }
  std::vector<BrokerId> LevelReplicas() const override { return {}; }
  void Append(AppendRequest, AppendDone done) override {
    done({.error = KafkaError::kNotLeaderOrFollower,
          .text = "this replica is fenced because its data is corrupt or missing"});
  }
  void ConfirmTransaction(ProducerAndEpoch, const AskCoordinator&, AppendDone done) override {
    done({.error = KafkaError::kNotLeaderOrFollower});
  }
  void AppendMarker(const TransactionMarker&, AppendDone done) override {
    done({.error = KafkaError::kNotLeaderOrFollower});
  }
  void Read(ReadRequest, ReadDone done) override {
    done({.error = KafkaError::kKafkaStorageError});
  }
  void FindOffset(OffsetQuery, OffsetDone done) override {
    done({.error = KafkaError::kNotLeaderOrFollower});
  }
  void DeleteRecords(std::int64_t, AppendDone done) override {
    done({.error = KafkaError::kNotLeaderOrFollower});
  }
  void Restore(const RestoreRequest&, AppendDone done) override {
    done({.error = KafkaError::kNotLeaderOrFollower});
  }
  WaitList& waiters() override { return waiters_; }

 private:
  const DataDirId dir_;
  WaitList waiters_;
};

// A replica whose data directory is offline.
struct OfflineReplica {
  std::string folder;
  std::uint64_t bytes = 0;  // of its segments
};
using OfflineReplicas = std::map<GroupId, OfflineReplica>;

class Fences {
 public:
  // `self` and `directory` are this broker's.
  Fences(Kv& kv, Log& log, BrokerId self, const Uuid& directory)
      : kv_(kv), log_(log), self_(self), directory_(directory) {}

  const std::map<GroupId, FencedReplica>& all() const { return fenced_; }
  bool contains(GroupId group) const { return fenced_.contains(group); }
  // Sorted; null if there is none. It is the same object for as long as nothing changes.
  std::shared_ptr<const std::vector<GroupId>> groups() const;
  // In memory only: the next start decides anew.
  void Add(GroupId group, FencedReplica replica) {
    fenced_[group] = std::move(replica);
    groups_.reset();
  }
  // Also logs the fence under the partition's `name`, and keeps it in the store.
  void AddAndStore(GroupId group, const FencedReplica& replica, std::string_view name);
  // Logs a fence that was added in memory, and stores what the replica needs for its next start.
  void AwaitFiles(const wal::Manifest& manifest, std::string_view name);
  // The same for a replica whose data directory is offline, without a line of its own. `batch` is
  // stored with the manifest.
  void AwaitDataDir(const wal::Manifest& manifest, const std::string& path, KvBatch batch);
  const OfflineReplicas& offline() const { return offline_; }
  // In memory only. Returns whether the replica was fenced.
  bool Remove(GroupId group) {
    offline_.erase(group);
    if (fenced_.erase(group) == 0) return false;
    groups_.reset();
    return true;
  }
  void RemoveStored(GroupId group);
  // Whether what is fenced may be what the image names: no news of a later replica. Records up to
  // `metadata_last` are applied again after a start.
  bool StaysFenced(GroupId group, const metadata::PartitionRef& place, const metadata::Image& image,
                   Index metadata_last) const;

 private:
  Kv& kv_;
  Log& log_;
  const BrokerId self_;
  const Uuid directory_;
  std::map<GroupId, FencedReplica> fenced_;
  OfflineReplicas offline_;
  mutable std::shared_ptr<const std::vector<GroupId>> groups_;
};

}  // namespace kronika::broker
