// See segment_copy.h.
//
// The two replicas may have compacted the range differently. Its batches fit between the own ones
// if neither has dropped a tombstone or marker from the range's start on (SAFETY C7), and if the
// peer has dropped no record for one that lies beyond the own segments.
#include "wal/log/scrub/segment_copy.h"

#include <algorithm>
#include <utility>

#include "wal/log/removal_horizon.h"

namespace kronika::wal {
namespace {

std::unexpected<Error> NeedsNewCopy(std::string why) {
  return Fail(ErrorCode::kUnsupported, std::move(why));
}

class SegmentCopy : public std::enable_shared_from_this<SegmentCopy> {
 public:
  SegmentCopy(std::shared_ptr<LogCore> core, std::shared_ptr<Segment> damaged,
              RepairSources sources, Done<void> done)
      : core_(std::move(core)),
        damaged_(std::move(damaged)),
        sources_(std::move(sources)),
        done_(std::move(done)),
        range_{std::max(damaged_->base_offset(), core_->log_start_offset),
               core_->EndOfSegment(*damaged_)},
        next_(range_.from) {}

  void Start() {
    core_->compacting = true;
    if (core_->prepared) return Fetch();
    core_->PrepareNow([self = shared_from_this()](Status status) {
      if (!status) return self->End(std::move(status));
      self->core_->Idle();
      self->Fetch();
    });
  }

 private:
  // Whether the step went well, and the log is still open; else the copy has ended.
  template <class T>
  bool GoesOn(const Result<T>& step) {
    if (core_->closed || core_->close || core_->failure) {
      End(ShutDown());
      return false;
    }
    if (!step) End(std::unexpected(step.error()));
    return step.has_value();
  }
  Done<void> Then(void (SegmentCopy::*next)()) {
    return [self = shared_from_this(), next](const Status& status) {
      if (self->GoesOn(status)) (*self.*next)();
    };
  }

  void Fetch() {
    if (next_ >= range_.to) return Finish();
    sources_.fetch({next_, range_.to}, [self = shared_from_this()](Result<FetchedRange> fetched) {
      if (self->GoesOn(fetched) && self->GoesOn(self->Take(*fetched)))
        self->Write(std::move(fetched->batches));
    });
  }

  Status CheckFits(const LogBounds& peer) const {
    if (std::max(peer.dense_from, core_->dense_from) <= range_.from) return {};
    if (!MayContinueAt(std::max(peer.removal_horizon, core_->identity.removal_horizon),
                       range_.from))
      return NeedsNewCopy(
          "compaction has removed tombstones or transaction markers after the segment's start");
    if (peer.compacted_to > core_->written_offset)
      return Fail(ErrorCode::kBusy,
                  "the peer has compacted further than this replica has written; the repair is "
                  "retried automatically");
    return {};
  }

  Status Take(const FetchedRange& fetched) {
    KRONIKA_TRY(CheckFits(fetched.bounds));
    if (fetched.bounds.dense_from > range_.from) peer_compacted_to_ = fetched.bounds.compacted_to;
    const bool dense = peer_compacted_to_ == 0;
    std::int64_t end = next_;
    for (Bytes rest = fetched.batches.bytes(); !rest.empty();) {
      KRONIKA_ASSIGN(const auto header, ParseCheckedBatch(rest));
      // The log's start may lie in the middle of a batch.
      const bool first = end == range_.from && header.base_offset >= damaged_->base_offset();
      const bool follows = header.base_offset == end || (header.base_offset > end && !dense) ||
                           (first && header.base_offset < end && header.next_offset() > end);
      if (!follows || header.next_offset() > range_.to)
        return NeedsNewCopy("the peer's batches do not match the segment's offsets");
      if (first) base_offset_ = dense ? header.base_offset : damaged_->base_offset();
      end = header.next_offset();
      rest = rest.subspan(header.total_bytes);
    }
    bytes_ += fetched.batches.size();
    if (bytes_ > INT32_MAX || end - damaged_->base_offset() > INT32_MAX)
      return NeedsNewCopy("the peer's batches do not fit into one segment");
    if (fetched.next_offset < std::max(end, next_ + 1) || (dense && fetched.next_offset != end))
      return NeedsNewCopy("the peer's batches do not match the segment's offsets");
    next_ = fetched.next_offset;
    return {};
  }

  void Write(Slice run) {
    if (run.empty()) return Fetch();
    auto opened = [self = shared_from_this(),
                   run = std::move(run)](const Result<std::shared_ptr<File>>& file) {
      if (self->GoesOn(file)) self->WriteTo(*file, run);
    };
    OpenFiles& files = core_->environment.open_files;
    if (fresh_) return files.Get(fresh_->Path(SegmentFile::kLog), std::move(opened));
    fresh_ = core_->NewSegment(base_offset_, damaged_->first_append_time_ms(),
                               ++core_->identity.compactions);
    files.Create(fresh_->Path(SegmentFile::kLog), std::move(opened));
  }

  void WriteTo(const std::shared_ptr<File>& file, const Slice& run) {
    Slices batches;
    for (std::size_t at = 0; at < run.size(); at += batches.back().size())
      batches.push_back(run.Sub(at, ParseBatchHeader(run.bytes().subspan(at))->total_bytes));
    file->Write(fresh_->bytes(), {run}, Durability::kBuffered,
                [self = shared_from_this(), file, batches](const Status& status) {
                  if (!self->GoesOn(status)) return;
                  self->fresh_->Appended(batches, file);
                  self->Fetch();
                });
  }

  void Finish() {
    if (!fresh_) return SwapIn();
    if (peer_compacted_to_ == 0) fresh_->MarkDense();
    fresh_->FinishTimeIndex();
    fresh_->WriteSideFiles(core_->environment.open_files, Then(&SegmentCopy::Sync));
  }
  void Sync() { fresh_->Sync(core_->environment.open_files, true, Then(&SegmentCopy::SyncFolder)); }
  void SyncFolder() {
    core_->environment.files.SyncDir(core_->identity.directory, Then(&SegmentCopy::SwapIn));
  }

  void SwapIn() {
    // An install that has yet to send the range relies on the compaction that its manifest tells
    // of. It ends, and the next one goes on from its progress.
    for (const auto& stream : core_->OpenStreams())
      stream->copied = std::max(stream->copied, range_.to - 1);
    // So the next life knows that compaction has reached into the last segment.
    if (peer_compacted_to_ > core_->segments.back()->base_offset())
      core_->segments.back()->MarkSparse();
    if (!fresh_) ++core_->identity.compactions;
    core_->identity.cleaned_to = std::min(core_->identity.cleaned_to, range_.from);
    core_->compacted_to = std::max(core_->compacted_to, peer_compacted_to_);
    if (peer_compacted_to_ > 0) core_->dense_from = std::max(core_->dense_from, range_.to);
    core_->Swap({{std::exchange(damaged_, nullptr)}, std::exchange(fresh_, nullptr)},
                kNothingRemoved);
    sources_.make_durable(
        [self = shared_from_this(), last = core_->replaced.last()](Status status) {
          if (!self->GoesOn(status)) return;
          self->core_->ReplacedAreDurable(last);
          self->End({});
        });
  }

  void End(Status status) {
    core_->compacting = false;
    if (fresh_) core_->RemoveUnfinished(*fresh_);
    damaged_.reset();
    done_(std::move(status));
    if (!core_->closed && core_->close && !core_->busy) core_->Idle();
  }

  const std::shared_ptr<LogCore> core_;
  std::shared_ptr<Segment> damaged_;
  const RepairSources sources_;
  Done<void> done_;
  const OffsetRange range_;
  std::int64_t next_;
  std::int64_t base_offset_ = 0;        // of the copy
  std::int64_t peer_compacted_to_ = 0;  // 0: it has the range as it was produced
  std::uint64_t bytes_ = 0;
  std::shared_ptr<Segment> fresh_;
};

Status CheckMayCopy(const LogCore& core, const std::shared_ptr<Segment>& damaged) {
  if (core.closed || core.close || core.failure) return ShutDown();
  if (damaged->replaced_end())
    return Fail(ErrorCode::kBusy,
                "the segment was replaced meanwhile; the repair is retried if still needed");
  if (damaged == core.segments.back()) return NeedsNewCopy("it is the active segment");
  const bool is_trimmed =
      core.EndOfSegment(*damaged) <= core.log_start_offset ||
      (damaged->base_offset() < core.log_start_offset && damaged != core.segments.front());
  if (is_trimmed || core.compacting || !core.replaced.empty() || (!core.prepared && core.busy))
    return Fail(
        ErrorCode::kBusy,
        "compaction or retention is running on the log; the repair is retried automatically");
  return {};
}

}  // namespace

void CopySegment(std::shared_ptr<LogCore> core, std::shared_ptr<Segment> damaged,
                 RepairSources sources, Callback<void> done) {
  if (Status may = CheckMayCopy(*core, damaged); !may) return done(std::move(may));
  std::make_shared<SegmentCopy>(std::move(core), std::move(damaged), std::move(sources),
                                std::move(done))
      ->Start();
}

}  // namespace kronika::wal
