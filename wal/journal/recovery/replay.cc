#include "wal/journal/recovery/replay.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::wal {
namespace {

template <class Item>
void MoveBehind(std::vector<Item>& to, std::vector<Item>& from) {
  to.insert(to.end(), std::move_iterator(from.begin()), std::move_iterator(from.end()));
}

template <class Item>
std::vector<Item> WithoutFirst(std::vector<Item> items, std::size_t count) {
  items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(count));
  return items;
}

}  // namespace

void Replay::Apply(const ScannedCommit& commit) {
  for (const ScannedRecord& scanned : commit.records) {
    ApplyRecord(scanned, static_cast<std::uint32_t>(commit.header.file_number));
  }
}

void Replay::ApplyRecord(const ScannedRecord& scanned, std::uint32_t file) {
  const DecodedRecord& record = scanned.record;
  if (record.group == kNoGroup) return;
  Group& group = groups_[record.group];
  switch (record.kind) {
    case RecordKind::kEntry:
    case RecordKind::kRewritten:
      return ApplyEntry(group, scanned, file);
    case RecordKind::kHardState:
      group.log.hard_state = std::get<JournalHardState>(record.content);
      return;
    case RecordKind::kTruncateFrom:
      return CutFrom(group, std::get<RecordTruncateFrom>(record.content).index.value);
    case RecordKind::kCreated:
      group.log.created = std::get<JournalCreated>(record.content);
      group.log.removed = false;
      return;
    case RecordKind::kRemoved:
      group = Group{};
      group.log.removed = true;
      group.begun_anew = true;
      return;
    case RecordKind::kInstalled:
      return ApplyInstalled(group, std::get<JournalInstalled>(record.content));
    case RecordKind::kCheckpoint:
    case RecordKind::kSeal:
    case RecordKind::kOpened:
      return;
  }
}

void Replay::ApplyEntry(Group& group, const ScannedRecord& scanned, std::uint32_t file) const {
  const auto& entry = std::get<JournalEntry>(scanned.record.content);
  const EntryPlace place{.term = static_cast<std::uint32_t>(entry.term.value),
                         .file = file,
                         .position = scanned.position,
                         .length = scanned.length,
                         .crc = scanned.crc,
                         .saved = scanned.saved()};
  const std::uint64_t index = entry.index.value;
  if (scanned.record.kind != RecordKind::kRewritten) CutFrom(group, index);
  auto* found = StretchAt(group, index);
  auto& [first, stretch] = found != nullptr ? *found : *group.stretches.try_emplace(index).first;
  const bool loads = entries_ == Entries::kLoaded;
  if (const std::size_t at = index - first; at < stretch.places.size()) {
    // The same entry, moved: its file may be the one that stays.
    if (stretch.places[at].term != place.term) return;
    stretch.places[at] = place;
    if (loads) stretch.entries[at] = entry;
    return;
  }
  stretch.places.push_back(place);
  loads ? stretch.entries.push_back(entry) : stretch.types.push_back(entry.type);
}

void Replay::ApplyInstalled(Group& group, const JournalInstalled& installed) {
  group.log.installed = installed;
  if (const auto* found = StretchAt(group, installed.index.value)) {
    const std::vector<EntryPlace>& places = found->second.places;
    const std::size_t at = installed.index.value - found->first;
    if (at < places.size() && places[at].term == installed.term.value) return;
  }
  group.stretches.clear();
}

void Replay::CutFrom(Group& group, std::uint64_t index) {
  group.stretches.erase(group.stretches.lower_bound(index), group.stretches.end());
  if (group.stretches.empty()) return;
  auto& [first, last] = *group.stretches.rbegin();
  const auto cut = [count = index - first](auto& items) {
    if (items.size() > count) items.resize(count);
  };
  cut(last.places);
  cut(last.entries);
  cut(last.types);
}

std::pair<const std::uint64_t, Replay::Stretch>* Replay::StretchAt(Group& group,
                                                                   std::uint64_t index) {
  const auto behind = group.stretches.upper_bound(index);
  if (behind == group.stretches.begin()) return nullptr;
  auto& found = *std::prev(behind);
  return index - found.first <= found.second.places.size() ? &found : nullptr;
}

std::uint64_t Replay::JoinLast(Group& group) {
  auto first = std::prev(group.stretches.end());
  for (; first != group.stretches.begin(); --first) {
    const auto& [index, before] = *std::prev(first);
    if (index + before.places.size() != first->first) break;
  }
  for (auto next = std::next(first); next != group.stretches.end();) {
    MoveBehind(first->second.places, next->second.places);
    MoveBehind(first->second.entries, next->second.entries);
    MoveBehind(first->second.types, next->second.types);
    next = group.stretches.erase(next);
  }
  return first->first;
}

Replay::Result Replay::Finish(PositionIndex& index) {
  Result result;
  for (const auto& [id, applied] : applied_) index.Begin(id, applied);
  for (auto& [id, group] : groups_) FinishGroup(id, group, index, result);
  groups_.clear();
  return result;
}

void Replay::FinishGroup(GroupId id, Group& group, PositionIndex& index, Result& result) {
  std::uint64_t applied = 0;
  if (const auto known = applied_.find(id); known != applied_.end()) applied = known->second.value;
  // A manifest of a life before the removal says nothing about this one.
  if (group.begun_anew) applied = 0;
  if (group.log.installed) applied = std::max(applied, group.log.installed->index.value);
  const bool exists = applied_.contains(id) || group.log.created || group.log.installed;
  if (group.log.removed) {
    result.groups[id] = std::move(group.log);
    return;
  }
  index.Begin(id, {applied});
  if (!group.stretches.empty()) {
    // Entries below a hole were applied long ago; their neighbours are gone with recycled files.
    const std::uint64_t first = JoinLast(group);
    Stretch& last = group.stretches.at(first);
    if (exists && first > applied + 1) {
      JournalDamage hole{.what =
                             fmt::format("entries {} to {} are missing", applied + 1, first - 1)};
      hole.groups.insert(id);
      result.holes.push_back(std::move(hole));
    }
    const std::size_t done =
        applied < first ? 0 : std::min(applied - first + 1, last.places.size());
    if (entries_ == Entries::kLoaded) {
      group.log.entries = WithoutFirst(std::move(last.entries), done);
    } else {
      result.unloaded[id] = {{first + done}, WithoutFirst(std::move(last.types), done)};
    }
    index.Recover(id, {first}, std::move(last.places));
  }
  result.groups[id] = std::move(group.log);
}

}  // namespace kronika::wal
