// The end of an operator's seed: what the refusals advise, and what has to be there then.
//
//   wrong processes are switched off, all others started ─▶ the lost disk is replaced ─▶ the
//   drained are taken back ─▶ who was added joins ─▶ who leaves is gone ─▶ all level
#include <fmt/format.h>

#include <algorithm>

#include "cmd/kronika_sim/operator/operator_world.h"
#include "cmd/kronika_sim/oracles/cluster_records.h"

namespace kronika::sim {

using metadata::BrokerState;
using std::chrono::seconds;
using Verb = OperatorCommand::Verb;

// The command is right, and taken once the cluster has heard of what was started.
void OperatorWorld::Insist(const OperatorCommand& command) {
  const auto taken = [&] { return GiveCommand(command); };
  if (!Failed() && !Await(taken, seconds(40)))
    Violation(fmt::format("'{}' is right, and is not taken within 40 s", command.Describe()));
}

void OperatorWorld::Recover() {
  namesakes_.clear();
  for (auto* machines : {&brokers_, &strangers_})
    for (auto& machine : *machines) Restart(*machine);
  // Formatted without --replace, or given to another broker by a slip.
  if (lost_ && (lost_->stale || model_.OwnerOf(lost_->directory) != kNoBroker)) {
    lost_ = {lost_->broker, NewDirectory()};
    SimBroker& machine = *MachineOf(lost_->broker);
    machine.Reformat(JoinerOf(lost_->broker, lost_->directory));
    machine.Start();
  }
  if (lost_) Insist({Verb::kReplace, lost_->broker, lost_->directory});
  for (const auto& [id, member] : std::map(model_.members())) {
    if (member.state == BrokerState::kDrained) Insist({Verb::kUndrain, id});
  }
  ResolveAbsent();
  BringIn();
  const auto well = [this] {
    return EveryReplicaLevel(brokers_) && Whole(*newest_) &&
           std::ranges::all_of(model_.members(), [this](const auto& member) {
             if (member.second.state == BrokerState::kGone) return true;
             const SimBroker* machine = MachineOf(member.first);
             return member.second.state == BrokerState::kServing && machine &&
                    const_cast<SimBroker*>(machine)->broker().NotReadyReason().empty();
           });
  };
  if (!Failed() && !Await(well, seconds(90)))
    Violation("the cluster is not well within 90 s of the right commands");
  if (!Failed()) CheckGone();
  if (!Failed()) CheckServing();
  if (!Failed()) CheckRecords();
}

// Brokers that were let in under a directory that nobody has.
void OperatorWorld::ResolveAbsent() {
  for (const auto& [id, member] : std::map(model_.members())) {
    const bool is_there = std::ranges::find(brokers_, id, [](const auto& each) {
                            return each->id();
                          }) != brokers_.end();
    if (is_there || member.state != BrokerState::kServing) continue;
    if (const SimBroker* stranger = MachineOf(id)) {
      Insist({Verb::kReplace, id, stranger->directory()});
    } else {
      Insist({Verb::kDecommission, id});
    }
  }
}

void OperatorWorld::BringIn() {
  std::vector<BrokerId> ids;
  for (const auto& stranger : strangers_) ids.push_back(stranger->id());
  for (const BrokerId id : ids) {
    SimBroker& stranger = *MachineOf(id);
    if (model_.Find(id)) {
      // It came too late: the id was used.
      std::erase_if(strangers_, [id](const auto& each) { return each->id() == id; });
      continue;
    }
    if (model_.OwnerOf(stranger.directory()) != kNoBroker) {
      stranger.Reformat(JoinerOf(id, NewDirectory()));
      stranger.Start();
    }
    // Without it the cluster may take a namesake that asked a moment ago.
    Insist({Verb::kAdd, id, stranger.directory()});
  }
}

// Who was decommissioned has nothing left, and is not let in again.
void OperatorWorld::CheckGone() {
  for (const auto& machine : gone_) {
    SimBroker& gone = *machine;
    const auto knows = [&] {
      return !gone.running() || (gone.broker().decommissioned() && !HoldsPartitions(gone));
    };
    if (!Await(knows, seconds(30)))
      return Violation(fmt::format("broker {} is gone, and does not end", gone.id().value));
    gone.Kill();
    gone.Start();
    if (!Await([&] { return gone.ended(); }, seconds(20)) ||
        gone.end_reason().find("was decommissioned") == std::string::npos)
      return Violation(fmt::format("broker {} was decommissioned, and is let in again: {}",
                                   gone.id().value, gone.end_reason()));
  }
}

// As 'cluster elect-leaders'. A broker that has just joined may miss the first election of its
// partition, and would get it back only after leader.imbalance.check.interval.seconds.
void OperatorWorld::ElectLeaders(const std::string& name) {
  broker::Broker& asked = brokers_.front()->broker();
  const Uuid topic = asked.Image()->FindTopic(name)->id;
  std::vector<broker::PartitionId> partitions;
  partitions.reserve(static_cast<std::size_t>(topics_.at(topic)));
  for (std::int32_t number = 0; number < topics_.at(topic); ++number)
    partitions.push_back({topic, number});
  asked.admin().ElectPreferred(std::move(partitions), scheduler_.Now() + seconds(10),
                               [](const std::vector<broker::ElectionOutcome>&) {});
}

// Each broker leads something that takes records.
void OperatorWorld::CheckServing() {
  CreateTopic("u", static_cast<std::int32_t>(brokers_.size()));
  if (!Failed()) ElectLeaders("u");
  acknowledged_by_.clear();
  const auto all = [this] {
    Write();
    return acknowledged_by_.size() == brokers_.size();
  };
  if (!Failed() && !Await(all, seconds(20)))
    Violation(fmt::format("only {} of {} brokers take records:{}", acknowledged_by_.size(),
                          brokers_.size(), DescribeGroups(brokers_)));
}

void OperatorWorld::CheckRecords() {
  scheduler_.RunFor(seconds(2));  // what was written last is acknowledged
  for (auto& broker : brokers_) {
    for (const auto& [topic, partitions] : topics_) {
      for (std::int32_t number = 0; number < partitions && !Failed(); ++number)
        CheckReplica(*broker, {topic, number});
    }
  }
}

void OperatorWorld::CheckReplica(SimBroker& broker, const LogId& log) {
  const auto replica = [&] { return broker.broker().replicas().Find(log.topic, log.partition); };
  if (!replica()) return;
  // A follower learns of the last commits with the next beat.
  scheduler_.RunUntilTrue([&] { return replica()->Status().high_watermark >= oracle_.End(log); },
                          seconds(5));
  std::optional<broker::ReadResult> read;
  replica()->Read({.offset = 0, .bytes_max = 1 << 20, .first_batch_whole = true},
                  [&](broker::ReadResult result) { read = std::move(result); });
  scheduler_.RunUntilTrue([&] { return read.has_value(); }, seconds(10));
  std::vector<OracleRecord> records;
  const std::string name =
      fmt::format("partition {} on broker {}", log.partition, broker.id().value);
  if (!read || !ParseRecords(read->records, 0, records)) return Violation(name + " cannot be read");
  if (const auto wrong = oracle_.CheckReplica(log, 0, records); !wrong.empty())
    Violation(name + ": " + wrong);
}

}  // namespace kronika::sim
