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

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;

constexpr std::int64_t kLagUnknown = -1;

// The replicas of `topic` that are here; of `wanted`, unless that is null.
void AddReplicas(const Services& services, const metadata::Topic& topic,
                 const std::set<std::int32_t>* wanted, bool with_tiers,
                 DescribeLogDirsResponse::Directory& out) {
  DescribeLogDirsResponse::Topic listed{.name = topic.name};
  for (const auto& partition : topic.partitions) {
    if (wanted != nullptr && !wanted->contains(partition->number)) continue;
    const FoundReplica replica = FindReplica(services, topic, partition->number);
    if (replica.partition == nullptr) continue;
    auto& described = listed.partitions.emplace_back();
    described.partition_index = partition->number;
    described.partition_size = static_cast<std::int64_t>(replica.partition->LogBytes());
    // A log holds committed batches only: its end is never below its high watermark.
    described.offset_lag = replica.partition->Status().readable ? 0 : kLagUnknown;
    if (!with_tiers || !replica.partition->Status().leads) continue;
    if (const auto tiers = replica.partition->Tiers()) {
      described.remote_bytes = static_cast<std::int64_t>(tiers->remote_bytes);
      described.pending_bytes = static_cast<std::int64_t>(tiers->pending_bytes);
    }
  }
  if (!listed.partitions.empty()) out.topics.push_back(std::move(listed));
}

void AddCatchUps(const Services& services, DescribeLogDirsResponse& response) {
  for (const raft::CatchUp& each : services.catch_ups()) {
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
  if (request->include_catch_ups) AddCatchUps(services, response);
  if (request->include_warnings) {
    for (HealthWarning& each : services.health_warnings())
      response.warnings.push_back({.kind = std::string(each.kind),
                                   .text = std::move(each.text),
                                   .condition = std::string(each.condition),
                                   .broker_id = each.broker});
  }
  const auto image = services.metadata->Image();
  directory.is_cordoned = metadata::IsCordoned(*image, services.broker);
  if (!request->topics) {
    image->topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
      if (!topic->hidden) AddReplicas(services, *topic, nullptr, request->include_tiers, directory);
    });
    return reply(response);
  }
  std::map<std::string_view, std::set<std::int32_t>> wanted;  // what is repeated is told once
  for (const auto& topic : *request->topics)
    wanted[topic.topic].insert(topic.partitions.begin(), topic.partitions.end());
  for (const auto& [name, partitions] : wanted) {
    if (const auto topic = image->FindTopic(name))
      AddReplicas(services, *topic, &partitions, request->include_tiers, directory);
  }
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeLogDirs, &broker::Answer)
