// ReplicaLog: the committed records of one replica: its local log, its catalog, the state of
// producers, share groups and mirrors, and the offsets that follow from them.
//
//   kWaitsForFolder ──────────────────┬────────┬─▶ (kReplaying) ─▶ kOpen ─▶ kDamaged
//            a stale stored state     ▼        │                     │
//   kWaitsToSwap ─▶ kSwapping ─▶ kReadingState ┘                     │
//                       ▲──────────────── a full install ────────────┘
//
// On the shard's loop. Damage beyond repair fences this replica, and no other (SAFETY A11).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/lifetime.h"
#include "broker/partition/mirror/mirror_history.h"
#include "broker/partition/partition_environment.h"
#include "broker/partition/state/partition_closed.h"
#include "broker/partition/state/producer_state.h"
#include "broker/partition/state/replica_catalog.h"
#include "broker/share/share_state.h"
#include "metadata/configs/topic_configs.h"
#include "raft/group/group.h"

namespace kronika::broker {

// Committed entries wait in every state before kReplaying. The log exists from kReadingState on.
enum class ReplicaState : std::uint8_t {
  kWaitsForFolder,  // which its former owner has not left yet, or whose name is not known
  kWaitsToSwap,     // the same; the journal names an install whose segments go there first
  kSwapping,        // the segments of an install take the place of the old ones
  kReadingState,    // what the installed records add up to is made anew (partition_state.h)
  kReplaying,       // a start applies its backlog; nothing else is done with the log meanwhile
  kOpen,
  kDamaged,  // an entry or the manifest was: nothing more is applied, served or checkpointed
};

inline bool WaitsForFolder(ReplicaState state) {
  return state <= ReplicaState::kWaitsToSwap;
}

class ReplicaLog {
 public:
  ReplicaLog(PartitionEnvironmentPtr environment, wal::Manifest manifest,
             metadata::TopicSettings settings)
      : environment_(std::move(environment)), manifest_(std::move(manifest)), settings_(settings) {}

  void Bind(raft::Group& group) { group_ = &group; }
  void SetDirectory(std::string directory) { manifest_.directory = std::move(directory); }
  void set_data_dir(DataDirId dir) { data_dir_ = dir; }
  void SetSettings(const metadata::TopicSettings& settings);
  // Makes the local log and the states of the manifest. Fails if one of these is unreadable.
  Status Load();
  // A snapshot takes the place of the local log, and then that of the manifest.
  std::unique_ptr<wal::PartitionLog> ReleaseLocal() { return std::move(local_); }
  void set_manifest(wal::Manifest manifest) { manifest_ = std::move(manifest); }
  void set_state(ReplicaState state) { state_ = state; }
  // The callbacks of all parts of the replica watch this lifetime, and its destructor ends it.
  Lifetime::Watch watch() const { return lifetime_.watch(); }
  void End() { lifetime_.End(); }

  const PartitionEnvironment& environment() const { return *environment_; }
  const metadata::TopicSettings& settings() const { return settings_; }
  const wal::Manifest& manifest() const { return manifest_; }
  wal::LogOptions options() const;
  raft::Group* group() const { return group_; }
  GroupId group_id() const { return manifest_.group; }
  const std::string& directory() const { return manifest_.directory; }
  DataDirId data_dir() const { return data_dir_; }
  // Of its data directory. Null: room is not looked at.
  const DiskState* disk() const {
    return environment_->dirs ? &environment_->dirs->DiskOf(data_dir_) : environment_->disk;
  }
  ReplicaState state() const { return state_; }
  bool is_open() const { return state_ == ReplicaState::kOpen; }
  wal::PartitionLog* local() const { return local_.get(); }
  // For who compares and repairs it, in this turn. Null: it is not open, or has failed.
  wal::PartitionLog* open_log() const {
    return is_open() && local_ && !local_->failure() ? local() : nullptr;
  }
  auto& producers(this auto& self) { return self.producers_; }
  auto& shares(this auto& self) { return self.shares_; }
  auto& mirror(this auto& self) { return self.mirror_; }
  auto& catalog(this auto& self) { return self.catalog_; }
  bool is_tiered() const {
    return settings_.remote.uploads || (catalog_ && !catalog_->spans.empty());
  }
  std::int64_t start_offset() const {
    return catalog_.serves_reads() ? catalog_->start_offset : local_start_offset();
  }
  std::int64_t local_start_offset() const {
    return local_ ? local_->log_start_offset() : manifest_.log_start_offset;
  }
  std::int64_t high_watermark() const {
    return local_ ? local_->end_offset() : manifest_.end_offset;
  }
  // Every transaction that began below it has ended.
  std::int64_t last_stable_offset() const;
  std::uint64_t bytes() const;
  std::size_t segment_count() const { return local_ ? local_->segment_count() : 0; }
  // Nothing that was applied waits to be written.
  bool AllInSegments() const { return local_ && local_->pending_bytes() == 0; }

  // A committed move of the log's start, in both tiers.
  void SetStart(std::int64_t offset);
  // Its data is damaged beyond repair.
  void Fence(const Error& damage);
  // If `error` says that this replica's data is damaged.
  void RepairOrFence(const Error& error);
  void OnLogFailure(const Error& error);

 private:
  // What every batch needs comes first, to share cache lines.
  PartitionEnvironmentPtr environment_;
  raft::Group* group_ = nullptr;
  ReplicaState state_ = ReplicaState::kWaitsForFolder;
  bool fenced_ = false;
  bool told_failure_ = false;                 // of its segments
  std::unique_ptr<wal::PartitionLog> local_;  // from kReadingState on
  ReplicaCatalog catalog_;
  MirrorHistory mirror_;
  ProducerState producers_;  // with the overlay of the leader, while there is one
  wal::Manifest manifest_;   // as opened; only its identity and offsets outlast Load()
  metadata::TopicSettings settings_;
  ShareState shares_;
  DataDirId data_dir_ = kFirstDataDir;
  Lifetime lifetime_;
};

// Whether only its mirror may write to the log (safety rule M1).
inline bool IsOpenMirror(const ReplicaLog& log) {
  return log.mirror().IsOpen(log.settings().mirror);
}

// An empty one at the local start, if the log has none.
wal::Catalog CopyCatalog(const ReplicaLog& log);

// Adds what a checkpoint or a snapshot needs of share groups, the catalog and mirrors.
void EncodeOptionalState(const ReplicaLog& log, wal::CheckpointState& state);

}  // namespace kronika::broker
