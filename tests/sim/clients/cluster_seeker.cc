// See cluster_seeker.h.
#include "tests/sim/clients/cluster_seeker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/sim/oracles/cluster_records.h"
#include "wal/record_batch.h"

namespace kronika::sim {
namespace {

constexpr std::int64_t kLargestTimestamp = -3;
constexpr int kFetchesPerSeek = 3;

}  // namespace

SimSeeker::SimSeeker(ClientWorld& world, ReaderPlan plan)
    : world_(world),
      client_(world, fmt::format("seeker-{}-{}", plan.topic, plan.partition)),
      plan_(std::move(plan)) {}

void SimSeeker::SeekLater() {
  search_.reset();
  client_.After(std::chrono::milliseconds(20 + world_.rng.Below(500)), [this] { Seek(); });
}

void SimSeeker::Seek() {
  const std::int64_t end = world_.oracle.End(log());
  if (end <= start_) return SeekLater();
  next_ = start_ + static_cast<std::int64_t>(world_.rng.Below(end - start_));
  broker_ = world_.AnyBroker();
  const auto seen = timestamps_.lower_bound(next_);
  if (seen == timestamps_.end() || world_.rng.Chance(0.6)) return Fetch(kFetchesPerSeek);
  const auto shift = static_cast<std::int64_t>(world_.rng.Chance(0.5) ? 0 : world_.rng.Below(500));
  const std::int64_t at_least = world_.rng.Chance(0.2) ? kLargestTimestamp : seen->second + shift;
  client_.Refresh(plan_.topic, [this, at_least] { AskTime(at_least); });
}

void SimSeeker::AskTime(std::int64_t at_least) {
  broker_ = client_.Leader(plan_.partition).broker;
  if (broker_.value < 0) return SeekLater();
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = 1000;
  auto& topic = request.topics.emplace_back();
  topic.name = plan_.topic;
  topic.partitions.push_back({.partition_index = plan_.partition, .timestamp = at_least});
  auto answered = [this, at_least](const Result<kafka::ListOffsetsResponse>& answer) {
    if (!answer) return SeekLater();
    const auto& found = answer->topics.at(0).partitions.at(0);
    if (found.error_code != kafka::KafkaError::kNone) return SeekLater();
    TakeTime({at_least == kLargestTimestamp ? found.timestamp : at_least, found.offset,
              found.timestamp, at_least == kLargestTimestamp});
  };
  client_.Ask(broker_, request, world_.Version(7, 10), answered);
}

// The fetches bring the record before the one that was found, and the log's start.
void SimSeeker::TakeTime(const Search& search) {
  world_.Count("searches by time");
  if (!plan_.trimmed) CheckSearch(search, 0);
  if (search.offset < 0) return SeekLater();
  search_ = search;
  search_->is_largest = false;  // later records have come since
  next_ = std::max(start_, search.offset - 1);
  Fetch(kFetchesPerSeek);
}

void SimSeeker::CheckSearch(const Search& search, std::int64_t log_start) {
  for (auto at = timestamps_.lower_bound(log_start); at != timestamps_.end(); ++at) {
    const auto [offset, timestamp] = *at;
    const bool matches = timestamp >= search.at_least;
    const bool passed_over = matches && (search.offset < 0 || offset < search.offset);
    const bool is_other = offset == search.offset && (!matches || timestamp != search.timestamp);
    if (!passed_over && !is_other && !(search.is_largest && timestamp > search.timestamp)) continue;
    return Violation(fmt::format("a search for time {} gives {} at {}, and offset {} has {}",
                                 search.at_least, search.timestamp, search.offset, offset,
                                 timestamp));
  }
}

void SimSeeker::Fetch(int fetches_left) {
  if (fetches_left == 0 || next_ >= world_.oracle.End(log())) return SeekLater();
  kafka::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(world_.rng.Below(600));
  request.min_bytes = 1;
  request.max_bytes = static_cast<std::int32_t>(1 + world_.rng.Below(20'000));
  request.topics.push_back({.topic = plan_.topic,
                            .topic_id = plan_.topic_id,
                            .partitions = {{.partition = plan_.partition,
                                            .fetch_offset = next_,
                                            .partition_max_bytes = request.max_bytes}}});
  auto answered = [this, fetches_left](const Result<kafka::FetchResponse>& answer) {
    if (!answer) return SeekLater();
    const auto& partition = answer->responses.at(0).partitions.at(0);
    start_ = std::max(start_, partition.log_start_offset);
    if (const auto wrong = world_.oracle.CheckStart(log(), start_, 0); !wrong.empty())
      return Violation(wrong);
    if (partition.error_code == kafka::KafkaError::kOffsetOutOfRange && next_ >= start_)
      return Violation(fmt::format("{} is out of range, inside the log", next_));
    if (partition.error_code == kafka::KafkaError::kKafkaStorageError)
      world_.Count("remote reads refused");
    if (partition.error_code != kafka::KafkaError::kNone) return SeekLater();
    Take(partition);
    Fetch(fetches_left - 1);
  };
  client_.Ask(broker_, request, world_.Version(11, 17), answered);
}

void SimSeeker::Take(const kafka::FetchResponsePartition& answer) {
  const Slice bytes = Flatten(answer.records.value_or(Slices{}));
  std::vector<OracleRecord> records;
  if (!ParseRecords({bytes}, next_, records))
    return Violation(fmt::format("malformed batches from {} on", next_));
  for (const OracleRecord& record : records) {
    if (record.offset != next_)
      return Violation(fmt::format("offset {} follows {}", record.offset, next_ - 1));
    if (const auto wrong = world_.oracle.Shown(log(), record); !wrong.empty())
      return Violation(wrong);
    ++next_;
  }
  for (Bytes rest = bytes.bytes(); !rest.empty();) {
    const wal::BatchHeader header = *wal::ParseBatchHeader(rest);
    for (std::int64_t offset = header.base_offset; offset < header.next_offset(); ++offset)
      timestamps_[offset] = header.max_timestamp;
    rest = rest.subspan(header.total_bytes);
  }
  if (search_) CheckSearch(*search_, start_);
}

void SimSeeker::Violation(const std::string& what) {
  world_.Violation(
      fmt::format("{}-{} on broker {}: {}", plan_.topic, plan_.partition, broker_.value, what));
}

}  // namespace kronika::sim
