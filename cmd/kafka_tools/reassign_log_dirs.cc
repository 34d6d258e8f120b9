// Moves between the log directories of a broker; see reassign.h. Source: KIP-113.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <cstdio>
#include "base/text/normal_path.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/reassign.h"

namespace kronika::cmd {
namespace {

constexpr client::Milliseconds kDirMoveRetry{100};
constexpr client::Milliseconds kDirMoveWaitMin{10'000};  // the default of Kafka's tool

std::string DashedReplica(std::int32_t broker, const client::PartitionName& partition) {
  return fmt::format("{}-{}", DashedName(partition), broker);
}

std::string DescribeDirRefusal(kafka::KafkaError error) {
  using enum kafka::KafkaError;
  const auto java = [](std::string_view name, std::string_view text) {
    return fmt::format("org.apache.kafka.common.errors.{}Exception: {}", name, text);
  };
  if (error == kLogDirNotFound)
    return java("LogDirNotFound", "The broker has no such directory; kafka-log-dirs lists them.");
  if (error == kKafkaStorageError)
    return java("KafkaStorage", "One of the directories is offline, or the target lacks room.");
  if (error == kInvalidReplicaAssignment)
    return java("InvalidReplicaAssignment", "The directory is cordoned.");
  return ExceptionOf(error).Describe();
}

void PrintDirRefusal(std::int32_t broker, const client::PartitionName& name,
                     kafka::KafkaError error) {
  PrintLine(fmt::format("Error: Failed to alter dir for {}\nCaused by: {}",
                        DashedReplica(broker, name), DescribeDirRefusal(error)));
}

// What the broker would answer to the move, as far as its list of directories shows that.
kafka::KafkaError PredictDirRefusal(const client::DataDirs& dirs, const client::PartitionName& name,
                                    const std::string& path) {
  using enum kafka::KafkaError;
  const auto target = std::ranges::find_if(
      dirs, [&](const client::DataDir& dir) { return IsSamePath(dir.path, path); });
  if (target == dirs.end()) return kLogDirNotFound;
  if (!target->is_online) return kKafkaStorageError;
  const bool stays = target->replicas.contains(name);
  return target->is_cordoned && !stays ? kInvalidReplicaAssignment : kNone;
}

// Removes the moves that have started from `pending`. False: one was refused, as is printed.
Result<bool> TryDirMoves(client::Cluster& cluster, std::int32_t broker, client::DirMoves& pending) {
  KRONIKA_ASSIGN(const auto refused, client::MoveBetweenDirs(cluster, broker, pending));
  for (const auto& [name, error] : refused) {
    if (error == kafka::KafkaError::kReplicaNotAvailable) continue;
    PrintDirRefusal(broker, name, error);
    return false;
  }
  std::erase_if(pending, [&](const auto& move) {
    if (refused.contains(move.first)) return false;
    PrintLine(fmt::format(
        "Successfully started moving log directory to {} for replica {} with broker {} ",
        move.second, DashedName(move.first), broker));
    return true;
  });
  return true;
}

std::string DescribeDirMove(std::int32_t broker, const client::DataDirs& dirs,
                            const client::PartitionName& name, const std::string& target) {
  const client::DataDir* current = client::FindCurrentDir(dirs, name);
  const client::DataDir* future = client::FindFutureDir(dirs, name);
  if (!current) {
    return fmt::format(
        "Partition {} is not found in any live log dir on broker {}. There is likely an offline "
        "log directory on the broker.",
        DashedName(name), broker);
  }
  if (IsSamePath((future ? future : current)->path, target)) {
    return fmt::format("Reassignment of replica {} {}.", DashedReplica(broker, name),
                       future ? "is still in progress" : "completed successfully");
  }
  if (future) {
    return fmt::format("Partition {} on broker {} is being moved to log dir {} instead of {}.",
                       DashedName(name), broker, future->path, target);
  }
  return fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.",
                     DashedName(name), broker, current->path, target);
}

bool ReachOrReport(client::Cluster& cluster, std::int32_t broker) {
  if (cluster.To(broker)) return true;
  PrintLine(
      fmt::format("Broker {} does not answer, so its log directory moves are unknown.", broker));
  return false;
}

}  // namespace

DirMovesByBroker DirMovesOf(const ReplicaPlan& plan) {
  DirMovesByBroker out;
  for (const auto& [name, each] : plan) {
    for (std::size_t i = 0; i < each.replicas.size(); ++i) {
      if (each.log_dirs[i] != kAnyLogDir) out[each.replicas[i]][name] = each.log_dirs[i];
    }
  }
  return out;
}

Result<bool> CheckTargetDirs(client::Cluster& cluster, const DirMovesByBroker& wanted) {
  for (const auto& [broker, moves] : wanted) {
    KRONIKA_ASSIGN(const auto dirs, client::DescribeDataDirs(cluster, broker));
    for (const auto& [name, path] : moves) {
      const kafka::KafkaError error = PredictDirRefusal(dirs, name, path);
      if (error == kafka::KafkaError::kNone) continue;
      PrintDirRefusal(broker, name, error);
      return false;
    }
  }
  return true;
}

Result<bool> StartDirMoves(client::Cluster& cluster, DirMovesByBroker pending) {
  const auto timeout = std::max(cluster.options().request_timeout, kDirMoveWaitMin);
  for (const client::Moment deadline = client::Now() + timeout;; client::Pause(kDirMoveRetry)) {
    for (auto& [broker, moves] : pending) {
      KRONIKA_ASSIGN(const bool accepted, TryDirMoves(cluster, broker, moves));
      if (!accepted) return false;
    }
    std::erase_if(pending, [](const auto& each) { return each.second.empty(); });
    if (pending.empty()) return true;
    if (client::Now() >= deadline) break;
  }
  std::vector<std::string> names;
  for (const auto& [broker, moves] : pending) {
    for (const auto& [name, path] : moves) names.push_back(DashedReplica(broker, name));
  }
  PrintLine(fmt::format("Timed out before log directory move{} could be started for: {}",
                        PluralEnding(names.size()), fmt::join(names, ",")));
  return false;
}

Result<bool> VerifyDirMoves(client::Cluster& cluster, const DirMovesByBroker& wanted) {
  if (wanted.empty()) PrintLine("");
  bool all_ended = true;
  for (const auto& [broker, moves] : wanted) {
    if (!ReachOrReport(cluster, broker)) {
      all_ended = false;
      continue;
    }
    KRONIKA_ASSIGN(const auto dirs, client::DescribeDataDirs(cluster, broker));
    for (const auto& [name, target] : moves) {
      PrintLine(DescribeDirMove(broker, dirs, name, target));
      if (!client::FindCurrentDir(dirs, name) || client::FindFutureDir(dirs, name))
        all_ended = false;
    }
  }
  return all_ended;
}

Result<bool> CancelDirMoves(client::Cluster& cluster, const DirMovesByBroker& wanted) {
  DirMovesByBroker back;
  for (const auto& [broker, moves] : wanted) {
    if (!ReachOrReport(cluster, broker)) continue;
    KRONIKA_ASSIGN(const auto dirs, client::DescribeDataDirs(cluster, broker));
    for (const auto& [name, target] : moves) {
      const client::DataDir* current = client::FindCurrentDir(dirs, name);
      if (current && client::FindFutureDir(dirs, name)) back[broker][name] = current->path;
    }
  }
  // Kafka's tool does not end this line.
  if (back.empty()) std::fputs("None of the specified partition moves are active.", stdout);
  return StartDirMoves(cluster, std::move(back));
}

}  // namespace kronika::cmd
