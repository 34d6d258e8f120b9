// See read_window.h.
#include "broker/share/read_window.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kScanOnLoopBytesMax = 32 << 10;
constexpr std::size_t kWindowRunsMax = 20'000;
constexpr std::int64_t kScannedRecordsMax = 200'000;  // the batch that passes it is the last one

// Follows the batches of one read, as a consumer does.
class AbortedProducers {
 public:
  explicit AbortedProducers(std::span<const AbortedFrom> aborted)
      : ahead_(aborted.begin(), aborted.end()) {
    std::ranges::sort(ahead_, std::greater(), &AbortedFrom::first_offset);
  }

  bool IsAborted(const wal::BatchHeader& header) {
    if (!header.transactional()) return false;
    for (; !ahead_.empty() && ahead_.back().first_offset <= header.last_offset(); ahead_.pop_back())
      open_.insert(ahead_.back().producer_id);
    if (header.control()) open_.erase(header.producer_id);
    return open_.contains(header.producer_id) && !KRONIKA_PLANTED("share-aborted-delivered");
  }

 private:
  std::vector<AbortedFrom> ahead_;  // the nearest last
  std::set<std::int64_t> open_;
};

bool IsSparse(const ReadWindow::Batch& batch) {
  return batch.header.record_count <= batch.header.last_offset_delta;
}

ReadWindow::Run RunOf(const wal::RecordView& record, std::size_t batch, const WindowRules& rules) {
  ReadWindow::Run out{.range = {record.offset, record.offset + 1}, .batch = batch};
  const std::vector<wal::RecordHeader> headers = wal::ParseHeaders(record);
  // A malformed time is from before the topic had the config, and means nothing.
  if (rules.delivery_headers) out.times = wal::ParseDeliveryTimes(headers).value_or(out.times);
  const auto matches = [&filter = rules.filter](const wal::RecordHeader& header) {
    return filter && header.key == filter->name && header.value &&
           AsText(*header.value) == filter->value;
  };
  out.filtered_out = rules.filter && std::ranges::none_of(headers, matches);
  return out;
}

void AddRun(std::vector<ReadWindow::Run>& runs, const ReadWindow::Run& run) {
  if (!runs.empty()) {
    ReadWindow::Run& last = runs.back();
    if (last.range.end == run.range.first && last.batch == run.batch && last.times == run.times &&
        last.filtered_out == run.filtered_out) {
      last.range.end = run.range.end;
      return;
    }
  }
  runs.push_back(run);
}

void ScanBatch(ReadWindow& window, const ReadWindow::Run& whole, const WindowRules& rules) {
  const auto& [bytes, header] = window.batches[whole.batch];
  wal::RecordReader reader(bytes.bytes(), header);
  for (std::int64_t next = whole.range.first; window.runs.size() < kWindowRunsMax;) {
    const auto record = reader.Next();
    // No batch gets into a log unread. If this one did, the consumer sees it and can reject it.
    if (!record && next < whole.range.end)
      window.runs.push_back({.range = {next, whole.range.end}, .batch = whole.batch});
    if (!record || *record == nullptr) return;
    if ((*record)->offset < next || (*record)->offset >= whole.range.end) continue;
    AddRun(window.runs, RunOf(**record, whole.batch, rules));
    next = (*record)->offset + 1;
  }
}

}  // namespace

std::size_t ReadWindow::bytes() const {
  std::size_t out = runs.size() * sizeof(Run);
  for (const Batch& batch : batches) out += batch.bytes.size();
  return out;
}

ReadWindow MakeWindow(std::int64_t offset, const Slices& batches,
                      std::span<const AbortedFrom> aborted) {
  ReadWindow out{.range = {offset, offset}};
  AbortedProducers producers(aborted);
  for (const Slice& slice : batches) {
    for (std::size_t at = 0; at < slice.size();) {
      const auto header = wal::ParseBatchHeader(slice.bytes().subspan(at));
      if (!header || header->total_bytes > slice.size() - at) return out;
      const OffsetRange range{std::max(header->base_offset, out.range.end), header->next_offset()};
      const bool is_aborted = producers.IsAborted(*header);
      if (!is_aborted && !header->control() && header->record_count > 0 && range.size() > 0) {
        out.runs.push_back({.range = range, .batch = out.batches.size()});
        out.batches.push_back({slice.Sub(at, header->total_bytes), *header});
      }
      out.range.end = std::max(out.range.end, range.end);
      at += header->total_bytes;
    }
  }
  return out;
}

bool NeedsScan(const ReadWindow& window, const WindowRules& rules) {
  return rules.delivery_headers || rules.filter || std::ranges::any_of(window.batches, IsSparse);
}

bool IsSlowToScan(const ReadWindow& window) {
  const auto is_compressed = [](const ReadWindow::Batch& batch) {
    return batch.header.codec() != wal::Codec::kNone;
  };
  return window.bytes() > kScanOnLoopBytesMax || std::ranges::any_of(window.batches, is_compressed);
}

void ScanRecords(ReadWindow& window, const WindowRules& rules) {
  std::int64_t scanned = 0;
  for (const ReadWindow::Run& whole : std::exchange(window.runs, {})) {
    if (scanned >= kScannedRecordsMax) {
      window.range.end = whole.range.first;
      return;
    }
    ScanBatch(window, whole, rules);
    if (window.runs.size() >= kWindowRunsMax) {
      window.range.end = window.runs.back().range.end;
      return;
    }
    scanned += window.batches[whole.batch].header.record_count;
  }
}

}  // namespace kronika::broker
