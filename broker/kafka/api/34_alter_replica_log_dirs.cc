// AlterReplicaLogDirs (key 34), versions 1-2: a broker has one directory, so a replica that is here
// is already where it may be.
//
// Kafka's reassignment tool sends it for a plan that names directories, and repeats it after
// REPLICA_NOT_AVAILABLE until the replica has arrived.
// Source: Kafka protocol guide; KIP-113.
#include "proto/kafka/alter_replica_log_dirs.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"
#include "broker/kafka/request/replica_dirs_answer.h"

namespace kronika::broker {
namespace {

using kafka::AlterReplicaLogDirsRequest;
using kafka::AlterReplicaLogDirsResponse;

void Answer(const Services& services, const RequestContext&,
            Allowed<AlterReplicaLogDirsRequest> request, Reply<AlterReplicaLogDirsResponse> reply) {
  const std::string directory = services.data_directory().path;
  const auto image = services.metadata->Image();
  const auto error_of = [&](std::string_view path, std::string_view name, std::int32_t partition) {
    if (path != directory) return KafkaError::kLogDirNotFound;
    const auto topic = image->FindTopic(name);
    const bool is_here = topic && FindReplica(services, *topic, partition).partition != nullptr;
    return is_here ? KafkaError::kNone : KafkaError::kReplicaNotAvailable;
  };
  reply(AnswerEachReplica(*request, error_of));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterReplicaLogDirs, &broker::Answer)
