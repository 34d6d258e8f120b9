// See dead_letter_replay.h.
#include "client/share/dead_letter_replay.h"

#include <algorithm>
#include <tuple>

#include "base/text/parse_number.h"
#include "client/admin/admin.h"
#include "client/net/clock.h"
#include "wal/delivery_times.h"

namespace kronika::client {
namespace {

// Small, to stay within any usual max.message.bytes.
constexpr std::size_t kReplayBatchBytes = 16 << 10;
constexpr std::size_t kReplayHeldBytesMax = 4 << 20;
// For letters without an epoch: a record that is newer by more than this is of a recreated topic.
constexpr std::int64_t kProducerClockSkewMs = 60'000;

std::optional<std::string> OwnedText(const std::optional<Bytes>& bytes) {
  return bytes ? std::optional(std::string(AsText(*bytes))) : std::nullopt;
}

// Any other record gives one without a group.
DeadLetter ParseDeadLetter(const wal::RecordView& record) {
  DeadLetter out{.offset = record.offset,
                 .source = {.partition = -1},
                 .content = {OwnedText(record.key), OwnedText(record.value), {}, record.timestamp}};
  for (const auto& [key, value] : wal::ParseHeaders(record)) {
    const std::string_view text = value ? AsText(*value) : "";
    if (key == "__dlq.errors.group") {
      out.group = text;
    } else if (key == "__dlq.errors.topic") {
      out.source.topic = text;
    } else if (key == "__dlq.errors.partition") {
      out.source.partition = ParseWhole<std::int32_t>(text).value_or(-1);
    } else if (key == "__dlq.errors.offset") {
      out.source_offset = ParseWhole<std::int64_t>(text).value_or(-1);
    } else if (key == "__dlq.errors.leader.epoch") {
      out.source_epoch = ParseWhole<std::int32_t>(text);
    } else if (!key.starts_with("__dlq.errors.") && key != wal::kDeliverAtHeader &&
               key != wal::kExpiresAtHeader) {
      out.content.headers.emplace_back(key, OwnedText(value));
    }
  }
  if (out.source.partition < 0 || out.source_offset < 0) out.group.clear();
  return out;
}

bool HasHigherEpoch(const DeadLetter& letter, const RecordContent& record) {
  return letter.source_epoch && record.leader_epoch > *letter.source_epoch;
}

// A mirror or a restore raises the epochs too, but keeps the timestamps.
bool IsNewerThan(const DeadLetter& letter, const RecordContent& record) {
  if (letter.source_epoch && !HasHigherEpoch(letter, record)) return false;
  const std::int64_t skew_ms = letter.source_epoch ? 0 : kProducerClockSkewMs;
  return record.timestamp - skew_ms > letter.content.timestamp;
}

std::size_t ContentBytes(const RecordContent& content) {
  const auto size = [](const auto& text) { return text ? text->size() : 0; };
  std::size_t out = sizeof(content) + size(content.key) + size(content.value);
  for (const auto& [key, value] : content.headers) out += key.size() + size(value);
  return out;
}

}  // namespace

DeadLetterReplay::DeadLetterReplay(Cluster& cluster, ReplayOptions options)
    : cluster_(cluster),
      options_(std::move(options)),
      coordinator_(cluster, options_.progress_group) {}

Status DeadLetterReplay::Start() {
  const std::string& topic = options_.dead_letter_topic;
  KRONIKA_TRY(cluster_.DescribeTopic(topic));
  const Moment deadline = cluster_.RequestDeadline();
  KRONIKA_ASSIGN(const auto starts, ListOffsets(cluster_, topic, kStartOfLog, deadline));
  KRONIKA_ASSIGN(auto ends, ListOffsets(cluster_, topic, kEndOfLog, deadline));
  KRONIKA_ASSIGN(auto committed, FetchCommitted(coordinator_, {}, deadline));
  if (options_.from_beginning) committed.clear();
  for (const auto& [partition, start] : starts) {
    LetterRange range{std::max(start, committed[{topic, partition}].offset), ends[partition]};
    resumed_ = resumed_ || range.next > start;
    if (options_.within) {
      const auto bounds = options_.within->find(partition);
      if (bounds == options_.within->end()) continue;
      range = {std::max(range.next, bounds->second.next), std::min(range.end, bounds->second.end)};
    }
    if (range.next >= range.end) continue;
    // This also finds a missing right to the group before anything is produced.
    KRONIKA_TRY(Commit({topic, partition}, range.next));
    unread_[partition] = range;
    letters_left_ += range.end - range.next;
  }
  return {};
}

Status DeadLetterReplay::Step() {
  const TopicPartition from{options_.dead_letter_topic, unread_.begin()->first};
  LetterRange& range = unread_.begin()->second;
  std::int64_t step_end = range.end;
  std::vector<DeadLetter> letters;
  const auto choose = [&](std::int32_t, const wal::BatchHeader&, const wal::RecordView& record) {
    if (record.offset >= step_end) return;
    DeadLetter letter = ParseDeadLetter(record);
    if (letter.group.empty() || !options_.is_chosen(letter)) return;
    if (WasReplayed(from.partition, letter)) {
      resumed_ = true;
      return;
    }
    letters.push_back(std::move(letter));
    if (letters.size() == options_.step_letters_max) step_end = record.offset + 1;
  };
  KRONIKA_ASSIGN(const std::int64_t fetched_end, Fetch(from, range.next, choose));
  std::ranges::sort(letters, {},
                    [](const DeadLetter& it) { return std::tie(it.source, it.offset); });
  std::span<DeadLetter> left(letters);
  Status replayed;
  while (replayed && !left.empty()) replayed = ReplayFront(left);
  std::int64_t next = std::min(fetched_end, step_end);
  for (const DeadLetter& letter : left) next = std::min(next, letter.offset);
  const Status committed = Commit(from, next);
  letters_left_ -= next - std::exchange(range.next, next);
  if (next == range.end) unread_.erase(from.partition);
  return replayed ? committed : replayed;
}

bool DeadLetterReplay::WasReplayed(std::int32_t partition, const DeadLetter& letter) const {
  return std::ranges::any_of(options_.earlier, [&](const EarlierReplay& replay) {
    const auto position = replay.positions.find(partition);
    return position != replay.positions.end() && letter.offset < position->second &&
           replay.was_chosen(letter);
  });
}

Status DeadLetterReplay::ReplayFront(std::span<DeadLetter>& letters) {
  const TopicPartition source = letters.front().source;
  std::vector<RecordContent> records;
  for (std::size_t bytes = 0; DeadLetter& letter : letters) {
    if (letter.source != source || bytes >= kReplayHeldBytesMax) break;
    KRONIKA_ASSIGN(auto content, FindContent(letter));
    if (!content) break;
    bytes += ContentBytes(records.emplace_back(std::move(*content)));
  }
  Status produced = Produce(source, records);
  const std::size_t done = records.empty() ? 1 : acknowledged_;
  for (const DeadLetter& letter : letters.first(done)) {
    ReplayCounts& counts = counts_[source];
    counts.first_offset = std::min(counts.first_offset, letter.source_offset);
    counts.last_offset = std::max(counts.last_offset, letter.source_offset);
    ++(records.empty() ? counts.missing : counts.records);
  }
  letters = letters.subspan(done);
  if (!produced && done < records.size())
    produced.error().where =
        source.Describe() + ", offset " + std::to_string(letters.front().source_offset);
  return produced;
}

Result<std::int64_t> DeadLetterReplay::Fetch(const TopicPartition& where, std::int64_t offset,
                                             const TopicReader::OnPartitionRecord& on_record) {
  TopicReader reader(cluster_, where.topic, {{where.partition, offset}});
  reader.limits.partition_bytes_max = 256 << 10;
  for (const Moment deadline = Now() + options_.patience; Now() < deadline;) {
    KRONIKA_TRY(reader.Round(on_record));
    if (const auto next = reader.positions().at(where.partition); next > offset) return next;
  }
  if (auto trouble = reader.StuckFor(Milliseconds(0))) return std::unexpected(std::move(*trouble));
  return Fail(ErrorCode::kUnavailable, "timed out reading offset " + std::to_string(offset),
              where.Describe());
}

Result<std::optional<RecordContent>> DeadLetterReplay::FindContent(DeadLetter& letter) {
  RecordContent& copied = letter.content;
  if (copied.key || copied.value || !copied.headers.empty()) return std::move(copied);
  if (fetched_source_ != letter.source || !fetched_.contains(letter.source_offset)) {
    fetched_source_ = letter.source;
    fetched_.clear();
    const std::string& topic = letter.source.topic;
    const Moment deadline = cluster_.RequestDeadline();
    KRONIKA_ASSIGN(auto starts, ListOffsets(cluster_, topic, kStartOfLog, deadline));
    if (letter.source_offset < starts[letter.source.partition]) return std::nullopt;
    KRONIKA_ASSIGN(auto ends, ListOffsets(cluster_, topic, kEndOfLog, deadline));
    if (letter.source_offset >= ends[letter.source.partition]) return std::nullopt;
    const auto keep = [this](std::int32_t, const wal::BatchHeader& batch,
                             const wal::RecordView& record) {
      RecordContent& content = fetched_[record.offset] = ParseDeadLetter(record).content;
      content.leader_epoch = batch.leader_epoch;
    };
    KRONIKA_TRY(Fetch(letter.source, letter.source_offset, keep));
  }
  const auto found = fetched_.find(letter.source_offset);
  if (found == fetched_.end() || IsNewerThan(letter, found->second)) return std::nullopt;
  if (HasHigherEpoch(letter, found->second) && !options_.trusts_copies) {
    return Fail(ErrorCode::kInvalidArgument,
                "the topic was restored, mirrored or recreated after this record's dead letter, so "
                "it may be another record; leave out older letters with --since, or take it with "
                "--accept-loss",
                letter.source.Describe() + ", offset " + std::to_string(letter.source_offset));
  }
  return found->second;
}

Status DeadLetterReplay::Produce(const TopicPartition& where,
                                 const std::vector<RecordContent>& records) {
  acknowledged_ = options_.dry_run ? records.size() : 0;
  if (options_.dry_run || records.empty()) return {};
  const auto [place, is_new] = producers_.try_emplace(
      where.topic, cluster_, where.topic,
      ProducerOptions{.codec = options_.codec, .delivery_timeout = options_.patience},
      [this](const Delivery& delivery) {
        if (!refusal_) refusal_ = delivery.error;
        if (!refusal_) acknowledged_ += delivery.records;
      });
  Producer& producer = place->second;
  if (is_new) KRONIKA_TRY(producer.Start(cluster_.RequestDeadline()));
  if (producer.topic().Find(where.partition) == nullptr)
    return Fail(ErrorCode::kNotFound, "the partition does not exist", where.Describe());
  std::vector<wal::NewRecord> batch;
  std::size_t bytes = 0;
  for (const RecordContent& each : records) {
    if (!batch.empty() && bytes + ContentBytes(each) > kReplayBatchBytes) {
      producer.Send(where.partition, std::exchange(batch, {}), 0);
      bytes = 0;
    }
    bytes += ContentBytes(each);
    batch.push_back(
        {WallMilliseconds(), each.key, each.value, {each.headers.begin(), each.headers.end()}});
  }
  producer.Send(where.partition, batch, 0);
  const Status flushed = producer.Flush();
  return refusal_ ? std::unexpected(*refusal_) : flushed;
}

Status DeadLetterReplay::Commit(const TopicPartition& where, std::int64_t offset) {
  if (options_.dry_run) return {};
  const CommittedOffsets offsets{{where, {.offset = offset, .metadata = options_.selection}}};
  KRONIKA_ASSIGN(const auto refused, CommitOffsets(coordinator_, {.never_expires = true}, offsets,
                                                   cluster_.RequestDeadline()));
  if (refused.empty()) return {};
  return std::unexpected(FromKafka(refused.begin()->second, "group " + options_.progress_group));
}

}  // namespace kronika::client
