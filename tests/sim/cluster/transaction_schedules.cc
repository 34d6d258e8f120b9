// Faults that aim at one moment of a transaction. Each has a producer of its own. A schedule's own
// topic has one replica, so that it commits a marker whatever happens to the other brokers.
//
// One thread. The oracle and the final check judge the outcome.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/clients/transaction_load.h"
#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr int kCrowd = 150;

void Unheeded(bool) {}

// Runs the cluster until a producer's step is answered. Returns whether it succeeded.
bool Await(SimCluster& cluster,
           const std::function<void(const TransactionalProducer::Then&)>& step) {
  const auto outcome = std::make_shared<std::optional<bool>>();
  step([outcome](bool ok) { *outcome = ok; });
  return cluster.RunUntilTrue([&] { return outcome->has_value(); }, seconds(3)) && **outcome;
}

// Runs the cluster until the log's first transaction has ended. Returns whether it did.
bool AwaitMarker(SimCluster& cluster, const TransactionalLog& log) {
  const auto has_marker = [&](const auto& broker) {
    const broker::Partition* replica = broker->FindReplica(log.topic, log.partition);
    return replica && replica->Status().last_stable_offset > 0;
  };
  return cluster.RunUntilTrue([&] { return std::ranges::any_of(cluster.brokers(), has_marker); },
                              seconds(20));
}

struct Stage {
  TransactionalProducer& producer;
  SimBroker* coordinator = nullptr;
  SimBroker* other = nullptr;
  SimBroker* third = nullptr;
  TransactionalLog* log = nullptr;
};

// A healed cluster, and a producer that has begun a transaction.
std::optional<Stage> SetStage(SimCluster& cluster, bool second_version) {
  cluster.HealFaults();
  cluster.RunFor(seconds(1));
  Stage stage{.producer = cluster.load().transactions()->NewProducer(second_version)};
  if (!Await(cluster, [&](const auto& then) { stage.producer.Init(then); })) return std::nullopt;
  std::vector<SimBroker*> others;
  for (auto& broker : cluster.brokers()) {
    if (!broker->running()) return std::nullopt;
    if (broker->id() == stage.producer.coordinator()) {
      stage.coordinator = broker.get();
    } else {
      others.push_back(broker.get());
    }
  }
  if (!stage.coordinator) return std::nullopt;
  const std::size_t first = cluster.rng().Below(others.size());
  stage.other = others[first];
  stage.third = others[(first + 1) % others.size()];
  stage.producer.Begin();
  return stage;
}

bool PlaceLog(SimCluster& cluster, Stage& stage, SimBroker& broker) {
  stage.log = &cluster.load().transactions()->NewLog(broker.id());
  const auto leads = [&] {
    const broker::Partition* replica = broker.FindReplica(stage.log->topic, 0);
    return replica && replica->Status().leads;
  };
  if (!cluster.RunUntilTrue(leads, seconds(2))) return false;
  cluster.load().transactions()->Follow(*stage.log);
  return true;
}

bool Write(SimCluster& cluster, Stage& stage, TransactionalLog& log) {
  return Await(cluster, [&](const auto& then) { stage.producer.Write(log, then); });
}

// Hands over every partition of the transactions' state that `to` has a replica of.
void MoveCoordinators(SimCluster& cluster, SimBroker& to) {
  for (auto& from : cluster.brokers()) {
    if (from.get() == &to || !from->running()) continue;
    const auto topic = from->broker().Image()->FindTopic(broker::kTransactionTopic);
    if (!topic) continue;
    for (const auto& partition : topic->partitions) {
      if (raft::Group* group = from->broker().groups().Find(partition->group))
        IgnoreError(group->TransferLeadership(to.id()), "only a leader can");
    }
  }
  cluster.RunFor(milliseconds(40));
}

// Returns whether `to` leads the log soon.
bool MoveLeader(SimCluster& cluster, const TransactionalLog& log, SimBroker& to) {
  const auto topic = to.running() ? to.broker().Image()->FindTopic(log.topic) : nullptr;
  if (!topic) return false;
  const GroupId id = topic->partitions.at(static_cast<std::size_t>(log.partition))->group;
  for (auto& from : cluster.brokers()) {
    raft::Group* group = from.get() != &to && from->running() ? from->FindGroup(id) : nullptr;
    if (group) IgnoreError(group->TransferLeadership(to.id()), "only a leader can");
  }
  const auto leads = [&] {
    const broker::Partition* replica = to.FindReplica(log.topic, log.partition);
    return replica && replica->Status().leads;
  };
  return cluster.RunUntilTrue(leads, seconds(1));
}

// The coordinator is cut off when the commit comes, and the client gives up. The next one aborts.
bool LoseDecision(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.5));
  if (!stage || !PlaceLog(cluster, *stage, *stage->coordinator) ||
      !Write(cluster, *stage, *stage->log) ||
      !Write(cluster, *stage, cluster.load().transactions()->main_log()))
    return false;
  cluster.Isolate(*stage->coordinator);
  stage->producer.GiveUpAtOnce();
  stage->producer.End(true, Unheeded);
  cluster.RunFor(milliseconds(200));
  stage->coordinator->Kill();
  cluster.RunFor(seconds(2));
  return true;
}

// The coordinator commits its decision, and dies before it reaches a partition.
bool CutOffMarkers(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.5));
  if (!stage || !PlaceLog(cluster, *stage, *stage->other) || !Write(cluster, *stage, *stage->log))
    return false;
  cluster.network().Cut(stage->coordinator->id(), stage->other->id());
  const bool decided = Await(
      cluster, [&](const auto& then) { stage->producer.End(cluster.rng().Chance(0.7), then); });
  cluster.LosePower(*stage->coordinator);
  return decided;
}

// The confirmation of a first batch is slow. Meanwhile the next coordinator aborts the transaction.
bool OvertakeConfirmation(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.2));
  if (!stage || !PlaceLog(cluster, *stage, *stage->other) ||
      !Await(cluster, [&](const auto& then) { stage->producer.Add(*stage->log, then); }))
    return false;
  cluster.RunFor(milliseconds(100));  // until every broker can name the partition's leader
  cluster.network().Delay(stage->coordinator->id(), stage->other->id(), milliseconds(600));
  stage->producer.Write(*stage->log, Unheeded);
  cluster.RunFor(milliseconds(30));
  MoveCoordinators(cluster, *stage->third);
  return Await(cluster, [&](const auto& then) { stage->producer.End(false, then); }) &&
         stage->producer.coordinator() == stage->third->id();
}

// An abort marker of the second version comes again when the next transaction is open.
bool RepeatMarker(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, true);
  if (!stage || !PlaceLog(cluster, *stage, *stage->other) || !Write(cluster, *stage, *stage->log) ||
      !Await(cluster, [&](const auto& then) { stage->producer.End(false, then); }))
    return false;
  stage->producer.Begin();
  if (!Write(cluster, *stage, *stage->log)) return false;
  broker::Partition* replica = stage->other->FindReplica(stage->log->topic, 0);
  if (!replica) return false;
  for (const auto& producer : replica->Producers()) {
    replica->AppendMarker({.producer_id = producer.id,
                           .producer_epoch = producer.epoch,
                           .coordinator_epoch = producer.coordinator_epoch,
                           .second_version = true},
                          [](const broker::AppendResult&) {});
  }
  return Await(cluster, [&](const auto& then) { stage->producer.End(true, then); });
}

// A commit marker of the first version is slow, and its retry reaches another leader. When it
// arrives, the first one leads again, and the next transaction is open.
bool DelayMarkerOverTwoLeaders(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, false);
  TransactionalLog& log = cluster.load().transactions()->main_log();
  if (!stage || stage->other == stage->third || !MoveLeader(cluster, log, *stage->other) ||
      !Write(cluster, *stage, log))
    return false;
  constexpr Duration kDelay = milliseconds(2500);  // the coordinator waits 2 s for an answer
  const Instant arrived = cluster.scheduler().Now() + kDelay + milliseconds(200);
  cluster.network().Delay(stage->coordinator->id(), stage->other->id(), kDelay);
  if (!Await(cluster, [&](const auto& then) { stage->producer.End(true, then); }) ||
      !MoveLeader(cluster, log, *stage->third))
    return false;
  stage->producer.Begin();
  if (!Write(cluster, *stage, log)) return false;
  // Again and again, since leadership returns to the preferred replica.
  while (cluster.scheduler().Now() < arrived) {
    if (!MoveLeader(cluster, log, *stage->other)) return false;
    cluster.RunFor(milliseconds(20));
  }
  return Await(cluster, [&](const auto& then) { stage->producer.End(false, then); });
}

// The transaction ends at a coordinator that has not heard of its topic yet.
bool EndWithOlderMetadata(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.5));
  if (!stage) return false;
  const BrokerId controller = stage->coordinator->broker().ControllerId();
  std::vector<SimBroker*> rest{stage->coordinator, stage->other, stage->third};
  std::erase_if(rest, [&](const SimBroker* broker) { return broker->id() == controller; });
  SimBroker &informed = *rest[0], &lagging = *rest[1];
  cluster.network().Cut(controller, lagging.id());
  if (!PlaceLog(cluster, *stage, informed)) return false;
  MoveCoordinators(cluster, informed);
  if (!Write(cluster, *stage, *stage->log)) return false;
  MoveCoordinators(cluster, lagging);
  const bool lagged = Await(cluster, [&](const auto& then) { stage->producer.End(true, then); }) &&
                      stage->producer.coordinator() == lagging.id() && lagging.running() &&
                      !lagging.broker().Image()->FindTopic(stage->log->topic);
  cluster.RunFor(milliseconds(500));
  cluster.HealFaults();
  if (!AwaitMarker(cluster, *stage->log))
    cluster.Violation(fmt::format("the transaction in the new topic {} hangs", stage->log->topic));
  return lagged;
}

// No broker takes records any more, and yet the transaction has to end.
bool EndOnLowDisks(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.5));
  if (!stage || !PlaceLog(cluster, *stage, *stage->other) || !Write(cluster, *stage, *stage->log))
    return false;
  for (auto& broker : cluster.brokers()) LeaveRoom(*broker, kSimDiskReserve * 3 / 4);
  const auto low = [&] {
    return std::ranges::all_of(cluster.brokers(), [](const auto& broker) {
      return broker->running() && broker->broker().disk().low();
    });
  };
  if (!cluster.RunUntilTrue(low, seconds(3))) return false;
  if (cluster.rng().Chance(0.7)) stage->producer.End(cluster.rng().Chance(0.5), Unheeded);
  if (!AwaitMarker(cluster, *stage->log))
    cluster.Violation(
        fmt::format("a transaction in {} cannot end on low disks", stage->log->topic));
  return true;
}

// The producer with the open transaction becomes the oldest of many.
bool CrowdOpenTransaction(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.5));
  if (!stage || !PlaceLog(cluster, *stage, *stage->other) || !Write(cluster, *stage, *stage->log))
    return false;
  cluster.load().transactions()->SendCrowd(*stage->log, kCrowd);
  cluster.RunFor(milliseconds(300));
  return Await(cluster, [&](const auto& then) { stage->producer.End(false, then); });
}

// Every broker comes back from a checkpoint that holds an open transaction and a pending offset.
bool RestartUnderTransaction(SimCluster& cluster, SimBroker&) {
  auto stage = SetStage(cluster, cluster.rng().Chance(0.5));
  if (!stage || !Write(cluster, *stage, cluster.load().transactions()->main_log())) return false;
  OffsetHistory& offsets = cluster.load().transactions()->NewOffsets(stage->producer.plan().id);
  if (!Await(cluster, [&](const auto& then) { stage->producer.SendOffset(offsets, then); }))
    return false;
  for (auto& broker : cluster.brokers()) {
    if (!cluster.Stop(*broker)) return false;
    broker->Start();
    cluster.RunFor(milliseconds(600));
  }
  return Await(cluster, [&](const auto& then) { stage->producer.End(true, then); });
}

}  // namespace

std::vector<Fault> TransactionFaults() {
  return {{"decision not replicated", LoseDecision},
          {"decision cut off from its markers", CutOffMarkers},
          {"confirmation overtaken by a marker", OvertakeConfirmation},
          {"marker repeated in the next transaction", RepeatMarker},
          {"marker delayed over two changes of leader", DelayMarkerOverTwoLeaders},
          {"coordinator with older metadata", EndWithOlderMetadata},
          {"transaction ended on low disks", EndOnLowDisks},
          {"crowd behind an open transaction", CrowdOpenTransaction},
          {"all restarted under a transaction", RestartUnderTransaction}};
}

}  // namespace kronika::sim
