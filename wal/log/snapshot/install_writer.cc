// The follower's side of install.h.
#include <algorithm>
#include <ranges>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "wal/log/log_core.h"
#include "wal/log/snapshot/install.h"
#include "wal/log/snapshot/install_merge.h"
#include "wal/log/snapshot/install_pieces.h"
#include "wal/log/snapshot/staged_folder.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kManifestBytesMax = 64 << 20;
constexpr std::size_t kStagedPendingMax = 4 << 20;
// What an interruption costs each partition at most, and what one sync of its staged files writes.
constexpr std::size_t kProgressBytesMax = 8 << 20;

std::unexpected<Error> Refuse(std::string text) {
  return Fail(ErrorCode::kCorruption, std::move(text), "snapshot");
}

// The segment that has `offset` counts by the share of its offsets.
std::uint64_t BytesOfManifestFrom(const Manifest& manifest, std::int64_t offset) {
  double bytes = 0;
  std::int64_t end = manifest.end_offset;
  for (const SegmentManifest& segment : manifest.segments | std::views::reverse) {
    const std::int64_t wanted = end - std::max(segment.base_offset, offset);
    if (wanted > 0) {
      bytes += segment.bytes * static_cast<double>(wanted) /
               static_cast<double>(end - segment.base_offset);
    }
    end = segment.base_offset;
  }
  return static_cast<std::uint64_t>(bytes);
}

}  // namespace

class InstallWriter::Run : public std::enable_shared_from_this<Run> {
 public:
  Run(LogEnvironment environment, LogOptions options, GroupId group, std::string directory,
      InstallBase base)
      : environment_(environment),
        options_(options),
        group_(group),
        directory_(std::move(directory)),
        base_(std::move(base)),
        folder_(std::make_shared<StagedFolder>(
            environment, options,
            StagedFolder::Place{group, StagedDirectory(directory_, group), base_.users})) {}

  void Write(InstallPiece piece, Done<void> done);
  void Finish(Done<Manifest> done);
  void End() { folder_->Abandon(), pinned_.clear(), room_.reset(); }
  std::string offer() const { return offer_ ? EncodeOffer(*offer_) : ""; }
  bool continues() const { return continues_; }

 private:
  void MakeOffer(Done<void> done);
  void OfferStaged(Done<void> done);
  Status TakeManifest(std::string_view header);
  void TakePlan(Bytes header, Done<void> done);
  void Begin(InstallFrom from, Done<void> done);
  Status ClaimRoom(std::uint64_t bytes);
  void TakeBatches(const InstallPiece& piece, Done<void> done);
  Status AppendChunk(Bytes header, const Slice& payload);
  Status Skip(std::int64_t offset);
  void KeepProgress(Done<void> done);
  void JoinOwn(Manifest staged, Callback<Manifest> done);
  void Post(Done<void> done, Status status);

  const LogEnvironment environment_;
  const LogOptions options_;
  const GroupId group_;
  const std::string directory_;
  const InstallBase base_;
  const std::shared_ptr<StagedFolder> folder_;
  std::optional<InstallOffer> offer_;
  std::optional<InstallProgress> progress_;  // of an earlier install, as it was offered
  std::string manifest_text_;
  // The leader's; once the stream has begun, behind what was staged before.
  std::optional<Manifest> state_;
  InstallBase::Claim room_;
  bool begun_ = false;
  bool continues_ = false;
  std::int64_t staged_from_ = 0;
  Index batches_;
  std::size_t bytes_since_progress_ = 0;
  std::vector<std::shared_ptr<Segment>> pinned_;  // of the own log, which the manifest names
};

void InstallWriter::Run::Post(Done<void> done, Status status) {
  environment_.loop.Post(
      [done = std::move(done), status = std::move(status)]() mutable { done(std::move(status)); });
}

void InstallWriter::Run::Write(InstallPiece piece, Done<void> done) {
  const char kind = piece.header.empty() ? '\0' : piece.header.front();
  if (kind == kManifestPart || kind == kManifestPiece) {
    Status taken = TakeManifest(piece.header);
    if (taken && !offer_) return MakeOffer(std::move(done));
    return Post(std::move(done), std::move(taken));
  }
  if (!state_) return Post(std::move(done), Refuse("the snapshot has no manifest"));
  if (kind == kPlanPiece) return TakePlan(AsBytes(piece.header).subspan(1), std::move(done));
  if (kind != kChunkPiece && kind != kSkipPiece)
    return Post(std::move(done), Refuse("unknown type of snapshot chunk"));
  if (begun_) return TakeBatches(piece, std::move(done));
  Begin(InstallFrom::kFirstSegment, [self = shared_from_this(), piece = std::move(piece),
                                     done = std::move(done)](Status begun) mutable {
    if (!begun) return done(std::move(begun));
    self->TakeBatches(piece, std::move(done));
  });
}

Status InstallWriter::Run::TakeManifest(std::string_view header) {
  if (manifest_text_.size() + header.size() > kManifestBytesMax)
    return Refuse(
        "the manifest is too large: the partition's list of segments and its state exceed the "
        "fixed limit of 64 MiB");
  manifest_text_ += header.substr(1);
  if (header.front() == kManifestPart) return {};
  KRONIKA_ASSIGN(auto manifest, DecodeManifest(AsBytes(std::exchange(manifest_text_, {}))));
  if (state_ || manifest.group != group_)
    return Refuse("the manifest belongs to another partition");
  state_ = std::move(manifest);
  return {};
}

// A last batch that cannot be read proves nothing, and the install is a full one.
void InstallWriter::Run::MakeOffer(Done<void> done) {
  offer_.emplace();
  const auto own = base_.own.core_.lock();
  if (!own || own->end_offset == 0) return OfferStaged(std::move(done));
  offer_->own = {own->end_offset, base_.own_proven, own->identity.compactions > 0};
  if (base_.own_proven) return OfferStaged(std::move(done));
  own->ReadLastBatch(own->end_offset, [self = shared_from_this(), done = std::move(done)](
                                          Result<std::optional<LastBatch>> last) mutable {
    self->offer_->own->last = last.value_or(std::nullopt);
    const auto log = self->base_.own.core_.lock();
    self->offer_->own->compacted = !log || log->identity.compactions > 0;  // perhaps under the read
    self->OfferStaged(std::move(done));
  });
}

void InstallWriter::Run::OfferStaged(Done<void> done) {
  folder_->Examine([self = shared_from_this(),
                    done = std::move(done)](Result<StagedFolder::Found> found) mutable {
    if (!found) return done({});
    const Manifest& staged = found->progress.manifest;
    const auto& own = self->offer_->own;
    const bool follows =
        !found->progress.continues || (own && own->offset == staged.log_start_offset);
    if (follows && staged.applied <= self->base_.index) {
      self->offer_->staged = {staged.end_offset, self->base_.proves(found->progress.origin),
                              staged.compactions > 0, found->last};
      self->progress_ = std::move(found->progress);
    }
    done({});
  });
}

void InstallWriter::Run::TakePlan(Bytes header, Done<void> done) {
  LeReader in(header);
  const auto from = static_cast<InstallFrom>(in.Int<std::uint8_t>());
  const auto offset = in.Int<std::int64_t>();
  if (!in.ok() || !offer_ || begun_)
    return Post(std::move(done), Refuse("unexpected plan for an incremental snapshot"));
  if (from == InstallFrom::kNowhere)
    return Post(std::move(done),
                Fail(ErrorCode::kFenced,
                     "the leader's records differ from this replica's; the replica is not "
                     "truncated, and its broker quarantines itself: see that broker's log",
                     directory_));
  const auto& end = from == InstallFrom::kOwnEnd ? offer_->own : offer_->staged;
  const bool offered = from <= InstallFrom::kStagedEnd && end && end->offset == offset &&
                       offset <= state_->end_offset;
  if (from != InstallFrom::kFirstSegment && !offered)
    return Post(std::move(done),
                Refuse("the snapshot begins at an offset that this replica did not report"));
  Begin(from, std::move(done));
}

void InstallWriter::Run::Begin(InstallFrom from, Done<void> done) {
  begun_ = true;
  std::int64_t first = FirstOffset(*state_);
  if (from == InstallFrom::kOwnEnd) first = offer_->own->offset;
  if (from == InstallFrom::kStagedEnd) first = offer_->staged->offset;
  // Not before: the room may be taken by what an earlier install has left, and this one removes.
  auto opened = [self = shared_from_this(), gaps = WasCompacted(*state_),
                 bytes = BytesOfManifestFrom(*state_, first),
                 done = std::move(done)](Status status) mutable {
    if (status) status = self->ClaimRoom(bytes);
    if (status && gaps) self->folder_->log().SkipTo(self->folder_->log().end_offset());
    done(std::move(status));
  };
  if (from == InstallFrom::kStagedEnd) {
    continues_ = progress_->continues;
    staged_from_ = progress_->manifest.log_start_offset;
    state_ = StateBehind(progress_->manifest, std::move(*state_));
    return folder_->Resume(std::move(progress_->manifest), std::move(opened));
  }
  continues_ = from == InstallFrom::kOwnEnd;
  staged_from_ = first;
  folder_->BeginAt(staged_from_, std::move(opened));
}

Status InstallWriter::Run::ClaimRoom(std::uint64_t bytes) {
  if (!base_.claim_room) return {};
  KRONIKA_ASSIGN(room_, base_.claim_room(bytes + (bytes / 32)));  // with sums and indexes
  return {};
}

void InstallWriter::Run::TakeBatches(const InstallPiece& piece, Done<void> done) {
  if (!folder_->is_open())
    return Post(std::move(done), Refuse("there is no partial snapshot to resume"));
  const Bytes header = AsBytes(piece.header).subspan(1);
  if (piece.header.front() == kSkipPiece) {
    LeReader in(header);
    const auto offset = in.Int<std::int64_t>();
    const bool follows = in.ok() && offset >= folder_->log().end_offset();
    return Post(std::move(done),
                follows ? Skip(offset) : Refuse("a snapshot chunk is out of order"));
  }
  const Slice payload = Flatten(piece.payload);
  if (Status status = AppendChunk(header, payload); !status)
    return Post(std::move(done), std::move(status));
  if (room_) *room_ -= std::min<std::uint64_t>(*room_, payload.size());
  bytes_since_progress_ += payload.size();
  if (bytes_since_progress_ >= std::min<std::size_t>(kProgressBytesMax, options_.segment_bytes))
    return KeepProgress(std::move(done));
  folder_->log().WhenPendingBelow(kStagedPendingMax, std::move(done));
}

// Compaction may have taken what was up to there.
Status InstallWriter::Run::Skip(std::int64_t offset) {
  if (state_->compactions == 0 || offset <= folder_->log().end_offset()) return {};
  if (offset > state_->end_offset) return Refuse("a batch is beyond the snapshot's end offset");
  folder_->log().SkipTo(offset);
  return {};
}

Status InstallWriter::Run::AppendChunk(Bytes header, const Slice& payload) {
  LeReader in(header);
  const auto data_crc = in.Int<std::uint32_t>();
  if (!in.ok() || crc32c::Value(payload.bytes()) != data_crc)
    return Refuse("a chunk's checksum does not match");
  for (std::size_t at = 0; at < payload.size();) {
    KRONIKA_ASSIGN(const auto batch, ParseCheckedBatch(payload.bytes().subspan(at)));
    if (batches_ >= state_->applied) return Refuse("more batches than entries");
    KRONIKA_TRY(Skip(batch.base_offset));
    KRONIKA_TRY(folder_->log().Append(payload.Sub(at, batch.total_bytes), ++batches_,
                                      state_->append_time_ms));
    at += batch.total_bytes;
  }
  folder_->log().SetDurable(batches_);
  return {};
}

void InstallWriter::Run::KeepProgress(Done<void> done) {
  bytes_since_progress_ = 0;
  InstallProgress progress{continues_, base_.origin, *state_};
  progress.manifest.log_start_offset = staged_from_;
  progress.manifest.epochs.clear();
  progress.manifest.producers.clear();
  progress.manifest.shares.clear();
  progress.manifest.catalog.clear();
  progress.manifest.mirror.clear();
  folder_->KeepProgress(std::move(progress), std::move(done));
}

void InstallWriter::Run::Finish(Done<Manifest> done) {
  auto fail = [&](Error error) {
    environment_.loop.Post([done = std::move(done), error = std::move(error)]() mutable {
      done(std::unexpected(std::move(error)));
    });
  };
  if (!state_) return fail(Refuse("the snapshot has no manifest").error());
  if (!begun_) {  // the stream of an empty log
    return Begin(InstallFrom::kFirstSegment,
                 [self = shared_from_this(), done = std::move(done)](Status begun) mutable {
                   if (!begun) return done(std::unexpected(std::move(begun).error()));
                   self->Finish(std::move(done));
                 });
  }
  if (!folder_->is_open() || folder_->log().end_offset() != state_->end_offset)
    return fail(Refuse("the snapshot transfer ended early").error());
  folder_->Close([self = shared_from_this(),
                  done = std::move(done)](Result<std::vector<SegmentManifest>> segments) mutable {
    if (!segments) return done(std::unexpected(std::move(segments).error()));
    if (segments->empty() && self->state_->end_offset > self->staged_from_)
      return done(Fail(ErrorCode::kUnavailable,
                       "compaction changed the end of the log during the snapshot transfer"));
    Manifest staged = std::move(*self->state_);
    staged.directory = self->directory_;
    staged.segments = std::move(*segments);
    if (self->continues_) return self->JoinOwn(std::move(staged), std::move(done));
    self->folder_->Conclude(kStagedManifestName, std::move(staged), std::move(done));
  });
}

// The own log's last segment is not the last one any more: it is cut, completed and synced.
void InstallWriter::Run::JoinOwn(Manifest staged, Callback<Manifest> done) {
  const auto own = base_.own.core_.lock();
  if (!own || own->closed) return done(ShutDown());
  auto sealed = [self = shared_from_this(), staged = std::move(staged),
                 done = std::move(done)](Result<Manifest> front) mutable {
    if (!front) return done(std::move(front));
    const auto log = self->base_.own.core_.lock();
    if (!log || log->end_offset != self->staged_from_)
      return done(Fail(ErrorCode::kUnavailable, "the log grew during the snapshot transfer"));
    self->pinned_ = log->segments;
    const bool brings_files = !staged.segments.empty();
    Manifest joined = JoinSegments(*front, StateBehind(*front, std::move(staged)));
    if (!brings_files) return done(std::move(joined));
    const auto name = front->segments.empty() ? kStagedManifestName : kAppendedManifestName;
    self->folder_->Conclude(name, std::move(joined), std::move(done));
  };
  own->Checkpoint({.applied = own->last_index}, LastSegment::kEnds, std::move(sealed));
}

InstallWriter::InstallWriter(LogEnvironment environment, LogOptions options, GroupId group,
                             std::string directory, InstallBase base)
    : run_(std::make_shared<Run>(environment, options, group, std::move(directory),
                                 std::move(base))) {}

// The callbacks of operations under way own the run, which would otherwise own the log that they
// wait for.
InstallWriter::~InstallWriter() {
  run_->End();
}

void InstallWriter::Write(InstallPiece piece, Done<void> done) {
  run_->Write(std::move(piece), std::move(done));
}

std::string InstallWriter::offer() const {
  return run_->offer();
}

void InstallWriter::Finish(Done<Manifest> done) {
  run_->Finish(std::move(done));
}

bool InstallWriter::continues() const {
  return run_->continues();
}

}  // namespace kronika::wal
