#include "client/admin/trim.h"

#include <algorithm>

#include "client/admin/configs.h"
#include "metadata/configs/protection.h"
#include "proto/kafka/delete_records.h"

namespace kronika::client {
namespace {

using kafka::DeleteRecordsRequest;
using kafka::KafkaError;

Result<DeleteRecordsRequest::Response> Ask(Cluster& cluster, std::int32_t leader,
                                           const DeleteRecordsRequest& request) {
  if (leader < 0) return Fail(ErrorCode::kUnavailable, "the partition has no leader");
  return cluster.CallAt(leader, request);
}

std::string TextOf(KafkaError error) {
  if (error == KafkaError::kNone) return "";
  if (error == KafkaError::kPolicyViolation)
    return "only a topic that is not protected, and whose cleanup.policy includes delete, can be "
           "trimmed";
  if (error == KafkaError::kTopicAuthorizationFailed) return FromKafka(error, "").text;
  return std::string(kafka::Text(error));
}

// One question to each leader. What may be asked again has an error and stays in `left`.
void AskLeaders(Cluster& cluster, const TopicInfo& topic,
                std::map<std::int32_t, std::int64_t>& left, std::map<std::int32_t, Trimmed>& out) {
  std::map<std::int32_t, DeleteRecordsRequest> by_leader;
  for (const auto& [partition, offset] : left) {
    const PartitionInfo* info = topic.Find(partition);
    auto& request = by_leader[info ? info->leader : -1];
    request.timeout_ms = PatienceOfBroker(cluster);
    if (request.topics.empty()) request.topics.emplace_back().name = topic.name;
    request.topics.front().partitions.push_back({.partition_index = partition, .offset = offset});
  }
  for (const auto& [leader, request] : by_leader) {
    const auto answer = Ask(cluster, leader, request);
    if (!answer) {
      cluster.Drop(leader);
      for (const auto& each : request.topics.front().partitions)
        out[each.partition_index] = {.error = answer.error().Describe(),
                                     .denied = IsDenied(answer)};
      continue;
    }
    for (const auto& answered : answer->topics) {
      for (const auto& each : answered.partitions) {
        const bool well = each.error_code == KafkaError::kNone;
        out[each.partition_index] = {
            .start = each.low_watermark,
            .error = TextOf(each.error_code),
            .denied = each.error_code == KafkaError::kTopicAuthorizationFailed,
            .refused = each.error_code == KafkaError::kPolicyViolation};
        if (well || !kafka::IsRetriable(each.error_code)) left.erase(each.partition_index);
      }
    }
  }
}

// The response has no text, so the cause is looked up.
void ExplainRefusals(Cluster& cluster, const std::string& topic,
                     std::map<std::int32_t, Trimmed>& results) {
  if (std::ranges::none_of(results, [](const auto& each) { return each.second.refused; })) return;
  const std::string why = WhyNotTrimmable(cluster, topic);
  for (auto& [partition, result] : results) {
    if (result.refused && !why.empty()) result.error = why;
  }
}

}  // namespace

std::string WhyNotTrimmable(Cluster& cluster, const std::string& topic) {
  if (FindTopicConfig(cluster, topic, metadata::kProtectedConfig) == "true")
    return metadata::ProtectionText(topic, "its records cannot be deleted");
  const auto policy = FindTopicConfig(cluster, topic, "cleanup.policy");
  if (!policy || policy->contains("delete")) return "";
  return "only a topic whose cleanup.policy includes delete can be trimmed";
}

std::map<std::int32_t, Trimmed> TrimPartitions(Cluster& cluster, const std::string& topic,
                                               std::map<std::int32_t, std::int64_t> before,
                                               Moment deadline) {
  std::map<std::int32_t, Trimmed> out;
  for (const auto& [partition, offset] : before) out[partition] = {.error = "no request was sent"};
  for (;;) {
    const auto info = cluster.DescribeTopic(topic);
    if (info) {
      AskLeaders(cluster, *info, before, out);
    } else {
      for (const auto& [partition, offset] : before)
        out[partition] = {.error = info.error().text, .denied = IsDenied(info)};
    }
    std::erase_if(before, [&](const auto& each) { return out[each.first].denied; });
    if (before.empty() || Left(deadline) == Milliseconds(0)) {
      ExplainRefusals(cluster, topic, out);
      return out;
    }
    cluster.PauseAfter(info
                           ? Error{ErrorCode::kUnavailable, out[before.begin()->first].error, topic}
                           : info.error());
  }
}

}  // namespace kronika::client
