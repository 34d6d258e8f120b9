// See journal_reader.h.
#include "wal/journal/journal_reader.h"

#include <utility>

#include "base/crc32c.h"
#include "wal/journal/payload_reader.h"

namespace kronika::wal {

PlaceRun PlanRun(std::span<const PlacedEntry> places) {
  const EntryPlace& first = places.front().place;
  const std::uint64_t from = first.position / kBlockBytes * kBlockBytes;
  std::uint64_t end = std::uint64_t{first.position} + first.length;
  std::size_t count = 1;
  for (; count < places.size(); ++count) {
    const EntryPlace& place = places[count].place;
    const std::uint64_t place_end = std::uint64_t{place.position} + place.length;
    const bool near = place.file == first.file && place.position >= end &&
                      place.position - end <= kReadGapBytesMax;
    if (!near || place_end - from > kReadRunBytesMax) break;
    end = place_end;
  }
  return {.count = count, .from = from, .size = RoundUpToBlock(end - from)};
}

Result<JournalEntry> ExtractEntry(const PlacedEntry& placed, const PlaceRun& run,
                                  const Slice& bytes) {
  const EntryPlace& place = placed.place;
  const std::uint64_t at = place.position - run.from;
  const auto bad = [&] {
    return Fail(ErrorCode::kCorruption,
                "an entry is corrupt on disk; a follower that needs it gets a snapshot instead; "
                "check this disk",
                "journal file " + std::to_string(place.file));
  };
  if (at + place.length > bytes.size() || place.length < kEntryHeaderBytes) return bad();
  const Slice record = bytes.Sub(at, place.length);
  if (crc32c::Value(record.bytes()) != place.crc) return bad();
  const auto decoded = DecodeRecord(record.bytes());
  if (!decoded || decoded->group != placed.group) return bad();
  const auto* found = std::get_if<JournalEntry>(&decoded->content);
  if (found == nullptr || found->index != placed.index || found->term.value != place.term) {
    return bad();
  }
  JournalEntry entry = *found;
  if (!entry.reference)
    entry.payload = record.Sub(kEntryHeaderBytes, place.length - kEntryHeaderBytes);
  return entry;
}

struct JournalReader::ReadUnderWay {
  GroupId group;
  EntryRange range;
  Done<std::vector<JournalEntry>> done;
  std::vector<JournalEntry> entries;
  std::size_t bytes = 0;
  Index next;
  std::vector<PlacedEntry> places;  // of the run under way
  PlaceRun run;
  std::shared_ptr<File> file;  // stays open while it is read
};

void JournalReader::Read(GroupId group, EntryRange range, Done<std::vector<JournalEntry>> done) {
  auto read = std::make_shared<ReadUnderWay>();
  read->group = group;
  read->range = range;
  read->next = range.first;
  read->done = [this, done = std::move(done)](Result<std::vector<JournalEntry>> entries) mutable {
    if (!entries) return done(std::move(entries));
    ReadPayloads(space_.segments, Lifetime::Watch(space_.weak_from_this()), std::move(*entries),
                 space_.Guard(std::move(done)));
  };
  space_.loop.Post(space_.Guard([this, read] { Start(read); }));
}

void JournalReader::Start(std::shared_ptr<ReadUnderWay> read) {
  const auto place = space_.index.Find(read->group, read->range.first);
  if (!place || read->range.last < read->range.first) {
    return read->done(Fail(ErrorCode::kNotFound,
                           "the journal does not hold this entry; this is routine: the follower "
                           "gets a snapshot instead"));
  }
  if (!place->pending()) return Continue(read);
  if (failure_) return read->done(std::unexpected(*failure_));
  waiting_.push_back(std::move(read));
}

void JournalReader::OnCommitEnded(const std::optional<Error>& failure) {
  failure_ = failure;
  for (auto& read : std::exchange(waiting_, {})) Start(std::move(read));
}

void JournalReader::Continue(const std::shared_ptr<ReadUnderWay>& read) {
  read->places.clear();
  std::size_t bytes = read->bytes;
  bool any = !read->entries.empty();
  for (Index i = read->next; i <= read->range.last; ++i) {
    const auto place = space_.index.Find(read->group, i);
    if (!place || place->pending()) break;
    bytes += place->counted();
    if (any && bytes > read->range.bytes_max) break;
    any = true;
    read->places.push_back({read->group, i, *place});
  }
  if (read->places.empty()) return read->done(std::move(read->entries));
  const JournalFile* file = space_.files.Find(read->places.front().place.file);
  if (file == nullptr)
    return read->done(
        Fail(ErrorCode::kNotFound,
             "the entry's journal file was removed; this is routine after a checkpoint"));
  read->file = file->file;
  read->run = PlanRun(read->places);
  read->places.resize(read->run.count);
  read->file->Read(read->run.from, read->run.size,
                   space_.Guard([this, read](const Result<Slice>& result) {
                     if (!result) return read->done(std::unexpected(result.error()));
                     Take(read, *result);
                   }));
}

void JournalReader::Take(const std::shared_ptr<ReadUnderWay>& read, const Slice& bytes) {
  for (const PlacedEntry& placed : read->places) {
    // Overwritten or recycled while it was read: what is there now is not meant.
    if (space_.index.Find(placed.group, placed.index) != placed.place) {
      if (!read->entries.empty()) return read->done(std::move(read->entries));
      return read->done(Fail(
          ErrorCode::kNotFound,
          "the entry was dropped while it was read; this is routine when the log is truncated"));
    }
    auto entry = ExtractEntry(placed, read->run, bytes);
    if (!entry) return read->done(std::unexpected(entry.error()));
    read->bytes += placed.place.counted();
    read->entries.push_back(std::move(*entry));
    read->next = placed.index + 1;
  }
  Continue(read);
}

}  // namespace kronika::wal
