// Faults that aim at one moment of a transaction. Each has a producer of its own. A schedule's own
// topic has one replica, so that it commits a marker whatever happens to the other brokers.
//
// One thread. The oracle and the final check judge the outcome.
#include <fmt/format.h>

#include <algorithm>

#include "cmd/kronika_sim/clients/transaction_load.h"
#include "cmd/kronika_sim/cluster/cluster_world.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr int kCrowd = 150;

void Unheeded(bool) {}

// Runs the cluster until a producer's step is answered. Returns whether it succeeded.
bool Await(SimScheduler& scheduler,
           const std::function<void(const TransactionalProducer::Then&)>& step) {
  const auto outcome = std::make_shared<std::optional<bool>>();
  step([outcome](bool ok) { *outcome = ok; });
  return scheduler.RunUntilTrue([&] { return outcome->has_value(); }, seconds(3)) && **outcome;
}

// Runs the cluster until the log's first transaction has ended. Returns whether it did.
bool AwaitMarker(SimScheduler& scheduler, const std::vector<std::unique_ptr<SimBroker>>& brokers,
                 const TransactionalLog& log) {
  const auto has_marker = [&](const auto& broker) {
    const broker::Partition* replica = broker->FindReplica(log.topic, log.partition);
    return replica && replica->Status().last_stable_offset > 0;
  };
  return scheduler.RunUntilTrue([&] { return std::ranges::any_of(brokers, has_marker); },
                                seconds(20));
}

}  // namespace

struct ClusterWorld::Stage {
  TransactionalProducer& producer;
  SimBroker* coordinator = nullptr;
  SimBroker* other = nullptr;
  SimBroker* third = nullptr;
  TransactionalLog* log = nullptr;
};

const std::vector<ClusterWorld::FaultClass>& ClusterWorld::TransactionFaultClasses() {
  static const std::vector<FaultClass> classes{
      {"decision not replicated", &ClusterWorld::LoseDecision},
      {"decision cut off from its markers", &ClusterWorld::CutOffMarkers},
      {"confirmation overtaken by a marker", &ClusterWorld::OvertakeConfirmation},
      {"marker repeated in the next transaction", &ClusterWorld::RepeatMarker},
      {"coordinator with older metadata", &ClusterWorld::EndWithOlderMetadata},
      {"transaction ended on low disks", &ClusterWorld::EndOnLowDisks},
      {"crowd behind an open transaction", &ClusterWorld::CrowdOpenTransaction},
      {"all restarted under a transaction", &ClusterWorld::RestartUnderTransaction}};
  return classes;
}

// A healed cluster, and a producer that has begun a transaction.
std::optional<ClusterWorld::Stage> ClusterWorld::SetStage(bool second_version) {
  HealFaults();
  scheduler_.RunFor(seconds(1));
  Stage stage{.producer = load_->transactions()->NewProducer(second_version)};
  if (!Await(scheduler_, [&](const auto& then) { stage.producer.Init(then); })) return std::nullopt;
  std::vector<SimBroker*> others;
  for (auto& broker : brokers_) {
    if (!broker->running()) return std::nullopt;
    if (broker->id() == stage.producer.coordinator()) {
      stage.coordinator = broker.get();
    } else {
      others.push_back(broker.get());
    }
  }
  if (!stage.coordinator) return std::nullopt;
  const std::size_t first = rng_.Below(others.size());
  stage.other = others[first];
  stage.third = others[(first + 1) % others.size()];
  stage.producer.Begin();
  return stage;
}

bool ClusterWorld::PlaceLog(Stage& stage, SimBroker& broker) {
  stage.log = &load_->transactions()->NewLog(broker.id());
  const auto leads = [&] {
    const broker::Partition* replica = broker.FindReplica(stage.log->topic, 0);
    return replica && replica->Status().leads;
  };
  if (!scheduler_.RunUntilTrue(leads, seconds(2))) return false;
  load_->transactions()->Follow(*stage.log);
  return true;
}

bool ClusterWorld::Write(Stage& stage, TransactionalLog& log) {
  return Await(scheduler_, [&](const auto& then) { stage.producer.Write(log, then); });
}

// Hands over every partition of the transactions' state that `to` has a replica of.
void ClusterWorld::MoveCoordinators(SimBroker& to) {
  for (auto& from : brokers_) {
    if (from.get() == &to || !from->running()) continue;
    const auto topic = from->broker().Image()->FindTopic(broker::kTransactionTopic);
    if (!topic) continue;
    for (const auto& partition : topic->partitions) {
      if (raft::Group* group = from->broker().groups().Find(partition->group))
        IgnoreError(group->TransferLeadership(to.id()), "only a leader can");
    }
  }
  scheduler_.RunFor(milliseconds(40));
}

// The coordinator is cut off when the commit comes, and the client gives up. The next one aborts.
bool ClusterWorld::LoseDecision(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.5));
  if (!stage || !PlaceLog(*stage, *stage->coordinator) || !Write(*stage, *stage->log) ||
      !Write(*stage, load_->transactions()->main_log()))
    return false;
  Isolate(*stage->coordinator);
  stage->producer.GiveUpAtOnce();
  stage->producer.End(true, Unheeded);
  scheduler_.RunFor(milliseconds(200));
  stage->coordinator->Kill();
  scheduler_.RunFor(seconds(2));
  return true;
}

// The coordinator commits its decision, and dies before it reaches a partition.
bool ClusterWorld::CutOffMarkers(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.5));
  if (!stage || !PlaceLog(*stage, *stage->other) || !Write(*stage, *stage->log)) return false;
  network_->Cut(stage->coordinator->id(), stage->other->id());
  const bool decided =
      Await(scheduler_, [&](const auto& then) { stage->producer.End(rng_.Chance(0.7), then); });
  Lose(*stage->coordinator);
  return decided;
}

// The confirmation of a first batch is slow. Meanwhile the next coordinator aborts the transaction.
bool ClusterWorld::OvertakeConfirmation(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.2));
  if (!stage || !PlaceLog(*stage, *stage->other) ||
      !Await(scheduler_, [&](const auto& then) { stage->producer.Add(*stage->log, then); }))
    return false;
  scheduler_.RunFor(milliseconds(100));  // until every broker can name the partition's leader
  network_->Delay(stage->coordinator->id(), stage->other->id(), milliseconds(600));
  stage->producer.Write(*stage->log, Unheeded);
  scheduler_.RunFor(milliseconds(30));
  MoveCoordinators(*stage->third);
  return Await(scheduler_, [&](const auto& then) { stage->producer.End(false, then); }) &&
         stage->producer.coordinator() == stage->third->id();
}

// An abort marker of the second version comes again when the next transaction is open.
bool ClusterWorld::RepeatMarker(SimBroker&) {
  auto stage = SetStage(true);
  if (!stage || !PlaceLog(*stage, *stage->other) || !Write(*stage, *stage->log) ||
      !Await(scheduler_, [&](const auto& then) { stage->producer.End(false, then); }))
    return false;
  stage->producer.Begin();
  if (!Write(*stage, *stage->log)) return false;
  broker::Partition* replica = stage->other->FindReplica(stage->log->topic, 0);
  if (!replica) return false;
  for (const auto& producer : replica->Producers()) {
    replica->AppendMarker({.producer_id = producer.id,
                           .producer_epoch = producer.epoch,
                           .coordinator_epoch = producer.coordinator_epoch,
                           .second_version = true},
                          [](const broker::AppendResult&) {});
  }
  return Await(scheduler_, [&](const auto& then) { stage->producer.End(true, then); });
}

// The transaction ends at a coordinator that has not heard of its topic yet.
bool ClusterWorld::EndWithOlderMetadata(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.5));
  if (!stage) return false;
  const BrokerId controller = stage->coordinator->broker().ControllerId();
  std::vector<SimBroker*> rest{stage->coordinator, stage->other, stage->third};
  std::erase_if(rest, [&](const SimBroker* broker) { return broker->id() == controller; });
  SimBroker &informed = *rest[0], &lagging = *rest[1];
  network_->Cut(controller, lagging.id());
  if (!PlaceLog(*stage, informed)) return false;
  MoveCoordinators(informed);
  if (!Write(*stage, *stage->log)) return false;
  MoveCoordinators(lagging);
  const bool lagged =
      Await(scheduler_, [&](const auto& then) { stage->producer.End(true, then); }) &&
      stage->producer.coordinator() == lagging.id() && lagging.running() &&
      !lagging.broker().Image()->FindTopic(stage->log->topic);
  scheduler_.RunFor(milliseconds(500));
  HealFaults();
  if (!AwaitMarker(scheduler_, brokers_, *stage->log))
    Violation(fmt::format("the transaction in the new topic {} hangs", stage->log->topic));
  return lagged;
}

// No broker takes records any more, and yet the transaction has to end.
bool ClusterWorld::EndOnLowDisks(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.5));
  if (!stage || !PlaceLog(*stage, *stage->other) || !Write(*stage, *stage->log)) return false;
  for (auto& broker : brokers_) LeaveRoom(*broker, kSimDiskReserve * 3 / 4);
  const auto low = [this] {
    return std::ranges::all_of(brokers_, [](const auto& broker) {
      return broker->running() && broker->broker().disk().low();
    });
  };
  if (!scheduler_.RunUntilTrue(low, seconds(3))) return false;
  if (rng_.Chance(0.7)) stage->producer.End(rng_.Chance(0.5), Unheeded);
  if (!AwaitMarker(scheduler_, brokers_, *stage->log))
    Violation(fmt::format("a transaction in {} cannot end on low disks", stage->log->topic));
  return true;
}

// The producer with the open transaction becomes the oldest of many.
bool ClusterWorld::CrowdOpenTransaction(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.5));
  if (!stage || !PlaceLog(*stage, *stage->other) || !Write(*stage, *stage->log)) return false;
  load_->transactions()->SendCrowd(*stage->log, kCrowd);
  scheduler_.RunFor(milliseconds(300));
  return Await(scheduler_, [&](const auto& then) { stage->producer.End(false, then); });
}

// Every broker comes back from a checkpoint that holds an open transaction and a pending offset.
bool ClusterWorld::RestartUnderTransaction(SimBroker&) {
  auto stage = SetStage(rng_.Chance(0.5));
  if (!stage || !Write(*stage, load_->transactions()->main_log())) return false;
  OffsetHistory& offsets = load_->transactions()->NewOffsets(stage->producer.plan().id);
  if (!Await(scheduler_, [&](const auto& then) { stage->producer.SendOffset(offsets, then); }))
    return false;
  for (auto& broker : brokers_) {
    if (!Stop(*broker)) return false;
    broker->Start();
    scheduler_.RunFor(milliseconds(600));
  }
  return Await(scheduler_, [&](const auto& then) { stage->producer.End(true, then); });
}

}  // namespace kronika::sim
