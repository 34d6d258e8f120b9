// See source_reads.h.
#include "services/mirror/control/source_reads.h"

#include "base/text/name_list.h"
#include "metadata/configs/topic_configs.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/list_offsets.h"

namespace kronika::mirror::control {

Result<client::ClusterInfo> DescribeSource(Session& session,
                                           const std::optional<std::vector<std::string>>& topics) {
  auto info = session.source.Describe(topics);
  if (!info || info->cluster_id == session.link.source_cluster) return info;
  return Fail(ErrorCode::kFenced,
              fmt::format("cluster {} answers at the link's addresses, but its source is cluster "
                          "{}; check where the addresses lead",
                          info->cluster_id, session.link.source_cluster));
}

const client::TopicInfo* FindSourceTopic(const client::ClusterInfo& source, std::string_view name) {
  const auto found =
      std::ranges::lower_bound(source.topics, name, std::less<>(), &client::TopicInfo::name);
  return found != source.topics.end() && found->name == name ? &*found : nullptr;
}

const client::TopicInfo* FindOriginal(const client::ClusterInfo& source,
                                      const metadata::Topic& topic) {
  const client::TopicInfo* found = FindSourceTopic(source, topic.name);
  const bool same = found != nullptr && topic.mirror && found->id == topic.mirror->source_topic;
  return same ? found : nullptr;
}

std::vector<const client::TopicInfo*> FindOriginals(const client::ClusterInfo& source,
                                                    const std::vector<metadata::TopicPtr>& topics) {
  std::vector<const client::TopicInfo*> out;
  for (const metadata::TopicPtr& topic : topics) {
    if (const client::TopicInfo* found = FindOriginal(source, *topic)) out.push_back(found);
  }
  return out;
}

Ends ListOffsetsAt(client::Cluster& cluster, const std::vector<const client::TopicInfo*>& topics,
                   const TimestampOf& timestamp_of, bool stable) {
  Ends out;
  std::map<std::int32_t, kafka::ListOffsetsRequest> by_leader;
  for (const client::TopicInfo* topic : topics) {
    out[topic->name].assign(topic->partitions.size(), -1);
    const std::int64_t timestamp = timestamp_of(topic->name);
    for (const client::PartitionInfo& each : topic->partitions) {
      auto& asked = by_leader[each.leader].topics;
      if (asked.empty() || asked.back().name != topic->name)
        asked.emplace_back().name = topic->name;
      asked.back().partitions.push_back({.partition_index = each.index,
                                         .current_leader_epoch = each.leader_epoch,
                                         .timestamp = timestamp});
    }
  }
  for (auto& [leader, request] : by_leader) {
    request.replica_id = -1;
    request.isolation_level = stable ? 1 : 0;
    request.timeout_ms = client::PatienceOfBroker(cluster);
    const auto response = cluster.CallAt(leader, request);
    if (!response) continue;
    for (const auto& topic : response->topics) {
      const auto ends = out.find(topic.name);
      for (const auto& each : topic.partitions) {
        const auto at = static_cast<std::size_t>(each.partition_index);
        if (each.error_code != kafka::KafkaError::kNone || ends == out.end() ||
            at >= ends->second.size())
          continue;
        const bool all_older = each.offset < 0 && timestamp_of(topic.name) >= 0;
        ends->second[at] = all_older ? INT64_MAX : each.offset;
      }
    }
  }
  return out;
}

Ends ListEnds(client::Cluster& cluster, const std::vector<const client::TopicInfo*>& topics,
              bool stable) {
  return ListOffsetsAt(cluster, topics, [](const std::string&) { return -1; }, stable);
}

Ends ReadEnds(Session& session, const client::ClusterInfo& source,
              const std::vector<metadata::TopicPtr>& topics) {
  Ends out = ListEnds(session.source, FindOriginals(source, topics), /*stable=*/false);
  // The source may lack partitions that are being mirrored.
  for (const metadata::TopicPtr& topic : topics) {
    const auto ends = out.find(topic->name);
    if (ends != out.end() && IsMirroring(*topic) && ends->second.size() < topic->partitions.size())
      ends->second.resize(topic->partitions.size(), -1);
  }
  return out;
}

std::string NameUnknownPartitions(const Ends& ends) {
  std::vector<std::string> unknown;
  for (const auto& [topic, partitions] : ends) {
    for (std::size_t at = 0; at < partitions.size(); ++at) {
      if (partitions[at] < 0) unknown.push_back(fmt::format("{}-{}", topic, at));
    }
  }
  return unknown.empty() ? "" : FirstNames(std::move(unknown));
}

Status CheckAllKnown(const Ends& ends) {
  const std::string unknown = NameUnknownPartitions(ends);
  if (unknown.empty()) return {};
  return Fail(ErrorCode::kUnavailable,
              "no leader at the source reported the end offset of " + unknown);
}

Result<std::map<std::string, SourceConfigs>> ReadConfigs(Session& session,
                                                         std::int8_t resource_type,
                                                         const std::vector<std::string>& names) {
  kafka::DescribeConfigsRequest request;
  for (const std::string& name : names) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = resource_type;
    resource.resource_name = name;
    resource.configuration_keys = std::nullopt;
  }
  KRONIKA_ASSIGN(const auto response, session.source.CallAny(request));
  std::map<std::string, SourceConfigs> out;
  for (const auto& result : response.results) {
    if (result.error_code == kafka::KafkaError::kUnknownTopicOrPartition) continue;
    const Status read = client::CheckPart(result, result.resource_name);
    session.NoteFailure("read configs at the source", read);
    if (!read || std::ranges::count(names, result.resource_name) == 0) continue;
    SourceConfigs& configs = out[result.resource_name];
    for (const auto& each : result.configs) {
      const auto from = static_cast<metadata::ConfigSource>(each.config_source);
      const bool own = from == metadata::ConfigSource::kDynamicTopic ||
                       from == metadata::ConfigSource::kDynamicGroup;
      if (each.value) (own ? configs.own : configs.defaults).emplace(each.name, *each.value);
    }
  }
  return out;
}

}  // namespace kronika::mirror::control
