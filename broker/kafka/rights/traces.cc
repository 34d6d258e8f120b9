// The audit lines of those changes by administrators that are not in the metadata log.
//
// The broker's loop, in every rights mode. A line is written when the answer leaves, also if the
// client is gone by then: one for each topic or group that changed, or may still change.
#include <fmt/core.h>

#include <map>
#include <string>

#include "broker/kafka/rights/needs.h"
#include "metadata/configs/protection.h"
#include "proto/kafka/alter_share_group_offsets.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/delete_share_group_offsets.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/write_txn_markers.h"

namespace kronika::broker::rights {
namespace {

using metadata::ResourceType;

// A change that was proposed can be committed after the time is over or the leader has changed.
bool MayTakeEffect(KafkaError outcome) {
  return outcome == KafkaError::kNone || outcome == KafkaError::kRequestTimedOut ||
         outcome == KafkaError::kNotLeaderOrFollower || outcome == KafkaError::kNotCoordinator ||
         outcome == KafkaError::kCoordinatorNotAvailable ||
         outcome == KafkaError::kNotEnoughReplicasAfterAppend;
}

// One line for the partitions of each outcome: `what`, then `describe(partition)` of each.
template <class Partitions, class Describe>
void TracePartitions(const Access& access, metadata::Resource resource, std::string_view what,
                     const Partitions& partitions, Describe describe) {
  std::map<KafkaError, std::string> changes;
  for (const auto& partition : partitions) {
    if (!MayTakeEffect(partition.error_code)) continue;
    std::string& change = changes[partition.error_code];
    change += change.empty() ? what : ",";
    change += " " + describe(partition);
  }
  for (const auto& [outcome, change] : changes) access.TraceChange(resource, change, outcome);
}

}  // namespace

void TraceChanges(Check<kafka::DeleteRecordsRequest>& check) {
  check.Amend([access = check.access()](const kafka::DeleteRecordsResponse& response) {
    const auto describe = [](const auto& partition) {
      if (partition.low_watermark < 0) return std::to_string(partition.partition_index);
      return fmt::format("{} below {}", partition.partition_index, partition.low_watermark);
    };
    for (const auto& topic : response.topics) {
      TracePartitions(access, {ResourceType::kTopic, topic.name}, "delete records of partition",
                      topic.partitions, describe);
      // A compacted topic answers with the same error, which is no guard rail.
      const metadata::TopicPtr known = access.image().FindTopic(topic.name);
      if (known && metadata::IsProtected(*known) && !topic.partitions.empty() &&
          topic.partitions.front().error_code == KafkaError::kPolicyViolation) {
        access.TraceRefusal({ResourceType::kTopic, topic.name},
                            metadata::ProtectionText(topic.name, "its records cannot be deleted"));
      }
    }
  });
}

void TraceChanges(Check<kafka::DeleteGroupsRequest>& check) {
  check.Amend([access = check.access()](const kafka::DeleteGroupsResponse& response) {
    for (const auto& group : response.results) {
      if (!MayTakeEffect(group.error_code)) continue;
      access.TraceChange({ResourceType::kGroup, group.group_id}, "delete group", group.error_code);
    }
  });
}

void TraceChanges(Check<kafka::OffsetDeleteRequest>& check) {
  check.Amend([access = check.access(), name = std::string(check.request().group_id)](
                  const kafka::OffsetDeleteResponse& response) {
    const metadata::Resource group{ResourceType::kGroup, name};
    if (response.error_code != KafkaError::kNone && MayTakeEffect(response.error_code))
      access.TraceChange(group, "delete offsets", response.error_code);
    for (const auto& topic : response.topics) {
      TracePartitions(access, group, fmt::format("delete offsets of {} partition", topic.name),
                      topic.partitions, [](const auto& partition) {
                        return std::to_string(partition.partition_index);
                      });
    }
  });
}

void TraceChanges(Check<kafka::AlterShareGroupOffsetsRequest>& check) {
  check.Amend([access = check.access(), name = std::string(check.request().group_id)](
                  const kafka::AlterShareGroupOffsetsResponse& response) {
    const metadata::Resource group{ResourceType::kGroup, name};
    if (response.error_code != KafkaError::kNone && MayTakeEffect(response.error_code))
      access.TraceChange(group, "reset offsets", response.error_code);
    const auto describe = [](const auto& each) { return std::to_string(each.partition_index); };
    for (const auto& topic : response.responses) {
      TracePartitions(access, group, fmt::format("reset offsets of {} partition", topic.topic_name),
                      topic.partitions, describe);
    }
  });
}

void TraceChanges(Check<kafka::DeleteShareGroupOffsetsRequest>& check) {
  check.Amend([access = check.access(), name = std::string(check.request().group_id)](
                  const kafka::DeleteShareGroupOffsetsResponse& response) {
    const metadata::Resource group{ResourceType::kGroup, name};
    if (response.error_code != KafkaError::kNone && MayTakeEffect(response.error_code))
      access.TraceChange(group, "delete offsets", response.error_code);
    for (const auto& topic : response.responses) {
      if (!MayTakeEffect(topic.error_code)) continue;
      access.TraceChange(group, "delete offsets of " + topic.topic_name, topic.error_code);
    }
  });
}

void TraceChanges(Check<kafka::ElectLeadersRequest>& check) {
  check.Amend([access = check.access()](const kafka::ElectLeadersResponse& response) {
    for (const auto& topic : response.replica_election_results) {
      TracePartitions(access, {ResourceType::kTopic, topic.topic},
                      "elect the preferred leader of partition", topic.partition_result,
                      [](const auto& partition) { return std::to_string(partition.partition_id); });
    }
  });
}

void TraceChanges(Check<kafka::WriteTxnMarkersRequest>& check) {
  check.Amend([access = check.access()](const kafka::WriteTxnMarkersResponse& response) {
    const auto describe = [](const auto& each) { return std::to_string(each.partition_index); };
    for (const auto& marker : response.markers) {
      const std::string what =
          fmt::format("end the transaction of producer {} in partition", marker.producer_id);
      for (const auto& topic : marker.topics) {
        TracePartitions(access, {ResourceType::kTopic, topic.name}, what, topic.partitions,
                        describe);
      }
    }
  });
}

}  // namespace kronika::broker::rights
