// Replicas: the partitions of one shard. It finds them for requests, reviews them periodically, and
// has them made and removed (lifecycle/) as the metadata image says.
//
//   image ──delta──▶ create / remove / settings
//   journal, store and image of the last run ──Recover──▶ restart / create / fence / forget
//
// On the shard's loop; test builds check that in each lookup, and with each image.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/partition/replica.h"
#include "broker/replicas/compactor.h"
#include "broker/replicas/lifecycle/replica_creator.h"
#include "broker/replicas/retention.h"
#include "broker/replicas/review_schedule.h"
#include "metadata/image/observer.h"

namespace kronika::broker {

class Replicas final : public Partitions, public metadata::Observer {
 public:
  explicit Replicas(ReplicasEnvironment environment);
  ~Replicas() override;

  // Once, with the image that the store held, before any OnImage. The metadata group is not
  // touched.
  void Recover(ShardStartPlan plan, const metadata::ImagePtr& image);
  void Stop();
  // A part of Stop(), once no image comes any more. True: no replica is left.
  bool StopSome();
  // The cluster has no replica here any more, and no record will say so of each: this broker is out
  // of the metadata group (SAFETY A14).
  void RemoveAll() { remover_.RemoveAll(); }

  Partition* Find(const Uuid& topic, std::int32_t partition) override;
  Partition* FindStored(const Uuid& topic, std::int32_t partition) override;
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) override;

  void OnFolderFree(const std::string& folder);
  // The store has an image of that index.
  void OnImageStored(Index index) { remover_.OnImageStored(index); }

  Replica* FindGroup(GroupId group);
  ReplicaMachine* FindMachine(GroupId group);
  // Of those that are not fenced.
  std::size_t count() const { return partitions_.size(); }
  // The first group here from that id on; without its replica if the topic is hidden.
  std::optional<WalkedReplica> WalkFrom(GroupId from) const;
  // Whether the image places that replica in this directory, and it is not fenced. Until a broker
  // is replaced everywhere, the groups' members are those of its lost directory: they are not here.
  bool Expects(GroupId group, Incarnation incarnation) const;
  const std::map<GroupId, FencedReplica>& fenced() const { return fences_.all(); }
  const Fences& fences() const { return fences_; }
  // Null with one data directory.
  ShardDirs* dirs() const { return dirs_.get(); }
  // For work in steps that ends with this object.
  Scope& scope() { return scope_; }
  const PartitionCounters& counters() const { return counters_; }
  const Compactor& compactor() const { return *compactor_; }
  const RetentionCounters& retention() const { return retention_->counters(); }
  std::size_t tail_cache_bytes() const { return tail_cache_.bytes(); }
  // Producers are refused: the disk is nearly full.
  bool disk_low() const { return environment_.disk && environment_.disk->low(); }
  // Some replica's creation or removal is not in the journal yet: metadata must not be checkpointed
  // past its record (SAFETY A3), or the next life would find one that the image does not know.
  // The removals of a recovery include the renames of their folders.
  bool CreationsPending() const;

 private:
  bool IsOwn(const metadata::PartitionRef& place) const;
  void OnFolderRetired(const std::string& folder);
  void PursueWish(const metadata::PartitionRef& place);
  // Whether the group is led here, in a term that is still too low for its topic's name.
  bool RaiseEpoch(GroupId id, const metadata::Topic& topic);
  Partition* PartitionOf(ReplicaTable::Entry entry);
  void OnTimer();
  void Review(GroupId id);
  PartitionEnvironment MakeEnvironment();
  std::unique_ptr<ShardDirs> MakeDirs();
  // What was set for brokers while the cluster ran counts at once.
  void TakeConfigs(const metadata::Image& image);
  std::unique_ptr<Compactor> MakeCompactor();
  std::unique_ptr<Retention> MakeRetention();

  ReplicasEnvironment environment_;
  wal::TailCache tail_cache_;
  wal::OpenFiles open_files_{environment_.loop, environment_.files, environment_.open_files_max,
                             environment_.segment_descriptors};
  PartitionCounters counters_;
  BatchChecker checker_{environment_.loop, environment_.workers,
                        environment_.limits.unchecked_batches, environment_.limits.heavy_checks};
  std::unique_ptr<SchemaValidator> validator_;
  std::unique_ptr<ShardDirs> dirs_ = MakeDirs();
  std::shared_ptr<PartitionEnvironment> shared_ =
      std::make_shared<PartitionEnvironment>(MakeEnvironment());
  ReplicaTable partitions_;
  Fences fences_{environment_.kv, environment_.log, environment_.self, environment_.directory};
  std::map<DataDirId, FencedPartition> fenced_partitions_;
  FolderTable folders_{environment_.loop, environment_.files, open_files_, *environment_.folders,
                       [this](const std::string& folder) { OnFolderRetired(folder); }};
  metadata::ImagePtr image_;
  SettingsCache topic_settings_;
  const ReplicasParts parts_{environment_, image_, partitions_, fences_, folders_, scope_};
  ReplicaRemover remover_{parts_};
  ReplicaCreator creator_{parts_, remover_, topic_settings_, shared_, dirs_.get()};
  std::unique_ptr<Compactor> compactor_ = MakeCompactor();
  std::unique_ptr<Retention> retention_ = MakeRetention();
  GroupId next_shift_;  // of the groups that are awake
  ReviewSchedule reviews_;
  GroupId swept_to_;
  TimerId timer_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
