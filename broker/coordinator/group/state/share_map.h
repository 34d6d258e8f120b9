// The records of share groups, and ShareMap: what they add up to. It is a part of GroupMap.
//
// Pure. Each record puts or removes one value and needs no other record, so a compacted log and the
// pairs of the Kv store give the same map in any order.
// Source: Kafka's schemas of the record types 10 to 14; docs/internals/formats.md for topics.
#pragma once

#include "broker/coordinator/group/state/consumer_map.h"
#include "broker/share/share_offsets.h"

namespace kronika::broker {

// The type and the protocol type, as clients are told.
inline constexpr std::string_view kShareType = "share";

// A topic that a share group has subscribed to, or was reset in.
struct SharedTopic {
  // The numbers are stored.
  enum class Deletion : std::int8_t { kNone = 0, kOffsets = 1, kGroup = 2 };
  std::string name;
  // Of the topic, or of the last recovery that emptied a partition before the group subscribed.
  Index created_at = {};
  Generation generation = {};  // the cluster's, when the record was written
  std::int32_t first_partition_count = 0;
  std::int32_t partition_count = 0;  // no other partition has state of the group
  // These two are under way: not every partition has confirmed them.
  Deletion deletion = Deletion::kNone;
  std::map<std::int32_t, std::int64_t> resets = {};  // start offsets, by partition
  ShareEpoch epoch = {};                             // where its record stands in the log
  bool operator==(const SharedTopic&) const = default;

  bool deleting() const { return deletion != Deletion::kNone; }
  bool changing() const { return deleting() || !resets.empty(); }
};
using SharedTopics = std::map<Uuid, SharedTopic>;

struct StoredShareGroup {
  StoredConsumerGroup membership;  // without patterns and revocations
  SharedTopics topics;

  // As clients are told.
  std::string_view state() const { return membership.members.empty() ? "Empty" : "Stable"; }
  // Whether a reset or deletion is under way.
  bool Changing() const;
};

// A RecordMaker.
GroupRecord ShareRecordOf(std::string_view name, const StoredConsumerGroup& group,
                          const ConsumerKey& key);
// Null gives a tombstone. The topic's epoch will be the place of this record.
GroupRecord SharedTopicRecord(std::string_view group, const Uuid& id, const SharedTopic* topic);
// Records that remove all of the group.
std::vector<GroupRecord> Tombstones(std::string_view name, const StoredShareGroup& group);

class ShareMap {
 public:
  // Whether the key has one of the record types that are kept here.
  static bool Takes(Bytes key);
  // Gives the record as the Kv store has to keep it; nothing, and no change, if it does not decode.
  // `place` is the record's in the log, and has no part in a pair that the store held.
  std::optional<GroupRecord> Apply(Bytes key, std::optional<Bytes> value, ShareEpoch place);

  const StoredShareGroup* Find(std::string_view group) const;
  const ByText<StoredShareGroup>& groups() const { return groups_; }
  // What a leader without state of the group is told (safety rule Q10). `emptied_at` is the
  // partition's metadata::EmptiedAt().
  ShareOpening OpeningOf(std::string_view group, const PartitionId& partition,
                         Index emptied_at = {}) const;
  // The record keys of all that is here.
  std::vector<std::string> Keys() const;
  // For scripts and people: a line for each group, member and topic.
  std::string Describe() const;

 private:
  ByText<StoredShareGroup> groups_;
};

}  // namespace kronika::broker
