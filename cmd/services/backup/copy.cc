// See copy.h.
#include "cmd/services/backup/copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/services/backup/formats/sieve.h"
#include "cmd/services/backup/formats/words.h"

namespace kronika::backup {
namespace {

using kafka::KafkaError;

// Small, so that a broker's loop and its disk are soon back with its other clients.
constexpr std::int32_t kFetchBytes = 256 << 10;

class Copy {
 public:
  Copy(Leaders& leaders, const CopyTask& task, LogSink& writer)
      : leaders_(leaders),
        task_(task),
        writer_(writer),
        surveyed_(task.topic.partitions[static_cast<std::size_t>(task.partition)]),
        name_(fmt::format("{}-{}", task.topic.name, task.partition)),
        compacted_(task.topic.InForce("cleanup.policy").contains("compact")),
        end_(surveyed_.end) {}

  Result<StoredLog> Run() {
    KRONIKA_TRY(BeginAt(surveyed_.start));
    // Once at least: only a fetch names the topic by its id.
    do {
      KRONIKA_ASSIGN(const auto fetched, Fetch());
      KRONIKA_TRY(fetched.error == KafkaError::kNone ? Take(fetched) : BeginAnew());
    } while (!IsDone());
    if (sieve_.HasOpenBelow(surveyed_.end))
      leaders_.watcher().Warn(name_ +
                              ": a transaction stayed open; the copy records it as aborted");
    std::int64_t end = std::max(end_, position_);
    for (const Batch& marker : sieve_.AbortOpen(end)) {
      KRONIKA_TRY(Write(marker));
      end = marker.header.next_offset();
    }
    return writer_.Finish(end);
  }

 private:
  bool IsDone() const {
    if (position_ < end_) return false;
    return !sieve_.HasOpenBelow(surveyed_.end) || position_ >= given_up_at_;
  }

  Status BeginAt(std::int64_t start) {
    position_ = start_ = start;
    sieve_ = Sieve(start);
    began_ = client::Now();
    return writer_.Begin(start);
  }

  Status BeginAnew() {
    KRONIKA_ASSIGN(auto starts, leaders_.ListStarts());
    const std::int64_t start = starts[task_.partition];
    if (start <= position_) {
      return Fail(ErrorCode::kCorruption,
                  fmt::format("the log does not reach offset {} any more", position_), name_);
    }
    leaders_.watcher().Warn(name_ + ": its oldest records were deleted before they were copied");
    KRONIKA_TRY(leaders_.watcher().Passed(0, Surveyed(start) - Surveyed(position_)));
    return BeginAt(start);
  }

  std::int64_t Surveyed(std::int64_t offset) const { return std::min(offset, surveyed_.end); }

  // Its error is none, or that the offset is out of range.
  Result<client::Fetched> Fetch() {
    // For the broker's download from its bucket, or else for a marker.
    const client::Milliseconds wait = position_ < end_
                                          ? leaders_.cluster().options().request_timeout / 4
                                          : client::Milliseconds(IsDone() ? 0 : 200);
    const client::FetchCall call{.topic = task_.topic.name,
                                 .topic_id = leaders_.topic().id,
                                 .partitions = {{task_.partition, position_}},
                                 .partition_bytes_max = kFetchBytes,
                                 .wait_max = wait};
    client::Fetched out;
    const auto ask = [&](client::Connection& leader, client::Moment deadline) -> Status {
      KRONIKA_TRY(client::SendFetch(leader, call, deadline));
      KRONIKA_ASSIGN(auto answer, client::ReceiveFetch(leader, deadline));
      if (answer.size() != 1)
        return Fail(ErrorCode::kCorruption, "missing from the broker's response", name_);
      out = std::move(answer.front());
      if (out.error == KafkaError::kOffsetOutOfRange) return {};
      if (out.error != KafkaError::kNone)
        return std::unexpected(client::FromKafka(out.error, name_));
      if (!out.records.empty() || position_ >= end_) return {};
      return Fail(ErrorCode::kUnavailable,
                  fmt::format("no records were received from offset {}; if the topic is tiered, "
                              "see `kronika storage status`",
                              position_),
                  name_);
    };
    KRONIKA_TRY(leaders_.Call(task_.partition, ask));
    return out;
  }

  Status Take(const client::Fetched& fetched) {
    if (client::Now() >= task_.transactions_until)
      given_up_at_ = std::min(given_up_at_, fetched.high_watermark);
    KRONIKA_ASSIGN(auto batches, client::BatchesOf(fetched.records));
    const std::int64_t before = position_;
    for (Batch& batch : batches) {
      if (IsDone()) break;
      if (const auto sound = wal::ParseCheckedBatch(batch.bytes.bytes()); !sound)
        return Fail(
            ErrorCode::kCorruption,
            "a batch is corrupt as fetched (run `kronika cluster check`): " + sound.error().text,
            name_);
      const wal::BatchHeader header = batch.header;
      if (header.next_offset() <= position_) continue;
      if (header.base_offset > position_ || header.record_count <= header.last_offset_delta)
        NoteThinned(fetched.high_watermark);
      position_ = header.next_offset();
      const auto kept = sieve_.Pass(std::move(batch));
      if (!kept) return Fail(ErrorCode::kCorruption, kept.error().text, name_);
      if (*kept) KRONIKA_TRY(Write(**kept));
    }
    if (position_ == before && position_ < end_)
      return Fail(ErrorCode::kCorruption, "the leader's response contains no complete batch",
                  name_);
    return leaders_.watcher().Passed(fetched.records.size(),
                                     Surveyed(position_) - Surveyed(before));
  }

  void NoteThinned(std::int64_t high_watermark) {
    if (!compacted_) return;
    end_ = std::max(end_, high_watermark);
    const std::string kept = task_.topic.InForce("delete.retention.ms");
    const auto spent = std::chrono::duration_cast<client::Milliseconds>(client::Now() - began_);
    if (position_ == start_ || spent.count() <= Words(kept).Number<std::int64_t>()) return;
    leaders_.watcher().Warn(name_ +
                            ": copying it took longer than its delete.retention.ms, so the copy "
                            "may lack tombstones and markers; raise that config or --rate");
  }

  Status Write(const Batch& batch) {
    return writer_.Append(task_.change ? task_.change(batch) : batch);
  }

  Leaders& leaders_;
  const CopyTask& task_;
  LogSink& writer_;
  const StoredLog& surveyed_;
  const std::string name_;
  const bool compacted_;
  Sieve sieve_{0};
  client::Moment began_;
  std::int64_t start_ = 0;
  std::int64_t position_ = 0;
  std::int64_t end_;                      // the copy reaches at least so far
  std::int64_t given_up_at_ = INT64_MAX;  // the log's end when waiting for markers was over
};

}  // namespace

Result<StoredLog> CopyPartition(Leaders& leaders, const CopyTask& task, LogSink& writer) {
  return Copy(leaders, task, writer).Run();
}

}  // namespace kronika::backup
