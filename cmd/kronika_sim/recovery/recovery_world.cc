// The course of a seed, and what the cluster does between disasters; see recovery_world.h.
#include "cmd/kronika_sim/recovery/recovery_world.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/rpc/calls.h"
#include "cmd/kronika_sim/seeds/sim_log.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kBetweenRecords = milliseconds(100);

}  // namespace

RecoveryWorld::RecoveryWorld(std::uint64_t seed, SeedArguments::Log log)
    : rng_(seed),
      network_rng_(rng_.Next()),
      scheduler_rng_(rng_.Next()),
      scheduler_(scheduler_rng_),
      log_(std::make_unique<SimLog>(scheduler_, log)),
      plan_(SmallPlan(rng_.Chance(0.5) ? 3 : 5)) {
  plan_.log = log_.get();
  plan_.violate = [this](const std::string& what) { Violation(what); };
  network_ = std::make_unique<raft::SimNetwork>(scheduler_, network_rng_);
  for (std::size_t i = 0; i < plan_.founders.size(); ++i)
    members_.push_back(std::make_unique<SimBroker>(scheduler_, *network_, rng_, plan_, i));
}

RecoveryWorld::~RecoveryWorld() {
  old_.clear();
  members_.clear();
}

void RecoveryWorld::Violation(const std::string& what) {
  if (report_.violation.empty()) report_.violation = what;
}

SeedReport RecoveryWorld::Run() {
  report_.required = {"brokers lost",
                      "replicas damaged",
                      "copies restored",
                      "copies ran",
                      "partition whole",
                      "partition in doubt",
                      "partition lost",
                      "metadata whole",
                      "metadata in doubt",
                      "survivors doubted",
                      "plan got worse",
                      "crash while beginning",
                      "old member returned",
                      "old member yields",
                      "copy of a running broker let in",
                      "copy of a stopped broker let in"};
  for (auto& broker : members_) broker->Start();
  if (!Await([this] { return Well(); }, seconds(20))) Violation("the cluster did not start");
  for (std::int16_t replicas = 1; replicas <= std::min<std::ptrdiff_t>(std::ssize(members_), 4);
       ++replicas)
    CreateTopic(replicas == 3 ? 3 : 1, replicas);
  for (std::uint64_t rounds = 1 + rng_.Below(2); rounds > 0 && !Failed(); --rounds) {
    Pass(seconds(2));
    Disaster();
    if (!Failed()) Recover();
    if (!Failed()) CheckEverything();
  }
  report_.events = scheduler_.events_run();
  report_.hash = scheduler_.Digest() ^ network_->digest();
  report_.counts["records acknowledged"] += oracle_.acknowledged();
  return report_;
}

void RecoveryWorld::Pass(Duration duration) {
  Await([] { return false; }, duration);
}

// Whoever leads is written to all the while, old members too.
bool RecoveryWorld::Await(const std::function<bool()>& condition, Duration limit) {
  for (const Instant end = scheduler_.Now() + limit; scheduler_.Now() < end && !Failed();) {
    for (auto& broker : members_) Write(*broker, true);
    for (auto& broker : old_) Write(*broker, false);
    scheduler_.RunFor(std::min(kBetweenRecords, end - scheduler_.Now()));
    CheckApart();
    if (condition()) return true;
  }
  return Failed();
}

void RecoveryWorld::Write(SimBroker& broker, bool is_member) {
  if (!writes_ || !broker.running() || broker.paused()) return;
  const auto image = broker.broker().Image();
  image->groups.ForEach([&](GroupId, const metadata::GroupPlace& place) {
    auto* partition = broker.broker().replicas().Find(place.topic, place.partition);
    if (!partition || !partition->Status().leads) return;
    const LogId log{place.topic, place.partition};
    OracleRecord record{.epoch = partition->Status().leader_epoch, .value = oracle_.NextValue()};
    wal::RecordBuilder batch({});
    batch.Add({.timestamp = 1, .key = {}, .value = record.value, .headers = {}});
    partition->Append({.batch = batch.Build()},
                      [this, log, record, is_member](auto result) mutable {
                        if (result.error != broker::KafkaError::kNone) return;
                        record.offset = result.base_offset;
                        Violation(oracle_.Acknowledged(log, record, is_member));
                      });
  });
}

// Nobody waits for the answer: the cluster may have no majority.
void RecoveryWorld::Ask(broker::CallKind kind, const std::string& payload) {
  SimBroker& asked = Any(members_);
  if (!asked.running()) return;
  asked.broker().controller().Ask(kind, Slice::CopyOf(payload), scheduler_.Now() + seconds(5),
                                  [](const Result<Slice>&) {});
}

void RecoveryWorld::CreateTopic(std::int32_t partitions, std::int16_t replicas) {
  Ask(broker::CallKind::kCreateTopics,
      broker::EncodeCreateTopics({.topics = {{.name = fmt::format("t{}", ++topics_),
                                              .partitions = partitions,
                                              .replication_factor = replicas}}}));
}

void RecoveryWorld::MovePartition() {
  std::vector<BrokerId> target;
  for (std::uint64_t draws = 1 + rng_.Below(4); draws > 0; --draws) {
    const BrokerId id = Any(members_).id();
    if (std::ranges::count(target, id) == 0) target.push_back(id);
  }
  const auto topic = fmt::format("t{}", 1 + rng_.Below(3));
  Ask(broker::CallKind::kMovePartitions,
      broker::EncodeMovePartitions({.moves = {{topic, 0, std::move(target)}}}));
}

void RecoveryWorld::Restart(SimBroker& broker) {
  rng_.Chance(0.5) ? broker.Kill() : broker.Crash({});
  broker.Start();
}

// So that replicas differ, logs end in entries that were never committed, and members change.
void RecoveryWorld::Unrest() {
  for (std::uint64_t steps = 1 + rng_.Below(5); steps > 0; --steps) {
    SimBroker& victim = Any(members_);
    switch (rng_.Below(6)) {
      case 0:
        for (auto& other : members_) network_->Cut(victim.id(), other->id());
        if (rng_.Chance(0.5)) break;
        [[fallthrough]];
      case 1:
        for (auto& other : members_) network_->Cut(other->id(), victim.id());
        break;
      case 2:
        Restart(victim);
        break;
      case 3:
        CreateTopic(1, static_cast<std::int16_t>(2 + rng_.Below(2)));
        break;
      case 4:
        MovePartition();
        break;
      default:
        network_->HealAll();
    }
    Pass(milliseconds(1 + rng_.Below(rng_.Chance(0.5) ? 300 : 3000)));
  }
}

int RunRecovery(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return RecoveryWorld(seed, log).Run();
  });
}

}  // namespace kronika::sim
