// See uploader.h.
#include "broker/tiering/uploader.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/planted.h"
#include "wal/log/partition_log.h"
#include "wal/log/removal_horizon.h"
#include "wal/log/scrub/digest.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kUploadReadBytes = 1 << 20;
constexpr std::int64_t kPacedPutBytesPerMs = 8 << 10;
constexpr Duration kUploadPauseMin = std::chrono::milliseconds(250);
constexpr Duration kUploadPauseMax = std::chrono::seconds(8);
// What a restore pays for one more object, as if it were bytes.
constexpr std::uint64_t kBytesOfAnExtent = 4 << 10;
constexpr std::uint64_t kChainBytesMin = 64 << 10;

bool IsOversized(const wal::Catalog& catalog, const wal::PartitionLog& log) {
  std::uint64_t bytes = 0;
  for (const wal::Span& span : catalog.spans)
    bytes += span.bytes() + span.extents * kBytesOfAnExtent;
  return catalog.is_whole() && bytes > kChainBytesMin + 2 * log.bytes();
}

// A restore goes by the newest object in the topic's own folder. After an adoption there is none,
// and after a recovery or a claim it may be of a history that was given up.
bool IsOutranked(const wal::Catalog& catalog, const metadata::Image& image) {
  return !catalog.folders.empty() &&
         (catalog.generation != image.generation || catalog.claim != LastClaimOf(image));
}

}  // namespace

void Uploader::Advance() {
  if (host_.LeaderLog() == nullptr) return;
  const std::optional<Plan> plan = PlanUpload();
  NoteDue(plan);
  if (unproposed_) return Propose();
  if (!plan || host_.applied() < proposed_ || !MayUpload() || std::exchange(busy_, true)) return;
  tiering_->uploads().Ask(plan->bytes, scope_.Guard([this, bytes = plan->bytes](Slot slot) {
    Begin(std::move(slot), bytes);
  }));
}

void Uploader::TrackLag() {
  if (host_.LeaderLog() != nullptr) NoteDue(PlanUpload());
}

void Uploader::NoteDue(const std::optional<Plan>& plan) {
  if (!plan || (due_ && due_->end_offset < host_.CurrentCatalog()->end_offset())) due_.reset();
  if (plan && !due_) due_ = {scope_.Now(), plan->end_offset};
}

bool Uploader::HoldsCompaction() const {
  return due_ && pause_ == Duration() && MayUpload() && !host_.CurrentCatalog()->is_whole();
}

bool Uploader::NeedsNewChain(const wal::Catalog& catalog, const wal::PartitionLog& log) const {
  if (catalog.kind == wal::ChainKind::kTier || catalog.spans.empty()) return false;
  const bool misses_nothing =
      wal::MayContinueAt(log.bounds().removal_horizon, catalog.end_offset()) ||
      checked_ == Checked{catalog.sequence, log.removals()} ||
      KRONIKA_PLANTED("chain-misses-deletions");
  return !misses_nothing || broken_chain_ == catalog.chain || IsOversized(catalog, log);
}

std::optional<Uploader::Plan> Uploader::PlanUpload() const {
  const wal::PartitionLog* log = host_.LeaderLog();
  const metadata::TopicSettings& settings = host_.settings();
  if (log == nullptr || settings.restoring || settings.remote.deletes_uploaded) return std::nullopt;
  const wal::CatalogPtr catalog = host_.CurrentCatalog();
  const bool matters = settings.remote.uploads || !catalog->spans.empty();
  if (matters && MayUpload() && IsOutranked(*catalog, *tiering_->environment().image()))
    return Plan{
        .kind = catalog->kind, .chain = catalog->chain, .end_offset = catalog->end_offset()};
  if (!settings.remote.uploads) return std::nullopt;
  const bool is_backup = settings.compacts && !catalog->serves_reads();
  Plan out{.kind = is_backup ? wal::ChainKind::kBackup : wal::ChainKind::kTier,
           .end_offset = KRONIKA_PLANTED("open-transactions-uploaded")
                             ? log->end_offset()
                             : host_.last_stable_offset()};
  const bool begins = out.kind != catalog->kind || NeedsNewChain(*catalog, *log);
  out.chain = catalog->chain + (begins ? 1 : 0);
  const std::int64_t from = begins ? catalog->start_offset : catalog->end_offset();
  if (from >= out.end_offset) return std::nullopt;
  const std::uint64_t waiting = log->BytesFrom(from) - log->BytesFrom(out.end_offset);
  const std::uint64_t full = std::min<std::uint64_t>(kExtentBytesMax, host_.segment_bytes());
  out.bytes = std::min(full, waiting + 2 * kUploadReadBytes);
  out.is_behind = waiting >= 2 * full || begins || !catalog->is_whole();
  out.is_time =
      std::abs(host_.now_ms() - catalog->committed_ms) >= settings.remote.upload_interval_ms;
  const bool is_due = out.is_time || from < overdue_to_ || waiting >= full ||
                      !catalog->is_whole() || broken_chain_ == catalog->chain;
  return is_due ? std::optional(out) : std::nullopt;
}

void Uploader::Begin(Slot slot, std::uint64_t granted_bytes) {
  const metadata::ImagePtr image = tiering_->environment().image();
  const metadata::PartitionRef place = image->FindGroup(host_.group_id());
  std::optional<Plan> plan = PlanUpload();
  if (!plan || !place || !MayUpload()) return End();
  plan->bytes = std::min({plan->bytes, granted_bytes, extent_bytes_max_});
  if (plan->is_time) overdue_to_ = plan->end_offset;
  wal::Extent extent{.folder = {image->cluster, place.topic->id, place.partition->number},
                     .chain = plan->chain,
                     .kind = plan->kind};
  extent.span.last.generation = image->generation;
  extent.span.last.claim = LastClaimOf(*image);
  if (!KRONIKA_PLANTED("key-written-twice"))
    extent.span.last.nonce = host_.NonceOf(tiering_->environment().rng.Next());
  upload_ =
      std::make_unique<Upload>(std::move(slot), *plan, host_.LeaderLog()->removals(),
                               wal::ExtentBuilder(*host_.CurrentCatalog(), std::move(extent)));
  ReadOn();
}

void Uploader::ReadOn() {
  wal::PartitionLog& log = *host_.LeaderLog();
  const Plan& plan = upload_->plan;
  const std::int64_t from = upload_->builder.extent().span.end_offset;
  if (from >= plan.end_offset || upload_->builder.IsFull(plan.bytes)) return Put(log);
  auto pace = [this, hurries = IsInAHurry(log),
               removals = log.aborted_removals()](Result<wal::BatchRange> range) {
    const Duration pause = range && !hurries ? tiering_->PaceUpload(range->bytes) : Duration();
    if (pause == Duration()) return OnRead(std::move(range), removals);
    scope_.RunAfter(pause, [this, removals, range = std::move(range)]() mutable {
      OnRead(std::move(range), removals);
    });
  };
  // As a consumer's, its reads from the disk give way to the journal.
  log.Read(from,
           {.bytes_max = std::min(kUploadReadBytes, plan.bytes),
            .offset_max = plan.end_offset,
            .for_consumer = true},
           scope_.Guard(pace));
}

bool Uploader::IsInAHurry(const wal::PartitionLog& log) const {
  if (upload_->plan.is_behind || tiering_->uploads().has_waiting()) return true;
  return log.BytesFrom(upload_->builder.extent().span.base_offset) >= 2 * upload_->plan.bytes;
}

void Uploader::OnRead(Result<wal::BatchRange> range, std::uint32_t aborted_removals) {
  const wal::PartitionLog* log = host_.LeaderLog();
  const std::int64_t from = upload_->builder.extent().span.end_offset;
  if (log == nullptr || from < log->log_start_offset()) return End();
  if (!range) {
    host_.OnReadFailed(range.error());
    upload_.reset();
    return PauseAfter(range.error());
  }
  // Aborted transactions have left the index, whose batches may be among these.
  if (log->aborted_removals() != aborted_removals) return ReadOn();
  // A read goes over what compaction has emptied, until it has a batch or is at its limit.
  const std::int64_t end = upload_->plan.end_offset;
  range->next_offset = range->bytes == 0 ? end : std::min(range->next_offset, end);
  upload_->builder.Add(*range, log->aborted());
  ReadOn();
}

// The next extent will take about as long to fill as this one did.
Duration Uploader::SpreadOfPut(const wal::PartitionLog& log) const {
  const std::uint64_t bytes = upload_->builder.extent().span.bytes();
  if (bytes < kUploadReadBytes || IsInAHurry(log)) return {};
  const std::int64_t filling_ms = host_.now_ms() - host_.CurrentCatalog()->committed_ms;
  const std::int64_t longest_ms = static_cast<std::int64_t>(bytes) / kPacedPutBytesPerMs;
  return std::chrono::milliseconds(std::clamp<std::int64_t>(filling_ms, 0, longest_ms));
}

void Uploader::Put(const wal::PartitionLog& log) {
  const wal::Extent& extent = upload_->builder.extent();
  const wal::LogBounds bounds = log.bounds();
  const std::uint32_t removals = log.removals();
  if (std::exchange(upload_->removals, removals) != removals &&
      !wal::MayContinueAt(bounds.removal_horizon, extent.span.base_offset))
    return End();
  if (!MayUpload()) return End();
  Slices object = upload_->builder.Finish(
      {.last_append_time_ms = log.last_append_time_ms(), .compacted_to = bounds.compacted_to});
  // The store keeps the bytes, and with them the slot, even if this leader's term ends.
  tiering_->environment().store.PutPaced(
      extent.Key(), std::move(object), SpreadOfPut(log),
      scope_.Guard([this, slot = upload_->slot](const Status& stored) { OnPut(stored); }));
}

// The slot stays taken during a pause, which bounds the attempts of the whole broker.
void Uploader::OnPut(const Status& stored) {
  if (stored) {
    tiering_->OnUploaded();
    extent_bytes_max_ = std::min(extent_bytes_max_ + extent_bytes_max_ / 8, kExtentBytesMax);
  } else if (stored.error().code == ErrorCode::kTimedOut) {
    extent_bytes_max_ = std::max(upload_->plan.bytes / 2, kUploadReadBytes);
  }
  if (!stored && !KRONIKA_PLANTED("unconfirmed-put-committed")) return PauseAfter(stored.error());
  unproposed_ = std::make_unique<wal::Extent>(upload_->builder.extent());
  if (unproposed_->span.base_offset < unproposed_->span.end_offset)
    checked_ = {unproposed_->sequence + 1, upload_->removals};
  pause_ = {};
  End();
  Propose();
}

// What the journal has no room for is proposed again by Advance.
void Uploader::Propose() {
  const Result<Index> index = host_.ProposeExtent(*unproposed_);
  if (!index) return;
  proposed_ = *index;
  unproposed_.reset();
}

void Uploader::PauseAfter(const Error& error) {
  tiering_->OnUploadFailed(host_.name(), error);
  pause_ = std::clamp(2 * pause_, kUploadPauseMin, kUploadPauseMax);
  scope_.RunAfter(pause_, [this] {
    End();
    Advance();
  });
}

void Uploader::End() {
  upload_.reset();
  busy_ = false;
}

}  // namespace kronika::broker
