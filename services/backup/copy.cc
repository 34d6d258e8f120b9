// See copy.h.
#include "services/backup/copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "services/backup/formats/words.h"

namespace kronika::backup {
namespace {

using kafka::KafkaError;

// Small, so that a broker's loop and its disk are soon back with its other clients.
constexpr std::int32_t kFetchBytes = 256 << 10;

}  // namespace

// One call of Extend().
class PartitionCopy::Pass {
 public:
  Pass(PartitionCopy& copy, Leaders& leaders, const CopyTask& task)
      : copy_(copy),
        leaders_(leaders),
        task_(task),
        surveyed_(task.topic.partitions[static_cast<std::size_t>(task.partition)]),
        name_(fmt::format("{}-{}", task.topic.name, task.partition)),
        compacted_(task.topic.InForce("cleanup.policy").contains("compact")),
        is_mirror_(task.cut.mirrored_topics.contains(task.topic.name)),
        doubtful_from_(DoubtfulFrom()) {}

  Status Run() {
    copy_.doubts_ = {};
    copy_.end_ = std::max(copy_.end_, surveyed_.end);
    // The first pass fetches once at least: only a fetch names the topic by its id.
    bool must_fetch = !copy_.began_;
    if (must_fetch) KRONIKA_TRY(BeginAt(surveyed_.start));
    while (std::exchange(must_fetch, false) || !IsDone()) {
      KRONIKA_ASSIGN(const auto fetched, Fetch());
      KRONIKA_TRY(fetched.error == KafkaError::kNone ? Take(fetched) : BeginAnew());
    }
    if (!task_.cut.is_paused || is_mirror_) copy_.doubts_.aborts = copy_.sieve_.OpenOffsets();
    return copy_.writer_.Suspend();
  }

 private:
  std::int64_t DoubtfulFrom() const {
    if (task_.cut.is_paused) return surveyed_.end;
    const auto earlier = task_.cut.earlier_ends.find({task_.topic.name, task_.partition});
    return earlier == task_.cut.earlier_ends.end() ? 0 : earlier->second;
  }

  bool IsDone() const {
    if (copy_.position_ < copy_.end_) return false;
    return task_.cut.is_paused || !copy_.sieve_.HasOpenBelow(surveyed_.end) ||
           copy_.position_ >= given_up_at_;
  }

  Status BeginAt(std::int64_t start) {
    copy_.position_ = copy_.start_ = start;
    copy_.sieve_ = Sieve(start);
    copy_.began_ = client::Now();
    copy_.doubts_ = {};
    return copy_.writer_.Begin(start);
  }

  Status BeginAnew() {
    KRONIKA_ASSIGN(auto starts, leaders_.ListStarts());
    const std::int64_t start = starts[task_.partition];
    if (start <= copy_.position_) {
      return Fail(ErrorCode::kCorruption,
                  fmt::format("the log does not reach offset {} any more", copy_.position_), name_);
    }
    leaders_.watcher().Warn(name_ + ": its oldest records were deleted before they were copied");
    KRONIKA_TRY(leaders_.watcher().Passed(0, Surveyed(start) - Surveyed(copy_.position_)));
    return BeginAt(start);
  }

  std::int64_t Surveyed(std::int64_t offset) const { return std::min(offset, surveyed_.end); }

  // Its error is none, or that the offset is out of range.
  Result<client::Fetched> Fetch() {
    // For the broker's download from its bucket, or else for a marker.
    const client::Milliseconds wait = copy_.position_ < copy_.end_
                                          ? leaders_.cluster().options().request_timeout / 4
                                          : client::Milliseconds(IsDone() ? 0 : 200);
    const client::FetchCall call{.topic = task_.topic.name,
                                 .topic_id = leaders_.topic().id,
                                 .partitions = {{task_.partition, copy_.position_}},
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
      if (!out.records.empty() || copy_.position_ >= copy_.end_) return {};
      return Fail(ErrorCode::kUnavailable,
                  fmt::format("no records were received from offset {}; if the topic is tiered, "
                              "see `kronika storage status`",
                              copy_.position_),
                  name_);
    };
    KRONIKA_TRY(leaders_.Call(task_.partition, ask));
    return out;
  }

  Status Take(const client::Fetched& fetched) {
    if (client::Now() >= task_.transactions_until)
      given_up_at_ = std::min(given_up_at_, fetched.high_watermark);
    auto batches = client::BatchesOf(fetched.records);
    if (!batches) return Fail(batches.error().code, batches.error().Describe(), name_);
    const std::int64_t before = copy_.position_;
    for (Batch& batch : *batches) {
      if (IsDone()) break;
      if (const auto sound = wal::ParseCheckedBatch(batch.bytes.bytes()); !sound)
        return Fail(
            ErrorCode::kCorruption,
            "a batch is corrupt as fetched (run `kronika cluster check`): " + sound.error().text,
            name_);
      const wal::BatchHeader header = batch.header;
      if (header.next_offset() <= copy_.position_) continue;
      if (header.base_offset > copy_.position_ || header.record_count <= header.last_offset_delta)
        KRONIKA_TRY(NoteThinned(before, fetched.high_watermark));
      copy_.position_ = header.next_offset();
      const auto kept = copy_.sieve_.Pass(std::move(batch));
      if (!kept) return Fail(ErrorCode::kCorruption, kept.error().text, name_);
      if (!*kept) continue;
      if (IsCommitMarker(**kept)) NoteCommit(header);
      KRONIKA_TRY(copy_.writer_.Append(task_.change ? task_.change(**kept) : **kept));
    }
    if (copy_.position_ == before && copy_.position_ < copy_.end_)
      return Fail(ErrorCode::kCorruption, "the leader's response contains no complete batch",
                  name_);
    return leaders_.watcher().Passed(fetched.records.size(),
                                     Surveyed(copy_.position_) - Surveyed(before));
  }

  // Compaction removes a tombstone or marker no sooner than delete.retention.ms after the records
  // that it concerns, which the copy may have.
  Status NoteThinned(std::int64_t fetched_from, std::int64_t high_watermark) {
    if (!compacted_) return {};
    copy_.end_ = std::max(copy_.end_, high_watermark);
    const std::string kept = task_.topic.InForce("delete.retention.ms");
    const auto spent =
        std::chrono::duration_cast<client::Milliseconds>(client::Now() - *copy_.began_);
    if (fetched_from == copy_.start_ || spent.count() <= Words(kept).Number<std::int64_t>())
      return {};
    return Fail(ErrorCode::kTimedOut,
                "copying it took longer than its delete.retention.ms, so deleted keys could return "
                "and transactions be torn; raise that config or --rate",
                name_);
  }

  // How far a mirror's other partitions lag is not known, so each producer's last commit is listed.
  void NoteCommit(const wal::BatchHeader& marker) {
    if (is_mirror_) {
      copy_.doubts_.commits[marker.producer_id] = marker.base_offset;
    } else if (marker.base_offset >= doubtful_from_) {
      copy_.doubts_.commits.try_emplace(marker.producer_id, marker.base_offset);
    }
  }

  PartitionCopy& copy_;
  Leaders& leaders_;
  const CopyTask& task_;
  const StoredLog& surveyed_;
  const std::string name_;
  const bool compacted_;
  const bool is_mirror_;
  const std::int64_t doubtful_from_;      // of commit markers
  std::int64_t given_up_at_ = INT64_MAX;  // the log's end when waiting for markers was over
};

Status PartitionCopy::Extend(Leaders& leaders, const CopyTask& task) {
  change_ = task.change;
  return Pass(*this, leaders, task).Run();
}

Result<StoredLog> PartitionCopy::Finish() {
  std::int64_t end = std::max(end_, position_);
  for (const Batch& marker : sieve_.AbortOpen(end)) {
    KRONIKA_TRY(writer_.Append(change_ ? change_(marker) : marker));
    end = marker.header.next_offset();
  }
  return writer_.Finish(end);
}

std::string_view CauseOfDoubts(const CutFacts& cut) {
  if (!cut.is_paused)
    return "commits could not be paused in the source; stop these producers for a copy without "
           "doubts";
  if (!cut.mirrored_topics.empty())
    return "the partitions of a mirror lag differently, which may affect earlier commits too; the "
           "mirror's source has them whole";
  return "compaction ran during the copy; stop these producers for a copy without doubts";
}

}  // namespace kronika::backup
