// `kronika-sim mixed`: the world of cluster_world.h with freely drawn features, more faults, and
// the audited clients beside the others. One thread.
//
//   start ─▶ rounds of faults ─▶ disks are copied ─▶ rest, and all checks ─▶ full restarts
#include <functional>
#include <utility>
#include <vector>

#include "broker/replicas/deletion_guard.h"
#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/mixed/audited_mirror.h"
#include "tests/sim/mixed/careless_operator.h"
#include "tests/sim/mixed/conditional_writers.h"
#include "tests/sim/mixed/features.h"
#include "tests/sim/mixed/full_restarts.h"
#include "tests/sim/mixed/mixed_faults.h"
#include "tests/sim/mixed/several_disks.h"
#include "tests/sim/mixed/streams_application.h"
#include "tests/sim/mixed/switch_operator.h"
#include "tests/sim/mixed/telemetry_clients.h"
#include "tests/sim/mixed/token_owner.h"

namespace kronika::sim {

namespace {

struct MixedFault {
  const char* name;
  bool (*inject)(MixedCluster&);
  Feature feature;
  Feature second_feature = feature;  // a seed has the fault if it has both
  double chance = 1;
};

constexpr MixedFault kMixedFaults[] = {
    {"metadata lags", LagMetadata, Feature::kMetadataLag},
    {"disk stays slow", KeepDiskSlow, Feature::kSlowDisk},
    {"disk hangs", HangDisk, Feature::kHangingDisk},
    {"start with a wrong clock", StartWithWrongClock, Feature::kClockAcrossRestart},
    {"start with a wrong journal", StartWithWrongJournal, Feature::kOlderDisks},
    {"broker without the bucket", CutBrokerFromBucket, Feature::kBrokerWithoutBucket},
    {"object of local records lost", LoseObjectOfLocalRecords, Feature::kLostObject,
     Feature::kBucket, 0.8},
    {"only copy of records lost", LoseOnlyCopy, Feature::kLostObject, Feature::kBucket, 0.5},
    {"store away under a queue", StopStoreUnderQueue, Feature::kQueues, Feature::kBucket, 0.6},
    {"sync lacks room", FailSyncForLackOfRoom, Feature::kFailingDisk, Feature::kFailingDisk, 0.7},
    {"disk refuses calls", RefuseDiskCalls, Feature::kFailingDisk, Feature::kFailingDisk, 0.6},
    {"part of a disk hangs", HangPartOfDisk, Feature::kFailingDisk, Feature::kFailingDisk, 0.25},
    {"store loses a batch", LoseBatchOfStore, Feature::kFailingDisk, Feature::kFailingDisk, 0.3},
    {"crash in a move", CrashAtEveryWriteOfMove, Feature::kSeveralDisks, Feature::kSeveralDisks,
     0.3},
    {"further disk fails", FailFurtherDisk, Feature::kSeveralDisks, Feature::kSeveralDisks, 0.8},
    {"disk missing everywhere", UnmountDiskEverywhere, Feature::kSeveralDisks,
     Feature::kSeveralDisks, 0.5},
    {"further disk fills", FillFurtherDisk, Feature::kSeveralDisks, Feature::kSeveralDisks, 0.4}};

constexpr double kShardFaultChance = 0.35;  // of each, in a seed with shards

class MixedWorld {
 public:
  MixedWorld(std::uint64_t seed, SeedArguments::Log log)
      : features_(seed), source_(seed << 32), world_(MakeScenario(), log) {}

  SeedReport Run() {
    cluster_.log().Info("features: {}", features_.Describe());
    if (world_.Start()) {
      RunFaults();
      Finish();
    }
    SeedReport report = cluster_.TakeReport();
    report.features = Features::InEffect(report.counts);
    report.required = {"deletions audited", "dead letters audited", "long stalls of clients"};
    for (const MixedFault& fault : kMixedFaults) report.required.insert(fault.name);
    for (const Fault& fault : shard_faults_) report.required.insert(fault.name);
    for (const char* name : kRequiredMirrorCounts) report.required.insert(name);
    return report;
  }

 private:
  Scenario MakeScenario() {
    Scenario out = features_.scenario();
    if (features_.Has(Feature::kMirror))
      out.connect_to_source = [this](Loop& loop) { return source_.Connect(loop); };
    return out;
  }

  // One for each drawn fault of this world, and a few for those of every cluster, in any order.
  std::vector<std::function<void()>> DrawRounds() {
    Rng& rng = cluster_.rng();
    std::vector<std::function<void()>> rounds(2 + rng.Below(2),
                                              [this] { world_.faults().InjectNext(); });
    for (const MixedFault& fault : kMixedFaults) {
      if (features_.Has(fault.feature) && features_.Has(fault.second_feature) &&
          rng.Chance(fault.chance))
        rounds.emplace_back([this, &fault] { Inject(fault); });
    }
    if (features_.Has(Feature::kFlippedBit))
      rounds.emplace_back([this] { InjectIntoAnyBroker(world_.faults().Find("flipped bit")); });
    for (const Fault& fault : shard_faults_) {
      if (rng.Chance(kShardFaultChance))
        rounds.emplace_back([this, &fault] { InjectIntoAnyBroker(fault); });
    }
    for (std::size_t i = rounds.size() - 1; i > 0; --i)
      std::swap(rounds[i], rounds[rng.Below(i + 1)]);
    return rounds;
  }

  // What it leaves behind may meet another fault.
  void Inject(const MixedFault& fault) {
    cluster_.log().Info("next fault: {}", fault.name);
    if (fault.inject(mixed_)) cluster_.Count(fault.name);
    if (!cluster_.Failed() && cluster_.rng().Chance(0.4)) world_.faults().InjectNext();
  }

  void InjectIntoAnyBroker(const Fault& fault) {
    SimBroker& victim = cluster_.AnyBroker();
    cluster_.log().Info("next fault: {}, broker {}", fault.name, victim.id().value);
    if (fault.inject(cluster_, victim)) cluster_.Count(fault.name);
  }

  void RunFaults() {
    mixed_.Start();
    if (features_.Has(Feature::kMirror)) mirror_.emplace(mixed_, source_).Start();
    if (features_.Has(Feature::kConditionalAppends)) conditional_.emplace(mixed_).Start();
    if (features_.Has(Feature::kStreamsGroup)) streams_.emplace(mixed_).Start();
    if (features_.Has(Feature::kSeveralDisks)) StartMovesBetweenDisks(mixed_);
    if (features_.Has(Feature::kProtection)) careless_.emplace(mixed_);
    if (features_.Has(Feature::kTelemetry)) telemetry_.emplace(mixed_).Start();
    if (features_.Has(Feature::kTokens)) tokens_.emplace(mixed_).Start();
    if (features_.Has(Feature::kSwitches)) switches_.emplace(mixed_).Start();
    if (careless_) careless_->Start();
    if (features_.Has(Feature::kConfigChanges))
      mixed_.configs.set_mode(ConfigChanges::Mode::kRandom);
    if (features_.Has(Feature::kUpgrade))
      mixed_.load.world().After(500, 6000, [this] { mixed_.load.RaiseMetadataVersion(); });
    for (const auto& round : DrawRounds()) {
      if (!cluster_.Failed()) world_.RunRound(round);
    }
    mixed_.configs.set_mode(ConfigChanges::Mode::kUnchanged);
    world_.EndFaults();
  }

  void Finish() {
    if (cluster_.Failed()) return;
    mixed_.Expect("the metadata version is raised", std::chrono::seconds(30), [this] {
      const metadata::ImagePtr image = FindNewestImage(cluster_);
      return image && image->format_version == metadata::kFormatVersion;
    });
    if (careless_) careless_->AwaitProtection();
    if (switches_) switches_->Finish();
    if (mirror_) mirror_->Settle();
    if (streams_) streams_->Finish();
    FullRestarts restarts(mixed_);
    if (features_.Has(Feature::kOlderDisks)) restarts.CopyDisks();
    if (conditional_) conditional_->Stop();
    if (telemetry_) telemetry_->Stop();
    if (tokens_) tokens_->Stop();
    mixed_.StopWriters();
    world_.SettleAndCheck();
    if (mixed_.queue) mixed_.queue->Finish();
    mixed_.deletions.CheckEverything();
    if (mirror_) mirror_->Check();
    if (conditional_) conditional_->Check();
    if (tokens_) tokens_->Check();

    world_.StopClientsAndOracles();
    restarts.Restart(features_.Has(Feature::kRecovery));
    if (tokens_ && features_.Has(Feature::kRecovery)) tokens_->CheckAfterRecovery();
    if (mirror_) mirror_->Finish();
    if (features_.Has(Feature::kClockAcrossRestart)) restarts.JumpAllClocks();
    CheckNoDeletionWithoutQuorum();
  }

  // The metadata of the remaining broker is still recent, so only a request to the controller shows
  // that it cannot be confirmed.
  void CheckNoDeletionWithoutQuorum() {
    const std::vector<SimBroker*> brokers = cluster_.Responsive();
    if (cluster_.Failed() || brokers.empty()) return;
    for (const auto& each : cluster_.brokers()) {
      if (each.get() != brokers.front()) each->Kill();
    }
    const auto permitted = std::make_shared<std::optional<bool>>();
    brokers.front()->broker().deletion_guard().Confirm(
        [permitted](broker::DeletionGate::Answer permit) { *permitted = permit.has_value(); });
    mixed_.Expect("a broker without a quorum is refused a deletion", std::chrono::seconds(10),
                  [&] { return *permitted == false; });
  }

  const Features features_;
  SourceCluster source_;
  ClusterWorld world_;
  SimCluster& cluster_ = world_.cluster();
  MixedCluster mixed_{cluster_};
  const std::vector<Fault> shard_faults_ = ShardFaults(cluster_.scenario());
  std::optional<AuditedMirror> mirror_;
  std::optional<ConditionalWriters> conditional_;
  std::optional<StreamsApplication> streams_;
  std::optional<TelemetryClients> telemetry_;
  std::optional<TokenOwner> tokens_;
  std::optional<SwitchOperator> switches_;
  std::optional<CarelessOperator> careless_;
};

}  // namespace

int RunMixed(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return MixedWorld(seed, log).Run();
  });
}

}  // namespace kronika::sim
