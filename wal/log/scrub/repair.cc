// See repair.h. What is repaired in place is here; segment_copy.cc has the rest.
#include "wal/log/scrub/repair.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "wal/log/aborted_of_run.h"
#include "wal/log/scrub/log_scan.h"
#include "wal/log/scrub/segment_copy.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kFetchBytes = 1 << 20;

struct DamagedPart {
  std::shared_ptr<Segment> segment = nullptr;  // null: there is none
  std::int64_t offset = 0;
  SegmentFile file = SegmentFile::kLog;
  std::size_t chunk = 0;
};

// Of one segment the sums come first, as chunks are checked by them, and the indexes last.
DamagedPart FirstDamaged(const LogCore& core, std::int64_t from) {
  for (const auto& segment : core.segments) {
    const SegmentDamage* damage = segment->damage();
    if (damage == nullptr) continue;
    const std::int64_t base = segment->base_offset();
    if (damage->sums && base >= from) return {segment, base, SegmentFile::kSums};
    for (const std::size_t chunk : damage->chunks) {
      const std::int64_t offset =
          segment->chunks_loaded() ? segment->chunks()[chunk].base_offset : base;
      if (offset >= from) return {segment, offset, SegmentFile::kLog, chunk};
    }
    // The indexes of the last segment still grow.
    if (damage->indexes && base >= from && segment != core.segments.back())
      return {segment, base, SegmentFile::kIndex};
  }
  return {};
}

class RepairRun : public std::enable_shared_from_this<RepairRun> {
 public:
  RepairRun(std::shared_ptr<LogCore> core, RepairSources sources, Done<void> done)
      : core_(std::move(core)), sources_(std::move(sources)), done_(std::move(done)) {}

  void Start(std::int64_t from) {
    if (core_->closed) return done_(ShutDown());
    const DamagedPart part = FirstDamaged(*core_, from);
    segment_ = part.segment;
    chunk_ = part.chunk;
    if (!segment_) return done_({});
    if (part.file == SegmentFile::kSums) return segment_->chunks_loaded() ? WriteSums() : Copy();
    if (part.file == SegmentFile::kIndex) return BuildIndexes();
    core_->WithChunks(segment_, Then(&RepairRun::BeginChunk));
  }

 private:
  // Whether the step went well, and the log is still open; else the repair has ended.
  template <class T>
  bool GoesOn(const Result<T>& step) {
    if (core_->closed || !step) done_(core_->closed ? ShutDown() : std::unexpected(step.error()));
    return !core_->closed && step;
  }
  Done<void> Then(void (RepairRun::*next)()) {
    return [self = shared_from_this(), next](const Status& status) {
      if (self->GoesOn(status)) (*self.*next)();
    };
  }
  void Copy() { CopySegment(core_, std::exchange(segment_, nullptr), sources_, std::move(done_)); }

  // With a descriptor of its own: a write that fails here must not condemn the log's.
  void Overwrite(SegmentFile file, std::uint32_t position, const Slice& bytes, Done<void> done) {
    static constexpr OpenOptions kOptions{.handles_failed_sync = true};
    auto write = [position, bytes, done = std::move(done)](auto opened) mutable {
      if (!opened) return done(std::unexpected(std::move(opened).error()));
      std::shared_ptr<File> held = std::move(*opened);
      held->Write(
          position, {bytes}, Durability::kSynced,
          [held, done = std::move(done)](Status status) mutable { done(std::move(status)); });
    };
    auto or_final = [self = shared_from_this(), file,
                     write = std::move(write)](Result<std::unique_ptr<File>> opened) mutable {
      if (self->core_->closed) return write(Result<std::unique_ptr<File>>(ShutDown()));
      if (opened || opened.error().code != ErrorCode::kNotFound) return write(std::move(opened));
      self->core_->environment.files.Open(self->segment_->FinalPath(file), kOptions,
                                          std::move(write));
    };
    core_->environment.files.Open(segment_->Path(file), kOptions, std::move(or_final));
  }
  // A file that is gone, or takes no write, is not repaired in place.
  Done<void> ThenOrCopy(void (RepairRun::*next)()) {
    return [self = shared_from_this(), next](const Status& status) {
      const bool for_good = !status && (status.error().code == ErrorCode::kNotFound ||
                                        status.error().code == ErrorCode::kIo);
      if (self->GoesOn(for_good ? Status{} : status)) for_good ? self->Copy() : (*self.*next)();
    };
  }

  void WriteSums() {
    std::string sums;
    for (const Chunk& chunk : segment_->chunks())
      sums += EncodeChunk({core_->identity.group, segment_->base_offset()}, chunk);
    sums.resize(segment_->side(SegmentFile::kSums).written.bytes);
    Overwrite(SegmentFile::kSums, 0, Slice::CopyOf(sums), ThenOrCopy(&RepairRun::SumsWritten));
  }
  void SumsWritten() {
    segment_->damage()->sums = false;
    Repaired();
  }

  void BeginChunk() {
    missing_ = {segment_->chunks()[chunk_].base_offset, core_->EndOfChunk(*segment_, chunk_)};
    FetchChunk();
  }
  void FetchChunk() {
    if (missing_.empty() || TotalSize(fetched_) >= segment_->chunks()[chunk_].length)
      return WriteChunk();
    sources_.fetch(missing_, [self = shared_from_this()](Result<FetchedRange> fetched) {
      // Below the log's start a peer may have let go of it.
      const bool deleted = !fetched && fetched.error().code == ErrorCode::kNotFound &&
                           self->missing_.from < self->core_->log_start_offset;
      if (deleted) return self->Copy();
      if (!self->GoesOn(fetched)) return;
      self->missing_.from = std::max(fetched->next_offset, self->missing_.from + 1);
      self->fetched_.push_back(std::move(fetched->batches));
      self->FetchChunk();
    });
  }
  bool Matches(const Slice& bytes) const {
    const Chunk& chunk = segment_->chunks()[chunk_];
    return VerifyChunk(chunk, core_->EndOfChunk(*segment_, chunk_),
                       segment_->sparse() ? Density::kSparse : Density::kDense, bytes.bytes())
        .has_value();
  }
  void WriteChunk() {
    const Slice bytes = Flatten(fetched_);
    if (!Matches(bytes)) return Copy();
    Overwrite(SegmentFile::kLog, segment_->chunks()[chunk_].position, bytes,
              ThenOrCopy(&RepairRun::ReadChunkAgain));
  }
  void ReadChunkAgain() {
    ReadFromDisk(core_, segment_, SegmentFile::kLog, segment_->chunks()[chunk_],
                 [self = shared_from_this()](const Result<Slice>& read) {
                   const bool damaged = !read && read.error().code == ErrorCode::kCorruption;
                   if (!self->GoesOn(damaged ? Result<Slice>() : read)) return;
                   if (!read || !self->Matches(*read)) return self->Copy();
                   self->segment_->damage()->chunks.erase(self->chunk_);
                   self->Repaired();
                 });
  }

  // Entries may stand elsewhere than before: a restart begins the interval between them anew.
  void BuildIndexes() {
    if (segment_->side_files_due()) return sources_.make_durable(Then(&RepairRun::BuildIndexes));
    const OffsetRange range{segment_->base_offset(), core_->EndOfSegment(*segment_)};
    auto builder = std::make_shared<IndexBuilder>(range.from, core_->options.index_interval_bytes,
                                                  IndexBuilder::Position{});
    auto self = shared_from_this();
    auto add = [self, builder](const Slice& run) {
      for (std::size_t at = 0; at < run.size();) {
        const BatchHeader header = HeaderAt(run, at);
        builder->Add(header, self->indexed_bytes_, self->indexes_);
        self->indexed_bytes_ += static_cast<std::uint32_t>(header.total_bytes);
        at += header.total_bytes;
      }
      return true;
    };
    const auto scan = std::make_shared<LogScan>(core_, range, nullptr);
    scan->SkipSideFiles();
    scan->Walk(range, std::move(add), [self, builder](const Status& status) {
      if (!self->GoesOn(status)) return;
      builder->Finish(self->indexes_);
      self->WriteIndexes();
    });
  }
  void WriteIndexes() {
    auto self = shared_from_this();
    std::vector<Step> steps;
    for (const SegmentFile file : {SegmentFile::kIndex, SegmentFile::kTimeIndex}) {
      steps.emplace_back(
          [self, file](Done<void> next) { self->WriteIndex(file, std::move(next)); });
    }
    steps.emplace_back([self](Done<void> next) { self->sources_.make_durable(std::move(next)); });
    core_->RunSteps(std::move(steps), Then(&RepairRun::IndexesWritten));
  }
  void WriteIndex(SegmentFile file, Callback<void> done) {
    if (core_->closing) return done(ShutDown());
    core_->replacing_index = true;
    const std::string path = segment_->Path(file);
    const Slice bytes =
        Slice::CopyOf(file == SegmentFile::kIndex ? indexes_.index : indexes_.time_index);
    index_name_ = path.substr(path.rfind('/') + 1);
    ReplaceSmallFile(core_->environment.files, {core_->identity.directory, index_name_}, bytes,
                     [self = shared_from_this(), file, path, bytes,
                      done = std::move(done)](Status status) mutable {
                       self->core_->replacing_index = false;
                       if (self->core_->closed) return done(ShutDown());
                       self->core_->environment.open_files.Forget(path);
                       if (status) {
                         self->segment_->side(file).written = {
                             static_cast<std::uint32_t>(bytes.size()),
                             crc32c::Value(bytes.bytes())};
                       }
                       if (self->core_->close && !self->core_->busy) self->core_->Idle();
                       done(std::move(status));
                     });
  }
  void IndexesWritten() {
    segment_->damage()->indexes = false;
    Repaired();
  }

  void Repaired() {
    std::exchange(segment_, nullptr)->ForgetRepaired();
    done_({});
  }

  const std::shared_ptr<LogCore> core_;
  const RepairSources sources_;
  Done<void> done_;
  std::shared_ptr<Segment> segment_;
  std::size_t chunk_ = 0;
  OffsetRange missing_;
  Slices fetched_;
  IndexBytes indexes_;
  std::string index_name_;  // a SmallFile only views it
  std::uint32_t indexed_bytes_ = 0;
};

}  // namespace

std::optional<Damage> LogRepair::FindDamage(const PartitionLog& log, std::int64_t from) {
  const DamagedPart part = FirstDamaged(*log.core_, from);
  if (!part.segment) return std::nullopt;
  return Damage{part.segment->damage()->first, part.offset};
}

void LogRepair::ReadForPeer(OffsetRange range, Done<FetchedRange> done) {
  struct Reading {
    FetchedRange out;
    std::string batches;
  };
  auto reading = std::make_shared<Reading>();
  reading->out = {.batches = {}, .next_offset = range.to, .bounds = log_.bounds()};
  const LogBounds& bounds = reading->out.bounds;
  if (range.from < std::min(bounds.first, bounds.start) || range.to > bounds.end) {
    return log_.core_->environment.loop.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kNotFound, "the peer does not have these offsets to repair from"));
    });
  }
  auto take = [reading, range](const Slice& run) {
    for (std::size_t at = 0; at < run.size();) {
      const BatchHeader header = HeaderAt(run, at);
      if (range.Meets(header)) reading->batches += run.text().substr(at, header.total_bytes);
      at += header.total_bytes;
      if (reading->batches.size() < kFetchBytes) continue;
      reading->out.next_offset = header.next_offset();
      return false;
    }
    return true;
  };
  const auto scan = std::make_shared<LogScan>(log_.core_, range, nullptr);
  scan->SkipSideFiles();
  scan->Walk(range, std::move(take), [reading, done = std::move(done)](Status status) mutable {
    if (!status) return done(std::unexpected(std::move(status).error()));
    reading->out.batches = Slice::CopyOf(reading->batches);
    done(std::move(reading->out));
  });
}

void LogRepair::Repair(std::int64_t from, RepairSources sources, Done<void> done) {
  auto run = std::make_shared<RepairRun>(log_.core_, std::move(sources), std::move(done));
  log_.core_->environment.loop.Post([run, from] { run->Start(from); });
}

}  // namespace kronika::wal
