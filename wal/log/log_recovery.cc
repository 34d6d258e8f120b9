// See log_recovery.h.
#include "wal/log/log_recovery.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {
namespace {

class LogRecovery : public std::enable_shared_from_this<LogRecovery> {
 public:
  LogRecovery(std::shared_ptr<LocalLog> log, const ReplacedSegments& replaced,
              std::uint32_t ahead_bytes)
      : log_(std::move(log)), replaced_(replaced), ahead_bytes_(ahead_bytes) {}

  void Start(Done<void> done) {
    // Descriptors of a former life of this log may be of files that are about to be replaced, or
    // condemned.
    log_->environment.open_files.ForgetFolder(log_->identity.directory);
    std::vector<Step> steps;
    steps.emplace_back([this](Done<void> next) { RemoveUnknownFiles(std::move(next)); });
    if (!log_->segments.empty())
      steps.emplace_back([this](Done<void> next) { CutLastSegment(std::move(next)); });
    // The completion owns this object, so the steps need not.
    log_->RunSteps(std::move(steps), [self = shared_from_this(), done = std::move(done)](
                                         Status status) mutable { done(std::move(status)); });
  }

 private:
  void RemoveUnknownFiles(Done<void> done) {
    auto listed = [this, done = std::move(done)](Result<std::vector<DirEntry>> entries) mutable {
      if (log_->closed) return done(ShutDown());
      if (!entries && entries.error().code == ErrorCode::kNotFound) return done({});
      if (!entries) return done(std::unexpected(std::move(entries).error()));
      std::vector<Step> steps;
      for (const auto& entry : *entries) {
        if (entry.is_directory || Names(entry.name)) continue;
        steps.emplace_back([this, name = entry.name](Done<void> next) {
          RemoveFileIfThere(log_->environment.files, log_->identity.directory + "/" + name,
                            std::move(next));
        });
      }
      for (const auto& segment : log_->segments) {
        if (segment->has_final_names()) continue;
        steps.emplace_back(
            [this, segment](Done<void> next) { log_->FinalNames(segment, std::move(next)); });
      }
      log_->RunSteps(std::move(steps), std::move(done));
    };
    log_->environment.files.List(log_->identity.directory, std::move(listed));
  }

  // Whether a file belongs to a segment of the manifest, or is no segment's at all.
  bool Names(std::string_view file) const {
    const auto compacted = ParseCompactedFileName(file);
    const auto plain = ParseSegmentFileName(file);
    if (!compacted && !plain) return true;
    const auto owns = [&](const std::shared_ptr<Segment>& segment) {
      if (plain) return segment->base_offset() == *plain;
      return segment->base_offset() == compacted->base_offset &&
             segment->compaction() == compacted->number;
    };
    // What lies below the log's start goes by ReplacedSegments, when no durable manifest names it.
    return std::ranges::any_of(log_->segments, owns) ||
           std::ranges::any_of(replaced_.runs(), [&](const Replaced& run) {
             return std::ranges::any_of(run.old, owns);
           });
  }

  void CutLastSegment(Done<void> done) {
    log_->segments.back()->MarkIndexesUnsynced();
    std::vector<Step> steps;
    steps.emplace_back(
        [this](Done<void> next) { log_->WithChunks(log_->segments.back(), std::move(next)); });
    steps.emplace_back([this](Done<void> next) {
      CutFile(SegmentFile::kLog, log_->segments.back()->bytes() + ahead_bytes_, std::move(next));
    });
    steps.emplace_back([this](Done<void> next) {
      auto& sums = log_->segments.back()->side(SegmentFile::kSums);
      CutFile(SegmentFile::kSums, sums.written.bytes, std::move(next));
    });
    for (SegmentFile file : {SegmentFile::kIndex, SegmentFile::kTimeIndex}) {
      steps.emplace_back([this, file](Done<void> next) { CheckIndex(file, std::move(next)); });
    }
    steps.emplace_back([this](Done<void> next) {
      if (!rebuild_) return next({});
      log_->segments.back()->ResetIndexes();
      RebuildIndexes(0, std::move(next));
    });
    for (SegmentFile file : {SegmentFile::kIndex, SegmentFile::kTimeIndex}) {
      steps.emplace_back([this, file](Done<void> next) {
        CutFile(file, log_->segments.back()->side(file).written.bytes, std::move(next));
      });
    }
    log_->RunSteps(std::move(steps), std::move(done));
  }

  void CutFile(SegmentFile file, std::uint64_t size, Done<void> done) {
    const std::string path = log_->segments.back()->Path(file);
    auto cut = [file, path, size, done = std::move(done)](auto opened) mutable {
      if (!opened && opened.error().code == ErrorCode::kNotFound) {
        return done(Fail(ErrorCode::kCorruption,
                         "the file is listed in the partition's manifest, but is missing", path));
      }
      if (!opened) return done(std::unexpected(std::move(opened).error()));
      auto held = *opened;
      if (held->Size() < size) {
        return done(Fail(ErrorCode::kCorruption,
                         "the file is shorter than recorded in the partition's manifest", path));
      }
      if (held->Size() == size) return done({});
      // Batches that were never committed must not come back in a segment that rolls now.
      if (file == SegmentFile::kLog) return TruncateAndSync(held, size, std::move(done));
      held->Truncate(
          size, [held, done = std::move(done)](Status status) mutable { done(std::move(status)); });
    };
    log_->environment.open_files.Get(path, std::move(cut));
  }

  void CheckIndex(SegmentFile file, Done<void> done) {
    const FilePrefix wanted = log_->segments.back()->side(file).written;
    const std::string path = log_->segments.back()->Path(file);
    auto create_empty = [this, path](Done<void> next) {
      rebuild_ = true;
      log_->names_changed = true;
      log_->environment.open_files.Create(path, [next = std::move(next)](auto created) mutable {
        next(created ? Status{} : std::unexpected(std::move(created).error()));
      });
    };
    auto opened = [this, wanted, create_empty, done = std::move(done)](auto file) mutable {
      if (log_->closed) return done(ShutDown());
      if (!file && file.error().code == ErrorCode::kNotFound) return create_empty(std::move(done));
      if (!file) return done(std::unexpected(std::move(file).error()));
      auto held = *file;
      held->Read(0, wanted.bytes,
                 [this, held, wanted, done = std::move(done)](Result<Slice> read) mutable {
                   if (!read) return done(std::unexpected(std::move(read).error()));
                   if (read->size() != wanted.bytes || crc32c::Value(read->bytes()) != wanted.crc)
                     rebuild_ = true;
                   done({});
                 });
    };
    log_->environment.open_files.Get(path, std::move(opened));
  }

  void RebuildIndexes(std::size_t chunk, Callback<void> done) {
    if (log_->closed) return done(ShutDown());
    const auto segment = log_->segments.back();
    if (chunk == segment->chunks().size()) return done({});
    auto read = [this, segment, chunk, done = std::move(done)](Result<Slice> bytes) mutable {
      // The read has noted the damage, which is repaired like any other.
      const bool damaged = !bytes && bytes.error().code == ErrorCode::kCorruption;
      if (!bytes && !damaged) return done(std::unexpected(std::move(bytes).error()));
      if (damaged)
        segment->IndexDamaged(segment->chunks()[chunk]);
      else
        segment->IndexAgain(*bytes, segment->chunks()[chunk].position);
      RebuildIndexes(chunk + 1, std::move(done));
    };
    segment->ReadChunk(log_->environment.open_files, chunk, log_->EndOfChunk(*segment, chunk),
                       std::move(read));
  }

  const std::shared_ptr<LocalLog> log_;
  const ReplacedSegments& replaced_;
  const std::uint32_t ahead_bytes_;
  bool rebuild_ = false;  // the last segment's indexes are not what the manifest says
};

}  // namespace

void RecoverFolder(std::shared_ptr<LocalLog> log, const ReplacedSegments& replaced,
                   std::uint32_t ahead_bytes, Done<void> done) {
  std::make_shared<LogRecovery>(std::move(log), replaced, ahead_bytes)->Start(std::move(done));
}

}  // namespace kronika::wal
