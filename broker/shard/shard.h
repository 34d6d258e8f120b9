// Shard: a set of replicas with all that serves them: their journal, their Raft groups, their
// checkpoints and their upkeep. The rest of the broker, which serves clients and the cluster, is
// on the main loop (node/broker.h).
//
//   main loop ── images, MainState, requests ──▶ Shard ─▶ replicas ─▶ groups ─▶ journal
//             ◀── answers, ShardStatus, wake-ups ──┘
//
// On the shard's loop. It creates its parts, connects them, and starts and stops them in order.
// 1. It reaches the main loop only through its mailbox, and decides by its own copies of the image
//    and of the MainState. The limits of the whole broker are behind locks (shared_limits.h).
// 2. The main shard also has the metadata group and the internal topics. It shares the main loop,
//    whose parts use those directly.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mailbox.h"
#include "base/scope.h"
#include "broker/balance/shard/shard_load.h"
#include "broker/bucket/shard/shard_tiering.h"
#include "broker/kafka/request/shard/shard_services.h"
#include "broker/leadership/shard/shard_leaders.h"
#include "broker/mirror/shard/shard_mirrors.h"
#include "broker/model/sharded.h"
#include "broker/recovery/shard/shard_survivor.h"
#include "broker/replicas/replicas.h"
#include "broker/scrub/scrub_progress.h"
#include "broker/shard/exchange.h"
#include "broker/shard/seams.h"
#include "broker/shard/shard_checkpoints.h"
#include "broker/shard/shard_gate.h"
#include "broker/shard/shared_limits.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

class BacklogReplay;
class ShardShares;
class ShardUplink;
struct ShareParts;
struct ScrubParts;

struct ShardConfig {
  BrokerId self;
  Uuid directory;
  std::uint64_t boot_epoch = 0;
  std::uint64_t process_nonce = 0;
  wal::JournalOptions journal;
  std::string checkpoint_key = {};
  raft::ManagerOptions groups;
  metadata::ConfigMap topic_defaults;  // of the node file, as are the settings
  metadata::BrokerSettings settings;
  std::size_t tail_cache_bytes = 0;
  std::size_t open_files_max = kOpenSegmentFilesMax;
  std::size_t segment_descriptors = 0;
  std::size_t share_read_bytes = 0;
  std::size_t uncommitted_memory_bytes = SIZE_MAX;  // of all shards together
  TieringOptions tiering = {};
  SharedLimits limits = {};
};

// What a shard needs of the main loop. Each member sends messages through the shard's mailbox.
struct MainParts {
  std::function<void(const Error&)> on_fatal;
  // A group that is led here has completed the reassignment of that metadata index.
  std::function<void(GroupId, std::uint64_t)> report_wish;
  std::function<void(const raft::Divergence&)> report_divergence;
  Remote<DeletionGuard> guard;
  Remote<const FindSchemaSource> schemas;
  Remote<WaitLists> wait_lists;
  Remote<TransactionConfirmer> confirmer;
  Remote<ShardStatus> status;
  Remote<ShareParts> shares;
  Remote<raft::Calls> calls;
  std::function<void(const ReliefRound&)> report_relief;
  ScrubProgressLink scrub_progress;
  Remote<BrokerMirrors> mirrors;
  std::size_t shard_count;
  Remote<raft::GroupManager> groups;  // with the peers and the leader states of the whole broker
  std::shared_ptr<FolderOwners> folders;
  FolderTable::OnRetired release_folder;
};

class Shard {
 public:
  using WatchLog = std::function<std::unique_ptr<raft::LogStore>(std::unique_ptr<raft::LogStore>)>;
  // What the disk holds for this shard, as the main loop has judged it.
  struct Stored {
    ShardStartPlan replicas;
    metadata::ImagePtr image;
    wal::CheckpointMark mark;
    MainState state;
    bool is_held = false;  // recovery/survivor.h: it starts frozen
  };

  // The main shard, and a further one. Both are made on the main loop.
  Shard(BrokerSeams seams, ShardConfig config, std::shared_ptr<Mailbox> main);
  Shard(std::unique_ptr<ShardUplink> uplink, ShardConfig config, std::shared_ptr<Mailbox> main);
  ~Shard();

  // The steps of a start, in this order. The shard keeps the journal of the result.
  void OpenJournal(wal::JournalBase base, Done<wal::OpenedJournal> done);
  raft::GroupManager& MakeGroups(const WatchLog& watch_log);
  void MakeParts(const MainParts& main, MainShardHooks hooks);
  void Recover(Stored stored);
  void Start();

  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta);
  void OnState(MainState state);
  void SendStatus();
  // Runs `done` once the journal has all creations and removals that the images so far ask for.
  void AwaitJournaled(Thunk done);
  // This broker is out of the cluster, and its replicas are removed.
  void Decommission();

  // The steps of a stop, in this order. No image may follow Close().
  void BeginShutdown() { balancing_.End(); }
  void TakeLastCheckpoint(Done<void> done);
  void Close(Done<void> done);
  // In place of any of them: ends all work at once. The journal and the groups stay.
  void Abandon();

  ShardId id() const { return id_; }
  Mailbox& main() { return *main_; }
  const metadata::ImagePtr& image() const { return image_; }
  wal::Journal& journal() { return *journal_; }
  raft::GroupManager& groups() { return *groups_; }
  Replicas& replicas() { return *replicas_; }
  Checkpointer& checkpointer() { return checkpoints_->checkpointer(); }
  ShardShares& shares() { return *shares_; }
  ShardTiering& tiering() { return *tiering_; }
  ShardSurvivor& survivor() { return *survivor_; }
  ShardServices& services() { return *services_; }
  ShardLeaders& leaders() { return *leaders_; }
  ShardLoad& load() { return *load_; }
  ShardMirrors& mirrors() { return *mirrors_; }
  // Null once it closes.
  ScrubParts* scrub() { return scrub_.get(); }

 private:
  void MakeReplicas(const MainParts& main);
  void MakeLeaders(const MainParts& main);
  void MakeScrub(const MainParts& main);
  ShardSymptoms ObserveDisk() const;
  void FollowImage();
  void CheckJournaled();
  void ReleasePartitions();

  const std::unique_ptr<ShardUplink> uplink_;  // null in the main shard
  const ShardId id_;
  const BrokerSeams seams_;
  const ShardConfig config_;
  const std::shared_ptr<Mailbox> main_;
  // The loops of the parts, each inside the one before. They outlive the parts.
  Scope scope_{seams_.loop};
  Scope running_{scope_};     // until the last checkpoint is made
  Scope member_{running_};    // until this broker is decommissioned
  Scope balancing_{member_};  // until it hands over its leaderships
  std::function<void(const Error&)> on_fatal_;
  std::optional<Remote<ShardStatus>> status_;
  MainShardHooks hooks_;
  metadata::ImagePtr image_;
  MainState state_;
  std::vector<Thunk> awaits_journaled_;

  std::unique_ptr<wal::Journal> journal_;
  std::unique_ptr<raft::LogStore> store_;
  std::unique_ptr<raft::GroupManager> groups_;
  std::unique_ptr<ShardSurvivor> survivor_;
  std::unique_ptr<ShardGate> gate_;
  std::unique_ptr<ShardSchemas> schemas_;
  std::unique_ptr<ShardTiering> tiering_;
  std::unique_ptr<ShardShares> shares_;
  std::unique_ptr<BacklogReplay> backlog_replay_;
  std::unique_ptr<Replicas> replicas_;
  std::unique_ptr<ShardServices> services_;
  std::unique_ptr<ShardLeaders> leaders_;
  std::unique_ptr<ShardLoad> load_;
  std::unique_ptr<ShardMirrors> mirrors_;
  std::unique_ptr<ScrubParts> scrub_;
  std::unique_ptr<ShardCheckpoints> checkpoints_;
};

}  // namespace kronika::broker
