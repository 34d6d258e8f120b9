// `kronika-sim bystander`: a shard, a network loop or a disk of the bystander's broker is sick,
// while the bystander writes more than a journal holds.
//
//   fault ─▶ failover ─▶ no request waits for 5 s ─▶ perhaps a power loss ─▶ nothing is lost
//
// One thread. Source: SAFETY A5, H5; decision 0109.
#include <fmt/format.h>

#include <array>

#include "broker/rpc/operations.h"
#include "tests/sim/bystander/bystander.h"

namespace kronika::sim {
namespace {

using std::chrono::seconds;

constexpr int kStepsToFillAJournal = 350;
constexpr Duration kWaitMax = seconds(5);
constexpr Duration kUntilNoticed = broker::LoopSilence::kUnheardMax + seconds(1);
constexpr const char* kOtherTopic = "other";
constexpr std::int32_t kOtherPartitions = 13;  // some of its successor's are in other shards

class BystanderWorld {
 public:
  BystanderWorld(std::uint64_t seed, SeedArguments::Log log)
      : cluster_({.seed = seed, .workload = Workload::kTransactions, .has_several_disks = true},
                 log) {}

  SeedReport Run() {
    constexpr std::array kFaults = {&BystanderWorld::StallShard, &BystanderWorld::FillDisk,
                                    &BystanderWorld::StallShard, &BystanderWorld::HangDisk,
                                    &BystanderWorld::StallNetworkLoop};
    Start();
    for (std::uint64_t round = 0; round < 2 && !cluster_.Failed(); ++round) {
      WriteToOtherTopic();
      bystander_.Step();
      if (cluster_.Failed()) break;
      SimBroker& victim =
          cluster_.rng().Chance(0.6) ? bystander_.leader() : bystander_.coordinator();
      (this->*kFaults.at((cluster_.scenario().seed + round) % kFaults.size()))(victim);
      StandBy();
      CountPassedOver(victim);
      if (cluster_.rng().Chance(0.5)) cluster_.LosePower(victim);
      HealAndCheck();
    }
    cluster_.load().world().loop.Pause();
    SeedReport report = cluster_.TakeReport();
    report.required = {"stalled shard", "stalled network loop", "full disk", "hanging disk",
                       "groups passed over"};
    return report;
  }

 private:
  void Start() {
    for (const auto& broker : cluster_.brokers()) {
      broker->SetShards(shards_);
      broker->Start();
    }
    AwaitSound();
    bystander_.CreateTopic(Bystander::kTopic, Bystander::kPartitions);
    bystander_.CreateTopic(kOtherTopic, kOtherPartitions);
    bystander_.Step();
    AwaitSound();
  }

  void AwaitSound() {
    if (!cluster_.Failed() &&
        !cluster_.RunUntilTrue([this] { return cluster_.Sound(); }, seconds(60)))
      cluster_.Violation("the cluster is not sound after 60 s:" +
                         DescribeGroups(cluster_.brokers()));
  }

  void WriteToOtherTopic() {
    for (std::int32_t partition = 0; partition < kOtherPartitions; ++partition)
      bystander_.Write(kOtherTopic, partition);
  }

  // The new topic's replicas wait for folders of the stalled shard, and the image cannot be stored.
  void StallShard(SimBroker& victim) {
    const metadata::ImagePtr image = victim.broker().Image();
    const std::size_t healthy =
        raft::ShardOfGroup(image->FindTopic(Bystander::kTopic)->partitions[0]->group, shards_);
    victim.LoopOf(1 + ((healthy + cluster_.rng().Below(shards_ - 1)) % shards_)).Pause();
    cluster_.RunFor(kUntilNoticed);
    const Status deleted = cluster_.AskController(
        victim, broker::CallKind::kDeleteTopics,
        broker::EncodePayload(
            broker::op::DeleteTopics::Request{{.id = image->FindTopic(kOtherTopic)->id,
                                               .intent = metadata::DeleteIntent::kForGood}}));
    if (!deleted) return cluster_.Violation("no topic is deleted: " + deleted.error().Describe());
    bystander_.CreateTopic(kOtherTopic, kOtherPartitions);
    WriteToOtherTopic();
    cluster_.Count("stalled shard");
  }

  void StallNetworkLoop(SimBroker& victim) {
    victim.LoopOf(shards_ + 1 + cluster_.rng().Below(shards_)).Pause();
    cluster_.RunFor(kUntilNoticed);
    cluster_.Count("stalled network loop");
  }

  // The first directory and the bystander's stay healthy. Null: the broker has no third one.
  static FakeDisk* FindOtherDisk(SimBroker& victim) {
    const broker::DataDirId own = victim.FindReplica(Bystander::kTopic, 0)->Place().dir;
    for (broker::DataDirId dir = 1; dir <= victim.further_disks().size(); ++dir) {
      if (dir != own) return &victim.further_disks().At(dir);
    }
    return nullptr;
  }

  // On every broker, since a single one would hand over its leaderships.
  void FillDisk(SimBroker& /*victim*/) {
    for (const auto& broker : cluster_.brokers()) {
      FakeDisk* disk = FindOtherDisk(*broker);
      if (disk == nullptr) continue;
      for (const auto call : {DiskFault::Call::kCreate, DiskFault::Call::kWrite})
        disk->Inject({.call = call, .persistent = true, .code = ErrorCode::kNoSpace});
      cluster_.Count("full disk");
    }
  }

  // The whole broker then gives up its leaderships, once its journal is full.
  void HangDisk(SimBroker& victim) {
    FakeDisk* disk = FindOtherDisk(victim);
    if (disk == nullptr) return;
    disk->Inject(
        {.call = DiskFault::Call::kSync, .hangs_until = cluster_.scheduler().Now() + seconds(45)});
    for (int step = 0; step < kStepsToFillAJournal; ++step) bystander_.Step();
    cluster_.Count("hanging disk");
  }

  void StandBy() {
    bystander_.SetPatience(kWaitMax);
    for (int step = 0; step < kStepsToFillAJournal; ++step) bystander_.Step();
    bystander_.SetPatience(Bystander::kUsualPatience);
  }

  void CountPassedOver(SimBroker& victim) {
    for (broker::Shard* shard : victim.shards())
      cluster_.Count("groups passed over", shard->checkpointer().counters().passed_over);
  }

  void HealAndCheck() {
    cluster_.HealFaults();
    cluster_.RunFor(seconds(2));
    AwaitSound();
    cluster_.RunFor(seconds(1));
    for (const auto& broker : cluster_.brokers()) {
      if (cluster_.Failed()) return;
      const broker::Partition* replica = broker->FindReplica(Bystander::kTopic, 0);
      if (!broker->fenced().empty() || broker->repairs().begun > 0) {
        cluster_.Violation(fmt::format("broker {} had a replica fenced", broker->id().value));
      } else if (replica == nullptr || replica->Status().high_watermark < bystander_.end_offset()) {
        cluster_.Violation(fmt::format("broker {} lacks acknowledged records", broker->id().value));
      }
    }
  }

  SimCluster cluster_;
  const std::uint32_t shards_ = cluster_.rng().Chance(0.5) ? 2 : 4;
  Bystander bystander_{cluster_};
};

}  // namespace

int RunBystander(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return BystanderWorld(seed, log).Run();
  });
}

}  // namespace kronika::sim
