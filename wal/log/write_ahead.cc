// See write_ahead.h.
#include "wal/log/write_ahead.h"

#include <utility>

#include "base/check.h"

namespace kronika::wal {
namespace {

// A run's sync takes along what was written behind. With more of that, it is left to a checkpoint.
constexpr std::size_t kUnsyncedBytesMax = 16 << 20;

bool IsSameBatch(const BatchHeader& one, const BatchHeader& other) {
  return one.base_offset == other.base_offset && one.leader_epoch == other.leader_epoch &&
         one.total_bytes == other.total_bytes && one.crc == other.crc;
}

}  // namespace

void WriteAhead::Restore(WrittenAhead written) {
  unlisted_ = std::move(written);
  List(unlisted_.committed_bytes == 0 ? std::exchange(unlisted_, {}).batches
                                      : std::vector<BatchHeader>());
}

void WriteAhead::List(const std::vector<BatchHeader>& batches) {
  log_.segments.back()->removal().was_written_ahead = true;
  for (const BatchHeader& header : batches) batches_.push_back(header);
}

void WriteAhead::OnApplied(const BatchHeader& header) {
  if (unlisted_.committed_bytes > 0) {
    KRONIKA_CHECK(header.total_bytes <= unlisted_.committed_bytes, "they are whole batches");
    unlisted_.committed_bytes -= static_cast<std::uint32_t>(header.total_bytes);
    batches_.push_back(header);
    if (unlisted_.committed_bytes == 0) List(std::exchange(unlisted_, {}).batches);
  }
  if (applied_ == batches_.size()) return;
  if (!IsSameBatch(batches_[applied_], header)) return DropUnapplied();
  ++applied_;
}

void WriteAhead::OnEpochApplied(std::int32_t epoch) {
  if (applied_ < batches_.size() && batches_[applied_].leader_epoch < epoch) DropUnapplied();
}

void WriteAhead::DropUnapplied() {
  if (batches_.size() == applied_) return;
  while (batches_.size() > applied_) batches_.pop_back();
  has_stale_ = true;
}

void WriteAhead::PopApplied(std::size_t count) {
  applied_ -= count;
  for (; count > 0; --count) batches_.pop_front();
}

std::uint32_t WriteAhead::bytes() const {
  std::size_t out = unlisted_.committed_bytes;
  for (const BatchHeader& header : batches_) out += header.total_bytes;
  for (const BatchHeader& header : unlisted_.batches) out += header.total_bytes;
  return static_cast<std::uint32_t>(out);
}

std::int64_t WriteAhead::end_offset() const {
  if (!unlisted_.empty()) return INT64_MAX;
  return batches_.empty() ? 0 : batches_.back().next_offset();
}

AheadAnswer WriteAhead::Request(AheadRequest request, Done<RunReferences> done) {
  if (answer_ || log_.segments.empty()) return AheadAnswer::kRefused;
  if (stored_.lock() != log_.segments.back() && !log_.segments.back()->removal().was_stored)
    return MakePlan(request) ? AheadAnswer::kNeedsManifest : AheadAnswer::kRefused;
  if (log_.segments.back()->unsynced_bytes() > kUnsyncedBytesMax) return AheadAnswer::kRefused;
  stored_ = log_.segments.back();
  request_ = std::move(request);
  answer_ = std::move(done);
  return AheadAnswer::kTaken;
}

std::optional<WriteAhead::Plan> WriteAhead::MakePlan(const AheadRequest& request) const {
  const Segment& segment = *log_.segments.back();
  // The files of a compaction are renamed.
  if (segment.compaction() != 0 || segment.bytes() == 0) return std::nullopt;
  Plan plan;
  std::uint32_t position = segment.bytes();
  std::int64_t offset = log_.written_offset;
  std::size_t count = 0;
  const auto add = [&](const PendingBatch& batch) {
    if (count < batches_.size()) {
      if (!IsSameBatch(batches_[count], batch.header)) return false;
    } else {
      if (batch.header.base_offset != offset || pending_.MustRoll(batch, position)) return false;
      plan.batches.push_back(batch.bytes);
      plan.headers.push_back(batch.header);
    }
    ++count;
    position += static_cast<std::uint32_t>(batch.bytes.size());
    offset = batch.header.next_offset();
    return true;
  };
  if (!std::ranges::all_of(pending_.batches(), add)) return std::nullopt;
  const std::int64_t applied_end = offset;
  const std::string path = segment.Path(SegmentFile::kLog);
  for (const auto& [bytes, index, append_time_ms] : request.batches) {
    const auto header = ParseBatchHeader(bytes.bytes());
    if (!header || header->total_bytes != bytes.size()) return std::nullopt;
    if (header->base_offset < applied_end) continue;  // applied since the request
    const std::uint32_t at = position;
    if (!add({bytes, *header, index, append_time_ms, {}})) return std::nullopt;
    if (index < request.run_from) continue;
    plan.references[index] = {path, at, position - at, ExtendCrcOverBatch(0, bytes.bytes())};
  }
  return plan;
}

void WriteAhead::Write(Callback<void> done) {
  const auto request = std::exchange(request_, std::nullopt);
  const bool rolled = log_.segments.empty() || stored_.lock() != log_.segments.back();
  auto plan = request && !rolled ? MakePlan(*request) : std::nullopt;
  if (!plan) {
    Refuse({ErrorCode::kUnavailable, "the batches do not continue the last segment"});
    return done({});
  }
  const std::uint32_t position = log_.segments.back()->bytes() + bytes();
  List(plan->headers);
  applied_ = pending_.batches().size();
  // A synced write answers for its own bytes only. The last run left nothing unsynced before it.
  const bool follows_run =
      synced_.segment.lock() == log_.segments.back() && synced_.end == position;
  const bool behind = !follows_run && log_.segments.back()->unsynced_bytes() > 0;
  // If the write fails, so does the log.
  synced_ = {log_.segments.back(), log_.segments.back()->bytes() + bytes()};
  auto write = [this, position, behind, batches = std::move(plan->batches)](
                   File& file, Done<void> next) mutable {
    file.ExpectReads(log_.KeepsPageCache());
    if (behind) next = ThenSync(file, std::move(next));
    file.Write(position, std::move(batches), behind ? Durability::kBuffered : Durability::kSynced,
               std::move(next));
  };
  WithFile(std::move(write), [this, references = std::move(plan->references),
                              done = std::move(done)](Status written) mutable {
    if (written && !log_.closed) std::exchange(answer_, nullptr)(std::move(references));
    done(std::move(written));
  });
}

void WriteAhead::Refuse(const Error& why) {
  request_.reset();
  if (!answer_) return;
  log_.environment.loop.Post(
      [why, answer = std::exchange(answer_, nullptr)]() mutable { answer(std::unexpected(why)); });
}

void WriteAhead::CutStale(Done<void> done) {
  has_stale_ = false;
  synced_ = {};
  auto cut = [this, size = log_.segments.back()->bytes() + bytes()](File& file, Done<void> next) {
    file.Truncate(size, ThenSync(file, std::move(next)));
  };
  WithFile(cut, std::move(done));
}

Done<void> WriteAhead::ThenSync(File& file, Done<void> done) {
  return [this, &file, done = std::move(done)](Status status) mutable {
    if (!status || log_.closed) return done(std::move(status));
    file.Sync(std::move(done));
  };
}

// `done` keeps the log alive.
void WriteAhead::WithFile(std::move_only_function<void(File&, Done<void>)> use, Done<void> done) {
  auto opened = [this, use = std::move(use),
                 done = std::move(done)](Result<std::shared_ptr<File>> file) mutable {
    if (log_.closed) return done(ShutDown());
    if (!file) return done(std::unexpected(std::move(file).error()));
    use(**file,
        [held = *file, done = std::move(done)](Status status) mutable { done(std::move(status)); });
  };
  log_.environment.open_files.Get(log_.segments.back()->Path(SegmentFile::kLog), std::move(opened));
}

}  // namespace kronika::wal
