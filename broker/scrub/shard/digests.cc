// See digests.h.
#include "broker/scrub/shard/digests.h"

#include <algorithm>

#include "base/crypto/siphash.h"
#include "broker/replicas/replicas.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/store/store.h"

namespace kronika::broker {
namespace {

// A small read costs a disk as much as one of this size.
constexpr std::size_t kReadCostMin = 64 << 10;

std::uint64_t DigestOf(const metadata::Image& image) {
  std::uint64_t sum = 0;
  for (const auto& [key, value] : metadata::Dump(image)) {
    const Hash128 of_key = SipHash128({}, AsBytes(key));
    sum += SipHash128({of_key.low, of_key.high}, AsBytes(value)).low;
  }
  return sum;
}

bool CanBeCompared(const DigestQuestion& question, const DigestAnswer& log) {
  const wal::LogBounds& bounds = log.bounds;
  if (question.fold_end >= 0) {
    return question.range.from >= bounds.start && bounds.compacted_to <= question.fold_end &&
           question.fold_end <= log.stable_offset;
  }
  return question.range.from >= std::max(bounds.first, bounds.dense_from) &&
         question.range.to <= bounds.end;
}

// What a held broker has acknowledged and does not know as committed lies in its journal alone.
Slices BatchesBehindTheLog(const raft::Group& group) {
  Slices out;
  for (const raft::Entry& entry : group.applied().DurableUnapplied()) {
    if (entry.type != raft::EntryType::kData) continue;
    const auto header = wal::ParseBatchHeader(entry.payload.bytes());
    if (header && header->total_bytes == entry.payload.size()) out.push_back(entry.payload);
  }
  return out;
}

}  // namespace

struct Digests::Reading {
  Key key;
  DigestAnswer answer = {};  // until the digest is known, what is to be added to it
  bool repaired = false;
  std::optional<Result<DigestAnswer>> result = std::nullopt;
  Done<DigestAnswer> waiting = nullptr;
  TimerId timer = {};
  bool forgotten = false;
};

Digests::Digests(const ScrubEnvironment& environment, SegmentRepairs& repairs)
    : environment_(environment),
      repairs_(repairs),
      next_number_(static_cast<std::uint64_t>(environment.loop.WallNowMs()) << 16) {}

void Digests::AnswerState(const StateDigestRequest& request, Callback<StateDigest> done) {
  StateOn(environment_, scope_, environment_.self, request.group)(request.at, std::move(done));
}

void Digests::Ask(BrokerId at, DigestQuestion question, Lifetime::Watch owner,
                  Callback<DigestAnswer> done) {
  question.number = next_number_++;
  AskAgain(at, question, std::move(owner), std::move(done));
}

void Digests::AskAgain(BrokerId at, const DigestQuestion& question, Lifetime::Watch owner,
                       Callback<DigestAnswer> done) {
  auto answered = scope_.Guard([this, at, question, owner = std::move(owner),
                                done = std::move(done)](Result<DigestAnswer> answer) mutable {
    if (owner.ended()) return;
    if (answer || answer.error().code != ErrorCode::kBusy) return done(std::move(answer));
    AskAgain(at, question, std::move(owner), std::move(done));
  });
  if (at == environment_.self) return Answer({at, question}, std::move(answered));
  rpc::Digest::Send(environment_.calls, at, question, kForget, std::move(answered));
}

void Digests::Answer(const Key& key, Callback<DigestAnswer> done) {
  const auto [place, is_new] = readings_.try_emplace(key);
  if (is_new) place->second = std::make_shared<Reading>(Reading{.key = key});
  const ReadingPtr reading = place->second;
  reading->waiting = std::move(done);
  Wait(reading, reading->result ? Duration{} : kHold);
  if (!is_new) return;
  if (readings_.size() > kReadingsMax)
    return End(reading,
               Fail(ErrorCode::kUnavailable,
                    "the broker is computing too many replica checksums at once; retry later"));
  if (key.second.partition == kMetadataPartition) return ReadImage(reading);
  ReadLog(reading);
}

// All answers leave from here, and so never inside the call that asked.
void Digests::Wait(const ReadingPtr& reading, Duration time) {
  scope_.Cancel(reading->timer);
  reading->timer = scope_.RunAfter(time, [this, reading] {
    auto waiting = std::exchange(reading->waiting, nullptr);
    if (waiting && !reading->result) {
      Wait(reading, kForget);
      return waiting(Fail(ErrorCode::kBusy, "the replica checksum is still being computed"));
    }
    reading->forgotten = true;
    readings_.erase(reading->key);
    if (waiting && reading->result) waiting(std::move(*reading->result));
  });
}

void Digests::End(const ReadingPtr& reading, Result<DigestAnswer> result) {
  reading->result = std::move(result);
  if (reading->waiting) Wait(reading, Duration{});
}

void Digests::ReadImage(const ReadingPtr& reading) {
  const metadata::ImagePtr image = environment_.image();
  const auto digest = std::make_shared<std::uint64_t>();
  environment_.loop.Background(
      [image, digest] { *digest = DigestOf(*image); },
      scope_.Guard(
          [this, reading, digest, index = static_cast<std::int64_t>(image->applied.value)] {
            End(reading, DigestAnswer{.bounds = {.end = index}, .digest = *digest});
          }));
}

void Digests::ReadLog(const ReadingPtr& reading) {
  const DigestQuestion& question = reading->key.second;
  ReplicaLog* replica = environment_.FindOpen(question.partition);
  if (replica == nullptr)
    return End(reading, Fail(ErrorCode::kUnavailable,
                             "the broker's replica is not open (it is starting, fenced or being "
                             "reassigned); check again when it is in sync"));
  wal::PartitionLog& log = *replica->open_log();
  DigestAnswer& answer = reading->answer;
  answer = {.bounds = log.bounds(),
            .stable_offset = replica->last_stable_offset(),
            .segment_end = log.EndOfSegmentAt(question.range.to)};
  std::uint64_t behind = 0;
  raft::Group* group = environment_.groups.Find(replica->group_id());
  if (group != nullptr && environment_.held() && question.fold_end < 0) {
    for (const Slice& batch : BatchesBehindTheLog(*group)) {
      const std::int64_t end = wal::ParseBatchHeader(batch.bytes())->next_offset();
      if (answer.segment_end == answer.bounds.end) answer.segment_end = end;
      answer.bounds.end = end;
      behind += wal::DigestOfBatches(batch, question.range);
    }
  }
  if (CanBeCompared(question, answer)) answer.digest = behind;
  // Batches that cannot be compared are read all the same, for their sums.
  if (question.range.empty() || (question.fold_end >= 0 && !answer.digest))
    return End(reading, answer);
  auto done =
      scope_.Guard([this, reading, id = replica->group_id()](const Result<std::uint64_t>& digest) {
        OnRead(reading, id, digest);
      });
  if (question.fold_end < 0)
    return wal::LogDigests(log).OfBatches(question.range, PaceOf(reading), std::move(done));
  wal::LogDigests(log).OfFold({question.range, question.fold_end}, PaceOf(reading),
                              std::move(done));
}

void Digests::OnRead(const ReadingPtr& reading, GroupId group,
                     const Result<std::uint64_t>& digest) {
  if (digest) {
    if (reading->answer.digest) *reading->answer.digest += *digest;
    return End(reading, reading->answer);
  }
  if (digest.error().code != ErrorCode::kCorruption)
    return End(reading, std::unexpected(digest.error()));
  repairs_.Repair(group, SegmentRepairs::FoundBy::kScrubber,
                  scope_.Guard([this, reading, found = digest.error()](const Status& repaired) {
                    if (!repaired || std::exchange(reading->repaired, true))
                      return End(reading, std::unexpected(repaired ? found : repaired.error()));
                    ReadLog(reading);
                  }));
}

wal::ReadPace Digests::PaceOf(const ReadingPtr& reading) {
  return [this, owner = scope_.watch(), reading](std::size_t bytes) -> std::optional<Duration> {
    if (owner.ended() || reading->forgotten) return std::nullopt;
    bytes_read_ += bytes;
    reading->answer.bytes_read += bytes;
    const std::uint64_t rate = reading->key.second.bytes_per_second;
    if (rate == 0) return Duration{};
    const Duration length(std::max(bytes, kReadCostMin) * Duration::period::den /
                          std::max(rate, kScrubRateMin));
    return environment_.limits.reads.Reserve(environment_.loop.Now(), length);
  };
}

}  // namespace kronika::broker
