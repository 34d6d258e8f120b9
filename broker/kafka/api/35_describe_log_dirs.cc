// DescribeLogDirs (key 35), versions 1-5: the replicas in this broker's data directory with their
// sizes, and the room on its disk.
//
//   v3   an error of the whole request: none here
//   v4   total and usable bytes
//   v5   whether new replicas are kept away from the directory (cordoned.log.dirs)
//
// A broker has one directory. What it does not have is left out, as in Kafka: unknown topics, and
// partitions without a replica here. Usable is what may still be written until producers are
// refused (disk_reserve_bytes), so that 0 says that they are.
// Source: Kafka protocol guide; KIP-113, KIP-827, KIP-1066.
#include "proto/kafka/describe_log_dirs.h"

#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;

constexpr std::int64_t kLagUnknown = -1;

struct ReplicaInLogDir {
  KafkaError error = KafkaError::kNone;
  DescribeLogDirsResponse::Partition described = {};
};
// The question is whether the tiers are wanted.
using LogDirQuestions = PartitionQuestions<bool, ReplicaInLogDir>;

ReplicaInLogDir DescribeInLogDir(const Partition& replica, bool with_tiers) {
  ReplicaInLogDir out;
  const PartitionStatus status = replica.Status();
  out.described.partition_size = static_cast<std::int64_t>(replica.LogBytes());
  // A log holds committed batches only: its end is never below its high watermark.
  out.described.offset_lag = status.readable ? 0 : kLagUnknown;
  if (const auto tiers = with_tiers && status.leads ? replica.Tiers() : std::nullopt) {
    out.described.remote_bytes = static_cast<std::int64_t>(tiers->remote_bytes);
    out.described.pending_bytes = static_cast<std::int64_t>(tiers->pending_bytes);
  }
  return out;
}

// Lists every partition that the request asks for, wherever its replicas are.
LogDirQuestions ListAsked(const Services& services, const metadata::Image& image,
                          const DescribeLogDirsRequest& request,
                          DescribeLogDirsResponse::Directory& out) {
  LogDirQuestions questions(services.shards, KafkaError::kReplicaNotAvailable);
  const auto list = [&](const metadata::Topic& topic, const std::set<std::int32_t>* wanted) {
    out.topics.push_back({.name = topic.name});
    for (const auto& partition : topic.partitions) {
      if (wanted != nullptr && !wanted->contains(partition->number)) continue;
      out.topics.back().partitions.push_back({.partition_index = partition->number});
      questions.Add(&topic, partition->number, request.include_tiers);
    }
  };
  if (!request.topics) {
    image.topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
      if (!topic->hidden) list(*topic, nullptr);
    });
    return questions;
  }
  std::map<std::string_view, std::set<std::int32_t>> wanted;  // what is repeated is told once
  for (const auto& topic : *request.topics)
    wanted[topic.topic].insert(topic.partitions.begin(), topic.partitions.end());
  for (const auto& [name, partitions] : wanted) {
    if (const auto topic = image.FindTopic(name)) list(*topic, &partitions);
  }
  return questions;
}

// `replicas` has an entry for each partition that is listed.
void KeepLocalReplicas(const std::vector<ReplicaInLogDir>& replicas,
                       DescribeLogDirsResponse::Directory& out) {
  auto next = replicas.begin();
  for (auto& topic : out.topics) {
    for (const auto& listed : std::exchange(topic.partitions, {})) {
      const ReplicaInLogDir& replica = *next++;
      // Its shard did not answer, so the list must not pass for complete.
      if (replica.error == KafkaError::kNotLeaderOrFollower)
        out.error_code = KafkaError::kRequestTimedOut;
      if (replica.error != KafkaError::kNone) continue;
      topic.partitions.emplace_back(replica.described).partition_index = listed.partition_index;
    }
  }
  std::erase_if(out.topics, [](const auto& topic) { return topic.partitions.empty(); });
}

void AddCatchUps(const std::vector<raft::CatchUp>& catch_ups, DescribeLogDirsResponse& response) {
  for (const raft::CatchUp& each : catch_ups) {
    response.catch_ups.push_back({.broker_id = each.broker.value,
                                  .partitions = static_cast<std::int64_t>(each.partitions),
                                  .bytes_left = static_cast<std::int64_t>(each.bytes_left),
                                  .seconds_left = each.seconds_left});
  }
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeLogDirsRequest> request, Reply<DescribeLogDirsResponse> reply) {
  DescribeLogDirsResponse response;
  auto& directory = response.results.emplace_back();
  const DataDirectoryRoom room = services.data_directory();
  directory.log_dir = room.path;
  directory.total_bytes = room.total_bytes;
  directory.usable_bytes = room.usable_bytes;
  if (request->include_warnings) {
    for (HealthWarning& each : services.health_warnings())
      response.warnings.push_back({.kind = std::string(each.kind),
                                   .text = std::move(each.text),
                                   .condition = std::string(each.condition),
                                   .broker_id = each.broker});
  }
  const auto image = services.metadata->Image();
  directory.is_cordoned = metadata::IsCordoned(*image, services.broker);
  LogDirQuestions questions = ListAsked(services, *image, *request, directory);
  auto respond = [reply = std::move(reply), response = std::move(response),
                  ask_for_catch_ups = request->include_catch_ups ? services.catch_ups : nullptr](
                     const std::vector<ReplicaInLogDir>& replicas) mutable {
    KeepLocalReplicas(replicas, response.results.front());
    if (!ask_for_catch_ups) return reply(response);
    ask_for_catch_ups([reply = std::move(reply), response = std::move(response)](
                          const std::vector<raft::CatchUp>& catch_ups) mutable {
      AddCatchUps(catch_ups, response);
      reply(response);
    });
  };
  std::move(questions).Ask(&DescribeInLogDir, std::move(respond));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeLogDirs, &broker::Answer)
