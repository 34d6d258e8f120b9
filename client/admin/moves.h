// Partitions on their way to other brokers: starting, taking back, watching.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/net/cluster.h"

namespace kronika::client {

using PartitionName = std::pair<std::string, std::int32_t>;  // topic, partition

struct Move {
  PartitionName partition;
  std::optional<std::vector<std::int32_t>> replicas;  // none: what is under way is taken back
};

// What the cluster says of each that it refused; the others are on their way. With `keep_factor` it
// refuses a move that changes the number of replicas.
Result<std::map<PartitionName, std::string>> MovePartitions(Cluster& cluster,
                                                            const std::vector<Move>& moves,
                                                            bool keep_factor = false);

struct MoveUnderWay {
  std::vector<std::int32_t> replicas;  // those that leave, too
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;
};
Result<std::map<PartitionName, MoveUnderWay>> ListMoves(Cluster& cluster);

}  // namespace kronika::client
