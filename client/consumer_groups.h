// What the command line asks about consumer groups: which there are, who is in one, its offsets.
//
// Blocking, through a Cluster or a Coordinator that the caller owns. Errors carry Kafka's name of
// the error and what it is about. Source: Kafka protocol guide; KIP-88, KIP-518, KIP-709, KIP-848.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/coordinator.h"

namespace kronika::client {

struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;
  auto operator<=>(const TopicPartition&) const = default;
  std::string Describe() const { return topic + "-" + std::to_string(partition); }
};

// A consumer group, of whichever type, commits offsets; a share group acknowledges records.
enum class GroupKind : std::uint8_t { kConsumer, kShare };
inline std::string_view NameOf(GroupKind kind) {
  return kind == GroupKind::kShare ? "share" : "consumer";
}
// "share group a", for errors.
inline std::string NameOfGroup(GroupKind kind, const std::string& group) {
  return std::string(NameOf(kind)) + " group " + group;
}

struct ListedGroup {
  std::string group;
  std::string protocol_type;
  std::string state;  // empty: the broker is older than this field
  std::string type;   // likewise
  std::int32_t coordinator = -1;
  GroupKind kind() const { return type == "share" ? GroupKind::kShare : GroupKind::kConsumer; }
};
struct GroupFilter {
  std::vector<std::string> states;  // empty: all
  std::vector<std::string> types;
};
// Of every broker, by name.
Result<std::vector<ListedGroup>> ListGroups(Cluster& cluster, const GroupFilter& filter);

struct GroupMemberInfo {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assigned;  // sorted
  std::optional<std::int32_t> epoch;     // none in a classic group
  // Only in groups of the types "consumer" and "streams":
  std::vector<TopicPartition> target;  // what it will have when the group is stable; sorted
  std::optional<bool> upgraded;        // false: it still speaks the classic protocol
  // Only in a streams group, whose `assigned` and `target` are the inputs of active tasks:
  std::string process = {};
  std::string endpoint = {};                   // host:port for interactive queries, or empty
  std::vector<std::string> active_tasks = {};  // SUBTOPOLOGY_PARTITION
  std::vector<std::string> standby_tasks = {};
};
struct GroupInfo {
  std::string group;
  std::string state;  // Kafka's word: "Stable", "Empty", "Dead": there is none, ...
  std::string protocol_type;
  std::string protocol;
  std::int32_t coordinator = -1;
  std::vector<GroupMemberInfo> members;  // by member id
  // Not of classic groups. In the others `protocol` is the broker's assignor:
  std::optional<std::int32_t> epoch;
  std::optional<std::int32_t> target_epoch;
  GroupKind kind = GroupKind::kConsumer;
  std::string not_ready_reason = {};  // of a streams group; only Kronika gives one
  std::string type() const { return epoch ? protocol_type : "classic"; }
  bool is_streams() const { return type() == "streams"; }
};
// Of any type.
Result<GroupInfo> DescribeGroup(Coordinator& coordinator, Moment deadline);

struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata;
};
using CommittedOffsets = std::map<TopicPartition, CommittedOffset>;
struct OffsetQuery {
  std::optional<std::vector<TopicPartition>> partitions = std::nullopt;  // absent: all there are
  bool require_stable = false;  // waits for transactions that have pending commits
};
// Partitions without a committed offset are left out.
Result<CommittedOffsets> FetchCommitted(Coordinator& coordinator, const OffsetQuery& query,
                                        Moment deadline);

// Who commits; as it stands from outside of the group.
struct Committer {
  std::string member_id;
  std::int32_t generation = -1;
  std::optional<std::string> instance_id;
  bool never_expires = false;  // its offsets outlast offsets.retention.minutes
};
using PartitionErrors = std::map<TopicPartition, kafka::KafkaError>;
// The partitions that were refused and why; none: all are stored. Offsets beyond 256 KiB take
// several requests, each with the time that `deadline` leaves now; an error then says how many
// were changed. The same holds for deletions.
Result<PartitionErrors> CommitOffsets(Coordinator& coordinator, const Committer& committer,
                                      const CommittedOffsets& offsets, Moment deadline);
Result<PartitionErrors> DeleteOffsets(Coordinator& coordinator,
                                      const std::vector<TopicPartition>& partitions,
                                      Moment deadline);
Status DeleteGroup(Coordinator& coordinator, Moment deadline);

}  // namespace kronika::client
