// The data directories of a broker (Kafka's log directories): what they hold, and moving replicas
// between them.
//
// Blocking, through a Cluster that the caller owns and that knows its brokers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/admin/moves.h"
#include "client/net/cluster.h"
#include "proto/kafka/describe_log_dirs.h"

namespace kronika::client {

using BytesByPartition = std::map<PartitionName, std::int64_t>;

struct DataDir {
  std::string path;
  bool is_online = true;
  bool is_cordoned = false;
  std::int64_t total_bytes = -1;    // of its file system; -1: not known
  std::int64_t usable_bytes = -1;   // above the disk reserve; -1: not known
  std::int32_t held_replicas = -1;  // with those of deleted topics; -1: not known
  // The replicas that are served from here, also while they move away. None if it is offline.
  BytesByPartition replicas = {};
  // What has been copied so far of the replicas that move here: Kafka's future replicas.
  BytesByPartition incoming = {};

  // A Kronika broker rejects writes to the replicas of such a directory.
  bool is_low() const { return is_online && usable_bytes == 0; }
  std::string_view state() const { return !is_online ? "offline" : is_low() ? "low" : "online"; }
};
// Of one broker, in its order. Kronika's first directory comes first.
using DataDirs = std::vector<DataDir>;

// An error also if the broker says that its lists of replicas are incomplete.
Result<DataDirs> DataDirsOf(const kafka::DescribeLogDirsResponse& response);
// With all replicas.
Result<DataDirs> DescribeDataDirs(Cluster& cluster, std::int32_t broker);

// The directory that serves a replica, and the one that it moves to. Null: there is none.
const DataDir* FindCurrentDir(const DataDirs& dirs, const PartitionName& partition);
const DataDir* FindFutureDir(const DataDirs& dirs, const PartitionName& partition);

// The path of the directory that each replica is to be in.
using DirMoves = std::map<PartitionName, std::string>;
using DirRefusals = std::map<PartitionName, kafka::KafkaError>;
// Starts the moves, and gives those that the broker refused. Naming a replica's current directory
// cancels its move. After an error, some may have started.
Result<DirRefusals> MoveBetweenDirs(Cluster& cluster, std::int32_t broker, const DirMoves& moves);

inline constexpr const char* kDirMoveRateConfig = "replica.alter.log.dirs.io.max.bytes.per.second";

}  // namespace kronika::client
