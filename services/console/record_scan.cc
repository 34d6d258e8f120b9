// See record_scan.h.
#include "services/console/record_scan.h"

#include <fmt/format.h>

#include <deque>
#include <ranges>

#include "client/fetcher.h"

namespace kronika::web {
namespace {

constexpr std::int64_t kWindowGrowth = 8;
constexpr std::int64_t kWindowMax = std::int64_t{1} << 40;

// The window after one that gave `batches`: it grows until it fills about half of a fetch.
std::int64_t NextWindow(std::int64_t window, const std::vector<client::FetchedBatch>& batches,
                        std::int64_t to, std::size_t bytes_max) {
  const std::int64_t first = batches.front().header.base_offset;
  const std::int64_t end = batches.back().header.next_offset();
  if (end < to) return std::max<std::int64_t>(1, std::min(window, end - first) / 2);
  std::size_t bytes = 1;
  for (const auto& batch : batches) bytes += batch.bytes.size();
  const auto room = static_cast<std::int64_t>(bytes_max / 2 / bytes);
  const bool gap = first >= to;  // left by compaction
  const auto growth = gap ? kWindowGrowth : std::clamp<std::int64_t>(room, 1, kWindowGrowth);
  return std::min(window * growth, kWindowMax);
}

}  // namespace

std::string ToText(const Ranges& ranges) {
  std::string out;
  for (const auto& [partition, range] : ranges)
    out += fmt::format("{}{}.{}.{}", out.empty() ? "" : "_", partition, range.from, range.to);
  return out;
}

Result<Ranges> ParseRanges(std::string_view text) {
  Ranges out;
  for (const auto range : std::views::split(text, '_')) {
    std::vector<std::int64_t> numbers;
    for (const auto digits : std::views::split(range, '.'))
      numbers.push_back(ParseNatural({digits.begin(), digits.end()}).value_or(-1));
    if (numbers.size() != 3 || std::ranges::min(numbers) < 0 || numbers[0] > INT32_MAX)
      return Fail(ErrorCode::kInvalidArgument, "PARTITION.FROM.TO is expected",
                  "parameter 'ranges'");
    out[static_cast<std::int32_t>(numbers[0])] = {.from = numbers[1], .to = numbers[2]};
  }
  return out;
}

RecordScan::RecordScan(const Ranges& ranges, ScanOptions options) : options_(std::move(options)) {
  for (const auto& [partition, range] : ranges) partitions_[partition].unread = range;
}

std::optional<std::int64_t> RecordScan::Next(std::int32_t partition) const {
  const Partition& state = partitions_.at(partition);
  if (state.done || state.unread.from >= state.unread.to) return std::nullopt;
  if (!options_.newest_first) return state.unread.from;
  return std::max(state.unread.from, state.unread.to - state.window);
}

Result<bool> RecordScan::Take(std::int32_t partition, const Slice& fetched, std::size_t bytes_max,
                              const std::set<std::int64_t>& aborted) {
  const auto asked = Next(partition);
  if (!asked) return true;  // other partitions have filled the page meanwhile
  Partition& state = partitions_.at(partition);
  KRONIKA_ASSIGN(auto batches, client::BatchesOf(fetched, state.unread.to));
  if (batches.empty()) return false;
  if (options_.newest_first) {
    state.window = NextWindow(state.window, batches, state.unread.to, bytes_max);
    if (batches.back().header.next_offset() < state.unread.to) return true;
    std::ranges::reverse(batches);
  }
  for (const auto& batch : batches) {
    const bool hidden = batch.header.control() || aborted.contains(batch.header.base_offset);
    KRONIKA_TRY(TakeBatch(partition, batch.header, batch.bytes, hidden));
    if (state.done || options_.out_of_time()) return true;
  }
  // No record lies between the offset that was asked for and the first batch.
  if (options_.newest_first) state.unread.to = std::min(state.unread.to, *asked);
  return true;
}

Status RecordScan::TakeBatch(std::int32_t partition, const wal::BatchHeader& header,
                             const Slice& batch, bool hidden) {
  Partition& state = partitions_.at(partition);
  // One more than a page: the record that finds no room marks where the partition goes on.
  std::deque<RecordExcerpt> found;
  std::size_t bytes = 0;
  const auto keep = [&](const wal::BatchHeader&, const wal::RecordView& record) {
    if (!options_.newest_first && Overflows(found.size(), bytes)) return;
    if (record.offset >= state.unread.to || !options_.matches(record)) return;
    RecordExcerpt excerpt = ExcerptOf(partition, record, options_.limits);
    bytes += BytesHeld(excerpt);
    if (!options_.newest_first) return found.push_back(std::move(excerpt));
    found.push_front(std::move(excerpt));
    while (Overflows(found.size() - 1, bytes - BytesHeld(found.back()))) {
      bytes -= BytesHeld(found.back());
      found.pop_back();
    }
  };
  if (!hidden) KRONIKA_TRY(client::ReadRecords(batch, state.unread.from, keep));
  if (options_.newest_first) {
    state.unread.to = std::min(state.unread.to, header.base_offset);
  } else {
    state.unread.from = std::max(state.unread.from, header.next_offset());
  }
  for (auto& record : found) {
    if (!state.done) Offer(std::move(record));
  }
  if (header.control()) return {};  // its time is the broker's, not the producer's
  if (page_.size() == options_.records_max && RankOf(header.max_timestamp) >= page_.rbegin()->first)
    state.done = true;
  return {};
}

void RecordScan::Offer(RecordExcerpt record) {
  std::int64_t& rank = partitions_.at(record.partition).rank;
  rank = std::max(rank, RankOf(record.timestamp));
  page_bytes_ += BytesHeld(record);
  page_.emplace(rank, std::move(record));
  while (Overflows(page_.size(), page_bytes_)) DropLast();
}

void RecordScan::Truncate(std::size_t count) {
  while (page_.size() > count) DropLast();
}

// The record is unread again, with all behind it in its partition.
void RecordScan::DropLast() {
  const auto last = std::prev(page_.end());
  Partition& state = partitions_.at(last->second.partition);
  state.done = true;
  if (options_.newest_first) {
    state.unread.to = last->second.offset + 1;
  } else {
    state.unread.from = last->second.offset;
  }
  page_bytes_ -= BytesHeld(last->second);
  page_.erase(last);
}

bool RecordScan::Overflows(std::size_t records, std::size_t bytes) const {
  return records > options_.records_max || (records > 1 && bytes > options_.bytes_max);
}

std::int64_t RecordScan::RankOf(std::int64_t timestamp) const {
  return options_.newest_first ? ~timestamp : timestamp;  // a minus could overflow
}

std::vector<RecordExcerpt> RecordScan::Records() const {
  std::vector<RecordExcerpt> out;
  for (const auto& [rank, record] : page_) out.push_back(record);
  return out;
}

Ranges RecordScan::Rest() const {
  Ranges out;
  for (const auto& [partition, state] : partitions_) {
    if (state.unread.from < state.unread.to) out[partition] = state.unread;
  }
  return out;
}

}  // namespace kronika::web
