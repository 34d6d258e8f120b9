// AlterReplicaLogDirs (key 34), versions 1-2: begins to move replicas between this broker's data
// directories (disks/shard/folder_moves.h).
//
// Kafka's reassignment tool sends it for a plan that names directories, and repeats it after
// REPLICA_NOT_AVAILABLE until the replica has arrived. That is then placed there at once.
// Source: Kafka protocol guide; KIP-113.
#include "base/text/normal_path.h"
#include "proto/kafka/alter_replica_log_dirs.h"

#include <algorithm>
#include <map>
#include <vector>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"
#include "broker/kafka/request/replica_dirs_answer.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

using kafka::AlterReplicaLogDirsRequest;
using kafka::AlterReplicaLogDirsResponse;

struct MoveOutcome {
  KafkaError error = KafkaError::kNone;
};
using MoveQuestions = PartitionQuestions<DataDirId, MoveOutcome>;

bool LacksReplica(const metadata::Topic& topic, std::int32_t partition, BrokerId self) {
  return HasPartition(topic, partition) &&
         !topic.partitions[static_cast<std::size_t>(partition)]->members.ReplicaOf(self).valid();
}

void Answer(const Services& services, const RequestContext&,
            Allowed<AlterReplicaLogDirsRequest> request, Reply<AlterReplicaLogDirsResponse> reply) {
  const std::vector<DataDirReport> dirs = services.data_dirs();
  const auto image = services.metadata->Image();
  std::map<std::pair<std::string_view, std::int32_t>, std::string> paths;
  const auto note_path = [&](std::string_view path, std::string_view topic, std::int32_t number) {
    paths[{topic, number}] = NormalPath(path);
    return KafkaError::kNone;
  };
  AlterReplicaLogDirsResponse response = AnswerEachReplica(*request, note_path);
  MoveQuestions questions(services.shards, KafkaError::kReplicaNotAvailable);
  for (const auto& result : response.results) {
    const auto topic = image->FindTopic(result.topic_name);
    for (const auto& out : result.partitions) {
      const std::int32_t number = out.partition_index;
      const auto dir =
          std::ranges::find(dirs, paths.at({result.topic_name, number}), &DataDirReport::path);
      if (dir == dirs.end() || !dir->is_online) {
        questions.Refuse(dir == dirs.end() ? KafkaError::kLogDirNotFound
                                           : KafkaError::kKafkaStorageError);
        continue;
      }
      if (topic && services.prefer_data_dir && LacksReplica(*topic, number, services.broker))
        services.prefer_data_dir(wal::PartitionDirectory(topic->FolderPrefix(), number), dir->id);
      questions.Add(topic.get(), number, dir->id);
    }
  }
  auto respond = [reply = std::move(reply), response = std::move(response)](
                     const std::vector<MoveOutcome>& outcomes) mutable {
    auto outcome = outcomes.begin();
    for (auto& result : response.results) {
      for (auto& out : result.partitions) {
        out.error_code = (outcome++)->error;
        if (out.error_code == KafkaError::kUnknownTopicOrPartition ||
            out.error_code == KafkaError::kNotLeaderOrFollower)
          out.error_code = KafkaError::kReplicaNotAvailable;
      }
    }
    reply(response);
  };
  std::move(questions).Ask(
      [](Partition& replica, DataDirId target) { return MoveOutcome{replica.MoveTo(target)}; },
      std::move(respond));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterReplicaLogDirs, &broker::Answer)
