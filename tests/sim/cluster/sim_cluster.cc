#include "tests/sim/cluster/sim_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/sim/queues/queue_load.h"

namespace kronika::sim {

using std::chrono::seconds;

namespace {

constexpr std::uint64_t kEnoughBytes = std::uint64_t{1} << 40;
constexpr int kLevelTicksBeforeStop = 20;

// Whoever leads a group serves, and all its replicas are level with it.
bool IsSound(const raft::NodeStatus& status) {
  return !status.membership.joint() && status.serving &&
         std::ranges::all_of(status.replicas, [&](const auto& replica) {
           return replica.active && replica.ticks_since_caught_up <= kLevelTicksBeforeStop &&
                  replica.match >= status.commit;
         });
}

// Empty: the replica has no open transaction, and ends where its reader is.
std::string Unrest(SimBroker& broker, std::string_view topic, std::int32_t partition,
                   std::optional<std::int64_t> reader) {
  const broker::Partition* replica = broker.FindReplica(topic, partition);
  if (!replica) return "";
  const auto status = replica->Status();
  const auto say = [&](std::string_view what, std::int64_t offset) {
    return fmt::format("\n  {}-{} on broker {} ends at {}: {} {}", topic, partition,
                       broker.id().value, status.high_watermark, what, offset);
  };
  if (status.last_stable_offset != status.high_watermark)
    return say("a transaction hangs at", status.last_stable_offset);
  if (!status.readable) return say("it is unreadable from", status.log_start_offset);
  return reader && *reader != status.high_watermark ? say("its reader is at", *reader) : "";
}

void AddCounters(broker::Shard& shard, SeedReport& report) {
  report.counts["groups fallen asleep"] += shard.groups().quiescence().fallen_asleep();
  report.counts["checkpoints"] += shard.checkpointer().counters().completed;
  report.counts["files recycled"] += shard.journal().status().files_recycled;
  report.counts["KiB written once"] += shard.journal().status().bytes_referenced >> 10;
  const auto& compaction = shard.replicas().compactor().counters();
  report.counts["compactions"] += compaction.passes;
  report.counts["compactions given up"] += compaction.failed;
  report.counts["records compacted away"] += compaction.records_removed;
  report.counts["segments expired"] += shard.replicas().retention().segments;
  const raft::InstallCounters& installs = shard.groups().snapshots().installs();
  report.counts["installs"] += installs.received;
  report.counts["partial installs"] += installs.sent_partial;
}

}  // namespace

SimCluster::SimCluster(const Scenario& scenario, SeedArguments::Log log)
    : SimEnvironment(scenario.seed, log, /*with_clients=*/true), scenario_(scenario) {
  const std::uint64_t seed = scenario.seed;
  const Workload workload = scenario.workload;
  MakePlan();
  if (scenario.balances)
    plan_.broker_defaults.insert(
        {{"balance.repair.after.ms", "1500"}, {"balance.settle.ms", "500"}});
  if (scenario.undeletes) plan_.broker_defaults["delete.topic.grace.ms"] = "800";
  if (workload != Workload::kPlain) PlanTransactions(seed);
  if (scenario.has_little_memory) plan_.fetch_memory_bytes = 4 << 20;
  if (scenario.tiers) PlanTiering();
  if (seed % 7 < 2) plan_.broker_defaults["scrub.interval.ms"] = "2500";
  // Workers take every batch and group commit, or only the larger ones.
  if (seed % 11 == 0) plan_.job_bytes_min = 1;
  if (seed % 11 == 9) plan_.job_bytes_min = 300;
  if (seed % 9 == 8) plan_.groups.ticked_groups_max = 4;
  clients_ = std::make_unique<SimLoop>(scheduler_);
  for (std::size_t i = 0; i < scenario_.founders; ++i) {
    brokers_.push_back(std::make_unique<SimBroker>(scheduler_, network_, rng_, plan_, i));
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
                  .brokers = static_cast<std::int32_t>(scenario_.founders),
                  .first_id = scenario_.first_id,
                  .keyed = scenario_.keyed,
                  .trims = scenario_.trims,
                  .expires = scenario_.expires,
                  .grows = scenario_.adds_partitions,
                  .undeletes = scenario_.undeletes,
                  .transactions = workload != Workload::kPlain,
                  .queues = workload == Workload::kQueues,
                  .tiers = scenario_.tiers,
                  .has_little_memory = scenario_.has_little_memory,
                  .log = &log_});
  if (workload == Workload::kQueues)
    queues_ = std::make_unique<QueueLoad>(load_->world(), *load_->transactions());
}

SimCluster::~SimCluster() {
  queues_.reset();
  load_.reset();
  clients_->Kill();
  joiner_.reset();
  brokers_.clear();
}

void SimCluster::MakePlan() {
  plan_ = SmallPlan(scenario_.founders);
  for (std::size_t i = 0; i < scenario_.founders; ++i) {
    auto& [id, address, directory] = plan_.founders[i];
    id = scenario_.IdAt(i);
    address.port = static_cast<std::uint16_t>(9191 + id.value);
  }
  plan_.broker_defaults = {
      {"delete.topic.grace.ms", "0"},
      {"group.initial.rebalance.delay.ms", "50"},
      {"group.min.session.timeout.ms", "500"},
      {"leader.imbalance.check.interval.seconds", "1"},
      {"log.retention.check.interval.ms", "200"},
      {"offsets.topic.num.partitions", std::to_string(kCoordinatorPartitions)}};
  const bool tiny = rng_.Chance(0.15);
  if (tiny) Count("tiny journals");
  if (tiny) plan_.groups.raft.append_bytes_max = 128 << 10;  // a usual append would never fit
  const std::uint64_t file_bytes = std::uint64_t{tiny ? 256U : 1024U} << 10;
  plan_.journal = {.files = tiny ? 4 : static_cast<std::uint32_t>(4 + rng_.Below(3)),
                   .file_bytes = file_bytes,
                   .first_file_bytes = file_bytes,
                   .run_bytes_min = RunBytesMin(scenario_.seed),
                   .forced_run_mode_period = ForcedRunModePeriod(scenario_.seed),
                   .replay_memory_bytes = ReplayMemoryBytes(scenario_.seed)};
  plan_.founding_version = scenario_.founding_version;
  plan_.has_shards = HasShards(scenario_.seed);
  if (scenario_.has_several_disks) plan_.disks_seed = scenario_.seed;
  plan_.groups_syncs = GroupsSyncs(scenario_.seed);
  plan_.connect_to_source = scenario_.connect_to_source;
  plan_.log = &log_;
  plan_.violate = [this](const std::string& what) { Violation(what); };
  if (scenario_.keyed) plan_.broker_defaults["log.cleaner.backoff.ms"] = "150";
}

void SimCluster::PlanTransactions(std::uint64_t seed) {
  plan_.broker_defaults.insert(
      {{"group.consumer.heartbeat.interval.ms", "200"},
       {"group.consumer.session.timeout.ms", std::to_string(kConsumerSessionMs)},
       {"log.cleaner.backoff.ms", "150"},
       {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "200"},
       {"transaction.state.log.num.partitions", std::to_string(kCoordinatorPartitions)}});
  // The coordinators' own topics are compacted as well.
  if (seed % 3 != 0) {
    plan_.topic_defaults = {{"delete.retention.ms", "1000"},
                            {"min.cleanable.dirty.ratio", "0.1"},
                            {"segment.ms", "1500"}};
  }
}

void SimCluster::PlanTiering() {
  bucket_ = std::make_unique<SimBucket>(scheduler_, rng_.Next());
  plan_.bucket = bucket_.get();
  plan_.storage_cache_bytes = rng_.Chance(0.3) ? 1 << 20 : 4 << 20;
  plan_.broker_defaults.insert(
      {{"kronika.storage.delete.grace.ms", std::to_string(kDeleteGrace.count())},
       {"kronika.storage.interval.ms", std::to_string(kMarkInterval.count())}});
  plan_.topic_defaults.insert({{"kronika.remote.upload.interval.ms", "100"},
                               {"local.retention.bytes", rng_.Chance(0.3) ? "5000" : "-2"},
                               {"local.retention.ms", rng_.Chance(0.5) ? "1" : "1000"},
                               {"remote.storage.enable", "true"},
                               {"segment.ms", "1000"}});
}

void SimCluster::StartJoiner() {
  const BrokerId id = scenario_.IdAt(brokers_.size());
  Uuid directory;
  directory.bytes[0] = static_cast<std::uint8_t>(brokers_.size() + 1);
  joiner_ =
      std::make_unique<SimBroker>(scheduler_, network_, rng_, plan_,
                                  metadata::JoinerIdentity(plan_.FoundingText(), id, directory));
  joiner_->Start();
}

// One that was let in may lead before the operator hears that it was.
SimPort* SimCluster::PortOf(BrokerId id) {
  if (scenario_.IndexOf(id) < brokers_.size()) return BrokerOf(id).port();
  return joiner_ && joiner_->id() == id ? joiner_->port() : nullptr;
}

void SimCluster::LosePower(SimBroker& broker) {
  if (broker.unsynced_batches() > 0) Count("power loss with unsynced batches");
  broker.Crash({.tear_blocks = rng_.Chance(0.5)});
}

bool SimCluster::Stop(SimBroker& victim) {
  if (!victim.running() || victim.paused()) return false;
  victim.BeginStop();
  const bool stopped =
      scheduler_.RunUntilTrue([&] { return victim.stopped() || victim.ended(); }, seconds(11));
  const auto why = std::to_underlying(broker::TransferReason::kStop);
  for (broker::Shard* shard : victim.shards())
    Count("leaderships handed over by a stop",
          shard->leaders().transfers.counters().completed[why]);
  victim.Kill();
  return stopped;
}

void SimCluster::Isolate(SimBroker& victim) {
  for (auto& broker : brokers_) {
    if (broker->id() == victim.id()) continue;
    network_.Cut(victim.id(), broker->id());
    network_.Cut(broker->id(), victim.id());
  }
}

void SimCluster::HealFaults() {
  network_.HealAll();
  wires_->HealAll();
  network_.options = raft::SimNetworkOptions{};
  for (auto& broker : brokers_) {
    // Raft expects a lane to lose nothing unless it is reset.
    if (std::exchange(broker->faults(), {}).metadata_lags) network_.ResetAll(broker->id());
    for (FakeDisk* disk : broker->disks()) {
      disk->ClearFaults();
      disk->SetCapacity(kEnoughBytes);
    }
    broker->disk().SetDelays(std::chrono::microseconds(200), std::chrono::microseconds(150));
    if (broker->paused()) broker->Resume();
    if (broker->further_disks().MountAll() || restart_at_heal_.contains(broker->id()))
      broker->Kill();
    if (broker->alive() && !broker->ended()) continue;
    if (broker->alive()) broker->Kill();
    broker->Start();
  }
  restart_at_heal_.clear();
}

std::vector<SimBroker*> SimCluster::Responsive() const {
  std::vector<SimBroker*> out;
  for (const auto& broker : brokers_) {
    if (broker->running() && !broker->paused()) out.push_back(broker.get());
  }
  return out;
}

Status SimCluster::AskController(SimBroker& asked, broker::CallKind kind,
                                 const std::string& payload) {
  auto answer = std::make_shared<std::optional<Result<Slice>>>();
  asked.broker().controller().Ask(
      kind, Slice::CopyOf(payload), scheduler_.Now() + seconds(6),
      [answer](Result<Slice> said) { answer->emplace(std::move(said)); });
  RunUntilTrue([&] { return answer->has_value(); }, seconds(8));
  if (!answer->has_value()) return Fail(ErrorCode::kTimedOut, "no answer");
  KRONIKA_TRY(**answer);
  return {};
}

bool SimCluster::Sound() {
  std::size_t replicas = 0;
  std::size_t led = 0;  // replicas of groups that have a leader
  bool sound = true;
  for (auto& broker : brokers_) {
    if (!broker->ready()) return false;
    broker->ForEachGroup([&](raft::Group& group) {
      ++replicas;
      if (group.node().status().role != raft::Role::kLeader) return;
      sound = sound && IsSound(group.node().status());
      led += group.status().membership.voters.size();
    });
  }
  return sound && led == replicas;
}

bool SimCluster::NothingMoves() {
  return std::ranges::all_of(brokers_, [](auto& broker) {
    return !broker->running() || !MembersChange(*broker->broker().Image());
  });
}

std::string SimCluster::TransactionsUnrest() {
  std::string out;
  if (!load_->transactions()) return out;
  for (auto& broker : brokers_) {
    for (std::int32_t partition = 0; partition < kCoordinatorPartitions; ++partition)
      out += Unrest(*broker, broker::kOffsetsTopic, partition, std::nullopt);
    for (const CommittedReader& reader : load_->transactions()->readers()) {
      const TransactionalLog& log = reader.log();
      const bool follows = log.kind != TransactionalLog::kRecreated;
      out += Unrest(*broker, log.topic, log.partition,
                    follows ? std::optional(reader.next()) : std::nullopt);
    }
    if (!out.empty()) break;
  }
  return out;
}

std::string SimCluster::DescribeBrokers() {
  std::string state = DescribeGroups(brokers_);
  for (const auto& log : load_->Logs()) {
    state += fmt::format("\n  {}-{}:", log.topic.ToString(), log.partition);
    for (auto& broker : brokers_) {
      auto* replica = broker->FindReplica(log.topic, log.partition);
      if (!replica) continue;
      const auto status = replica->Status();
      state += fmt::format(" broker {} at {}{}", broker->id().value, status.high_watermark,
                           status.readable ? "" : " (unreadable)");
    }
  }
  return state + load_->Describe() + TransactionsUnrest();
}

SeedReport SimCluster::TakeReport() {
  report_.events = scheduler_.events_run();
  report_.hash = scheduler_.Digest() ^ network_.digest() ^ wires_->digest();
  report_.counts["frames delivered"] += network_.counters().delivered;
  report_.counts["frames lost"] += network_.counters().lost;
  report_.counts["frames altered"] += network_.counters().altered;
  report_.counts["client bytes delivered"] += wires_->delivered();
  report_.counts["frames repeated"] += network_.counters().repeated;
  report_.counts["lane resets"] += network_.counters().resets;
  report_.counts["peers looked for in vain"] += network_.counters().not_found;
  for (auto& broker : brokers_) {
    report_.counts["leaders returned"] += broker->returned();
    if (!broker->running()) continue;
    for (broker::Shard* shard : broker->shards()) AddCounters(*shard, report_);
  }
  return std::move(report_);
}

void LeaveRoom(SimBroker& broker, std::uint64_t bytes) {
  for (FakeDisk* disk : broker.disks())
    disk->SetCapacity(bytes == 0 ? kEnoughBytes : disk->used_bytes() + bytes);
}

}  // namespace kronika::sim
