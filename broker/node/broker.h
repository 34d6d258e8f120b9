// Broker: everything of one broker but sockets, gRPC, RocksDB files and the real clock: what the
// daemon runs and what the simulator runs three of.
//
//   Loop Files Kv Transport Rng ──▶ journal ─▶ groups ─▶ metadata image ─▶ replicas ─▶ services
//
// It creates the parts, connects them, and starts and stops them in order; the parts decide.
// On the main loop; each further shard has a loop of its own (shard/shards.h).
// 1. Start() waits for this broker's own disk, and for other brokers only before a migration.
// 2. Until its image has that migration, the cluster has no controller for it, so it does not
//    register, lead a partition or serve a client.
// 3. A failed disk ends it (SAFETY F): on_fatal is called once, nothing is acknowledged any more,
//    and the owner ends the process.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "broker/admin/cluster_news.h"
#include "broker/controller/admin.h"
#include "broker/controller/controller_service.h"
#include "broker/controller/topic_creator.h"
#include "broker/coordinator/group/group_coordinator.h"
#include "broker/coordinator/group/report.h"
#include "broker/kafka/request/services.h"
#include "broker/leadership/fitness_monitor.h"
#include "broker/leadership/leadership.h"
#include "broker/leadership/watermarks.h"
#include "broker/membership/broker_lifecycle.h"
#include "broker/membership/joiner.h"
#include "broker/membership/membership.h"
#include "broker/membership/metadata_replica.h"
#include "broker/membership/peer_admission.h"
#include "broker/model/data_dir.h"
#include "broker/node/journal_start.h"
#include "broker/node/peer_handshake.h"
#include "broker/node/readiness_check.h"
#include "broker/replicas/dirs/data_dirs.h"
#include "broker/rpc/controller_link.h"
#include "broker/shard/shards.h"
#include "metadata/identity/life_book.h"
#include "metadata/image/format_version.h"
#include "metadata/store/state_machine.h"
#include "raft/group_manager.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

class AuditLog;
class BrokerStart;
struct BucketParts;
class DeletionGuard;
class Discards;
class LocalDisk;
class Mirrors;
class PeerBatchLimits;
class RecentRights;
class Freshness;
struct ControllerParts;
struct LeaderParts;
struct RepairParts;
class SchemaSource;
class ScrubService;
class Survivor;
class Transactions;
struct ShareParts;
struct TransactionParts;

struct BrokerConfig {
  metadata::Identity identity;      // as the directory was opened; this broker keeps its lives
  metadata::BrokerRegistered self;  // id, directory, boot epoch, listeners, peer address, rack
  Uuid cluster;
  std::vector<metadata::FoundingVoter> founders;  // empty: this broker joins an existing cluster
  std::vector<BrokerId>
      first_contacts;  // whom a broker that joins listens to before it has an image
  wal::JournalOptions journal;
  raft::ManagerOptions groups;
  metadata::ConfigMap topic_defaults;
  metadata::ConfigMap broker_defaults;
  metadata::ConfigMap node_configs = {};  // what else clients are told of the node file
  std::size_t tail_cache_bytes = 256 << 20;
  std::uint64_t disk_reserve_bytes = 0;  // broker/partition/disk_reserve.h
  std::uint64_t ballast_bytes = 0;       // broker/replicas/ballast.h
  std::size_t segment_descriptors = SIZE_MAX;
  DataDirSpecs data_dirs = {{}};
  Duration clock_pause = std::chrono::hours(1);               // broker/replicas/clock_watch.h
  std::uint32_t founding_version = metadata::kFormatVersion;  // lower in simulated upgrades
  std::size_t storage_cache_bytes = 256 << 20;
  std::size_t upload_bytes = 256 << 20;
  std::size_t share_read_bytes = 256 << 20;
  std::size_t fetch_memory_bytes = 1 << 30;
  std::size_t uncommitted_memory_bytes = SIZE_MAX;  // of all shards together
  std::size_t mirror_memory_bytes = 128 << 20;
  std::size_t telemetry_memory_bytes = 32 << 20;
  std::size_t group_memory_bytes = SIZE_MAX;
  std::string memory_warning = {};  // why these sizes do not fit into the memory
  // Ignored settings of Kafka that would restrict clients or keep data, each with its way out.
  metadata::ConfigMap lost_protections = {};
  metadata::LoginMethods logins = {};
  std::function<std::string()> oauth_keys_problem = {};  // KeySource::LastingProblem()
  std::function<std::string()> kerberos_problem = {};    // KerberosAcceptor::problem
  std::function<SchemaSource*()> schema_source = {};     // it returns null while no registry runs
  std::function<std::string()> schema_registry_problem = {};
  std::function<std::string_view()> telemetry_loss = {};  // ClientTelemetry::RecentLoss()
  Secret token_secret = {};                               // empty: delegation tokens are disabled
  ShardCount shards = {};
};

class Broker final : private metadata::Observer {
 public:
  struct Hooks {
    std::function<void(const Error&)> on_fatal;
    std::function<void(BrokerId, const HostPort&)> peer_address;
    // Puts a watcher between the groups and their log store; null: none. For simulations.
    std::function<std::unique_ptr<raft::LogStore>(std::unique_ptr<raft::LogStore>)> watch_log;
    // This broker was taken out of the cluster while it ran: clients are to go elsewhere.
    std::function<void()> on_decommissioned = {};
    // An error from either ends the start. The first gets the sequences at which the journals end,
    // before they grow. The second runs after all checks of the disk, before any stream to a peer.
    std::function<Status(const raft::JournalEnds&)> check_journal_ends = {};
    std::function<Status()> on_disk_accepted = {};
    std::function<void(const metadata::SiteSwitch&)> on_site_switch = {};  // it has changed
  };

  Broker(BrokerSeams seams, BrokerConfig config, Hooks hooks);
  ~Broker() override;

  // Opens the journal and brings back what the disk holds. kFenced: this directory must not be used
  // again.
  void Start(Done<void> done);
  // Before Stop, while clients are still served: others lead what was led here, within `limit` as
  // far as they can.
  void HandOverLeaderships(Duration limit, Thunk done);
  // Checkpoints, so that the next start has little to replay, and closes the journal.
  void Stop(Done<void> done);

  bool started() const { return started_; }
  ReadinessCheck& readiness() { return readiness_; }
  PeerHandshake& handshake() { return handshake_; }
  MigrationWait& migration_wait() { return migration_wait_; }
  // It has nothing any more, and can be switched off.
  bool decommissioned() const { return lifecycle_.decommissioned(); }

  // Safety rule C12 (membership/freshness.h): how old the image may be, if that is known, and
  // whether it is new enough to let somebody log in.
  std::optional<Duration> MetadataAge() const;
  bool MetadataIsFresh() const;
  AuditLog& audit() { return *audit_; }

  // After Start.
  Services MakeServices();
  Shards& shards() const { return *shards_; }
  // Of the main shard: for the metadata group, the peers, their calls and the leaders' states.
  raft::GroupManager& groups() { return *groups_; }
  Survivor& survivor() { return *survivor_; }
  GroupCoordinator& group_coordinator() { return *group_coordinator_; }
  const Transactions& transactions() const;
  const ShareParts& share_parts() const { return *share_parts_; }
  std::vector<Coordinated> CoordinatedHere() const;
  const Watermarks& watermarks() const { return *watermarks_; }
  Loop& loop() { return seams_.loop; }
  ControllerLink& controller() { return *controller_link_; }
  Admin& admin() { return *admin_; }
  // Each journal is durable at least up to there.
  raft::JournalEnds JournalEnds() const;
  metadata::ImagePtr Image() const { return machine_ ? machine_->image() : nullptr; }
  const FitnessMonitor& fitness() const { return *fitness_; }
  DeletionGuard& deletion_guard() const { return *deletion_guard_; }
  // Of the data directory that is shortest of room.
  const DiskState& disk() const { return data_dirs_.state(); }
  const Leadership& leadership() const { return *leadership_; }
  const RepairParts& repair_parts() const { return *repair_parts_; }
  // Null once it stops.
  ScrubService* scrub() const { return running_.ended() ? nullptr : scrub_.get(); }
  // Null before the start.
  Mirrors* mirrors() const;
  BucketParts& bucket_parts() const { return *bucket_parts_; }
  const BrokerConfig& config() const { return config_; }
  BrokerId ControllerId() const;

 private:
  void Assemble(StoredState& stored);
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) override;
  void OnBrokersChanged(const metadata::Image& image);
  void OnDecommissioned();
  void OnDiskReading();
  void MakeGroups(const StoredState& stored);
  void MakeDeletionGuard();
  void MakeController();
  void MakeClusterParts();
  void MakeCoordinators();
  void MakeBucketParts();
  void MakeSurvivor(StoredState& stored);
  void MakeLeaderParts();
  void MakeShardParts();
  MainParts MainPartsFor(ShardId shard);
  MainShardHooks MakeMainShardHooks();
  MainState StateForShards();
  void OnDiskFailure(const Error& error);
  void Fatal(const Error& error);

  std::unique_ptr<LocalDisk> local_disk_;
  BrokerSeams seams_;  // its disks are those of local_disk_
  BrokerConfig config_;
  Hooks hooks_;
  // The loops of the parts, each inside the one before. They outlive the parts, so the destructor
  // ends them first.
  Scope scope_{seams_.loop};
  Scope running_{scope_};     // until the last checkpoint is made
  Scope member_{running_};    // until this broker is decommissioned
  Scope balancing_{member_};  // until it hands over its leaderships
  metadata::BrokerSettings settings_;
  std::unique_ptr<AuditLog> audit_;
  std::unique_ptr<RecentRights> recent_rights_;
  metadata::LifeBook lives_;
  PeerMemory peer_memory_;
  BrokerLifecycle lifecycle_;
  MigrationWait migration_wait_{scope_, seams_.log, [this] { return Image(); }};
  ReadinessCheck readiness_{migration_wait_};
  PeerHandshake handshake_{
      {config_.self, config_.cluster, [this] { return Image(); }, migration_wait_}};
  bool started_ = false;
  bool fatal_ = false;

  std::unique_ptr<Shards> shards_;
  std::unique_ptr<BrokerStart> start_;    // null after the start
  raft::GroupManager* groups_ = nullptr;  // of the main shard
  Index stored_image_;
  std::unique_ptr<PeerBatchLimits> batch_limits_;
  std::unique_ptr<DeletionGuard> deletion_guard_;
  std::unique_ptr<MetadataReplica> metadata_replica_;
  metadata::StateMachine* machine_ = nullptr;  // of metadata_replica_
  std::unique_ptr<PeerAdmission> peer_admission_;
  std::unique_ptr<FitnessMonitor> fitness_;
  std::unique_ptr<Leadership> leadership_;
  std::unique_ptr<ControllerService> service_;
  std::unique_ptr<ControllerParts> controller_parts_;
  std::unique_ptr<ControllerLink> controller_link_;
  std::unique_ptr<LeaderParts> leader_parts_;
  std::unique_ptr<ClusterNews> news_;
  std::unique_ptr<Admin> admin_;
  std::unique_ptr<TopicCreator> creator_;
  std::unique_ptr<ClusterMembership> membership_;
  std::unique_ptr<Freshness> freshness_;
  std::unique_ptr<Joiner> joiner_;
  DataDirs data_dirs_;
  std::unique_ptr<GroupCoordinator> group_coordinator_;
  std::unique_ptr<TransactionParts> transaction_parts_;
  std::unique_ptr<ShareParts> share_parts_;
  std::unique_ptr<BucketParts> bucket_parts_;
  std::unique_ptr<Discards> discards_;
  std::unique_ptr<Watermarks> watermarks_;
  std::unique_ptr<Survivor> survivor_;
  std::unique_ptr<ScrubService> scrub_;
  std::unique_ptr<RepairParts> repair_parts_;
};

}  // namespace kronika::broker
