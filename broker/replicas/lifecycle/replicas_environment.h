// What a shard gives its replicas (replicas.h). All of it is used on the shard's loop.
#pragma once

#include <functional>
#include <memory>

#include "base/limits/shared_limit.h"
#include "broker/disks/shard/shard_dirs.h"
#include "broker/model/deletion_gate.h"
#include "broker/partition/batch_checker.h"
#include "broker/partition/state/partition_state.h"
#include "broker/replicas/folders/folder_table.h"
#include "metadata/configs/broker_configs.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class ReplicaMachine;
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
  // Reports a reassignment that a group led here has carried out; repeated until the image has it.
  std::function<void(GroupId, std::uint64_t metadata_index)> report_membership;
  // What a partition's records add up to; null for most.
  std::function<std::unique_ptr<PartitionState>(const metadata::PartitionRef& place)> make_state;
  const DiskState* disk = nullptr;  // none: room is not checked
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
  std::function<void(ReplicaMachine&, wal::GroupRange)> replay_backlog = nullptr;
  std::shared_ptr<FolderOwners> folders = std::make_shared<FolderOwners>();
  // Releases the folder in `folders`, and then calls each shard's OnFolderFree(). The batches that
  // this shard gave to `kv` before come first. Null: there is no other shard.
  FolderTable::OnRetired release_folder = nullptr;
  ReplicaLimits limits = {};
  SeveralDirs dirs = {};
  std::function<void(GroupId, Done<void>)> check_and_repair = nullptr;  // with several directories
};

}  // namespace kronika::broker
