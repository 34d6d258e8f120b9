// The parts of kafka-reassign-partitions.sh: plans (reassign_plan.cc), throttles
// (reassign_throttles.cc) and moves between log directories (reassign_log_dirs.cc).
//
// Blocking, through a Cluster that the caller owns and that knows its brokers. kInvalidArgument has
// the text of Kafka's tool.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "client/admin/data_dirs.h"
#include "client/admin/moves.h"
#include "cmd/cli/command.h"
#include "cmd/kafka_tools/partition_list.h"

namespace kronika::cmd {

using ReplicaPlan = std::map<client::PartitionName, PlannedReplicas>;
using MovesUnderWay = std::map<client::PartitionName, client::MoveUnderWay>;

inline std::string DashedName(const client::PartitionName& partition) {
  return partition.first + "-" + std::to_string(partition.second);
}
inline const char* PluralEnding(std::size_t count) {
  return count == 1 ? "" : "s";
}

// Of --reassignment-json-file.
Result<ReplicaPlan> ReadPlanOption(const Arguments& arguments);
std::vector<std::string> TopicsOfPlan(const ReplicaPlan& plan);
// Where the partitions of `topics` are now. Without `must_exist` a missing topic is left out.
Result<ReplicaPlan> CurrentReplicas(client::Cluster& cluster,
                                    const std::vector<std::string>& topics, bool must_exist);
// Sets the log directories of `plan` to where its replicas are, as far as their brokers answer.
void FillLogDirs(client::Cluster& cluster, ReplicaPlan& plan);
std::string PlanAsJson(const ReplicaPlan& plan);
// --generate
Status ProposePlan(client::Cluster& cluster, const Arguments& arguments);

using DirMovesByBroker = std::map<std::int32_t, client::DirMoves>;
// The replicas for which `plan` names a log directory.
DirMovesByBroker DirMovesOf(const ReplicaPlan& plan);
// Changes nothing. False: a directory is unknown, offline or cordoned, as was printed.
Result<bool> CheckTargetDirs(client::Cluster& cluster, const DirMovesByBroker& wanted);
// Waits for replicas that their brokers do not have yet: for the request timeout, and at least for
// 10 s. False: a move did not start, and the reason was printed.
Result<bool> StartDirMoves(client::Cluster& cluster, DirMovesByBroker pending);
// The same for taking back those of `wanted` that are in progress.
Result<bool> CancelDirMoves(client::Cluster& cluster, const DirMovesByBroker& wanted);
// Prints the state of each move. True: every replica was found, and none is moving.
Result<bool> VerifyDirMoves(client::Cluster& cluster, const DirMovesByBroker& wanted);

// Limits the moves from `current` to `plan` and those `under_way` to `rate` bytes a second.
Status SetThrottles(client::Cluster& cluster, const ReplicaPlan& current, const ReplicaPlan& plan,
                    const MovesUnderWay& under_way, std::int64_t rate);
Status SetDirThrottles(client::Cluster& cluster, const DirMovesByBroker& moves, std::int64_t rate);
Status ClearThrottles(client::Cluster& cluster, const ReplicaPlan& plan);

// What Kafka's own tools are told: unlike client::ListMoves, without the balancer's moves.
Result<MovesUnderWay> ListReassignments(client::Cluster& cluster);

}  // namespace kronika::cmd
