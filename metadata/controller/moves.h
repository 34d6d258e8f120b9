// Moving partitions: which brokers a partition shall be on, as decisions, and how that looks to
// Kafka's clients while it is under way.
//
//   voters {1 2 3} ──move to 1 2 4──▶ wish {1 2 4} ──group does it (wish.h)──▶ voters {1 2 4}
//                                        └── another move or a cancellation: the newest wish counts
//
// Pure functions; any thread. Source: Kafka's AlterPartitionReassignments (KIP-455); safety rules
// A4, A13.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

struct MoveRequest {
  std::string topic;
  std::int32_t partition = -1;
  // In assignment order, the preferred leader first; none: the partition goes back to where it is
  // confirmed to be.
  std::optional<std::vector<BrokerId>> replicas;
};

struct MovePlan {
  Records records;
  std::vector<std::optional<Refusal>> refusals;  // one a request, in order
};

// `factor_may_change`: to another number of replicas than there are.
MovePlan MovePartitions(const ControllerView& view, std::span<const MoveRequest> requests,
                        bool factor_may_change);

// A partition's replicas by broker, as clients are told.
struct ReplicaPlaces {
  std::vector<BrokerId> replicas;  // those wished for, in their order, then those that leave
  std::vector<BrokerId> adding;    // ascending
  std::vector<BrokerId> removing;  // ascending
  bool moving() const { return !adding.empty() || !removing.empty(); }
};
ReplicaPlaces PlacesOf(const GroupMembers& members);
// A new order of the same brokers counts at once, since no move is listed that one could wait for.
BrokerId PreferredLeader(const GroupMembers& members);

// Whether the balancer is moving replicas of the partition. Kafka's tools are not told of that.
bool IsBalancerMove(const GroupMembers& members);
// Whether a replica is being replaced because its broker is away, or its data lost or damaged.
bool IsUnderRepair(const GroupMembers& members);

std::vector<BrokerId> BrokersOf(const std::vector<raft::ReplicaId>& replicas);

// Whether a partition may be placed there by hand. It may stay on cordoned brokers in `current`.
std::optional<Refusal> CheckPlaces(const Image& image, const std::vector<BrokerId>& places,
                                   const std::vector<BrokerId>& current = {});

// The wish for the partition to be on `target`, unchecked.
MembershipWished MoveTo(const Image& image, const Partition& partition,
                        const std::vector<BrokerId>& target);

}  // namespace kronika::metadata
