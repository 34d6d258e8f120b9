// DescribeLogDirs (key 35), versions 1-5: the replicas in this broker's data directories with their
// sizes, and the room on their disks.
//
//   v3   an error of the whole request: none here
//   v4   total and usable bytes
//   v5   whether new replicas are kept away from the directory (cordoned.log.dirs)
//
// As in Kafka, a replica that moves is also listed in its target, as a future one, and these are
// left out: unknown topics, partitions without a replica here, and all of an offline directory.
// Usable is what may still be written until producers are refused (disk_reserve_bytes), so that 0
// says that they are.
// Source: Kafka protocol guide; KIP-113, KIP-827, KIP-1066.
#include "proto/kafka/describe_log_dirs.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"

namespace kronika::broker {
namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;

constexpr std::int64_t kLagUnknown = -1;

struct ReplicaInLogDir {
  KafkaError error = KafkaError::kNone;
  DescribeLogDirsResponse::Partition described = {};
  ReplicaPlace place = {};
  std::int64_t offsets = 0;  // between its start and its end
};
// The question is whether the tiers are wanted.
using LogDirQuestions = PartitionQuestions<bool, ReplicaInLogDir>;

ReplicaInLogDir DescribeInLogDir(const Partition& replica, bool with_tiers) {
  ReplicaInLogDir out;
  const PartitionStatus status = replica.Status();
  out.described.partition_size = static_cast<std::int64_t>(replica.LogBytes());
  out.place = replica.Place();
  out.offsets = status.high_watermark - status.log_start_offset;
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

// Files are copied and not batches, so the lag is the same share of the offsets as of the bytes.
DescribeLogDirsResponse::Partition DescribeFuture(const ReplicaInLogDir& replica) {
  const std::int64_t size = replica.described.partition_size;
  const auto copied = std::min(size, static_cast<std::int64_t>(replica.place.move->copied_bytes));
  const double left =
      size == 0 ? 0 : static_cast<double>(size - copied) / static_cast<double>(size);
  return {.partition_index = replica.described.partition_index,
          .partition_size = copied,
          .offset_lag = std::llround(left * static_cast<double>(replica.offsets)),
          .is_future_key = true};
}

// `replicas` has an entry for each partition in `asked`, and `response` one for each of `dirs`.
void AddLocalReplicas(const DescribeLogDirsResponse::Directory& asked,
                      std::vector<ReplicaInLogDir> replicas, const std::vector<DataDirReport>& dirs,
                      DescribeLogDirsResponse& response) {
  const auto add = [&](DataDirId id, const std::string& topic, const auto& partition) {
    const auto dir = std::ranges::find(dirs, id, &DataDirReport::id);
    if (dir == dirs.end() || !dir->is_online) return;
    auto& topics = response.results[static_cast<std::size_t>(dir - dirs.begin())].topics;
    if (topics.empty() || topics.back().name != topic) topics.push_back({.name = topic});
    topics.back().partitions.push_back(partition);
  };
  bool is_complete = true;
  auto next = replicas.begin();
  for (const auto& topic : asked.topics) {
    for (const auto& listed : topic.partitions) {
      ReplicaInLogDir& replica = *next++;
      // Its shard did not answer, so the list must not pass for complete.
      is_complete = is_complete && replica.error != KafkaError::kNotLeaderOrFollower;
      if (replica.error != KafkaError::kNone) continue;
      replica.described.partition_index = listed.partition_index;
      add(replica.place.dir, topic.name, replica.described);
      if (replica.place.move) add(replica.place.move->target, topic.name, DescribeFuture(replica));
    }
  }
  for (auto& result : response.results) {
    if (!is_complete && result.error_code == KafkaError::kNone)
      result.error_code = KafkaError::kRequestTimedOut;
  }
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
  std::vector<DataDirReport> dirs = services.data_dirs();
  for (const DataDirReport& dir : dirs) {
    auto& result = response.results.emplace_back();
    result.error_code = dir.is_online ? KafkaError::kNone : KafkaError::kKafkaStorageError;
    result.log_dir = dir.path;
    result.total_bytes = dir.total_bytes;
    result.usable_bytes = dir.usable_bytes;
    result.is_cordoned = dir.is_cordoned;
    if (request->include_held && dirs.size() > 1)
      result.held_replicas = static_cast<std::int32_t>(dir.replicas);
  }
  if (request->include_warnings) {
    for (HealthWarning& each : services.health_warnings())
      response.warnings.push_back({.kind = std::string(each.kind),
                                   .text = std::move(each.text),
                                   .condition = std::string(each.condition),
                                   .broker_id = each.broker});
  }
  DescribeLogDirsResponse::Directory asked;
  LogDirQuestions questions = ListAsked(services, *services.metadata->Image(), *request, asked);
  auto respond = [reply = std::move(reply), response = std::move(response),
                  asked = std::move(asked), dirs = std::move(dirs),
                  ask_for_catch_ups = request->include_catch_ups ? services.catch_ups : nullptr](
                     std::vector<ReplicaInLogDir> replicas) mutable {
    AddLocalReplicas(asked, std::move(replicas), dirs, response);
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
