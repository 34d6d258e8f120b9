// See data_dirs.h.
#include "client/admin/data_dirs.h"

#include <algorithm>
#include <utility>

#include "proto/kafka/alter_replica_log_dirs.h"

namespace kronika::client {
namespace {

// A broker stores each move before it responds, so this bounds the time of a request.
constexpr std::size_t kDirMovesPerRequest = 2000;

void AddDirMove(const PartitionName& partition, const std::string& path,
                kafka::AlterReplicaLogDirsRequest& request) {
  auto dir = std::ranges::find(request.dirs, path, [](const auto& each) { return each.path; });
  if (dir == request.dirs.end()) dir = request.dirs.insert(dir, {.path = path});
  if (dir->topics.empty() || dir->topics.back().name != partition.first)
    dir->topics.emplace_back().name = partition.first;
  dir->topics.back().partitions.push_back(partition.second);
}

const DataDir* FindDirWith(const DataDirs& dirs, BytesByPartition DataDir::* list,
                           const PartitionName& partition) {
  const auto found = std::ranges::find_if(
      dirs, [&](const DataDir& dir) { return (dir.*list).contains(partition); });
  return found == dirs.end() ? nullptr : &*found;
}

}  // namespace

Result<DataDirs> DataDirsOf(const kafka::DescribeLogDirsResponse& response) {
  using kafka::KafkaError;
  if (response.error_code != KafkaError::kNone)
    return std::unexpected(FromKafka(response.error_code, "log directories"));
  DataDirs out;
  for (const auto& result : response.results) {
    const bool is_online = result.error_code != KafkaError::kKafkaStorageError;
    if (is_online && result.error_code != KafkaError::kNone)
      return std::unexpected(FromKafka(result.error_code, result.log_dir));
    DataDir& dir = out.emplace_back(DataDir{.path = result.log_dir,
                                            .is_online = is_online,
                                            .is_cordoned = result.is_cordoned,
                                            .total_bytes = result.total_bytes,
                                            .usable_bytes = result.usable_bytes,
                                            .held_replicas = result.held_replicas});
    for (const auto& topic : result.topics) {
      for (const auto& each : topic.partitions) {
        BytesByPartition& list = each.is_future_key ? dir.incoming : dir.replicas;
        list[{topic.name, each.partition_index}] = each.partition_size;
      }
    }
  }
  return out;
}

Result<DataDirs> DescribeDataDirs(Cluster& cluster, std::int32_t broker) {
  kafka::DescribeLogDirsRequest request;
  request.topics = std::nullopt;
  request.include_held = true;
  KRONIKA_ASSIGN(const auto response, cluster.CallAt(broker, request));
  return DataDirsOf(response);
}

const DataDir* FindCurrentDir(const DataDirs& dirs, const PartitionName& partition) {
  return FindDirWith(dirs, &DataDir::replicas, partition);
}

const DataDir* FindFutureDir(const DataDirs& dirs, const PartitionName& partition) {
  return FindDirWith(dirs, &DataDir::incoming, partition);
}

Result<DirRefusals> MoveBetweenDirs(Cluster& cluster, std::int32_t broker, const DirMoves& moves) {
  DirRefusals out;
  for (auto next = moves.begin(); next != moves.end();) {
    kafka::AlterReplicaLogDirsRequest request;
    for (std::size_t i = 0; i < kDirMovesPerRequest && next != moves.end(); ++i, ++next)
      AddDirMove(next->first, next->second, request);
    KRONIKA_ASSIGN(const auto response, cluster.CallAt(broker, request));
    for (const auto& topic : response.results) {
      for (const auto& each : topic.partitions) {
        if (each.error_code != kafka::KafkaError::kNone)
          out[{topic.topic_name, each.partition_index}] = each.error_code;
      }
    }
  }
  return out;
}

}  // namespace kronika::client
