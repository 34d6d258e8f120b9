// Replicas: the partitions of one shard: made, recovered and removed as the metadata image says
// and the local disk allows.
//
//   image ──delta──▶ create / remove / settings
//   journal, store and image of the last life ──recovery.h──▶ restart / create / fence / forget
//
// On the shard's loop.
// 1. A replica that the loaded image places here and that the disk does not know has lost its data:
//    it is fenced and never made again (SAFETY A3).
// 2. Data is removed only on a committed removal that is newer than the replica (A14); what the
//    image does not know is kept and not served.
// 3. Of the lives of a replica that the disk holds traces of, the one with the newest incarnation
//    counts; what the store says of earlier ones came back with a power loss (A4).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/limits/shared_limit.h"
#include "base/scope.h"
#include "broker/disks/shard/shard_dirs.h"
#include "broker/partition/batch_checker.h"
#include "broker/partition/replica.h"
#include "broker/replicas/awaited_replicas.h"
#include "broker/replicas/compactor.h"
#include "broker/replicas/fences.h"
#include "broker/replicas/folders/folder_table.h"
#include "broker/replicas/leftovers.h"
#include "broker/replicas/replica_table.h"
#include "broker/replicas/retention.h"
#include "broker/replicas/review_schedule.h"
#include "broker/replicas/settings_cache.h"
#include "broker/replicas/start/start_plan.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/image/observer.h"
#include "raft/group_manager.h"
#include "wal/journal/records.h"

namespace kronika::broker {

class SchemaSource;

inline constexpr std::size_t kOpenSegmentFilesMax = 16'384;

// What the replicas of all shards of a broker share.
struct ReplicaLimits {
  SharedUsage compactions = {};
  SharedUsage unchecked_batches = {};
  SharedUsage heavy_checks = {};
  SharedUsage held_schema_batches = {};
  SharedUsage counted_schema_batches = {};
};

struct ReplicasEnvironment {
  Loop& loop;
  Files& files;  // of the segments
  Kv& kv;
  raft::GroupManager& groups;
  Log& log;
  DeletionGate& gate;
  BrokerId self;
  Uuid directory;
  metadata::ConfigMap topic_defaults;
  metadata::BrokerSettings settings;
  // Tells the controller that a group led here has carried out a wish; asked again until the image
  // shows it.
  std::function<void(GroupId, std::uint64_t metadata_index)> report_membership;
  // What a partition's records add up to; null for most.
  std::function<std::unique_ptr<PartitionState>(const metadata::PartitionRef& place)> make_state;
  const DiskState* disk = nullptr;  // none: room is not looked at
  Rng* rng = nullptr;               // none: compaction hashes keys without a secret
  Workers* workers = nullptr;       // none: the loop checks all batches
  std::size_t tail_cache_bytes = 256 << 20;
  std::size_t open_files_max = kOpenSegmentFilesMax;  // above it, idle ones are closed
  std::size_t segment_descriptors = SIZE_MAX;  // above it nothing that is written waits for a sync
  std::function<void(GroupId)> repair = nullptr;  // as PartitionEnvironment's
  TakePayloads take_payloads = nullptr;
  ShareEnvironment* shares = nullptr;
  Tiering* tiering = nullptr;
  std::function<SchemaSource*()> schema_source = nullptr;  // these two as SchemaValidator's
  Workers* validators = nullptr;
  // Applies these entries of the journal to the replica, and then starts its group.
  std::function<void(Replica&, wal::GroupRange)> replay_backlog = nullptr;
  std::shared_ptr<FolderOwners> folders = std::make_shared<FolderOwners>();
  // Releases the folder in `folders`, and then calls each shard's OnFolderFree(). The batches that
  // this shard gave to `kv` before come first. Null: there is no other shard.
  FolderTable::OnRetired release_folder = nullptr;
  ReplicaLimits limits = {};
  SeveralDirs dirs = {};
};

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
  void RemoveAll();

  Partition* Find(const Uuid& topic, std::int32_t partition) override;
  Partition* FindStored(const Uuid& topic, std::int32_t partition) override;
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) override;

  void OnFolderFree(const std::string& folder);
  // The store has an image of that index.
  void OnImageStored(Index index) { removal_notes_.DropUpTo(index, environment_.kv); }

  Replica* FindGroup(GroupId group);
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
  // Producers are refused: the disk is nearly full.
  std::size_t tail_cache_bytes() const { return tail_cache_.bytes(); }
  bool disk_low() const { return environment_.disk && environment_.disk->low(); }
  // Some replica's creation or removal is not in the journal yet: metadata must not be checkpointed
  // past its record (SAFETY A3), or the next life would find one that the image does not know.
  // The removals of a recovery include the renames of their folders.
  bool CreationsPending() const;

 private:
  void Restart(Recovery::Restart restart, const metadata::PartitionRef& place);
  // `succeeds_fenced`: the records of the fenced replica are still in the journal.
  void Create(const metadata::PartitionRef& place, raft::ReplicaId self, bool succeeds_fenced);
  void Remove(GroupId group);
  // What a replica leaves when its group is no more.
  struct Leftovers {
    GroupId group;
    std::string directory = {};  // empty: it has no folder, or another replica has that one
    std::shared_ptr<StagedInstalls> staged = nullptr;
    std::vector<std::string> state_keys = {};
    std::weak_ptr<const void> log = {};  // alive as long as something is under way in the folder
  };
  // No successor follows it here. Nothing, if the group is not fenced.
  void RemoveFenced(GroupId group);
  void RemoveFromJournal(Leftovers left);
  void ForgetData(const Leftovers& left);
  void KeepState(Replica& partition, const metadata::PartitionRef& place);
  void Fence(GroupId group, const FencedReplica& replica);
  // For its successor, which takes its folder. Whether it was fenced.
  bool Unfence(GroupId group);
  // Once, when every record of the last life was applied again.
  void ForgetFencesOfOthers(const metadata::Image& image);
  // Its folder may be put back: fenced for this life alone.
  void SetAside(GroupId group);
  // What a replica begins its life here with.
  struct Beginning {
    raft::GroupSpec spec;
    wal::Manifest manifest;
    std::shared_ptr<StagedInstalls> staged;  // if an install's swap may be unfinished
    wal::WrittenAhead written_ahead = {};
  };
  void Add(Beginning beginning, const metadata::PartitionRef& place);
  void Place(GroupId group, const metadata::PartitionRef& place);
  // If its folder is free.
  void OpenLog(Replica& replica);
  bool IsOwn(const metadata::PartitionRef& place) const;
  void OnFolderRetired(const std::string& folder);
  void LookForFolders(const std::set<std::string>& there);
  void RemoveUnplaced(const metadata::Image& image);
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
  Index metadata_last_;    // as recovered
  bool replayed_ = false;  // up to there
  std::size_t removals_pending_ = 0;
  StoredStates states_;  // from the start until their partitions are placed
  std::map<DataDirId, FencedPartition> fenced_partitions_;
  FolderTable folders_{environment_.loop, environment_.files, open_files_, *environment_.folders,
                       [this](const std::string& folder) { OnFolderRetired(folder); }};
  RemovalNotes removal_notes_;
  AwaitedReplicas awaited_;
  metadata::ImagePtr image_;
  SettingsCache topic_settings_;
  std::unique_ptr<Compactor> compactor_ = MakeCompactor();
  std::unique_ptr<Retention> retention_ = MakeRetention();
  GroupId next_shift_;  // of the groups that are awake
  ReviewSchedule reviews_;
  GroupId swept_to_;
  TimerId timer_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
