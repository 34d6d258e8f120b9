// See backlog.h.
#include "wal/journal/recovery/backlog.h"

#include <algorithm>
#include <set>
#include <utility>

#include "wal/journal/range_reader.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kLoadStepBytes = 8 << 20;

class BacklogLoading : public std::enable_shared_from_this<BacklogLoading> {
 public:
  BacklogLoading(JournalSpace& space, const BacklogTypes& types, OpenedJournal& opened,
                 Done<void> done)
      : space_(space), types_(types), opened_(opened), done_(std::move(done)) {}

  void Plan(GroupId group, const UnloadedEntries& entries) {
    if (entries.types.empty() || opened_.verdict.Concerns(group)) return;
    RecoveredLog& log = opened_.groups.at(group);
    const Index last = entries.first + (entries.types.size() - 1);
    const Index commit = std::min(log.hard_state.value_or(JournalHardState{}).commit, last);
    const bool has_backlog = group != kMetadataGroup && commit >= entries.first;
    if (has_backlog) log.backlog = Outline({group, entries.first, commit}, entries);
    const Index first_loaded = has_backlog ? commit + 1 : entries.first;
    if (first_loaded <= last) ranges_.push_back({group, first_loaded, last});
  }

  void ReadNext() {
    std::erase_if(ranges_, [this](const GroupRange& range) {
      return range.first > range.last || damaged_.contains(range.group);
    });
    if (ranges_.empty()) return Finish();
    auto take = [self = shared_from_this()](Result<RangeEntries> read) {
      const Status taken = read ? self->Take(std::move(*read)) : std::unexpected(read.error());
      taken ? self->ReadNext() : self->done_(taken);
    };
    const std::size_t bytes = std::min(kLoadStepBytes, space_.options.replay_memory_bytes);
    ReadInJournalOrder(space_, ranges_, bytes, std::move(take));
  }

 private:
  bool IsDeferred(std::uint8_t type) const {
    return std::ranges::find(types_.deferred, type) != types_.deferred.end();
  }

  // Also notes which of its entries are to be read now.
  RecoveredBacklog Outline(const GroupRange& range, const UnloadedEntries& entries) {
    RecoveredBacklog out{.first = range.first, .last = range.last};
    std::uint64_t batch_bytes = 0;
    std::optional<std::uint32_t> term;
    Index index = entries.first;
    for (const std::uint8_t type : entries.types) {
      const EntryPlace place = space_.index.Find(range.group, index).value_or(EntryPlace{});
      const bool refers = place.saved > 0;
      if (index <= range.last) {
        if (type == types_.batch) batch_bytes += place.counted() - kEntryHeaderBytes;
        if (std::exchange(term, place.term) != place.term && IsDeferred(type))
          out.outline.push_back({.index = index, .term = {place.term}, .type = type});
        if (refers || !IsDeferred(type)) AddToRanges(range.group, index);
      }
      if (refers) out.written_ahead_bytes = batch_bytes;
      ++index;
    }
    return out;
  }

  void AddToRanges(GroupId group, Index index) {
    if (!ranges_.empty() && ranges_.back().group == group && ranges_.back().last + 1 == index) {
      ranges_.back().last = index;
    } else {
      ranges_.push_back({group, index, index});
    }
  }

  Status Take(RangeEntries read) {
    for (std::size_t i = 0; i < ranges_.size(); ++i) {
      GroupRange& range = ranges_[i];
      if (!read[i] && read[i].error().code != ErrorCode::kCorruption)
        return std::unexpected(read[i].error());
      if (!read[i]) {
        if (damaged_.insert(range.group).second)
          opened_.verdict.damages.push_back(DamageInSegment(range.group, read[i].error()));
        continue;
      }
      range.first = range.first + read[i]->size();
      RecoveredLog& log = opened_.groups.at(range.group);
      for (JournalEntry& entry : *read[i]) TakeEntry(log, std::move(entry));
    }
    return {};
  }

  void TakeEntry(RecoveredLog& log, JournalEntry entry) const {
    if (!log.backlog || entry.index > log.backlog->last)
      return log.entries.push_back(std::move(entry));
    if (entry.reference && entry.index > log.backlog->last_reference.index)
      log.backlog->last_reference = {entry.index, *entry.reference};
    if (!IsDeferred(entry.type)) log.backlog->outline.push_back(std::move(entry));
  }

  void Finish() {
    for (auto& [group, log] : opened_.groups) {
      if (damaged_.contains(group)) {
        log.backlog.reset();
        log.entries.clear();
      }
      if (log.backlog) std::ranges::sort(log.backlog->outline, {}, &JournalEntry::index);
    }
    done_({});
  }

  JournalSpace& space_;
  const BacklogTypes& types_;
  OpenedJournal& opened_;
  Done<void> done_;
  std::vector<GroupRange> ranges_;  // still to be read
  std::set<GroupId> damaged_;
};

}  // namespace

void LoadBehindBacklogs(JournalSpace& space, const std::map<GroupId, UnloadedEntries>& unloaded,
                        const BacklogTypes& types, OpenedJournal& opened, Done<void> done) {
  const auto loading = std::make_shared<BacklogLoading>(space, types, opened, std::move(done));
  for (const auto& [group, entries] : unloaded) loading->Plan(group, entries);
  loading->ReadNext();
}

JournalDamage DamageInSegment(GroupId group, const Error& error) {
  return {.file = error.where, .groups = {group}, .what = error.text, .in_segment = true};
}

}  // namespace kronika::wal
