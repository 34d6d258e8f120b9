// Faults that aim at one moment of a share group. Each has a group and sessions of its own; the
// group's consumer begins to fetch afterwards.
//
// One thread. The oracle and the final check judge the outcome.
#include <algorithm>

#include "broker/share/share_leader.h"
#include "tests/sim/cluster/cluster_faults.h"
#include "tests/sim/queues/queue_load.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

class QueueStage {
 public:
  explicit QueueStage(SimCluster& cluster) : cluster_(cluster), load_(*cluster.queues()) {}
  QueueStage(const QueueStage&) = delete;
  QueueStage& operator=(const QueueStage&) = delete;
  ~QueueStage() {
    if (session_) session_->Abandon();
    if (group_) group_->fetches = true;
  }

  // A healed cluster, and a new group whose member has the partition.
  bool Set() {
    cluster_.HealFaults();
    if (!cluster_.RunUntilTrue([&] { return load_.prepared(); }, seconds(10))) return false;
    group_ = &load_.NewGroup();
    const auto ready = [&] {
      return !group_->consumers.empty() && group_->consumers.front().assigned() && Leader();
    };
    if (!cluster_.RunUntilTrue(ready, seconds(10))) return false;
    log_ = {Leader()->broker().Image()->FindTopic(kTimedTopic)->id, 0};
    return true;
  }

  SimBroker* Leader(const SimBroker* but = nullptr) const {
    for (const auto& broker : cluster_.brokers()) {
      const broker::Partition* replica = broker->FindReplica(kTimedTopic, 0);
      if (broker.get() != but && replica && replica->Status().leads) return broker.get();
    }
    return nullptr;
  }

  // In a new session. Returns whether it holds records.
  bool Fetch(const SimBroker* broker) {
    if (!broker) {
      cluster_.RunFor(milliseconds(200));
      return false;
    }
    return Await([&](const auto& then) { BeginFetch(*broker, then); }) &&
           session_->held().contains(log_) && !session_->held().at(log_).empty();
  }

  void BeginFetch(const SimBroker& broker, const SimShareSession::Then& then) {
    if (session_ && !session_->ended()) Await([&](const auto& done) { session_->Close({}, done); });
    session_ = &load_.NewSession(*group_, broker.id());
    session_->Fetch({.queues = {{log_, &queue()}}, .wait_ms = 20, .records_max = 2}, then);
  }

  // Until the group has had its first answer.
  bool Open() {
    for (int times = 0; times < 40 && !queue().passes[0].from; ++times) Fetch(Leader());
    return queue().passes[0].from.has_value();
  }

  // Also until records wait.
  bool SetWithBacklog() {
    if (!Set() || !Open()) return false;
    cluster_.RunFor(seconds(1));
    return true;
  }

  // All that the last fetch has got. Returns whether that is confirmed.
  bool Acknowledge(AckType type) {
    ShareAcks acks;
    for (const auto& [offset, has_record] : session_->held().at(log_)) acks[log_][offset] = type;
    return Await([&](const auto& then) { session_->Close(acks, then); });
  }

  Queue& queue() { return group_->queues.front(); }

 private:
  bool Await(const std::function<void(const SimShareSession::Then&)>& step) {
    const auto outcome = std::make_shared<std::optional<bool>>();
    step([outcome](bool ok) { *outcome = ok; });
    return cluster_.RunUntilTrue([&] { return outcome->has_value(); }, seconds(3)) && **outcome;
  }

  SimCluster& cluster_;
  QueueLoad& load_;
  ShareGroupModel* group_ = nullptr;
  SimShareSession* session_ = nullptr;
  LogId log_;
};

void SlowAllDisks(SimCluster& cluster, Duration each_call) {
  for (auto& broker : cluster.brokers()) broker->disk().SetDelays(each_call, milliseconds(50));
}

// Until more is written, which is there when the group's consumer comes.
void LoseAllPowerAndGoOn(SimCluster& cluster, const TransactionalLog& log) {
  for (auto& broker : cluster.brokers()) cluster.LosePower(*broker);
  cluster.HealFaults();
  const std::size_t enough = log.acknowledged.size() + 10;
  cluster.RunUntilTrue([&] { return log.acknowledged.size() >= enough; }, seconds(10));
}

// The power goes at the first answer to a group that begins at `latest`. The disks may be slower
// than a fetch waits for its opening.
bool LosePowerAtFirstAnswer(SimCluster& cluster, SimBroker&) {
  QueueStage stage(cluster);
  if (!stage.Set()) return false;
  SlowAllDisks(cluster, milliseconds(cluster.rng().Chance(0.3) ? 60 : 1200));
  if (!stage.Open()) return false;
  LoseAllPowerAndGoOn(cluster, stage.queue().log);
  return true;
}

// The power goes when an accept is confirmed.
bool LosePowerAtAccept(SimCluster& cluster, SimBroker&) {
  QueueStage stage(cluster);
  if (!stage.SetWithBacklog() || !stage.Fetch(stage.Leader())) return false;
  SlowAllDisks(cluster, milliseconds(60));
  if (!stage.Acknowledge(AckType::kAccept)) return false;
  LoseAllPowerAndGoOn(cluster, stage.queue().log);
  return true;
}

// A leader does not know that its successor has taken an accept: nobody reaches it, or it stands
// still while the fetch comes in.
bool FetchFromTheDeposed(SimCluster& cluster, SimBroker&) {
  QueueStage stage(cluster);
  if (!stage.SetWithBacklog() || !stage.Fetch(stage.Leader()) ||
      !stage.Acknowledge(AckType::kAccept))
    return false;
  SimBroker* deposed = stage.Leader();
  if (!deposed) return false;
  const bool stands_still = cluster.rng().Chance(0.3);
  cluster.Isolate(*deposed);
  stands_still ? deposed->Pause() : cluster.network().ResetAll(deposed->id());
  if (!cluster.RunUntilTrue([&] { return stage.Leader(deposed) != nullptr; }, seconds(4)) ||
      !stage.Fetch(stage.Leader(deposed)) || !stage.Acknowledge(AckType::kAccept))
    return false;
  stage.BeginFetch(*deposed, [](bool) {});
  cluster.RunFor(milliseconds(5));
  if (stands_still) deposed->Resume();
  cluster.RunFor(milliseconds(500));
  return true;
}

// No broker takes records, dead letters among them, and yet a reject has to be taken. Then the
// leader dies with what it has not sent.
bool RejectOnLowDisks(SimCluster& cluster, SimBroker&) {
  QueueStage stage(cluster);
  if (!stage.SetWithBacklog()) return false;
  for (auto& broker : cluster.brokers()) LeaveRoom(*broker, kSimDiskReserve * 3 / 4);
  const auto low = [](const auto& broker) {
    return broker->running() && broker->broker().disk().low();
  };
  if (!cluster.RunUntilTrue([&] { return std::ranges::all_of(cluster.brokers(), low); },
                            seconds(3)))
    return false;
  for (int refusals = 0; refusals < 3; ++refusals) {
    if (!stage.Fetch(stage.Leader())) return false;
    if (!stage.Acknowledge(AckType::kReject)) continue;
    cluster.RunFor(milliseconds(300));
    if (SimBroker* leader = stage.Leader()) leader->Kill();
    return true;
  }
  cluster.Violation("no acknowledgement is taken on low disks");
  return true;
}

// The coordinator's call that set the group's start comes again, after an accept.
bool RepeatReset(SimCluster& cluster, SimBroker&) {
  QueueStage stage(cluster);
  if (!stage.SetWithBacklog() || !stage.Fetch(stage.Leader()) ||
      !stage.Acknowledge(AckType::kAccept))
    return false;
  const QueuePass& pass = stage.queue().passes[0];
  SimBroker* leader = stage.Leader();
  broker::ShareOffsets* shares = leader ? leader->FindReplica(kTimedTopic, 0)->shares() : nullptr;
  if (!shares || !pass.epoch) return false;
  shares->Reset(stage.queue().group.name, *pass.epoch, *pass.from, [](broker::KafkaError) {});
  return true;
}

}  // namespace

std::vector<Fault> QueueFaults() {
  return {{"power loss at a first answer", LosePowerAtFirstAnswer},
          {"power loss at an accept", LosePowerAtAccept},
          {"deposed leader fetched from", FetchFromTheDeposed},
          {"reject on low disks", RejectOnLowDisks},
          {"reset repeated", RepeatReset}};
}

}  // namespace kronika::sim
