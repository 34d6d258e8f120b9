// See log_scan.h.
#include "wal/log/scrub/log_scan.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kReadBytes = 1 << 20;

void ReadAligned(std::shared_ptr<File> file, const std::string& path, const Chunk& part,
                 Done<Slice> done) {
  const std::size_t before = part.position % kBlockBytes;
  const std::size_t size = (before + part.length + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  File& opened = *file;
  auto cut = [file = std::move(file), path, before, length = std::size_t{part.length},
              done = std::move(done)](Result<Slice> read) mutable {
    if (!read && read.error().code == ErrorCode::kIo)
      return done(Fail(ErrorCode::kCorruption, read.error().text, path));
    if (!read) return done(std::move(read));
    if (read->size() <= before) return done(Slice());
    done(read->Sub(before, std::min(length, read->size() - before)));
  };
  opened.ReadChecked(
      part.position - before, size, ReadSpeed::kBackground, [](Bytes) { return Status(); },
      std::move(cut));
}

// A segment that a compaction made has one of two names (segment.h).
void ReadUnderEitherName(const std::shared_ptr<LogCore>& core, const std::string& path,
                         std::string final_path, const Chunk& part, Done<Slice> done) {
  auto opened = [core, path, final_path = std::move(final_path), part,
                 done = std::move(done)](Result<std::unique_ptr<File>> file) mutable {
    if (core->closed) return done(ShutDown());
    if (file) return ReadAligned(std::move(*file), path, part, std::move(done));
    if (file.error().code != ErrorCode::kNotFound) return done(std::unexpected(file.error()));
    if (path != final_path)
      return ReadUnderEitherName(core, final_path, final_path, part, std::move(done));
    done(Fail(ErrorCode::kCorruption,
              "the file is listed in the partition's manifest, but is missing", path));
  };
  core->environment.files.Open(path, {.direct = true}, std::move(opened));
}

}  // namespace

void ReadFromDisk(const std::shared_ptr<LogCore>& core, const std::shared_ptr<Segment>& segment,
                  SegmentFile file, const Chunk& part, Done<Slice> done) {
  ReadUnderEitherName(core, segment->Path(file), segment->FinalPath(file), part, std::move(done));
}

LogScan::LogScan(std::shared_ptr<LogCore> core, OffsetRange range, ReadPace pace)
    : core_(std::move(core)), pace_(std::move(pace)), written_offset_(core_->written_offset) {
  const auto& all = core_->segments;
  if (!all.empty() && range.from < written_offset_) {
    for (std::size_t i = core_->SegmentOf(range.from);
         i < all.size() && all[i]->base_offset() < range.to; ++i)
      segments_.push_back(all[i]);
  }
  if (range.to <= written_offset_) return;
  for (const PendingBatch& batch : core_->pending.batches()) {
    if (range.Meets(batch.header)) pending_.push_back(batch.bytes);
  }
}

void LogScan::Walk(OffsetRange range, Visit visit, Done<void> done) {
  range_ = range;
  visit_ = std::move(visit);
  done_ = std::move(done);
  damage_.reset();
  next_segment_ = 0;
  while (next_segment_ + 1 < segments_.size() &&
         segments_[next_segment_ + 1]->base_offset() <= range.from)
    ++next_segment_;
  core_->environment.loop.Post([self = shared_from_this()] { self->NextSegment(); });
}

void LogScan::NextSegment() {
  if (!GoesOn()) return;
  if (next_segment_ == segments_.size() || segments_[next_segment_]->base_offset() >= range_.to)
    return VisitPending();
  segment_ = segments_[next_segment_++];
  if (!checks_side_files_ || segment_->base_offset() < range_.from) return LoadChunks();
  auto self = shared_from_this();
  std::vector<Step> steps;
  for (const SegmentFile file :
       {SegmentFile::kSums, SegmentFile::kIndex, SegmentFile::kTimeIndex}) {
    steps.emplace_back(
        [self, file](Done<void> next) { self->CheckSideFile(file, std::move(next)); });
  }
  InOrder::Run(std::move(steps), [self](Status status) {
    if (!status) return self->End(std::move(status));
    self->LoadChunks();
  });
}

// The indexes of the last segment are not synced, and the first write of a life checks them.
void LogScan::CheckSideFile(SegmentFile file, Callback<void> done) {
  const FilePrefix wanted = segment_->side(file).written;
  const bool sums = file == SegmentFile::kSums;
  const bool grows = !core_->segments.empty() && segment_ == core_->segments.back();
  if (wanted.bytes == 0 || (sums ? !segment_->chunks_loaded() : grows)) return done({});
  auto compare = [self = shared_from_this(), file, sums, wanted, repairs = segment_->repairs(),
                  done = std::move(done)](Result<Slice> read) mutable {
    if (self->core_->closed) return done(ShutDown());
    if (!read && read.error().code != ErrorCode::kCorruption)
      return done(std::unexpected(read.error()));
    if (read && read->size() == wanted.bytes && crc32c::Value(read->bytes()) == wanted.crc)
      return done({});
    if (repairs != self->segment_->repairs()) return self->CheckSideFile(file, std::move(done));
    const Error error = read ? Error{ErrorCode::kCorruption, "the file differs from the manifest",
                                     self->segment_->Path(file)}
                             : read.error();
    SegmentDamage& damage = self->NoteDamage(error);
    (sums ? damage.sums : damage.indexes) = true;
    done({});
  };
  ReadFromDisk(core_, segment_, file, {.length = wanted.bytes}, std::move(compare));
}

void LogScan::LoadChunks() {
  if (!GoesOn()) return;
  if (segment_->chunks_loaded()) return BeginChunks(segment_->chunks());
  auto decode = [self = shared_from_this()](Result<Slice> read) {
    if (!self->GoesOn()) return;
    if (self->segment_->chunks_loaded()) return self->BeginChunks(self->segment_->chunks());
    auto chunks = read ? self->segment_->DecodeSums(read->bytes()) : std::unexpected(read.error());
    if (chunks) return self->BeginChunks(std::move(*chunks));
    if (chunks.error().code != ErrorCode::kCorruption)
      return self->End(std::unexpected(std::move(chunks).error()));
    self->NoteDamage(chunks.error()).sums = true;
    self->NextSegment();
  };
  ReadFromDisk(core_, segment_, SegmentFile::kSums,
               {.length = segment_->side(SegmentFile::kSums).written.bytes}, std::move(decode));
}

void LogScan::BeginChunks(std::vector<Chunk> chunks) {
  chunks_ = std::move(chunks);
  segment_end_ = core_->EndOfSegment(*segment_);
  chunk_ = chunks_.empty() ? 0 : FindChunk(chunks_, range_.from);
  ReadChunks();
}

void LogScan::ReadChunks() {
  if (!GoesOn()) return;
  // What was written since the scan was made is among its pending batches.
  const std::int64_t to = std::min(range_.to, written_offset_);
  Chunk part;
  for (read_to_ = chunk_; read_to_ < chunks_.size() && chunks_[read_to_].base_offset < to;
       ++read_to_) {
    if (part.length > 0 && part.length + chunks_[read_to_].length > kReadBytes) break;
    part.length += chunks_[read_to_].length;
  }
  if (read_to_ == chunk_) return NextSegment();
  part.position = chunks_[chunk_].position;
  Pause(part.length, [self = shared_from_this(), part] {
    self->repairs_before_read_ = self->segment_->repairs();
    ReadFromDisk(self->core_, self->segment_, SegmentFile::kLog, part,
                 [self](Result<Slice> read) { self->OnChunks(std::move(read)); });
  });
}

void LogScan::OnChunks(Result<Slice> read) {
  if (!GoesOn()) return;
  if (!read && read.error().code != ErrorCode::kCorruption)
    return End(std::unexpected(std::move(read).error()));
  auto self = shared_from_this();
  const Density density = segment_->sparse() ? Density::kSparse : Density::kDense;
  core_->environment.loop.Background(
      [self, read = std::move(read), density] { self->CheckAndVisit(read, density); },
      [self] {
        if (!self->GoesOn()) return;
        if (!self->damaged_chunks_.empty() &&
            self->repairs_before_read_ != self->segment_->repairs()) {
          self->read_to_ = self->damaged_chunks_.begin()->first;  // from which on none was visited
          self->damaged_chunks_.clear();
        }
        for (auto& [chunk, error] : std::exchange(self->damaged_chunks_, {})) {
          error.where = self->segment_->Path(SegmentFile::kLog);
          self->NoteDamage(error).chunks.insert(chunk);
        }
        if (!self->visited_) return self->End(std::unexpected(self->visited_.error()));
        if (!*self->visited_) return self->End({});
        self->chunk_ = self->read_to_;
        self->ReadChunks();
      });
}

void LogScan::CheckAndVisit(const Result<Slice>& read, Density density) {
  visited_ = true;
  for (std::size_t i = chunk_; i < read_to_ && visited_.value_or(false); ++i) {
    const Chunk& chunk = chunks_[i];
    const std::size_t at = chunk.position - chunks_[chunk_].position;
    const bool whole = read && at + chunk.length <= read->size();
    const Slice bytes = whole ? read->Sub(at, chunk.length) : Slice();
    const std::int64_t next_offset =
        i + 1 < chunks_.size() ? chunks_[i + 1].base_offset : segment_end_;
    Status verified = read ? VerifyChunk(chunk, next_offset, density, bytes.bytes())
                           : std::unexpected(read.error());
    if (!verified) {
      if (read) verified.error().text += " at position " + std::to_string(chunk.position);
      damaged_chunks_.emplace(i, std::move(verified).error());
    } else if (!damage_ && damaged_chunks_.empty()) {
      visited_ = visit_(bytes);
    }
  }
}

void LogScan::VisitPending() {
  if (damage_) return End(std::unexpected(*damage_));
  if (pending_.empty()) return End({});
  auto self = shared_from_this();
  auto work = [self] {
    self->visited_ = true;
    for (const Slice& batch : self->pending_) {
      if (self->visited_.value_or(false)) self->visited_ = self->visit_(batch);
    }
  };
  Pause(TotalSize(pending_), [self, work] {
    self->core_->environment.loop.Background(work, [self] {
      self->End(self->visited_ ? Status{} : std::unexpected(self->visited_.error()));
    });
  });
}

SegmentDamage& LogScan::NoteDamage(const Error& error) {
  if (!damage_) damage_ = error;
  return segment_->NoteDamage(error);
}

void LogScan::Pause(std::size_t bytes, Thunk next) {
  const std::optional<Duration> pause = pace_ ? pace_(bytes) : Duration{};
  if (!pause) return End(Fail(ErrorCode::kShutdown, "the scan was cancelled"));
  if (*pause <= Duration{}) return next();
  core_->environment.loop.RunAfter(*pause,
                                   [self = shared_from_this(), next = std::move(next)]() mutable {
                                     if (self->GoesOn()) next();
                                   });
}

bool LogScan::GoesOn() {
  if (core_->closed) End(ShutDown());
  return !core_->closed;
}

void LogScan::End(Status status) {
  segment_.reset();
  visit_ = nullptr;
  std::exchange(done_, nullptr)(std::move(status));
}

}  // namespace kronika::wal
