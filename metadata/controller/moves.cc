// The decisions; see moves.h.
#include "metadata/controller/moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/broker_states.h"
#include "metadata/controller/policy_rules.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/losses.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

std::optional<Refusal> CheckTarget(const Image& image, const GroupMembers& members,
                                   const std::vector<BrokerId>& target) {
  const auto code = RefusalCode::kInvalidReplicaAssignment;
  if (target.empty())
    return Refuse(code, "The manual partition assignment includes an empty replica list.");
  std::set<BrokerId> seen;
  for (const BrokerId id : target) {
    if (seen.insert(id).second) continue;
    return Refuse(code, fmt::format("The manual partition assignment includes the broker {} more "
                                    "than once.",
                                    id.value));
  }
  return CheckPlaces(image, target, PlacesOf(members).replicas);
}

// Somebody leaves the places where the partition is confirmed to be.
std::optional<Refusal> CheckWayBack(const Image& image, const std::vector<BrokerId>& places) {
  for (const BrokerId id : places) {
    if (WhyNoReplicas(*image.FindBroker(id)).empty()) continue;
    return Refuse(
        RefusalCode::kInvalidReplicaAssignment,
        fmt::format("The partition cannot go back to broker {0}, which is being decommissioned: "
                    "`kronika broker undrain {0}` cancels the decommissioning.",
                    id.value));
  }
  return std::nullopt;
}

// A replica that was ever placed for the group and still has its data goes on as it is; one that is
// new, or whose disk was lost, gets an incarnation of its own (safety rule A4).
std::vector<raft::ReplicaId> ReplicasOn(const Image& image, const GroupMembers& members,
                                        const std::vector<BrokerId>& target) {
  std::vector<raft::ReplicaId> out;
  for (const BrokerId id : target) {
    raft::ReplicaId replica = members.ReplicaOf(id);
    const bool kept =
        replica.valid() && replica.incarnation.value > image.FindBroker(id)->replaced_at.value;
    if (!kept) replica = {.broker = id, .incarnation = kPlacedHere};
    out.push_back(replica);
  }
  return out;
}

// Whatever else moves, they wait for their brokers' return (safety rule A20).
std::vector<raft::ReplicaId> LearnersThatStay(const Image& image, const GroupMembers& members,
                                              const std::vector<BrokerId>& target) {
  std::set<BrokerId> brokers;
  for (const auto& learner : members.learners) brokers.insert(learner.broker);
  if (members.wish) {
    for (const auto& learner : members.wish->learners) brokers.insert(learner.broker);
  }
  std::vector<raft::ReplicaId> out;
  for (const BrokerId id : brokers) {
    if (!std::ranges::contains(target, id) && image.FindBroker(id)->state != BrokerState::kLeaving)
      out.push_back(members.ReplicaOf(id));
  }
  return out;
}

class Mover {
 public:
  Mover(const ControllerView& view, bool factor_may_change)
      : view_(view), factor_may_change_(factor_may_change) {}

  std::optional<Refusal> Plan(const MoveRequest& request, Records& records) {
    const TopicPtr topic = view_.image.FindTopic(request.topic);
    const auto number = static_cast<std::size_t>(request.partition);
    if (!topic || request.partition < 0 || number >= topic->partitions.size()) {
      return Refuse(RefusalCode::kUnknownTopic,
                    fmt::format("There is no partition {}-{}.", request.topic, request.partition));
    }
    const Partition& partition = *topic->partitions[number];
    if (!planned_.insert(partition.group).second)
      return Refuse(RefusalCode::kInvalidRequest, "The partition appears twice in the request.");
    std::vector<BrokerId> target = BrokersOf(partition.members.voters);
    if (!request.replicas) {
      if (!PlacesOf(partition.members).moving())
        return Refuse(RefusalCode::kNoReassignment, "No partition reassignment is in progress.");
      if (auto wrong = CheckWayBack(view_.image, target)) return wrong;
    } else if (IsLost(view_.image, partition.members)) {
      return Refuse(RefusalCode::kInvalidRequest,
                    fmt::format("{}-{} cannot be reassigned: {}.", request.topic, request.partition,
                                LostText()));
    } else {
      if (auto wrong = CheckTarget(view_.image, partition.members, *request.replicas)) return wrong;
      if (!factor_may_change_ && request.replicas->size() != target.size()) {
        return Refuse(RefusalCode::kInvalidReplicationFactor,
                      fmt::format("The replication factor would change from {} to {}.",
                                  target.size(), request.replicas->size()));
      }
      if (request.replicas->size() != target.size()) {
        const TopicProposal change{
            .before = topic.get(), .after = *topic, .replicas = std::ssize(*request.replicas)};
        if (auto wrong = policies_.Check(change)) return wrong;
      }
      target = *request.replicas;
    }
    return Wish(*topic, partition, target, records);
  }

 private:
  std::optional<Refusal> Wish(const Topic& topic, const Partition& partition,
                              const std::vector<BrokerId>& target, Records& records) {
    const GroupMembers& members = partition.members;
    MembershipWished wish = MoveTo(view_.image, partition, target);
    wish.reason = MoveReason::kOperator;
    // Asked for again: what is under way goes on. A move of the balancer becomes the operator's.
    const bool same = !IsBalancerMove(members) &&
                      wish.voters == (members.wish ? members.wish->voters : members.voters);
    if (same && partition.pinned) return std::nullopt;
    Record record = std::move(wish);
    if (same) record = PinSet{.topic = topic.id, .partition = partition.number, .pinned = true};
    bytes_ += EncodeRecords({record}).size();
    if (bytes_ > view_.entry_bytes_max) {
      return Refuse(RefusalCode::kPolicyViolation,
                    "The request is too large for one metadata log entry: reassign fewer "
                    "partitions at once.");
    }
    records.push_back(std::move(record));
    return std::nullopt;
  }

  const ControllerView& view_;
  const PolicyRules policies_{view_};
  const bool factor_may_change_;
  std::set<GroupId> planned_;
  std::size_t bytes_ = 0;
};

}  // namespace

MovePlan MovePartitions(const ControllerView& view, std::span<const MoveRequest> requests,
                        bool factor_may_change) {
  MovePlan plan;
  Mover mover(view, factor_may_change);
  for (const auto& request : requests) plan.refusals.push_back(mover.Plan(request, plan.records));
  return plan;
}

ReplicaPlaces PlacesOf(const GroupMembers& members) {
  const std::vector<BrokerId> confirmed = BrokersOf(members.voters);
  if (!members.wish) return {.replicas = confirmed, .adding = {}, .removing = {}};
  ReplicaPlaces out{.replicas = BrokersOf(members.wish->voters), .adding = {}, .removing = {}};
  for (const BrokerId id : out.replicas) {
    if (!std::ranges::contains(confirmed, id)) out.adding.push_back(id);
  }
  std::ranges::sort(out.adding);
  std::set<BrokerId> leaving(confirmed.begin(), confirmed.end());
  for (const auto& replica : members.superseded) leaving.insert(replica.broker);
  for (const BrokerId id : leaving) {
    if (!std::ranges::contains(out.replicas, id)) out.removing.push_back(id);
  }
  out.replicas.insert(out.replicas.end(), out.removing.begin(), out.removing.end());
  return out;
}

BrokerId PreferredLeader(const GroupMembers& members) {
  if (members.wish && !PlacesOf(members).moving()) return members.wish->voters.front().broker;
  return members.voters.front().broker;
}

bool IsBalancerMove(const GroupMembers& members) {
  return members.wish && members.wish->reason > MoveReason::kOperator && PlacesOf(members).moving();
}

bool IsUnderRepair(const GroupMembers& members) {
  if (!members.wish) return false;
  const auto is_renewed = [&](raft::ReplicaId voter) {
    return !std::ranges::contains(members.voters, voter) &&
           std::ranges::contains(BrokersOf(members.voters), voter.broker);
  };
  return members.wish->reason == MoveReason::kRepair ||
         std::ranges::any_of(members.wish->voters, is_renewed);
}

std::vector<BrokerId> BrokersOf(const std::vector<raft::ReplicaId>& replicas) {
  std::vector<BrokerId> out;
  for (const auto& replica : replicas) out.push_back(replica.broker);
  return out;
}

std::optional<Refusal> CheckPlaces(const Image& image, const std::vector<BrokerId>& places,
                                   const std::vector<BrokerId>& current) {
  const auto code = RefusalCode::kInvalidReplicaAssignment;
  for (const BrokerId id : places) {
    if (!std::ranges::contains(current, id) && IsCordoned(image, id)) {
      return Refuse(
          code,
          fmt::format("The manual partition assignment includes broker {}, which is cordoned ({}).",
                      id.value, kCordonConfig));
    }
    const Broker* known = image.FindBroker(id);
    if ((known && TakesReplicas(*known)) || image.IsLateFounder(id)) continue;
    const std::string_view why = known ? WhyNoReplicas(*known) : "";
    return Refuse(
        code, fmt::format(
                  "The manual partition assignment includes broker {}, {}.", id.value,
                  why.empty() ? "but no such broker is registered" : fmt::format("which {}", why)));
  }
  if (MostStayOn(image, places)) return std::nullopt;
  return Refuse(code,
                "A quorum of the replicas would be on brokers that are drained and may be stopped: "
                "run `kronika broker undrain` first.");
}

MembershipWished MoveTo(const Image& image, const Partition& partition,
                        const std::vector<BrokerId>& target) {
  return {.group = partition.group,
          .voters = ReplicasOn(image, partition.members, target),
          .learners = LearnersThatStay(image, partition.members, target)};
}

}  // namespace kronika::metadata
