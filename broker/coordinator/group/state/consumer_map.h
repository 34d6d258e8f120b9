// The records of groups of the consumer protocol, in Kafka's format, and ConsumerMap: what they add
// up to. GroupMap has one for these records and one for those of streams groups.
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
  // kSources is the topics that match a pattern, or the topology of a streams group.
  enum class Kind : std::uint8_t { kHead, kSources, kDetails, kTargetHead, kTarget, kProgress };
  Kind kind = Kind::kHead;
  std::string name = {};  // a member id or a pattern
  auto operator<=>(const ConsumerKey&) const = default;
};

// The record that says what `group` has under `key`: a tombstone if it has nothing.
GroupRecord RecordOf(std::string_view name, const StoredConsumerGroup& group,
                     const ConsumerKey& key);
// Share groups and streams groups have the same values under other record types.
using RecordMaker = decltype(&RecordOf);
// Records that remove all of the group but its offsets.
std::vector<GroupRecord> Tombstones(std::string_view name, const StoredConsumerGroup& group,
                                    RecordMaker make = &RecordOf);
// For scripts and people.
std::string ToText(const Assignment& assignment);

// Puts or removes the record's value. False, and nothing changes, if the record does not decode.
using RecordApplier = bool (*)(ByText<StoredConsumerGroup>&, Bytes key, std::optional<Bytes> value);

// The record types of one type of group.
struct RecordFormat {
  std::string_view group_type;
  RecordMaker make = nullptr;
  RecordApplier (*applier_of)(std::int16_t record_type) = nullptr;  // null for other types
};
RecordFormat ConsumerFormat();

class ConsumerMap {
 public:
  explicit ConsumerMap(RecordFormat format = ConsumerFormat()) : format_(format) {}

  // Whether the key has one of the record types that are kept here.
  bool Takes(Bytes key) const { return ApplierOf(key) != nullptr; }
  // False, and nothing changes, if the record does not decode.
  bool Apply(Bytes key, std::optional<Bytes> value);
  void Clear() { groups_.clear(); }

  const StoredConsumerGroup* Find(std::string_view group) const;
  const ByText<StoredConsumerGroup>& groups() const { return groups_; }
  // None if there is no such group.
  std::vector<GroupRecord> TombstonesOf(std::string_view group) const;
  // The record keys of all that is here.
  std::vector<std::string> Keys() const;
  // For scripts and people: a line for each group, member and pattern.
  std::string Describe() const;

 private:
  RecordApplier ApplierOf(Bytes key) const;

  RecordFormat format_;
  ByText<StoredConsumerGroup> groups_;
};

}  // namespace kronika::broker
