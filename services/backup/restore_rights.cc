// See restore_rights.h.
#include "services/backup/restore_rights.h"

#include <utility>

#include "client/admin/configs.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/produce.h"

namespace kronika::backup {
namespace {

constexpr std::int32_t kNoSuchPartition = -1;

Status OnlyDenial(Status status) {
  return client::IsDenied(status) ? std::move(status) : Status();
}

Status OnlyDenial(kafka::KafkaError error, const std::string& where) {
  if (error == kafka::KafkaError::kNone) return {};
  return OnlyDenial(std::unexpected(client::FromKafka(error, where)));
}

Status CheckRightToLoad(client::Cluster& cluster, const std::string& topic) {
  kafka::ProduceRequest request;
  request.acks = -1;
  request.topic_data.emplace_back().name = topic;
  auto& data = request.topic_data.back().partition_data.emplace_back();
  data.index = kNoSuchPartition;
  data.restore = {.mark = "check"};
  KRONIKA_ASSIGN(const auto answer,
                 cluster.CallAny(request, cluster.options().request_timeout, {9, 12}));
  for (const auto& each : answer.responses) {
    for (const auto& partition : each.partition_responses)
      KRONIKA_TRY(OnlyDenial(partition.error_code, "topic " + topic));
  }
  return {};
}

// Setting a share group's start offsets needs the same rights.
Status CheckRightToCommit(client::Cluster& cluster, const std::string& group,
                          const client::CommittedOffsets& offsets) {
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  request.member_id = "check";
  request.generation_id_or_member_epoch = INT32_MAX;
  for (const auto& [where, offset] : offsets) {
    if (!request.topics.empty() && request.topics.back().name == where.topic) continue;
    request.topics.emplace_back().name = where.topic;
    request.topics.back().partitions.emplace_back().partition_index = kNoSuchPartition;
  }
  KRONIKA_ASSIGN(const auto answer,
                 cluster.CallAny(request, cluster.options().request_timeout, {2, 9}));
  for (const auto& topic : answer.topics) {
    for (const auto& partition : topic.partitions) {
      KRONIKA_TRY(OnlyDenial(partition.error_code,
                             "offsets of group " + group + " in topic " + std::string(topic.name)));
    }
  }
  return {};
}

Status CheckRightToAlter(client::Cluster& cluster, const client::ConfigOwner& owner,
                         const ConfigMap& configs = {}) {
  std::vector<client::ConfigEdit> edits;
  for (const auto& [name, value] : configs) edits.push_back({name, value});
  return OnlyDenial(client::AlterConfigs(cluster, owner, edits, /*dry_run=*/true));
}

}  // namespace

Status CheckRightsToRestore(client::Cluster& cluster, const Contents& contents, Watcher& watcher) {
  for (const StoredTopic& topic : contents.topics) {
    KRONIKA_TRY(watcher.Passed(0, 0));
    KRONIKA_TRY(CheckRightToLoad(cluster, topic.name));
    KRONIKA_TRY(CheckRightToAlter(cluster, client::ConfigOwner::Topic(topic.name)));
  }
  for (const client::GroupKind kind : kGroupKinds) {
    for (const auto& [group, offsets] : contents.GroupsOf(kind)) {
      KRONIKA_TRY(watcher.Passed(0, 0));
      KRONIKA_TRY(CheckRightToCommit(cluster, group, offsets));
    }
  }
  const Settings& settings = contents.settings;
  // With their values, since a dead-letter topic needs a right of its own.
  for (const auto& [group, configs] : settings.group_configs)
    KRONIKA_TRY(CheckRightToAlter(cluster, client::ConfigOwner::Group(group), configs));
  if (settings.configs.empty() && settings.quotas.empty()) return {};
  return CheckRightToAlter(cluster, {});
}

}  // namespace kronika::backup
