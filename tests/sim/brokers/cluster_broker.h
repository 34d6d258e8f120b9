// One simulated broker: its disk and store, which survive its deaths, and one life at a time of the
// process on them.
//
// One thread, one scheduler. Kill() is kill -9: what was handed to the operating system stays.
// Crash() is power loss.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fake/fake_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "broker/mirror/source.h"
#include "broker/node/broker.h"
#include "metadata/identity/identity.h"
#include "raft/fake/fake_transport.h"
#include "tests/sim/brokers/cluster_wire.h"
#include "tests/sim/brokers/further_disks.h"
#include "tests/sim/brokers/sim_bucket.h"

namespace kronika::sim {

// disk_reserve_bytes of every broker; far more than one ever writes.
inline constexpr std::uint64_t kSimDiskReserve = std::uint64_t{1} << 30;

class DurablePromises;

struct ClusterPlan {
  Uuid cluster;
  std::vector<metadata::FoundingVoter> founders;
  wal::JournalOptions journal;
  raft::ManagerOptions groups;
  metadata::ConfigMap broker_defaults;
  metadata::ConfigMap topic_defaults;
  std::uint32_t founding_version = metadata::kFormatVersion;
  std::size_t job_bytes_min = 0;  // of the brokers' workers; 0: they have none
  SimBucket* bucket = nullptr;    // null: the brokers have none
  std::size_t storage_cache_bytes = 0;
  std::size_t fetch_memory_bytes = 1 << 30;
  bool groups_syncs = false;                // of segments
  bool has_shards = false;                  // each start then asks for 0, 2 or 4
  std::optional<std::uint64_t> disks_seed;  // if set, brokers have one to three data directories
  // Null: there is no cluster to mirror.
  std::function<std::unique_ptr<broker::MirrorSource>(Loop&)> connect_to_source;
  Log* log = nullptr;
  std::function<void(const std::string&)> violate;

  metadata::FoundingText FoundingText() const {
    return {.cluster = cluster, .voters = founders, .others = {}};
  }
};

// So many founders with small journals; without a log.
ClusterPlan SmallPlan(std::size_t brokers);
// For JournalOptions: with some seeds all batches are written ahead, with others the larger runs.
std::size_t RunBytesMin(std::uint64_t seed);
// For JournalOptions too. Where it is not zero, brokers also limit their journal's rate at times.
Duration ForcedRunModePeriod(std::uint64_t seed);
// For JournalOptions too: with most seeds a start leaves backlogs, and applies them in small steps.
std::size_t ReplayMemoryBytes(std::uint64_t seed);
// For ClusterPlan. Only a minority of seeds, because syncfs can hide a missing sync.
bool GroupsSyncs(std::uint64_t seed);
// For ClusterPlan too: half of the seeds.
bool HasShards(std::uint64_t seed);

// They outlast a restart of the broker.
struct HostFaults {
  bool metadata_lags = false;
  bool lacks_bucket = false;
};

class SimBroker {
 public:
  // A founder, by its place in the plan.
  SimBroker(SimScheduler& scheduler, raft::SimNetwork& network, Rng& rng, const ClusterPlan& plan,
            std::size_t number);
  // On a disk that was formatted so.
  SimBroker(SimScheduler& scheduler, raft::SimNetwork& network, Rng& rng, const ClusterPlan& plan,
            metadata::Identity identity);
  ~SimBroker();

  void Start();
  void Kill();
  void Crash(const CrashOptions& options);
  // As the daemon does when it is asked to end: others lead first, then a last checkpoint. While it
  // runs; stopped() tells when only the end of the process is left.
  void BeginStop();
  bool stopped() const { return stopped_; }
  // The data directory is gone; what is started next has another, formatted to join.
  void LoseDisk(const Uuid& directory);
  // The same, formatted as one likes.
  void Reformat(metadata::Identity identity);
  // All that is on disk and in the store at this moment, as one snapshot of both has it. To put one
  // in their place it has to be dead.
  struct Directory {
    std::map<std::string, std::string> files;
    FakeKvStore::Pairs pairs;
    std::vector<std::map<std::string, std::string>> further = {};  // the files of those disks
  };
  Directory CopyDirectory() const;
  void PutDirectory(const Directory& directory);
  // What is started next listens elsewhere, which nobody is told but by itself.
  void Move() { ++moves_; }
  // These three are of the whole process.
  void Pause();
  void Resume();
  void SetWallClockOffsetMs(std::int64_t offset);
  // In place of the drawn count, from the next start on. None: it is drawn again.
  void SetShards(std::optional<std::uint32_t> shards) { fixed_shards_ = shards; }
  HostFaults& faults() { return faults_; }
  // As the daemon, it takes no clients while its writes hang. Whoever makes them hang calls this.
  void FollowFitness();

  bool alive() const { return loop_ != nullptr; }
  // At least one of its loops is.
  bool paused() const;
  // Alive and through its start-up.
  bool running() const { return alive() && !ended_ && HasStarted(); }
  bool ready() const { return running() && broker_->readiness().NotReadyReason().empty(); }
  // The process ended by itself (a failed journal); what it said.
  bool ended() const { return ended_; }
  const std::string& end_reason() const { return end_reason_; }
  // Where clients reach it; null: it does not listen (yet, or any more).
  SimPort* port() { return listens_ ? port_.get() : nullptr; }
  BrokerId id() const { return id_; }
  // As it was formatted last.
  const Uuid& directory() const { return directory_; }
  broker::Broker& broker() { return *broker_; }
  // While it runs; the main shard is the first.
  std::vector<broker::Shard*> shards() const;
  broker::Shard& main_shard() const { return broker_->shards().main_shard(); }
  // Null: it does not run, or has no such replica.
  broker::Partition* FindReplica(std::string_view topic, std::int32_t partition);
  broker::Partition* FindReplica(const Uuid& topic, std::int32_t partition);
  broker::Replica* FindReplica(GroupId group);
  raft::Group* FindGroup(GroupId group);
  // Of all shards, while it runs.
  void ForEachGroup(const std::function<void(raft::Group&)>& visit);
  std::map<GroupId, broker::FencedReplica> fenced() const;
  // The network loops are numbered behind the shards.
  SimLoop& LoopOf(std::size_t number);
  SimLoop& loop() { return *loop_; }
  FakeDisk& disk() { return disk_; }
  FurtherDisks& further_disks() { return further_disks_; }
  // By data directory.
  std::vector<FakeDisk*> disks();
  // The paths of the files on all of them.
  std::vector<std::string> FileNames();
  FakeKvStore& store() { return store_; }
  std::size_t unsynced_batches() const { return store_.unsynced_batches(); }
  // The one that the store names. While it is alive.
  broker::JournalSet journal_set() const;
  // The store names a checkpoint that this shard's journal has no record of yet. While it runs.
  bool checkpoint_marked(broker::ShardId shard) const;
  // How many full installs lie staged on its disk.
  std::size_t staged_folders() const;
  // Leaderships that went back to preferred replicas from here, over all lives.
  std::uint64_t returned() const;
  // Over all runs of the process.
  struct Repairs {
    std::uint64_t begun = 0;  // replicas here that were fenced and copied anew
    // Rebuilds of offline replicas that were under way when the last run ended. A start fences
    // those whose old replica it has forgotten, if the new one was not in the journal yet.
    std::uint64_t rebuilds_cut_short = 0;
    std::uint64_t expected = 0;  // such fences
  };
  Repairs repairs() const;

 private:
  struct FurtherShard {
    FurtherShard(SimScheduler& scheduler, const SimLoop& main, FakeDisk& disk, std::uint64_t seed)
        : rng(seed),
          loop(scheduler, {.process = main.id()}),
          network_loop(scheduler, {.process = main.id()}),
          journal_files(disk, loop),
          segment_files(disk, loop) {}

    SeededRng rng;
    SimLoop loop;
    SimLoop network_loop;
    FakeFiles journal_files;
    FakeFiles segment_files;
    FurtherDisks::LoopFiles further_files;
    std::unique_ptr<Workers> workers;
    std::unique_ptr<ObjectStore> objects;
    std::unique_ptr<raft::Transport> transport;
  };

  bool HasStarted() const;
  broker::ShardSeams AddShard(const std::shared_ptr<DurablePromises>& promises);
  void EndLife();
  void EmptyDisk();
  void Format(metadata::Identity identity);
  // One life with its directory's identity, whose boot epoch is raised durably (D-8).
  void Run(const metadata::Identity& identity, Mailbox::Delay mailbox_delay);
  broker::BrokerConfig ConfigOf(const metadata::Identity& identity);
  void End(const Error& error);
  void ServeWhenReady();
  void StopListening();

  SimScheduler& scheduler_;
  raft::SimNetwork& network_;
  const ClusterPlan& plan_;
  const BrokerId id_;
  Uuid directory_;
  SeededRng disk_rng_;
  FakeDisk disk_;
  FurtherDisks further_disks_;
  FakeKvStore store_;
  HostFaults faults_;

  // One life, in the order of their making.
  std::unique_ptr<SeededRng> rng_;
  std::unique_ptr<SimLoop> loop_;
  std::unique_ptr<Workers> workers_;
  std::unique_ptr<FakeFiles> journal_files_;
  std::unique_ptr<FakeFiles> segment_files_;
  FurtherDisks::LoopFiles further_files_;
  std::unique_ptr<FakeKv> kv_;
  std::unique_ptr<ObjectStore> objects_;
  std::unique_ptr<broker::MirrorSource> source_;
  std::unique_ptr<raft::Transport> transport_;
  std::vector<std::unique_ptr<FurtherShard>> further_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<SimPort> port_;
  Rng& seeds_;
  std::optional<std::uint32_t> fixed_shards_;
  std::int64_t clock_offset_ms_ = 0;  // in this life
  bool ended_ = false;
  bool stopping_ = false;
  bool listens_ = false;  // a port that is closed keeps its dispatcher, and takes no client
  bool stopped_ = false;
  std::uint64_t returned_before_ = 0;  // in earlier lives
  int moves_ = 0;
  Repairs repairs_before_;
  std::string end_reason_;
  std::set<std::string> refusals_;  // of its hellos, told once each
};

// Beside the main one; 0 unless it runs.
inline std::size_t CountFurtherShards(const SimBroker& broker) {
  return broker.running() ? broker.shards().size() - 1 : 0;
}

// With a slash at its end. In set 0, that of the main shard contains the others. While it is alive.
inline std::string JournalFolderOf(const SimBroker& broker, broker::ShardId shard) {
  return broker.journal_set().OptionsOf(shard, {}).folder + "/";
}

inline bool HoldsPartitions(SimBroker& broker) {
  return std::ranges::any_of(broker.FileNames(), [](const std::string& name) {
    return name.find(".log") != std::string::npos;
  });
}

}  // namespace kronika::sim
