// The records of groups of the consumer protocol, in Kafka's format, and ConsumerMap: what they add
// up to. It is a part of GroupMap.
//
// Pure. Each record puts or removes one value and needs no other record, so a compacted log and the
// pairs of the Kv store give the same map in any order.
// Source: Kafka's schemas of the record types 3, 5 to 8 and 16.
#pragma once

#include "broker/coordinator/group/state/consumer_stored.h"

namespace kronika::broker {

// Names a record within its group.
struct ConsumerKey {
  // A batch has its tombstones first, in the reverse of this order, then its values in this order.
  enum class Kind : std::uint8_t { kHead, kPattern, kDetails, kTargetHead, kTarget, kProgress };
  Kind kind = Kind::kHead;
  std::string name = {};  // a member id or a pattern
  auto operator<=>(const ConsumerKey&) const = default;
};

// The record that says what `group` has under `key`: a tombstone if it has nothing.
GroupRecord RecordOf(std::string_view name, const StoredConsumerGroup& group,
                     const ConsumerKey& key);
// Share groups have the same values under other record types.
using RecordMaker = decltype(&RecordOf);
// Records that remove all of the group but its offsets.
std::vector<GroupRecord> Tombstones(std::string_view name, const StoredConsumerGroup& group,
                                    RecordMaker make = &RecordOf);
// For scripts and people.
std::string ToText(const Assignment& assignment);

class ConsumerMap {
 public:
  // Whether the key has one of the record types that are kept here.
  static bool Takes(Bytes key);
  // False, and nothing changes, if the record does not decode.
  bool Apply(Bytes key, std::optional<Bytes> value);

  const StoredConsumerGroup* Find(std::string_view group) const;
  const ByText<StoredConsumerGroup>& groups() const { return groups_; }
  // The record keys of all that is here.
  std::vector<std::string> Keys() const;
  // For scripts and people: a line for each group, member and pattern.
  std::string Describe() const;

 private:
  ByText<StoredConsumerGroup> groups_;
};

}  // namespace kronika::broker
