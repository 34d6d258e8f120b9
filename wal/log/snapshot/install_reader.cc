// The leader's side of install.h.
#include <algorithm>
#include <cmath>
#include <utility>

#include "base/bytes.h"
#include "wal/log/log_core.h"
#include "wal/log/removal_horizon.h"
#include "wal/log/snapshot/install.h"
#include "wal/log/snapshot/install_pieces.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kManifestPieceBytes = 256 << 10;

}  // namespace

struct InstallReader::Run : LogCore::Stream {
  std::shared_ptr<LogCore> core;
  Manifest manifest;
  bool began = false;
  std::string text;  // of the manifest
  std::size_t text_sent = 0;
  std::optional<InstallOffer> offer;  // until it is answered
  std::string_view why_full = "the replica did not report which records it has";
  std::int64_t dense_from = 0;  // of the log, when the stream began
  std::int64_t last_given = 0;  // behind the last batch given
  struct Size {
    std::uint64_t bytes_left = 0;
    double bytes_per_offset = 0;
  };
  std::optional<Size> size;  // from the first chunk on

  void Next(std::shared_ptr<Run> self, Callback<InstallPiece> done) {
    if (core->closed) return done(ShutDown());
    if (!std::exchange(began, true)) text = EncodeManifest(manifest);
    if (text_sent < text.size()) return done(NextOfManifest());
    if (offer) return Compare(self, std::move(done));
    if (auto status = MayGoOn(); !status) return done(std::unexpected(status.error()));
    if (next_offset >= manifest.end_offset) return done(AtEnd());
    const auto segment = core->segments[core->SegmentOf(next_offset)];
    core->WithChunks(segment, [this, self, segment, done = std::move(done)](Status status) mutable {
      if (!status) return done(std::unexpected(std::move(status).error()));
      ReadChunk(self, segment, std::move(done));
    });
  }

  // Reads the batches here that the last ones of the offer have to equal.
  void Compare(const std::shared_ptr<Run>& self, Done<InstallPiece> done) {
    auto log = std::make_shared<InstalledLog>(InstalledLog{
        next_offset, manifest.log_start_offset, manifest.end_offset, manifest.removal_horizon});
    std::vector<Step> steps;
    for (const auto& [end, here] :
         {std::pair(offer->own, &log->at_own), std::pair(offer->staged, &log->at_staged)}) {
      steps.emplace_back([self, end, here](Done<void> next) {
        if (!end || end->proven || !end->last) return next({});
        self->core->ReadLastBatch(
            end->offset,
            [here, next = std::move(next)](const Result<std::optional<LastBatch>>& last) mutable {
              *here = last.value_or(std::nullopt);
              next(last ? Status() : std::unexpected(last.error()));
            });
      });
    }
    InOrder::Run(std::move(steps),
                 [this, self, log, done = std::move(done)](Status status) mutable {
                   if (!status) return done(std::unexpected(std::move(status).error()));
                   log->compacted = core->identity.compactions > 0;
                   done(Follow(PlanInstall(*std::exchange(offer, std::nullopt), *log)));
                 });
  }

  InstallPiece Follow(const InstallPlan& plan) {
    why_full = plan.why_full;
    next_offset = last_given =
        plan.from == InstallFrom::kNowhere ? manifest.end_offset : plan.offset;
    LeWriter header;
    header.Int(kPlanPiece).Int(std::to_underlying(plan.from)).Int(plan.offset);
    return {header.Take(), {}};
  }

  // Whether the rest of the log still completes the part that the receiver has.
  Status MayGoOn() const {
    if (!WasCompacted(manifest) && core->dense_from != dense_from) {
      return kronika::Fail(ErrorCode::kUnavailable,
                           "the log was compacted for the first time during the snapshot transfer");
    }
    if (!MayContinueAt(copied, next_offset))
      return kronika::Fail(
          ErrorCode::kUnavailable,
          "a corrupt segment was replaced with a peer's copy during the snapshot transfer");
    if (MayContinueAt(removed, next_offset)) return {};
    return kronika::Fail(
        ErrorCode::kUnavailable,
        "compaction removed a tombstone or transaction marker before the follower received it");
  }

  InstallPiece NextOfManifest() {
    const std::size_t length = std::min(kManifestPieceBytes, text.size() - text_sent);
    const std::size_t from = std::exchange(text_sent, text_sent + length);
    const char kind = text_sent < text.size() ? kManifestPart : kManifestPiece;
    return {kind + text.substr(from, length), {}};
  }

  InstallPiece AtEnd() {
    if (last_given >= manifest.end_offset) return {};
    last_given = manifest.end_offset;
    LeWriter header;
    header.Int(kSkipPiece).Int(manifest.end_offset);
    return {header.Take(), {}};
  }

  // What was written behind the stream's end by now is taken off by the average.
  Size SizeFrom(const Segment& first, const Chunk& from) const {
    std::uint64_t bytes = first.bytes() - from.position;
    for (const auto& segment : core->segments)
      bytes += segment->base_offset() > first.base_offset() ? segment->bytes() : 0;
    const std::int64_t offsets = std::max<std::int64_t>(core->written_offset - from.base_offset, 1);
    const double average = static_cast<double>(bytes) / static_cast<double>(offsets);
    const auto wanted = static_cast<double>(manifest.end_offset - from.base_offset);
    return {static_cast<std::uint64_t>(std::llround(average * wanted)), average};
  }

  void ReadChunk(std::shared_ptr<Run> self, const std::shared_ptr<Segment>& segment,
                 Callback<InstallPiece> done) {
    if (core->closed) return done(ShutDown());
    const std::size_t chunk = FindChunk(segment->chunks(), next_offset);
    const std::int64_t end = core->EndOfChunk(*segment, chunk);
    if (!size) size = SizeFrom(*segment, segment->chunks()[chunk]);
    auto read = [this, self, end, done = std::move(done)](Result<Slice> bytes) mutable {
      if (!bytes) return done(std::unexpected(std::move(bytes).error()));
      size->bytes_left -= std::min<std::uint64_t>(size->bytes_left, bytes->size());
      // The segment may be another one than when the stream began, with other chunks.
      BatchRange range{.next_offset = next_offset};
      TakeBatches(*bytes, {.bytes_max = SIZE_MAX, .offset_max = manifest.end_offset}, range);
      if (!range.batches.empty()) last_given = range.next_offset;
      next_offset = std::min(end, manifest.end_offset);
      if (range.batches.empty()) return Next(self, std::move(done));
      LeWriter header;
      header.Int(kChunkPiece).Int(ChunkDataCrc(range.batches));
      done(InstallPiece{header.Take(), std::move(range.batches)});
    };
    segment->ReadChunk(core->environment.open_files, chunk, end, std::move(read),
                       ReadSpeed::kDropBehind);
  }
};

InstallReader::InstallReader(std::shared_ptr<LogCore> core, Manifest manifest)
    : run_(std::make_shared<Run>()) {
  run_->core = std::move(core);
  run_->manifest = std::move(manifest);
  run_->next_offset = run_->last_given = FirstOffset(run_->manifest);
  run_->dense_from = run_->core->dense_from;
  run_->core->streams.emplace_back(run_);
}

void InstallReader::Next(Done<InstallPiece> done) {
  run_->core->environment.loop.Post(
      [run = run_, done = std::move(done)]() mutable { run->Next(run, std::move(done)); });
}

void InstallReader::TakeOffer(std::string_view offer) {
  if (auto decoded = DecodeOffer(offer)) run_->offer = *decoded;
}

std::string_view InstallReader::why_full() const {
  return run_->why_full;
}

std::optional<InstallReader::Rest> InstallReader::Left() const {
  if (!run_->size) return std::nullopt;
  const std::int64_t offsets = run_->core->end_offset - run_->manifest.end_offset;
  return Rest{run_->size->bytes_left, static_cast<std::uint64_t>(run_->size->bytes_per_offset *
                                                                 static_cast<double>(offsets))};
}

std::unique_ptr<InstallReader> PartitionLog::OpenInstall(Manifest manifest) {
  return std::make_unique<InstallReader>(core_, std::move(manifest));
}

}  // namespace kronika::wal
