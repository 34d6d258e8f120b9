// PendingOffsets: the offsets of open transactions, which wait for their markers.
//
// Pure; a part of GroupMap. Of two records with one key the later in the log wins, whatever the
// order of their markers, because compaction keeps that one. A pending offset that can no longer
// win is marked as overtaken, so committed offsets need not remember their places in the log.
//
// A pair in the Kv store:
//   key    i16 -1, i64 producer id, the record's key
//   value  i16 0 (the format), i64 the record's offset in the log (-1: overtaken), its value
//
// Source: KIP-98, KIP-447.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/group/state/records.h"

namespace kronika::broker {

struct PendingOffset {
  static constexpr std::int64_t kOvertaken = -1;
  std::int64_t record_offset = kOvertaken;  // in the log of __consumer_offsets
  StoredOffset offset;
};

class PendingOffsets {
 public:
  using ByProducer = std::map<std::int64_t, PendingOffset>;
  using ByKey = std::map<OffsetKey, ByProducer>;
  using Groups = std::map<std::string, ByKey, std::less<>>;
  // Calls that change something note the new pairs of the Kv store here.
  using Changes = std::map<std::string, std::optional<std::string>, std::less<>>;

  void Add(std::int64_t producer, const OffsetKey& key, PendingOffset pending, Changes& changes);
  // A record of this key counts from now on: pending ones before `record_offset` never will.
  void Overtake(const OffsetKey& key, std::int64_t record_offset, Changes& changes);
  // A tombstone: no transaction brings this key back.
  void Remove(const OffsetKey& key, Changes& changes);
  // A marker: takes out the producer's offsets and returns them.
  std::vector<std::pair<OffsetKey, PendingOffset>> End(std::int64_t producer, Changes& changes);

  static bool IsStoreKey(std::string_view key);
  // A pair of the Kv store for which IsStoreKey holds. False: it cannot be read.
  bool Load(std::string_view key, std::string_view value);
  std::vector<std::string> StoreKeys() const;

  bool Has(const OffsetKey& key) const { return Of(key.group).contains(key); }
  const ByKey& Of(std::string_view group) const;
  const Groups& groups() const { return groups_; }
  // For scripts and people: a line for each.
  std::string Describe() const;

 private:
  void Insert(std::int64_t producer, const OffsetKey& key, PendingOffset pending);
  PendingOffset Extract(std::int64_t producer, const OffsetKey& key, Changes& changes);

  // Both hold the same entries, and neither has an empty part.
  Groups groups_;
  std::map<std::int64_t, std::set<OffsetKey>> producers_;
};

}  // namespace kronika::broker
