// See aborted_index.h.
#include "wal/log/segment/aborted_index.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/check.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kEntryBytes = 24;

std::unexpected<Error> CorruptIndex(std::string text) {
  return Fail(ErrorCode::kCorruption, std::move(text), "aborted transactions");
}

}  // namespace

std::span<const AbortedIndex::Entry> AbortedIndex::From(std::int64_t offset) const {
  const auto all = entries();
  return {std::ranges::lower_bound(all, offset, {}, &Entry::marker_offset), all.end()};
}

void AbortedIndex::Assign(std::vector<Entry> entries) {
  std::int64_t first = INT64_MAX;
  for (Entry& entry : std::views::reverse(entries))
    entry.first_offset_min = first = std::min(first, entry.first_offset);
  entries_ = entries.empty() ? nullptr : std::make_shared<std::vector<Entry>>(std::move(entries));
}

void AbortedIndex::Add(const AbortedTransaction& aborted) {
  const auto before = entries();
  KRONIKA_CHECK(before.empty() || before.back().marker_offset < aborted.marker_offset);
  if (entries_.use_count() != 1)
    entries_ = std::make_shared<std::vector<Entry>>(before.begin(), before.end());
  for (Entry& entry : std::views::reverse(*entries_)) {
    if (entry.first_offset_min <= aborted.first_offset) break;
    entry.first_offset_min = aborted.first_offset;
  }
  entries_->push_back({aborted, aborted.first_offset});
}

bool AbortedIndex::KeepMarkersIn(std::int64_t from, std::int64_t to) {
  const auto kept = From(from).first(From(from).size() - From(to).size());
  if (kept.size() == size()) return false;
  Assign({kept.begin(), kept.end()});
  return true;
}

bool AbortedIndex::RemoveMarkers(std::span<const std::int64_t> markers) {
  if (markers.empty()) return false;
  std::vector<Entry> kept;
  for (const Entry& entry : entries()) {
    if (!std::ranges::binary_search(markers, entry.marker_offset)) kept.push_back(entry);
  }
  if (kept.size() == size()) return false;
  Assign(std::move(kept));
  return true;
}

std::vector<AbortedTransaction> AbortedIndex::Overlapping(std::int64_t from,
                                                          std::int64_t to) const {
  std::vector<AbortedTransaction> out;
  for (const Entry& entry : From(from)) {
    if (entry.first_offset_min >= to) break;
    if (entry.first_offset < to) out.push_back(entry);
  }
  return out;
}

void AbortedIndex::Encode(LeWriter& out) const {
  out.Int(static_cast<std::uint32_t>(size()));
  for (const Entry& entry : entries())
    out.Int(entry.producer_id).Int(entry.first_offset).Int(entry.marker_offset);
}

Result<AbortedIndex> AbortedIndex::Decode(LeReader& in, std::int64_t end_offset) {
  const auto count = in.Int<std::uint32_t>();
  if (!in.ok() || count > in.left() / kEntryBytes)
    return CorruptIndex("the entry count exceeds the size of the data");
  std::vector<Entry> entries(count);
  std::int64_t last_marker = -1;
  for (Entry& entry : entries) {
    entry.producer_id = in.Int<std::int64_t>();
    entry.first_offset = in.Int<std::int64_t>();
    entry.marker_offset = in.Int<std::int64_t>();
    if (entry.marker_offset <= std::max(last_marker, entry.first_offset))
      return CorruptIndex("offsets are not ascending");
    last_marker = entry.marker_offset;
  }
  if (last_marker >= end_offset)
    return CorruptIndex("a transaction marker is beyond the log end offset");
  AbortedIndex out;
  out.Assign(std::move(entries));
  return out;
}

bool AbortedIndex::operator==(const AbortedIndex& other) const {
  return std::ranges::equal(entries(), other.entries());
}

}  // namespace kronika::wal
