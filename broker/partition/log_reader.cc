// See log_reader.h.
#include "broker/partition/log_reader.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {

std::int64_t LogReader::ReadableEnd(Isolation isolation) const {
  return isolation == Isolation::kReadCommitted ? log_.last_stable_offset() : log_.high_watermark();
}

ReadResult LogReader::EmptyRead(KafkaError error) const {
  return {.error = error,
          .high_watermark = log_.high_watermark(),
          .last_stable_offset = log_.last_stable_offset(),
          .log_start_offset = log_.local() ? log_.local()->log_start_offset() : -1};
}

ReadResult LogReader::ResultOf(const ReadRequest& request, wal::BatchRange range) const {
  ReadResult out = EmptyRead(KafkaError::kNone);
  out.records = std::move(range.batches);
  if (request.isolation != Isolation::kReadCommitted || range.bytes == 0 || !log_.local())
    return out;
  if (KRONIKA_PLANTED("aborted-list-of-leader-only") && !leads()) return out;
  for (const auto& aborted : log_.local()->aborted().Overlapping(request.offset, range.next_offset))
    out.aborted.push_back({aborted.producer_id, aborted.first_offset});
  return out;
}

void LogReader::Read(ReadRequest request, ReadDone done) {
  if (!log_.local()) return done(EmptyRead(KafkaError::kNotLeaderOrFollower));
  const std::int64_t end =
      leads() ? std::max(leader_->appended_end(), log_.high_watermark()) : log_.high_watermark();
  if (request.offset < log_.local()->log_start_offset() || request.offset > end)
    return RefuseOffset(request.offset > end, EmptyRead(KafkaError::kOffsetOutOfRange),
                        std::move(done));
  const bool no_room = request.bytes_max == 0 && !request.first_batch_whole;
  if (no_room || request.offset >= ReadableEnd(request.isolation))
    return done(EmptyRead(KafkaError::kNone));
  wal::ReadLimits limits{.bytes_max = request.bytes_max,
                         .at_least_one = request.first_batch_whole,
                         .for_consumer = true};
  if (request.isolation == Isolation::kReadCommitted) limits.offset_max = log_.last_stable_offset();
  // kafkajs asks again for ever if an answer has nothing but empty batches. One at the end has to
  // be given, or no client would reach the end.
  if (!KRONIKA_PLANTED("answer-of-empty-batches"))
    limits.skip_gaps_before = ReadableEnd(request.isolation);
  wal::BatchRange range{.next_offset = request.offset};
  log_.local()->ReadFromMemory(limits, range);
  if (range.bytes > 0) return done(ResultOf(request, std::move(range)));
  ReadSegments(request, limits, std::move(done));
}

void LogReader::ReadSegments(const ReadRequest& request, const wal::ReadLimits& limits,
                             ReadDone done) {
  auto on_read = [this, owner = log_.watch(), request, start = log_.local()->log_start_offset(),
                  removals = log_.local()->aborted_removals(),
                  done = std::move(done)](Result<wal::BatchRange> read) mutable {
    // Without a log an install takes its place, and what is told of its end is older.
    const bool open = !owner.ended() && (log_.local() || KRONIKA_PLANTED("reads-during-a-swap"));
    if (!open) return done({.error = KafkaError::kNotLeaderOrFollower});
    if (!read) {
      log_.RepairOrFence(read.error());
      const bool deleted = read.error().code == ErrorCode::kInvalidArgument;
      return done(
          EmptyRead(deleted ? KafkaError::kOffsetOutOfRange : KafkaError::kKafkaStorageError));
    }
    // Retention or compaction took aborted transactions away whose batches may be among these.
    const bool index_is_newer = request.isolation == Isolation::kReadCommitted && log_.local() &&
                                log_.local()->aborted_removals() != removals;
    if (index_is_newer && !KRONIKA_PLANTED("aborted-list-newer-than-records"))
      return Read(request, std::move(done));
    ReadResult out = ResultOf(request, std::move(*read));
    out.log_start_offset = start;  // no record of an answer lies below its log start
    done(std::move(out));
  };
  log_.local()->Read(request.offset, limits, std::move(on_read));
}

// A consumer that is told that an offset is out of range goes back to the beginning or skips to
// the end. A leader that was deposed without knowing it lacks what its successor took, so a quorum
// has to confirm it before it says that an offset lies beyond the end (SAFETY C1). Whoever
// does not lead hears of what is committed a moment later, and after a restart only from a leader.
void LogReader::RefuseOffset(bool beyond_end, ReadResult out, ReadDone done) {
  if (!beyond_end || KRONIKA_PLANTED("out-of-range-without-quorum")) return done(std::move(out));
  if (!leads()) {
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
  if (query.kind == OffsetQuery::Kind::kEarliest) {
    answer.offset = log_.local()->log_start_offset();
    answer.leader_epoch = EpochOf(answer.offset);
    return done(answer);
  }
  if (query.kind != OffsetQuery::Kind::kLatest && KRONIKA_PLANTED("time-without-quorum"))
    return FindConfirmedOffset(query, answer, std::move(done));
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
    case OffsetQuery::Kind::kLatest:
      answer.offset = ReadableEnd(query.isolation);
      answer.leader_epoch = static_cast<std::int32_t>(leader_->term().value);
      return done(answer);
    case OffsetQuery::Kind::kEndOfEpoch: {
      const wal::EpochEnd found = log_.local()->EndOfEpoch(query.leader_epoch);
      answer.offset = found.end_offset;
      answer.leader_epoch = found.epoch;
      return done(answer);
    }
    case OffsetQuery::Kind::kMaxTimestamp:
      return log_.local()->FindLargestTimestamp(tell_found());
    case OffsetQuery::Kind::kTimestamp:
      return log_.local()->FindTimestamp(query.timestamp_ms, tell_found());
  }
  std::unreachable();
}

}  // namespace kronika::broker
