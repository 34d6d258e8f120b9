// See leader_transfers.h.
#include "broker/leadership/shard/leader_transfers.h"

#include <algorithm>
#include <utility>

#include "broker/partition/isr.h"
#include "metadata/controller/broker_states.h"
#include "metadata/controller/moves.h"

namespace kronika::broker {

std::string_view Name(TransferReason reason) {
  switch (reason) {
    case TransferReason::kElection:
      return "election";
    case TransferReason::kReturn:
      return "return";
    case TransferReason::kStop:
      return "stop";
    case TransferReason::kDisk:
      return "disk";
    case TransferReason::kDrain:
      return "drain";
    case TransferReason::kUnfit:
      return "unfit";
  }
  std::unreachable();
}

UnfitReasons LeaderTransfers::FitnessOf(BrokerId broker) const {
  const auto reported = environment_.brokers.unfit.find(broker);
  const UnfitReasons reasons =
      reported == environment_.brokers.unfit.end() ? UnfitReasons() : reported->second;
  const raft::DiskRoom room = broker == environment_.self
                                  ? environment_.groups.admission().disk_room()
                                  : environment_.groups.peers().RoomOf(broker);
  return reasons.WithShortDisk(raft::IsShort(room));
}

bool LeaderTransfers::Reachable(BrokerId broker) const {
  return environment_.groups.peers().IsLive(broker) &&
         !environment_.brokers.stopping.contains(broker);
}

bool LeaderTransfers::MayLead(BrokerId broker) const {
  return Reachable(broker) && environment_.brokers.live.contains(broker);
}

Impairment LeaderTransfers::ImpairmentOf(UnfitReasons reasons, GroupId group) const {
  return reasons.ImpairmentOf(reasons.any() && environment_.is_tiered(group));
}

SuccessorRules LeaderTransfers::RulesFor(GroupId group, Impairment tolerated) const {
  return {.level_ticks = environment_.groups.options().LevelTicks(),
          .reachable = [this](BrokerId broker) { return Reachable(broker); },
          .may_lead = [this](BrokerId broker) { return MayLead(broker); },
          .suited =
              [this, group, tolerated](BrokerId broker) {
                return ImpairmentOf(FitnessOf(broker), group) <= tolerated &&
                       metadata::ShouldLead(*environment_.image(), broker);
              }};
}

std::size_t LeaderTransfers::under_way(TransferReason reason) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      under_way_, [&](const auto& item) { return item.second.reason == reason; }));
}

TransferAnswer LeaderTransfers::Start(GroupId id, BrokerId to, TransferReason reason) {
  if (UnderWay(id)) return TransferAnswer::kStarted;
  raft::Group* group = environment_.groups.Find(id);
  if (group == nullptr) return TransferAnswer::kNotLeader;
  const raft::NodeStatus status = group->node().status();
  if (status.role != raft::Role::kLeader) return TransferAnswer::kNotLeader;
  switch (JudgeSuccessor(status, to, RulesFor(id))) {
    case Fitness::kUnfit:
      return TransferAnswer::kNotAvailable;
    case Fitness::kLags: {
      const auto in_sync = InSyncReplicas(status, environment_.in_sync_ticks);
      const bool soon = std::ranges::find(in_sync, to) != in_sync.end();
      return soon ? TransferAnswer::kBusy : TransferAnswer::kNotAvailable;
    }
    case Fitness::kLastResort:
      // A broker that has to give its leaderships up has chosen the best that there is. Its
      // successor hands over again as soon as another broker is suited.
      if (reason != TransferReason::kElection && reason != TransferReason::kReturn) break;
      return TransferAnswer::kNotAvailable;
    case Fitness::kFit:
      break;
  }
  if (under_way_.size() >= kAtOnceMax || !group->TransferLeadership(to))
    return TransferAnswer::kBusy;
  under_way_.emplace(id, Transfer{to, reason, environment_.loop.Now() + kPatience});
  LookLater();
  return TransferAnswer::kStarted;
}

TransferAnswer LeaderTransfers::StartPreferred(const PartitionId& partition) {
  const auto topic = environment_.image()->FindTopic(partition.topic);
  if (!topic || partition.number < 0 ||
      static_cast<std::size_t>(partition.number) >= topic->partitions.size())
    return TransferAnswer::kNotLeader;
  const auto& place = topic->partitions[static_cast<std::size_t>(partition.number)];
  const BrokerId preferred = metadata::PreferredLeader(place->members);
  // This broker was asked because it leads; only between two leaders that may be wrong.
  if (preferred == environment_.self) return TransferAnswer::kNotLeader;
  return Start(place->group, preferred, TransferReason::kElection);
}

void LeaderTransfers::LookLater() {
  if (!timer_) timer_ = scope_.RunAfter(kPoll, [this] { Look(); });
}

void LeaderTransfers::Look() {
  timer_.reset();
  std::erase_if(under_way_, [this](const auto& item) { return Ended(item.first, item.second); });
  if (!under_way_.empty()) LookLater();
}

bool LeaderTransfers::Ended(GroupId id, const Transfer& transfer) {
  raft::Group* group = environment_.groups.Find(id);
  const bool leads = group != nullptr && group->status().role == raft::Role::kLeader;
  const bool led_elsewhere = group != nullptr && !leads && group->status().leader.valid();
  if (led_elsewhere && group->status().leader.broker == transfer.to) {
    ++counters_.completed[std::to_underlying(transfer.reason)];
    return true;
  }
  // status() is of the last turn: the successor's request for a vote may have ended the term since.
  const bool given_up = leads && group->node().role() == raft::Role::kLeader &&
                        !group->node().status().transfer_to.valid();
  // A successor that stops or dies meanwhile leads nothing, and then this transfer is over.
  const bool lost = !MayLead(transfer.to);
  if (group != nullptr && !given_up && !led_elsewhere && !lost &&
      environment_.loop.Now() < transfer.until)
    return false;
  ++counters_.failed;
  return true;
}

}  // namespace kronika::broker
