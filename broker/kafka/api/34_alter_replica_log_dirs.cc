// AlterReplicaLogDirs (key 34), versions 1-2: a broker has one directory, so a replica that is here
// is already where it may be.
//
// Kafka's reassignment tool sends it for a plan that names directories, and repeats it after
// REPLICA_NOT_AVAILABLE until the replica has arrived.
// Source: Kafka protocol guide; KIP-113.
#include "proto/kafka/alter_replica_log_dirs.h"

#include <variant>
#include <vector>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"
#include "broker/kafka/request/replica_dirs_answer.h"

namespace kronika::broker {
namespace {

using kafka::AlterReplicaLogDirsRequest;
using kafka::AlterReplicaLogDirsResponse;

struct ReplicaPresence {
  KafkaError error = KafkaError::kNone;
};

void Answer(const Services& services, const RequestContext&,
            Allowed<AlterReplicaLogDirsRequest> request, Reply<AlterReplicaLogDirsResponse> reply) {
  const std::string directory = services.data_directory().path;
  const auto image = services.metadata->Image();
  const auto check_path = [&](std::string_view path, std::string_view, std::int32_t) {
    return path == directory ? KafkaError::kNone : KafkaError::kLogDirNotFound;
  };
  AlterReplicaLogDirsResponse response = AnswerEachReplica(*request, check_path);
  PartitionQuestions<std::monostate, ReplicaPresence> questions(services.shards);
  for (const auto& result : response.results) {
    const auto topic = image->FindTopic(result.topic_name);
    for (const auto& out : result.partitions) questions.Add(topic.get(), out.partition_index);
  }
  auto respond = [reply = std::move(reply), response = std::move(response)](
                     const std::vector<ReplicaPresence>& presences) mutable {
    auto presence = presences.begin();
    for (auto& result : response.results) {
      for (auto& out : result.partitions) {
        const bool is_here = (presence++)->error == KafkaError::kNone;
        if (!is_here && out.error_code == KafkaError::kNone)
          out.error_code = KafkaError::kReplicaNotAvailable;
      }
    }
    reply(response);
  };
  std::move(questions).Ask([](Partition&, std::monostate) { return ReplicaPresence(); },
                           std::move(respond));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterReplicaLogDirs, &broker::Answer)
