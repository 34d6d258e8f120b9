// See log_reader.h.
#include "broker/partition/log_reader.h"

#include <algorithm>
#include <utility>

#include "broker/tiering/tiering.h"
#include "wal/tail.h"

namespace kronika::broker {
namespace {

// A fetch that is woken repeats its read from the cache. After a read this slow, a busy cache may
// have evicted the first trailers on its path, and would do so in every repetition.
constexpr Duration kSlowBucketRead = wal::DownloadCache::kKeptMin / 2;

// The part of an earlier read at `offset` that is within `limits`.
wal::RemoteRange LimitBucketRead(wal::RemoteRange read, std::int64_t offset,
                                 const wal::ReadLimits& limits) {
  const wal::BatchRange whole = std::exchange(read.range, wal::BatchRange{.next_offset = offset});
  for (const Slice& run : whole.batches) {
    if (!wal::TakeBatches(run, limits, read.range)) break;
  }
  const std::int64_t end = read.range.next_offset;
  if (end < whole.next_offset) read.ended_chunk.reset();
  std::erase_if(read.aborted, [end](const auto& each) { return each.first_offset >= end; });
  return read;
}

ReadResult WouldWait(ReadResult empty) {
  empty.would_wait = true;
  return empty;
}

// It is no damage of the replica, whatever happened in the bucket.
std::unexpected<Error> BucketFailed() {
  return Fail(ErrorCode::kUnavailable,
              "the bucket cannot be read (tiered storage); see `kronika storage status`");
}

// The answer to a query that needs no quorum; -1 where there is no such offset.
std::optional<std::int64_t> OffsetAtHand(const ReplicaLog& log, OffsetQuery::Kind kind) {
  using enum OffsetQuery::Kind;
  const bool has_extents = log.catalog() && !log.catalog()->spans.empty();
  const std::int64_t uploaded = has_extents ? log.catalog()->end_offset() : log.start_offset();
  if (kind == kEarliest) return log.start_offset();
  if (kind == kEarliestLocal) return log.local_start_offset();
  if (kind == kLatestTiered) return has_extents ? uploaded - 1 : -1;
  if (kind == kEarliestPendingUpload) return log.is_tiered() ? uploaded : -1;
  return std::nullopt;
}

}  // namespace

std::int64_t LogReader::ReadableEnd(Isolation isolation) const {
  return isolation == Isolation::kReadCommitted ? log_.last_stable_offset() : log_.high_watermark();
}

ReadResult LogReader::EmptyRead(KafkaError error) const {
  return {.error = error,
          .high_watermark = log_.high_watermark(),
          .last_stable_offset = log_.last_stable_offset(),
          .log_start_offset = log_.local() ? log_.start_offset() : -1};
}

ReadResult LogReader::ResultOf(const ReadRequest& request, wal::BatchRange range) const {
  ReadResult out = EmptyRead(KafkaError::kNone);
  out.records = std::move(range.batches);
  out.has_more = range.next_offset < ReadableEnd(request.isolation);
  if (request.isolation != Isolation::kReadCommitted || range.bytes == 0 || !log_.local())
    return out;
  for (const auto& aborted : log_.local()->aborted().Overlapping(request.offset, range.next_offset))
    out.aborted.push_back({aborted.producer_id, aborted.first_offset});
  return out;
}

void LogReader::Read(ReadRequest request, ReadDone done) {
  if (!log_.local()) return done(EmptyRead(KafkaError::kNotLeaderOrFollower));
  const std::int64_t end =
      leads() ? std::max(leader_->appended_end(), log_.high_watermark()) : log_.high_watermark();
  if (request.offset > end && !request.may_wait && leads())
    return done(WouldWait(EmptyRead(KafkaError::kNone)));
  if (request.offset < log_.start_offset() || request.offset > end)
    return RefuseOffset(request.offset > end, EmptyRead(KafkaError::kOffsetOutOfRange),
                        std::move(done));
  // Also for an empty read: what is appended behind it is recent, whenever the consumer returns.
  const std::int64_t first_recent =
      recent_.OnRead(log_.high_watermark(), log_.environment().loop.Now());
  const bool no_room = request.bytes_max == 0 && !request.first_batch_whole;
  if (no_room || request.offset >= ReadableEnd(request.isolation))
    return done(EmptyRead(KafkaError::kNone));
  wal::ReadLimits limits{.bytes_max = request.bytes_max,
                         .at_least_one = request.first_batch_whole,
                         .for_consumer = true,
                         .is_recent = request.offset >= first_recent};
  if (request.isolation == Isolation::kReadCommitted) limits.offset_max = log_.last_stable_offset();
  // kafkajs asks again for ever if an answer has nothing but empty batches. One at the end has to
  // be given, or no client would reach the end.
  limits.skip_gaps_before = ReadableEnd(request.isolation);
  if (request.offset < log_.local_start_offset())
    return ReadBucket(request, limits, std::move(done));
  wal::BatchRange range{.next_offset = request.offset};
  // A first batch that is in memory and exceeds the limit is no reason to read a segment.
  const bool is_at_limit = !log_.local()->ReadFromMemory(limits, range);
  if (range.bytes > 0 || is_at_limit) return done(ResultOf(request, std::move(range)));
  if (!request.may_wait) return done(WouldWait(EmptyRead(KafkaError::kNone)));
  ReadSegments(request, limits, std::move(done));
}

void LogReader::ReadSegments(const ReadRequest& request, const wal::ReadLimits& limits,
                             ReadDone done) {
  ConsumerPriority::PendingRead pending;
  if (limits.is_recent && leads())
    pending = log_.environment().consumer_priority->BeginRead(log_.group_id());
  auto on_read = [this, owner = log_.watch(), request, start = log_.start_offset(),
                  pending = std::move(pending), removals = log_.local()->aborted_removals(),
                  done = std::move(done)](Result<wal::BatchRange> read) mutable {
    // Without a log an install takes its place, and what is told of its end is older.
    const bool open = !owner.ended() && log_.local();
    if (!open) return done({.error = KafkaError::kNotLeaderOrFollower});
    if (pending && read) log_.environment().consumer_priority->OnDelivered(read->bytes);
    pending.reset();
    if (!read) {
      log_.RepairOrFence(read.error());
      const bool deleted = read.error().code == ErrorCode::kInvalidArgument;
      if (deleted && log_.catalog().serves_reads()) return Read(request, std::move(done));
      return done(
          EmptyRead(deleted ? KafkaError::kOffsetOutOfRange : KafkaError::kKafkaStorageError));
    }
    // Retention or compaction took aborted transactions away whose batches may be among these.
    const bool index_is_newer = request.isolation == Isolation::kReadCommitted && log_.local() &&
                                log_.local()->aborted_removals() != removals;
    if (index_is_newer) return Read(request, std::move(done));
    ReadResult out = ResultOf(request, std::move(*read));
    out.log_start_offset = start;  // no record of an answer lies below its log start
    done(std::move(out));
  };
  log_.local()->Read(request.offset, limits, std::move(on_read));
}

void LogReader::ReadBucket(const ReadRequest& request, const wal::ReadLimits& limits,
                           ReadDone done) {
  Tiering* tiering = log_.environment().tiering;
  if (tiering == nullptr) return OnBucketRead(request, BucketFailed(), std::move(done));
  if (const auto kept = slow_reads_.extract(request.offset)) {
    return OnBucketRead(request, LimitBucketRead(std::move(*kept.mapped()), request.offset, limits),
                        std::move(done));
  }
  const bool waits = request.waits_for_bucket;
  if (!waits && std::ranges::count(downloading_, request.offset) > 0)
    return done(EmptyRead(KafkaError::kNone));
  const auto unanswered = std::make_shared<ReadDone>(std::move(done));
  auto on_read = [this, owner = log_.watch(), request, unanswered,
                  began = log_.environment().loop.Now()](Result<wal::RemoteRange> read) {
    ReadDone reader = std::exchange(*unanswered, nullptr);
    if (reader && (owner.ended() || log_.local() == nullptr))
      return reader({.error = KafkaError::kNotLeaderOrFollower});
    if (reader) return OnBucketRead(request, std::move(read), std::move(reader));
    if (owner.ended()) return;
    std::erase(downloading_, request.offset);
    Loop& loop = log_.environment().loop;
    if (read && read->range.bytes > 0 && loop.Now() - began >= kSlowBucketRead) {
      const auto kept = std::make_shared<wal::RemoteRange>(*std::move(read));
      slow_reads_[request.offset] = kept;
      // The cache keeps the chunk as long, and the batches are slices of it.
      loop.RunAfter(wal::DownloadCache::kKeptMin, [this, owner, kept] {
        if (owner.ended()) return;
        std::erase_if(slow_reads_, [&](const auto& each) { return each.second == kept; });
      });
    }
    waiters_.NotifyAppended(kWakesEveryFetch);
  };
  tiering->Open(log_.catalog().get()).Read(request.offset, limits, std::move(on_read));
  if (waits || !*unanswered) return;
  downloading_.push_back(request.offset);
  std::exchange(*unanswered, nullptr)(EmptyRead(KafkaError::kNone));
}

void LogReader::OnBucketRead(ReadRequest request, Result<wal::RemoteRange> read, ReadDone done) {
  if (request.offset < log_.start_offset()) return done(EmptyRead(KafkaError::kOffsetOutOfRange));
  ReadResult out = EmptyRead(read ? KafkaError::kNone : KafkaError::kKafkaStorageError);
  out.from_bucket = true;
  if (!read) {
    log_.catalog().unreadable_offset() = request.offset;
    return done(std::move(out));
  }
  if (read->range.bytes == 0) {
    const bool passed_gap =
        std::exchange(request.offset, read->range.next_offset) < read->range.next_offset;
    return passed_gap ? Read(request, std::move(done)) : done(std::move(out));
  }
  log_.environment()
      .tiering->Open(log_.catalog().get())
      .ReadAhead(*read, log_.local_start_offset());
  out.records = std::move(read->range.batches);
  out.has_more = read->range.next_offset < ReadableEnd(request.isolation);
  if (request.isolation == Isolation::kReadCommitted) {
    for (const auto& each : read->aborted)
      out.aborted.push_back({each.producer_id, each.first_offset});
  }
  done(std::move(out));
}

// A consumer that is told that an offset is out of range goes back to the beginning or skips to
// the end. A leader that was deposed without knowing it lacks what its successor took, so a quorum
// has to confirm it before it says that an offset lies beyond the end (SAFETY C1). Whoever
// does not lead hears of what is committed a moment later, and after a restart only from a leader.
void LogReader::RefuseOffset(bool beyond_end, ReadResult out, ReadDone done) {
  if (!beyond_end) return done(std::move(out));
  // A consumer that comes from a mirror's source may be ahead of the copy.
  if (!leads() || IsOpenMirror(log_)) {
    out.error = KafkaError::kOffsetNotAvailable;
    return done(std::move(out));
  }
  log_.group()->ReadIndex([this, owner = log_.watch(), out = std::move(out),
                           done = std::move(done)](Result<Index> confirmed) mutable {
    if (!confirmed || owner.ended() || !leads()) out.error = KafkaError::kNotLeaderOrFollower;
    done(std::move(out));
  });
}

void LogReader::FindOffset(OffsetQuery query, OffsetDone done) {
  OffsetAnswer answer;
  if (!leads()) {
    answer.error = LostQuorum(log_.group()) ? KafkaError::kOffsetNotAvailable
                                            : KafkaError::kNotLeaderOrFollower;
    return done(answer);
  }
  if (const auto offset = OffsetAtHand(log_, query.kind)) {
    answer.offset = *offset;
    answer.leader_epoch = EpochOf(answer.offset);
    return done(answer);
  }
  // All others promise the latest: the end, the largest time, or that nothing so late is there. So
  // a quorum has to confirm this leader first (SAFETY C1).
  log_.group()->ReadIndex([this, owner = log_.watch(), query, answer,
                           done = std::move(done)](Result<Index> confirmed) mutable {
    if (confirmed && !owner.ended() && leads())
      return FindConfirmedOffset(query, answer, std::move(done));
    answer.error = KafkaError::kOffsetNotAvailable;
    done(answer);
  });
}

// -1: none is known, or an install takes the log's place.
std::int32_t LogReader::EpochOf(std::int64_t offset) const {
  return log_.local() ? log_.local()->epochs().EpochAt(offset) : -1;
}

void LogReader::FindConfirmedOffset(OffsetQuery query, OffsetAnswer answer, OffsetDone done) {
  // As in Kafka, a record that the client may not read yet is no answer to a search by time.
  const std::int64_t end =
      query.isolation == Isolation::kReadCommitted ? log_.last_stable_offset() : INT64_MAX;
  const auto tell_found = [&] {
    return [this, owner = log_.watch(), answer, end,
            done = std::move(done)](Result<std::optional<wal::OffsetAndTimestamp>> found) mutable {
      if (!found) {
        if (!owner.ended()) log_.RepairOrFence(found.error());
        answer.error = KafkaError::kKafkaStorageError;
      } else if (*found && (*found)->offset < end) {
        answer.offset = (*found)->offset;
        answer.timestamp_ms = (*found)->timestamp;
        if (!owner.ended()) answer.leader_epoch = EpochOf(answer.offset);
      }
      done(answer);
    };
  };
  switch (query.kind) {
    case OffsetQuery::Kind::kEarliest:
    case OffsetQuery::Kind::kEarliestLocal:
    case OffsetQuery::Kind::kLatestTiered:
    case OffsetQuery::Kind::kEarliestPendingUpload:
      break;  // they are at hand
    case OffsetQuery::Kind::kLatest:
      answer.offset = ReadableEnd(query.isolation);
      answer.leader_epoch = static_cast<std::int32_t>(leader_->term().value);
      return done(answer);
    case OffsetQuery::Kind::kEndOfEpoch: {
      const auto found = log_.mirror().EndOfEpoch(query.leader_epoch, log_.local()->epochs(),
                                                  log_.high_watermark(), log_.settings().mirror);
      if (!found) return done({.error = KafkaError::kOffsetNotAvailable});
      answer.offset = found->end_offset;
      answer.leader_epoch = found->epoch;
      return done(answer);
    }
    case OffsetQuery::Kind::kMaxTimestamp:
      return FindLargestTimestamp(tell_found());
    case OffsetQuery::Kind::kTimestamp:
      return FindTimestamp(query.timestamp_ms, 0, tell_found());
  }
  std::unreachable();
}

// No record below `from` is an answer. The local start may move during each step.
void LogReader::FindTimestamp(std::int64_t at_least, std::int64_t from,
                              Callback<FoundRecord> done) {
  from = std::max(from, log_.start_offset());
  const std::int64_t local_start = log_.local_start_offset();
  const bool in_bucket = from < local_start;
  auto go_on = [this, owner = log_.watch(), at_least, local_start, in_bucket,
                done = std::move(done)](Result<FoundRecord> found) mutable {
    if (owner.ended() || log_.local() == nullptr) return done(PartitionClosed());
    if (!found) return in_bucket ? done(BucketFailed()) : done(std::move(found));
    const bool is_answer =
        in_bucket ? found->has_value()
                  : !log_.catalog().serves_reads() || local_start == log_.local_start_offset();
    if (is_answer) return done(std::move(found));
    FindTimestamp(at_least, local_start, std::move(done));
  };
  if (!in_bucket) return log_.local()->FindTimestamp(at_least, std::move(go_on));
  Tiering* tiering = log_.environment().tiering;
  if (tiering == nullptr) return go_on(BucketFailed());
  tiering->Open(log_.catalog().get(), log_.environment().heavy_reads)
      .FindTimestamp({at_least, from, local_start}, std::move(go_on));
}

// The bucket is asked last, so that it has whatever left the disk meanwhile.
void LogReader::FindLargestTimestamp(Callback<FoundRecord> done) {
  log_.local()->FindLargestTimestamp([this, owner = log_.watch(), done = std::move(done)](
                                         const Result<wal::OffsetAndTimestamp>& local) mutable {
    if (!local || owner.ended() || log_.start_offset() >= log_.local_start_offset())
      return done(local);
    Tiering* tiering = log_.environment().tiering;
    if (tiering == nullptr) return done(BucketFailed());
    auto choose = [local = *local,
                   done = std::move(done)](const Result<FoundRecord>& remote) mutable {
      remote ? done(remote->value_or(local)) : done(BucketFailed());
    };
    tiering->Open(log_.catalog().get(), log_.environment().heavy_reads)
        .FindLargestTimestamp(local->timestamp, std::move(choose));
  });
}

}  // namespace kronika::broker
