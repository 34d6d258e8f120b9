// See range_reader.h.
#include "wal/journal/range_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

#include "wal/journal/journal_reader.h"
#include "wal/journal/payload_reader.h"

namespace kronika::wal {
namespace {

class RangeReading : public std::enable_shared_from_this<RangeReading> {
 public:
  RangeReading(JournalSpace& space, std::vector<GroupRange> ranges, Done<RangeEntries> done)
      : space_(space), ranges_(std::move(ranges)), done_(std::move(done)), out_(ranges_.size()) {
    for (const JournalFile& file : space.files.live()) {
      file_order_[file.number] = files_.size();
      files_.push_back(file.file);
    }
  }

  void Start(std::size_t memory_bytes) {
    const Status chosen = Choose(memory_bytes);
    space_.loop.Post(space_.Guard([self = shared_from_this(), chosen] {
      chosen ? self->ReadNextRun() : self->done_(std::unexpected(chosen.error()));
    }));
  }

 private:
  struct Located {
    std::uint64_t order = 0;  // rises through the files, oldest first
    std::size_t range = 0;
    PlacedEntry placed;
    bool operator>(const Located& other) const { return order > other.order; }
  };

  Result<Located> Locate(std::size_t range, Index index) const {
    const GroupId group = ranges_[range].group;
    const EntryPlace place = space_.index.Find(group, index).value_or(EntryPlace{});
    const auto file = file_order_.find(place.file);
    if (file == file_order_.end()) {
      return Fail(ErrorCode::kNotFound,
                  fmt::format("entry {} of Raft group {} is missing", index.value, group.value),
                  "journal");
    }
    return Located{
        (std::uint64_t{file->second} << 32) + place.position, range, {group, index, place}};
  }

  // Merges the ranges by the place of their next entries.
  Status Choose(std::size_t memory_bytes) {
    std::priority_queue<Located, std::vector<Located>, std::greater<>> next;
    for (std::size_t range = 0; range < ranges_.size(); ++range) {
      KRONIKA_ASSIGN(const Located first, Locate(range, ranges_[range].first));
      next.push(first);
    }
    std::vector<Located> chosen;
    for (std::size_t bytes = 0; !next.empty();) {
      const Located entry = next.top();
      bytes += entry.placed.place.counted() + JournalOptions::kReplayedEntryBytes;
      if (bytes > memory_bytes && !chosen.empty()) break;
      next.pop();
      chosen.push_back(entry);
      out_[entry.range]->emplace_back();
      if (entry.placed.index == ranges_[entry.range].last) continue;
      KRONIKA_ASSIGN(const Located successor, Locate(entry.range, entry.placed.index + 1));
      next.push(successor);
    }
    // An entry that was moved lies behind its successors.
    std::ranges::sort(chosen, {}, &Located::order);
    for (const Located& entry : chosen) {
      places_.push_back(entry.placed);
      range_of_place_.push_back(entry.range);
    }
    return {};
  }

  void ReadNextRun() {
    if (next_place_ == places_.size()) return ReadPayloadsFrom(0);
    const PlaceRun run = PlanRun(std::span(places_).subspan(next_place_));
    auto take = [self = shared_from_this(), run](const Result<Slice>& bytes) {
      const Status taken = bytes ? self->TakeRun(run, *bytes) : std::unexpected(bytes.error());
      taken ? self->ReadNextRun() : self->done_(std::unexpected(taken.error()));
    };
    File& file = *files_[file_order_.at(places_[next_place_].place.file)];
    file.Read(run.from, run.size, space_.Guard(std::move(take)));
  }

  Status TakeRun(const PlaceRun& run, const Slice& bytes) {
    for (std::size_t i = 0; i < run.count; ++i, ++next_place_) {
      auto entry = ExtractEntry(places_[next_place_], run, bytes);
      if (!entry) {
        return Fail(ErrorCode::kCorruption,
                    "an entry has changed on disk since the start read it; check this disk",
                    entry.error().where);
      }
      // Else one entry would keep the bytes of all groups in memory.
      entry->payload = Detached(std::move(entry->payload));
      const std::size_t range = range_of_place_[next_place_];
      const std::size_t at = entry->index - ranges_[range].first;
      (*out_[range])[at] = std::move(*entry);
    }
    return {};
  }

  void ReadPayloadsFrom(std::size_t range) {
    const auto refers = [](const JournalEntry& entry) { return entry.reference != nullptr; };
    while (range < out_.size() && std::ranges::none_of(*out_[range], refers)) ++range;
    if (range == out_.size()) return done_(std::move(out_));
    auto take = [self = shared_from_this(), range](Result<std::vector<JournalEntry>> entries) {
      self->out_[range] = std::move(entries);
      self->ReadPayloadsFrom(range + 1);
    };
    ReadPayloads(space_.segments, Lifetime::Watch(space_.weak_from_this()), std::move(*out_[range]),
                 space_.Guard(std::move(take)));
  }

  JournalSpace& space_;
  const std::vector<GroupRange> ranges_;
  Done<RangeEntries> done_;
  RangeEntries out_;
  std::vector<std::shared_ptr<File>> files_;         // the live ones, oldest first
  std::map<std::uint32_t, std::size_t> file_order_;  // by number, where each is in `files_`
  std::vector<PlacedEntry> places_;                  // to be read, in the journal's order
  std::vector<std::size_t> range_of_place_;
  std::size_t next_place_ = 0;
};

}  // namespace

void ReadInJournalOrder(JournalSpace& space, std::vector<GroupRange> ranges,
                        std::size_t memory_bytes, Done<RangeEntries> done) {
  std::make_shared<RangeReading>(space, std::move(ranges), std::move(done))->Start(memory_bytes);
}

}  // namespace kronika::wal
