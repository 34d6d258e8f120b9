// See copy_oracle.h.
#include "tests/sim/source/copy_oracle.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace kronika::sim {
namespace {

auto LoggedBetween(const LoggedRecords& records, std::int64_t from, std::int64_t end) {
  return std::ranges::subrange(records.lower_bound(std::min(from, end)), records.lower_bound(end));
}

// The offset of each key's newest record, unless that is a tombstone.
std::map<std::string_view, std::int64_t> LiveOffsetsOf(const LoggedRecords& records) {
  std::map<std::string_view, std::int64_t> out;
  for (const auto& [offset, record] : records) {
    out[record.key] = offset;
    if (!record.value) out.erase(record.key);
  }
  return out;
}

// The CRC covers all of a batch but its offset and leader epoch. Compaction changes it.
bool IsCopyOf(const LoggedRecord& copy, const LoggedRecord& original, bool compacted) {
  return copy.key == original.key && copy.value == original.value &&
         copy.timestamp == original.timestamp &&
         (compacted || copy.batch.crc == original.batch.crc);
}

std::string CompareWithHistory(const LoggedRecords& history, const SourceLog& source,
                               const MirrorCopy& copy, const broker::MirrorPartitionReport& report,
                               bool compacted) {
  for (const auto& [offset, record] : LoggedBetween(copy.records, copy.start, report.copied_end)) {
    if (!history.contains(offset) || !IsCopyOf(record, history.at(offset), compacted))
      return fmt::format("offset {} is not the source's record", offset);
  }
  const auto live = LiveOffsetsOf(history);
  std::int64_t lost = 0;
  for (const auto& [offset, record] : LoggedBetween(history, copy.start, report.copied_end)) {
    if (copy.records.contains(offset)) continue;
    if (compacted && !(live.contains(record.key) && live.at(record.key) == offset)) continue;
    if (offset >= source.start()) return fmt::format("offset {} was not copied", offset);
    ++lost;
  }
  if (lost <= report.lost_records && report.lost_records <= source.deleted_offsets()) return "";
  return fmt::format("{} records are reported as lost, {} are missing, and the source deleted {}",
                     report.lost_records, lost, source.deleted_offsets());
}

}  // namespace

std::string CheckCopiedRecords(const SourceLog& source, const MirrorCopy& copy,
                               const broker::MirrorPartitionReport& report, bool compacted) {
  const bool diverged = report.stop == broker::MirrorStop::kDiverged;
  for (const auto& [records, lost_from] : source.former_histories()) {
    if ((diverged || report.ended) && report.copied_end > lost_from &&
        CompareWithHistory(records, source, copy, report, compacted).empty() &&
        !CompareWithHistory(source.history(), source, copy, report, compacted).empty())
      return "";
  }
  if (diverged) return "it has stopped as diverged, but is no copy of a log that lost its tail";
  if (compacted && !report.ended && report.stop == broker::MirrorStop::kNone &&
      LiveOffsetsOf(copy.records) != LiveOffsetsOf(source.history()))
    return "it has other keys or values than the source";
  return CompareWithHistory(source.history(), source, copy, report, compacted);
}

std::string CheckCopiedTransactions(const SourceLog& source, const MirrorCopy& copy,
                                    const broker::MirrorPartitionReport& report) {
  std::map<std::int64_t, std::int64_t> open;  // by producer id
  TransactionStarts aborted;
  for (const auto& [offset, record] : LoggedBetween(source.history(), 0, report.copied_end)) {
    const std::int64_t producer = record.batch.producer_id;
    if (record.batch.transactional()) open.try_emplace(producer, offset);
    if (!record.batch.control()) continue;
    const bool aborts = record.key.back() == 0;
    if (aborts) aborted[open.at(producer)] = producer;
    open.erase(producer);
  }
  std::map<std::int64_t, std::int64_t> reported;
  for (const auto& [producer, offset] : report.transactions) reported[producer] = offset;
  if (reported != open)
    return fmt::format("it reports the transactions {}, but {} were open", reported, open);
  for (const auto& [producer, offset] : open) aborted[offset] = producer;
  if (copy.aborted == aborted) return "";
  return fmt::format("its aborted transactions are {} instead of {}", copy.aborted, aborted);
}

std::string CheckKeptProducers(const SourceLog& source,
                               const std::vector<broker::ActiveProducer>& kept,
                               const std::vector<metadata::ProducerIdRange>& forgotten) {
  std::map<std::int64_t, wal::BatchHeader> expected;
  for (const LoggedRecord& record : std::views::values(source.history())) {
    const auto has_it = [&](const auto& range) { return range.Contains(record.batch.producer_id); };
    if (record.batch.has_producer_id() && std::ranges::none_of(forgotten, has_it))
      expected[record.batch.producer_id] = record.batch;
  }
  for (const broker::ActiveProducer& producer : kept) {
    const auto found = expected.extract(producer.id);
    if (!found) return fmt::format("producer {} is not forgotten", producer.id);
    const wal::BatchHeader& last = found.mapped();
    const bool is_fenced = last.transactional() && !last.control();
    if (producer.epoch == last.producer_epoch + (is_fenced ? 1 : 0) &&
        producer.coordinator_epoch < 0 &&
        (last.transactional() || producer.last_sequence == last.last_sequence()))
      continue;
    return fmt::format(
        "producer {} has a wrong epoch ({}), sequence ({}) or coordinator epoch ({})", producer.id,
        producer.epoch, producer.last_sequence, producer.coordinator_epoch);
  }
  return expected.empty() ? "" : fmt::format("producer {} is forgotten", expected.begin()->first);
}

}  // namespace kronika::sim
