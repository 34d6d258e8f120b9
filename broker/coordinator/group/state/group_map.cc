#include "broker/coordinator/group/state/group_map.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

// A plain record is later than everything that is pending. A stored pair has overtaken already.
constexpr std::int64_t kAfterAll = INT64_MAX;
constexpr std::int64_t kBeforeAll = -1;

// A record is in the map, and as bytes among the changes. Those of members list partitions, each of
// which becomes a node of a tree.
constexpr std::size_t kRecordMemoryBytes = 256;
constexpr std::size_t kPlainWeight = 3;
constexpr std::size_t kMemberWeight = 12;

}  // namespace

void GroupMap::Apply(Bytes key, std::optional<Bytes> value, ShareEpoch place) {
  if (!ApplyRecord(key, value, kAfterAll, place)) ++skipped_;
}

Status GroupMap::Load(std::string_view key, std::string_view value) {
  const bool read = PendingOffsets::IsStoreKey(key)
                        ? pending_.Load(key, value)
                        : ApplyRecord(AsBytes(key), AsBytes(value), kBeforeAll);
  changes_.clear();
  if (!read)
    return Fail(ErrorCode::kCorruption,
                "stored consumer group metadata or a committed offset is corrupt");
  return {};
}

Status GroupMap::ApplyPending(std::int64_t producer, std::int64_t record_offset, Bytes key,
                              Bytes value) {
  const auto decoded = DecodeKey(key);
  auto offset = DecodeOffset(value);
  if (!decoded || !std::holds_alternative<OffsetKey>(*decoded) || !offset) {
    return Fail(
        ErrorCode::kCorruption,
        fmt::format("record {} of __consumer_offsets is transactional but is not an offset commit",
                    record_offset));
  }
  if (KRONIKA_PLANTED("offsets-before-marker")) {
    Apply(key, value);
    return {};
  }
  pending_.Add(producer, std::get<OffsetKey>(*decoded), {record_offset, std::move(*offset)},
               changes_);
  return {};
}

void GroupMap::ApplyMarker(std::int64_t producer, bool commit) {
  for (auto& [key, pending] : pending_.End(producer, changes_)) {
    const bool overtaken = pending.record_offset == PendingOffset::kOvertaken;
    if (!commit || (overtaken && !KRONIKA_PLANTED("marker-order-wins"))) continue;
    NoteChange(EncodeKey(key), EncodeValue(pending.offset), kPlainWeight);
    SetOffset(key, std::move(pending.offset), pending.record_offset);
  }
}

bool GroupMap::ApplyRecord(Bytes key, const std::optional<Bytes>& value, std::int64_t record_offset,
                           ShareEpoch place) {
  if (ShareMap::Takes(key)) {
    auto kept = shares_.Apply(key, value, place);
    if (kept) NoteChange(std::move(kept->key), std::move(kept->value), kMemberWeight);
    return kept.has_value();
  }
  for (ConsumerMap* map : {&consumers_, &streams_}) {
    if (!map->Takes(key)) continue;
    if (!map->Apply(key, value)) return false;
    NoteChange(std::string(AsText(key)),
               value ? std::optional<std::string>(AsText(*value)) : std::nullopt, kMemberWeight);
    return true;
  }
  const auto decoded = DecodeKey(key);
  if (!decoded) return false;
  if (const auto* group = std::get_if<GroupKey>(&*decoded)) return ApplyGroup(*group, value);
  if (value) return ApplyOffset(std::get<OffsetKey>(*decoded), *value, record_offset);
  RemoveOffset(std::get<OffsetKey>(*decoded));
  return true;
}

bool GroupMap::ApplyGroup(const GroupKey& key, const std::optional<Bytes>& value) {
  if (!value) {
    groups_.erase(key.group);
    NoteChange(EncodeKey(key), std::nullopt, kPlainWeight);
    return true;
  }
  auto group = DecodeGroup(*value);
  if (!group) return false;
  groups_.insert_or_assign(key.group, std::move(*group));
  NoteChange(EncodeKey(key), std::string(AsText(*value)), kPlainWeight);
  return true;
}

bool GroupMap::ApplyOffset(const OffsetKey& key, Bytes value, std::int64_t record_offset) {
  auto offset = DecodeOffset(value);
  if (!offset) return false;
  NoteChange(EncodeKey(key), std::string(AsText(value)), kPlainWeight);
  SetOffset(key, std::move(*offset), record_offset);
  return true;
}

void GroupMap::SetOffset(const OffsetKey& key, StoredOffset offset, std::int64_t record_offset) {
  StoredOffset& stored = offsets_[key.group][key.topic][key.partition];
  if (stored.topic != offset.topic) {
    CountCommitted({stored.topic, key.partition}, -1);
    CountCommitted({offset.topic, key.partition}, 1);
  }
  stored = std::move(offset);
  pending_.Overtake(key, record_offset, changes_);
}

void GroupMap::NoteChange(std::string key, std::optional<std::string> value, std::size_t weight) {
  const std::size_t bytes = value ? kRecordMemoryBytes + weight * (key.size() + value->size()) : 0;
  const auto counted = memory_by_key_hash_.try_emplace(std::hash<std::string>()(key), 0).first;
  memory_bytes_ = memory_bytes_ + bytes - std::exchange(counted->second, bytes);
  if (!value) memory_by_key_hash_.erase(counted);
  changes_[std::move(key)] = std::move(value);
}

void GroupMap::CountCommitted(const PartitionId& partition, std::int32_t by) {
  // No topic has such a number, and a walk has to be able to name the next one.
  if (partition.topic.IsZero() || partition.number == INT32_MAX) return;
  const auto count = committed_.try_emplace(partition, 0).first;
  count->second += by;
  if (count->second == 0) committed_.erase(count);
}

void GroupMap::RemoveOffset(const OffsetKey& key) {
  NoteChange(EncodeKey(key), std::nullopt, kPlainWeight);
  pending_.Remove(key, changes_);
  auto group = offsets_.find(key.group);
  if (group == offsets_.end()) return;
  auto topic = group->second.find(key.topic);
  if (topic == group->second.end()) return;
  if (const auto removed = topic->second.extract(key.partition))
    CountCommitted({removed.mapped().topic, key.partition}, -1);
  if (topic->second.empty()) group->second.erase(topic);
  if (group->second.empty()) offsets_.erase(group);
}

const StoredGroup* GroupMap::FindGroup(std::string_view group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

const StoredConsumerGroup* GroupMap::FindReconciling(std::string_view group) const {
  const StoredConsumerGroup* found = consumers_.Find(group);
  return found ? found : streams_.Find(group);
}

std::vector<GroupRecord> GroupMap::TombstonesOf(std::string_view group) const {
  std::vector<GroupRecord> out;
  if (FindGroup(group)) out.push_back({EncodeKey(GroupKey{std::string(group)}), std::nullopt});
  for (const ConsumerMap* map : {&consumers_, &streams_})
    std::ranges::move(map->TombstonesOf(group), std::back_inserter(out));
  return out;
}

const GroupMap::Offsets& GroupMap::OffsetsOf(std::string_view group) const {
  static const Offsets kNone;
  const auto found = offsets_.find(group);
  return found == offsets_.end() ? kNone : found->second;
}

std::size_t GroupMap::CountOffsets(std::string_view group) const {
  std::size_t out = 0;
  for (const auto& [topic, partitions] : OffsetsOf(group)) out += partitions.size();
  return out;
}

const StoredOffset* GroupMap::FindOffset(const OffsetKey& key) const {
  const Offsets& offsets = OffsetsOf(key.group);
  const auto topic = offsets.find(key.topic);
  if (topic == offsets.end()) return nullptr;
  const auto found = topic->second.find(key.partition);
  return found == topic->second.end() ? nullptr : &found->second;
}

bool GroupMap::Knows(std::string_view group) const {
  return groups_.contains(group) || offsets_.contains(group) || FindReconciling(group) ||
         shares_.Find(group) || pending_.groups().contains(group);
}

std::optional<std::string> GroupMap::FirstGroupFrom(std::string_view from) const {
  std::optional<std::string> out;
  const auto look_in = [&](const auto& groups) {
    const auto found = groups.lower_bound(from);
    if (found != groups.end() && (!out || found->first < *out)) out = found->first;
  };
  look_in(groups_);
  look_in(offsets_);
  look_in(consumers_.groups());
  look_in(streams_.groups());
  look_in(shares_.groups());
  look_in(pending_.groups());
  return out;
}

TakenChanges GroupMap::TakeChanges() {
  const auto earlier =
      std::exchange(taken_, std::make_shared<Changes>(std::exchange(changes_, {})));
  return {taken_, earlier.use_count() == 1 ? std::move(*earlier) : Changes{}};
}

void GroupMap::ChangesLost() {
  const auto lost = std::exchange(taken_, std::make_shared<Changes>());
  changes_.insert(lost->begin(), lost->end());
}

template <class Visit>
void GroupMap::ForEachKey(Visit visit) const {
  for (const auto& [name, group] : groups_) visit(EncodeKey(GroupKey{name}));
  for (auto& key : consumers_.Keys()) visit(std::move(key));
  for (auto& key : streams_.Keys()) visit(std::move(key));
  for (auto& key : shares_.Keys()) visit(std::move(key));
  for (auto& key : pending_.StoreKeys()) visit(std::move(key));
  for (const auto& [name, topics] : offsets_) {
    for (const auto& [topic, partitions] : topics) {
      for (const auto& [partition, offset] : partitions)
        visit(EncodeKey(OffsetKey{name, topic, partition}));
    }
  }
}

void GroupMap::Clear() {
  ForEachKey([this](std::string key) { changes_[std::move(key)] = std::nullopt; });
  for (auto& [key, value] : changes_) value = std::nullopt;
  for (const auto& [key, value] : *taken_) changes_[key] = std::nullopt;
  groups_.clear();
  offsets_.clear();
  committed_.clear();
  consumers_.Clear();
  streams_.Clear();
  shares_ = {};
  pending_ = {};
  memory_by_key_hash_.clear();
  memory_bytes_ = 0;
}

std::vector<std::string> GroupMap::Keys() const {
  std::vector<std::string> out;
  ForEachKey([&out](std::string key) { out.push_back(std::move(key)); });
  for (const Changes* changes : {&changes_, &std::as_const(*taken_)}) {
    for (const auto& [key, value] : *changes) {
      if (!value) out.push_back(key);
    }
  }
  return out;
}

std::string GroupMap::Describe() const {
  std::string out;
  for (const auto& [name, group] : groups_)
    out += fmt::format("group {}: {}\n", name, broker::Describe(group));
  for (const auto& [name, topics] : offsets_) {
    for (const auto& [topic, partitions] : topics) {
      for (const auto& [partition, offset] : partitions)
        out +=
            fmt::format("offset {} {}-{}: {}\n", name, topic, partition, broker::Describe(offset));
    }
  }
  return out + pending_.Describe() + consumers_.Describe() + streams_.Describe() +
         shares_.Describe();
}

}  // namespace kronika::broker
