// GroupMap: what the records of one partition of __consumer_offsets add up to: groups and committed
// offsets. Equal on every replica that applied the same records.
//
// The partition's loop. Pure: records in, and out what changed since a checkpoint.
// 1. It follows from the applied records alone: no clock, no chance (SAFETY C4).
// 2. Its pairs in the Kv store are the records' own keys and values; a checkpoint's batch carries
//    them together with the partition's manifest, and so with the applied index (C5).
// 3. A transaction's offsets are pending until its marker. Of two offsets that count, the later
//    record in the log wins, so a compacted log gives the same map.
// 4. Plain records of other types, or that do not decode, change nothing and are counted. A stored
//    pair or a transaction's record that does not decode is an error.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/group/state/consumer_map.h"
#include "broker/coordinator/group/state/pending_offsets.h"
#include "broker/coordinator/group/state/records.h"
#include "broker/coordinator/group/state/share_map.h"
#include "broker/coordinator/group/state/streams_records.h"
#include "broker/model/partition_id.h"
#include "broker/model/taken_changes.h"

namespace kronika::broker {

// The least name that sorts behind `name`: where a walk in steps goes on.
inline std::string NameAfter(std::string_view name) {
  return std::string(name) + '\0';
}

class GroupMap {
 public:
  using Partitions = std::map<std::int32_t, StoredOffset>;
  using Offsets = std::map<std::string, Partitions, std::less<>>;  // by topic name
  using Groups = std::map<std::string, StoredGroup, std::less<>>;
  using AllOffsets = std::map<std::string, Offsets, std::less<>>;  // by group
  using CommittedCounts = std::map<PartitionId, std::int32_t>;

  // One record outside of a transaction. Only share groups' topics keep their `place` in the log.
  void Apply(Bytes key, std::optional<Bytes> value, ShareEpoch place = {});
  // One record of the producer's transaction. kCorruption: it is no offset.
  Status ApplyPending(std::int64_t producer, std::int64_t record_offset, Bytes key, Bytes value);
  // The marker that ends the producer's transaction; it may have no offsets here.
  void ApplyMarker(std::int64_t producer, bool commit);
  // A pair that the Kv store held, in any order, before anything is applied. kCorruption.
  Status Load(std::string_view key, std::string_view value);

  // Null: there is no such group record; a group may have offsets all the same.
  const StoredGroup* FindGroup(std::string_view group) const;
  const Offsets& OffsetsOf(std::string_view group) const;
  std::size_t CountOffsets(std::string_view group) const;
  const StoredOffset* FindOffset(const OffsetKey& key) const;
  const Groups& groups() const { return groups_; }
  const AllOffsets& offsets() const { return offsets_; }
  // The partitions that have committed offsets, each with their number. Offsets from before
  // topics had ids are of no partition.
  const CommittedCounts& committed() const { return committed_; }
  const ConsumerMap& consumers() const { return consumers_; }
  const ConsumerMap& streams() const { return streams_; }
  // The consumer group or the streams group of that name; null if it is neither.
  const StoredConsumerGroup* FindReconciling(std::string_view group) const;
  // Records that remove its members and epochs, unless it is a share group. Its offsets stay.
  std::vector<GroupRecord> TombstonesOf(std::string_view group) const;
  const ShareMap& shares() const { return shares_; }
  const PendingOffsets& pending() const { return pending_; }
  // Whether anything is known of it.
  bool Knows(std::string_view group) const;
  // The least such name that is not below `from`.
  std::optional<std::string> FirstGroupFrom(std::string_view from) const;

  // Changes since the last call, by record key; in constant time.
  using Changes = StateChanges;
  TakenChanges TakeChanges();
  // The changes that were taken last did not reach the store.
  void ChangesLost();
  // An install: everything goes, and every record of the new log follows.
  void Clear();
  // The keys that the store may hold.
  std::vector<std::string> Keys() const;

  // An estimate from the sizes of its records; pending offsets count from their commit on.
  std::size_t memory_bytes() const { return memory_bytes_; }
  std::uint64_t skipped() const { return skipped_; }
  // For scripts and people: a line for each group and offset.
  std::string Describe() const;

 private:
  // These return false for what does not decode.
  bool ApplyRecord(Bytes key, const std::optional<Bytes>& value, std::int64_t record_offset,
                   ShareEpoch place = {});
  bool ApplyGroup(const GroupKey& key, const std::optional<Bytes>& value);
  bool ApplyOffset(const OffsetKey& key, Bytes value, std::int64_t record_offset);
  // The offset counts from now on, and overtakes pending ones before `record_offset`.
  void SetOffset(const OffsetKey& key, StoredOffset offset, std::int64_t record_offset);
  void RemoveOffset(const OffsetKey& key);
  // Notes the record for the next checkpoint and in memory_bytes(). Each of its bytes is taken to
  // need `weight` bytes of memory.
  void NoteChange(std::string key, std::optional<std::string> value, std::size_t weight);
  void CountCommitted(const PartitionId& partition, std::int32_t by);
  template <class Visit>
  void ForEachKey(Visit visit) const;

  Groups groups_;
  ConsumerMap consumers_;
  ConsumerMap streams_{StreamsFormat()};
  ShareMap shares_;
  AllOffsets offsets_;
  CommittedCounts committed_;  // of offsets_
  PendingOffsets pending_;
  Changes changes_;                                               // since the last TakeChanges
  std::shared_ptr<Changes> taken_ = std::make_shared<Changes>();  // by the last one, and shared
  std::uint64_t skipped_ = 0;
  boost::unordered_flat_map<std::size_t, std::size_t> memory_by_key_hash_;
  std::size_t memory_bytes_ = 0;  // their sum
};

}  // namespace kronika::broker
