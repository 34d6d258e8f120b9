#include "cmd/kronika_sim/cluster/cluster_world.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/kronika_sim/clients/transaction_load.h"
#include "cmd/kronika_sim/seeds/sim_log.h"
#include "metadata/image/format_version.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

ClusterWorld::ClusterWorld(std::uint64_t seed, SeedArguments::Log log, Workload workload)
    : rng_(seed),
      network_rng_(rng_.Next()),
      clients_rng_(rng_.Next()),
      scheduler_rng_(rng_.Next()),
      scheduler_(scheduler_rng_),
      keyed_(workload == Workload::kPlain && seed % 5 < 2),
      expires_(seed % 5 == 3),
      newcomers_(seed % 4 == 0 ? 2 : 0),
      founders_(kBrokersThatStay + (seed % 4 == 3 ? 1 : 0)),
      mover_{static_cast<std::int32_t>(1 + seed % kBrokersThatStay)},
      log_(std::make_unique<SimLog>(scheduler_, log)) {
  MakePlan();
  const bool undeletes = seed % 13 >= 11 && workload == Workload::kPlain;
  if (undeletes) plan_.broker_defaults["delete.topic.grace.ms"] = "800";
  if (workload == Workload::kTransactions) PlanTransactions(seed);
  if (seed % 7 < 2) plan_.broker_defaults["scrub.interval.ms"] = "2500";
  if (seed % 9 == 8) plan_.groups.ticked_groups_max = 4;
  network_ = std::make_unique<raft::SimNetwork>(scheduler_, network_rng_);
  clients_ = std::make_unique<SimLoop>(scheduler_);
  for (std::size_t i = 0; i < founders_; ++i) {
    brokers_.push_back(std::make_unique<SimBroker>(scheduler_, *network_, rng_, plan_, i));
  }
  wires_ = std::make_unique<SimWires>(*clients_, clients_rng_,
                                      [this](BrokerId id) { return PortOf(id); });
  load_ = std::make_unique<ClusterLoad>(
      ClientWorld{.loop = *clients_,
                  .rng = clients_rng_,
                  .wires = *wires_,
                  .oracle = oracle_,
                  .report = report_,
                  .batch_bytes_max = plan_.journal.EntryBytesMax(),
                  .brokers = static_cast<std::int32_t>(founders_),
                  .keyed = keyed_,
                  .trims = seed % 5 == 4,
                  .expires = expires_ && workload == Workload::kPlain,
                  .grows = seed % 5 == 2 && workload == Workload::kPlain,
                  .undeletes = undeletes,
                  .transactions = workload == Workload::kTransactions,
                  .before_upgrade = plan_.founding_version < metadata::kVersionOfTransactions,
                  .log = log_.get()});
}

ClusterWorld::~ClusterWorld() {
  load_.reset();
  clients_->Kill();
  stranger_.reset();
  brokers_.clear();
}

void ClusterWorld::MakePlan() {
  plan_.cluster.bytes[0] = 7;
  plan_.broker_defaults = {
      {"delete.topic.grace.ms", "0"},
      {"group.initial.rebalance.delay.ms", "50"},
      {"group.min.session.timeout.ms", "500"},
      {"leader.imbalance.check.interval.seconds", "1"},
      {"log.retention.check.interval.ms", "200"},
      {"offsets.topic.num.partitions", std::to_string(kCoordinatorPartitions)}};
  for (std::size_t i = 0; i < founders_; ++i) {
    Uuid directory;
    directory.bytes[0] = static_cast<std::uint8_t>(i + 1);
    plan_.founders.push_back({BrokerId{static_cast<std::int32_t>(i + 1)},
                              {"sim", static_cast<std::uint16_t>(9192 + i)},
                              directory});
  }
  const bool tiny = rng_.Chance(0.15);
  if (tiny) Count("tiny journals");
  const std::uint64_t file_bytes = std::uint64_t{tiny ? 256U : 1024U} << 10;
  plan_.journal = {.files = tiny ? 4 : static_cast<std::uint32_t>(4 + rng_.Below(3)),
                   .file_bytes = file_bytes,
                   .first_file_bytes = file_bytes};
  plan_.log = log_.get();
  plan_.violate = [this](const std::string& what) { Violation(what); };
  if (keyed_) plan_.broker_defaults["log.cleaner.backoff.ms"] = "150";
}

void ClusterWorld::PlanTransactions(std::uint64_t seed) {
  plan_.broker_defaults.insert(
      {{"group.consumer.heartbeat.interval.ms", "200"},
       {"group.consumer.session.timeout.ms", std::to_string(kConsumerSessionMs)},
       {"log.cleaner.backoff.ms", "150"},
       {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "200"},
       {"transaction.state.log.num.partitions", std::to_string(kCoordinatorPartitions)}});
  // The classes take turns, shifted each time round so that each meets every kind of cluster.
  const std::size_t classes = TransactionFaultClasses().size();
  first_fault_ = &TransactionFaultClasses()[(seed + seed / classes) % classes];
  if (seed % 5 == 1) plan_.founding_version = metadata::kVersionOfTransactions - 1;
  // The coordinators' own topics are compacted as well.
  if (seed % 3 != 0) {
    plan_.topic_defaults = {{"delete.retention.ms", "1000"},
                            {"min.cleanable.dirty.ratio", "0.1"},
                            {"segment.ms", "1500"}};
  }
  for (const auto& name : TransactionLoad::RequiredCounts()) report_.required.insert(name);
  for (const auto& fault : TransactionFaultClasses()) report_.required.insert(fault.name);
}

void ClusterWorld::Violation(const std::string& what) {
  if (report_.violation.empty()) report_.violation = what;
}

SeedReport ClusterWorld::Run() {
  if (!load_->transactions()) {
    for (const auto& fault : FaultNames()) report_.required.insert(fault);
    report_.required.insert("groups fallen asleep");
  }
  if (StartAndCreateTopics()) {
    load_->Start();
    Load();
    Heal();
    CheckRunning();
    if (!Failed()) CheckEverything();
    if (const std::string found = Failed() ? "" : RunCheck(); !found.empty())
      Violation("the last check finds:" + found);
    CheckRunning();
  }
  report_.events = scheduler_.events_run();
  report_.hash = scheduler_.Digest() ^ network_->digest() ^ wires_->digest();
  report_.counts["frames delivered"] += network_->counters().delivered;
  report_.counts["frames lost"] += network_->counters().lost;
  report_.counts["frames altered"] += network_->counters().altered;
  report_.counts["client bytes delivered"] += wires_->delivered();
  report_.counts["frames repeated"] += network_->counters().repeated;
  report_.counts["lane resets"] += network_->counters().resets;
  report_.counts["peers looked for in vain"] += network_->counters().not_found;
  for (auto& broker : brokers_) {
    report_.counts["leaders returned"] += broker->returned();
    if (!broker->running()) continue;
    report_.counts["groups fallen asleep"] += broker->broker().groups().fallen_asleep();
    report_.counts["checkpoints"] += broker->broker().checkpointer().counters().completed;
    report_.counts["files recycled"] += broker->broker().journal().status().files_recycled;
    const auto& compaction = broker->broker().replicas().compaction();
    report_.counts["compactions"] += compaction.passes;
    report_.counts["compactions given up"] += compaction.failed;
    report_.counts["records compacted away"] += compaction.records_removed;
    report_.counts["segments expired"] += broker->broker().replicas().retention().segments;
    const raft::InstallCounters& installs = broker->broker().groups().installs();
    report_.counts["installs"] += installs.received;
    report_.counts["partial installs"] += installs.sent_partial;
  }
  return report_;
}

bool ClusterWorld::StartAndCreateTopics() {
  for (auto& broker : brokers_) broker->Start();
  auto ready = [this] {
    return std::all_of(brokers_.begin(), brokers_.end(), [](auto& broker) {
      return broker->running() && broker->broker().NotReadyReason().empty();
    });
  };
  if (!scheduler_.RunUntilTrue(ready, seconds(20))) {
    Violation("the cluster did not start within 20 s:" + DescribeBrokers());
    return false;
  }
  load_->CreateTopics();
  if (scheduler_.RunUntilTrue([this] { return load_->created(); }, seconds(20))) return true;
  Violation("the topics were not created within 20 s:" + DescribeBrokers());
  return false;
}

void ClusterWorld::Load() {
  std::uint64_t rounds = 4 + rng_.Below(load_->transactions() ? 4 : 8);
  for (std::uint64_t round = 0; round < rounds && !Failed(); ++round) {
    scheduler_.RunFor(milliseconds(200 + rng_.Below(1500)));
    CheckRunning();
    Fault();
    if (expires_ && rng_.Chance(0.5)) JumpClock(*brokers_[rng_.Below(brokers_.size())]);
    scheduler_.RunFor(milliseconds(100 + rng_.Below(4000)));
    CheckRunning();
    if (rng_.Chance(0.8)) HealFaults();
    PursueGrowth();
    PursueLeaving();
    if (Failed() || !Grown() || leaves_ || !rng_.Chance(0.1)) continue;
    load_->mover().Rest();
    LoseDisk();
    load_->mover().Resume();
  }
}

void ClusterWorld::CheckRunning() {
  for (auto& broker : brokers_) {
    if (broker->running()) CheckPeers(*broker);
    CheckScrubber(*broker);
    if (!broker->ended()) continue;
    const bool is_out = leaves_ && broker.get() == Leaver();
    bool planned = broker->end_reason().find("I/O") != std::string::npos ||
                   (is_out && broker->end_reason().find("was decommissioned") != std::string::npos);
    if (!planned)
      Violation(fmt::format("broker {} ended: {}", broker->id().value, broker->end_reason()));
  }
}

// What is counted here is logged as an error: somebody must act (SAFETY B13, D-11).
void ClusterWorld::CheckPeers(SimBroker& broker) {
  for (const auto& peer : broker.broker().groups().Peers()) {
    if (peer.counters.undecodable == 0 && peer.counters.misdirected == 0) continue;
    Violation(fmt::format("broker {} had {} undecodable frames and {} misdirected messages of {}",
                          broker.id().value, peer.counters.undecodable, peer.counters.misdirected,
                          peer.id.value));
  }
}

void ClusterWorld::Heal() {
  if (Failed()) return;
  HealFaults();
  scheduler_.RunFor(seconds(1));
  HealFaults();  // whoever ended of a late fault
  TakeBackDrained();
  EndGrowth();
  EndLeaving();
  load_->Finish();
  const auto at_rest = [this] { return Failed() || Converged(); };
  // Twice: what an acks=1 producer gave up waiting for may still arrive after the first time.
  if (scheduler_.RunUntilTrue(at_rest, seconds(60))) {
    scheduler_.RunFor(seconds(3));
    if (scheduler_.RunUntilTrue(at_rest, seconds(60))) return;
  }
  Violation("no convergence within 60 s of the last fault" + DescribeBrokers());
}

}  // namespace kronika::sim
