// Reads of a link's source that cover many topics with few requests.
#pragma once

#include <functional>
#include <map>

#include "metadata/configs/config_definition.h"
#include "services/mirror/control/session.h"

namespace kronika::mirror::control {

// All topics, or those named. kFenced: another cluster has answered (safety rule M2).
Result<client::ClusterInfo> DescribeSource(
    Session& session, const std::optional<std::vector<std::string>>& topics = std::nullopt);
// Null: the source has no topic of this name.
const client::TopicInfo* FindSourceTopic(const client::ClusterInfo& source, std::string_view name);
// Null: the source has no topic of this name, or one that `topic` does not mirror.
const client::TopicInfo* FindOriginal(const client::ClusterInfo& source,
                                      const metadata::Topic& topic);
// Topics without an original are left out.
std::vector<const client::TopicInfo*> FindOriginals(const client::ClusterInfo& source,
                                                    const std::vector<metadata::TopicPtr>& topics);

// High watermarks by topic and partition; -1 where no leader has answered.
using Ends = std::map<std::string, std::vector<std::int64_t>>;
// The timestamp of a ListOffsets request, by topic.
using TimestampOf = std::function<std::int64_t(const std::string&)>;
// Other offsets in that shape, with one request to each leader. INT64_MAX: no record is that new.
Ends ListOffsetsAt(client::Cluster& cluster, const std::vector<const client::TopicInfo*>& topics,
                   const TimestampOf& timestamp_of, bool stable = false);
// `stable`: the last stable offsets instead.
Ends ListEnds(client::Cluster& cluster, const std::vector<const client::TopicInfo*>& topics,
              bool stable);
// Topics without an original are left out.
Ends ReadEnds(Session& session, const client::ClusterInfo& source,
              const std::vector<metadata::TopicPtr>& topics);
// Empty: all offsets are known.
std::string NameUnknownPartitions(const Ends& ends);
// kUnavailable names the partitions whose end is unknown.
Status CheckAllKnown(const Ends& ends);

struct SourceConfigs {
  metadata::ConfigMap own = {};
  metadata::ConfigMap defaults = {};
};
// Of topics or groups, in one request. Those that cannot be read are left out, as problems.
Result<std::map<std::string, SourceConfigs>> ReadConfigs(Session& session,
                                                         std::int8_t resource_type,
                                                         const std::vector<std::string>& names);

}  // namespace kronika::mirror::control
