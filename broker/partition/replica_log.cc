// See replica_log.h.
#include "broker/partition/replica_log.h"

#include <algorithm>

#include "base/check.h"
#include "broker/partition/log_failure.h"
#include "wal/log/scrub/repair.h"

namespace kronika::broker {
namespace {

// 64 entries. Fewer are not worth two more disk writes in a checkpoint.
constexpr std::size_t kIndexWriteBytesMin = 512;
constexpr std::int64_t kTieredSegmentBytesMin = 16 << 20;
constexpr std::int64_t kTieredSegmentMsMin = 60'000;
constexpr std::uint64_t kTieredSegmentsPerDisk = 64;  // at least

// Keys fill a topic's partitions at the same rate. With one threshold all would write at once.
std::size_t ChunkBytesMinOf(GroupId group) {
  constexpr std::size_t kSpreadKib = 97;
  constexpr std::size_t kStrideKib = 60;  // keeps consecutive ids far apart
  return wal::LogOptions().chunk_bytes_min - ((group.value * kStrideKib % kSpreadKib) << 10);
}

// Only whole segments leave the disk, so they are no larger than what is to stay there.
wal::LogOptions FitToLocalRetention(wal::LogOptions options, const metadata::RemoteSettings& remote,
                                    const DiskState* disk) {
  std::int64_t bytes = remote.local_retention_bytes >= 0 ? remote.local_retention_bytes : INT64_MAX;
  if (const auto space = disk != nullptr ? disk->space() : std::nullopt) {
    const auto share = static_cast<std::int64_t>(space->total_bytes / kTieredSegmentsPerDisk);
    bytes = disk->RunsShort() ? 0 : std::min(bytes, share);
  }
  options.segment_bytes = static_cast<std::uint32_t>(
      std::min<std::int64_t>(options.segment_bytes, std::max(bytes, kTieredSegmentBytesMin)));
  if (remote.local_retention_ms >= 0) {
    options.segment_ms =
        std::min(options.segment_ms, std::max(remote.local_retention_ms, kTieredSegmentMsMin));
  }
  return options;
}

}  // namespace

wal::LogOptions ReplicaLog::options() const {
  const std::int64_t segment_ms =
      settings_.compacts ? std::min(settings_.segment_ms, settings_.compaction_lag_max_ms)
                         : settings_.segment_ms;
  const wal::LogOptions out{
      .segment_bytes = static_cast<std::uint32_t>(settings_.segment_bytes),
      .segment_ms = segment_ms,
      .index_interval_bytes = static_cast<std::uint32_t>(settings_.index_interval_bytes),
      .chunk_bytes_min = ChunkBytesMinOf(manifest_.group),
      .index_bytes_min = kIndexWriteBytesMin};
  const bool drops = settings_.remote.uploads && !settings_.compacts;
  return drops ? FitToLocalRetention(out, settings_.remote, disk()) : out;
}

void ReplicaLog::SetSettings(const metadata::TopicSettings& settings) {
  if (settings == settings_) return;
  settings_ = settings;
  if (local_) local_->SetOptions(options());
}

Status ReplicaLog::Load() {
  const bool none = manifest_.producers.empty();
  auto producers = none ? ProducerState() : ProducerState::Decode(manifest_.producers);
  // Without them, records of open transactions would be read as committed.
  if (!producers) return std::unexpected(std::move(producers).error());
  producers_ = std::move(*producers);
  KRONIKA_ASSIGN(shares_, ShareState::Decode(AsBytes(manifest_.shares)));
  KRONIKA_ASSIGN(mirror_, MirrorHistory::Decode(AsBytes(manifest_.mirror)));
  catalog_.reset();
  if (!manifest_.catalog.empty()) {
    KRONIKA_ASSIGN(auto catalog, wal::Catalog::Decode(AsBytes(manifest_.catalog)));
    ReplaceCatalog(std::move(catalog));
  }
  wal::Manifest kept{.group = manifest_.group,
                     .generation = manifest_.generation,
                     .incarnation = manifest_.incarnation,
                     .directory = manifest_.directory,
                     .log_start_offset = manifest_.log_start_offset,
                     .end_offset = manifest_.end_offset};
  local_ = std::make_unique<wal::PartitionLog>(
      wal::LogEnvironment{environment_->loop, environment_->files, environment_->open_files,
                          environment_->tail_cache, environment_->heavy_reads},
      options(), std::exchange(manifest_, std::move(kept)));
  return {};
}

void EncodeOptionalState(const ReplicaLog& log, wal::CheckpointState& state) {
  state.shares = log.shares().Encode();
  if (log.catalog()) state.catalog = log.catalog()->Encode();
  state.mirror = log.mirror().Encode();
}

wal::Catalog ReplicaLog::CopyCatalog() const {
  return catalog_ ? *catalog_ : wal::Catalog{.start_offset = local_start_offset()};
}

void ReplicaLog::SetStart(std::int64_t offset) {
  local_->SetLogStart(offset);
  if (!catalog_ || offset <= catalog_->start_offset) return;
  auto trimmed = std::make_shared<wal::Catalog>(*catalog_);
  trimmed->Trim(offset);
  catalog_ = std::move(trimmed);
}

void ReplicaLog::SetCatalog(wal::Catalog catalog) {
  catalog_ = std::make_shared<wal::Catalog>(std::move(catalog));
}

void ReplicaLog::ReplaceCatalog(wal::Catalog catalog) {
  ++catalog_replacements_;
  SetCatalog(std::move(catalog));
}

// Retention may have deleted the beginning of an open transaction.
std::int64_t ReplicaLog::last_stable_offset() const {
  const auto first = producers_.first_unstable_offset();
  return first && local_ ? std::max(*first, local_->log_start_offset()) : high_watermark();
}

std::uint64_t ReplicaLog::bytes() const {
  if (local_) return local_->bytes();
  std::uint64_t out = 0;
  for (const auto& segment : manifest_.segments) out += segment.bytes;
  return out;
}

void ReplicaLog::RepairOrFence(const Error& error) {
  if (error.code != ErrorCode::kCorruption) return;
  if (environment_->repair && open_log() != nullptr && wal::LogRepair::FindDamage(*local_))
    return environment_->repair(manifest_.group);
  Fence(error);
}

void ReplicaLog::Fence(const Error& damage) {
  if (environment_->fence && !std::exchange(fenced_, true))
    environment_->fence(manifest_.group, damage);
}

void ReplicaLog::OnLogFailure(const Error& error) {
  const LogFailure failure = JudgeLogFailure(error);
  if (failure == LogFailure::kDamaged) RepairOrFence(error);
  if (failure != LogFailure::kFinal || !environment_->segments_failed) return;
  if (!std::exchange(told_failure_, true)) environment_->segments_failed(error);
}

void ReplicaLog::OnTimer(bool leads) {
  if (local_ && local_->failure()) OnLogFailure(*local_->failure());
  if (local_ && local_->pending_bytes() > 0) local_->WriteAged();
  if (group_ && !leads) FreeWhatIsDeleted();
  if (local_) NoteReplaced();
  RemoveOverdueSegments();
}

// A replica that is behind takes nothing on a nearly full disk, and would never hear of the entry
// that lets it free some. What its leader says is committed, so it may go before that.
void ReplicaLog::FreeWhatIsDeleted() {
  const DiskState* disk = this->disk();
  if (!disk || !(disk->nearly_full() || disk->IsExhausted()) || !local_) return;
  const raft::LeaderState* told = environment_->leader_states.Find(group_->id());
  if (!told || told->leader == group_->self().broker) return;
  SetStart(std::min(told->log_start, local_->end_offset()));
}

std::optional<wal::Expiry> ReplicaLog::PlanRetention(const DeletionPermit& permit) const {
  const wal::RetentionRules rules{permit.AgeLimit(settings_.retention_ms),
                                  settings_.retention_bytes};
  if (!settings_.deletes || rules.keep_all()) return std::nullopt;
  const std::int64_t now_ms = permit.now_ms().value_or(0);
  wal::Expiry expiry = local_->PlanExpiry(rules, now_ms);
  // Age takes no record of which a dead letter is due (safety rule Q11).
  if (expiry.by_age > 0 && shares_.FirstDeadLetter().value_or(INT64_MAX) < expiry.before)
    expiry = local_->PlanExpiry({-1, settings_.retention_bytes}, now_ms);
  if (expiry.before <= local_->log_start_offset()) return std::nullopt;
  return expiry;
}

std::optional<wal::CleaningPlan> ReplicaLog::PlanCompaction(std::int64_t below) const {
  if (!settings_.compacts || !open_log() || local_->compacting()) return std::nullopt;
  // A dropped tombstone would bring back the older records of its key, which the bucket keeps.
  if (reads_bucket() || compaction_is_held_) return std::nullopt;
  return local_->PlanCompaction(
      {settings_.dirty_ratio_min, settings_.compaction_lag_min_ms, settings_.compaction_lag_max_ms,
       std::min(last_stable_offset(), below)},
      environment_->loop.WallNowMs());
}

void ReplicaLog::Compact(const DeletionPermit& permit, const CompactionBudget& budget,
                         wal::CleaningPlan plan, Done<wal::CompactionOutcome> done) {
  KRONIKA_CHECK(local_ != nullptr && permit.now_ms(), "planned and permitted in this turn");
  wal::CompactionTask task;
  task.plan = plan;
  task.now_ms = *permit.now_ms();
  task.delete_retention_ms = settings_.delete_retention_ms;
  task.last_batches = producers_.LastBatches();
  task.seed = budget.seed;
  task.map_bytes_max = budget.map_bytes_max;
  task.bytes_per_second = budget.bytes_per_second;
  task.make_durable = [this, owner = lifetime_.watch()](Done<void> next) {
    if (owner.ended()) return next(PartitionClosed());
    MakeManifestDurable(std::move(next));
  };
  local_->Compact(std::move(task), [this, owner = lifetime_.watch(), done = std::move(done)](
                                       Result<wal::CompactionOutcome> outcome) mutable {
    if (!outcome && !owner.ended()) RepairOrFence(outcome.error());
    done(std::move(outcome));
  });
}

// What it does not name any more may be removed. Checkpoints of the journal know nothing of it
// (SAFETY A5).
void ReplicaLog::MakeManifestDurable(Callback<void> done, int tries) {
  // While another checkpoint of this group is under way, or entries are not durable here yet.
  static constexpr Duration kTryAgain = std::chrono::milliseconds(20);
  if (!group_ || !local_)
    return done(Fail(ErrorCode::kUnavailable, "the partition log is being replaced by a snapshot"));
  group_->applied().CheckpointBetween(
      [this, owner = lifetime_.watch(), tries, tell_log = local_->OnManifestStored(),
       done = std::move(done)](Result<raft::Checkpointed> made) mutable {
        if (owner.ended()) return done(PartitionClosed());
        const bool soon = !made && (made.error().code == ErrorCode::kBusy ||
                                    made.error().code == ErrorCode::kUnavailable);
        if (soon && tries > 0 && local_) {
          environment_->loop.RunAfter(kTryAgain,
                                      [this, owner, tries, done = std::move(done)]() mutable {
                                        if (owner.ended()) return done(PartitionClosed());
                                        MakeManifestDurable(std::move(done), tries - 1);
                                      });
          return;
        }
        if (!made) return done(std::unexpected(std::move(made).error()));
        auto on_stored = [this, owner, tell_log = std::move(tell_log),
                          done = std::move(done)](Status stored) mutable {
          // What the batch took of the state is in no other one.
          if (!stored && !owner.ended()) OnLogFailure(stored.error());
          if (stored && tell_log) tell_log();
          done(std::move(stored));
        };
        environment_->kv.Apply(std::move(made->batch), Durability::kSynced, std::move(on_stored));
      });
}

// What a pass left: files that a reader held, and segments put in place whose manifest it could not
// make durable.
void ReplicaLog::NoteReplaced() {
  local_->SettleCompacted();
  if (!local_->awaits_durable() || std::exchange(noting_replaced_, true)) return;
  auto release = [this, let_go = local_->ReplacedSoFar()](const Status& durable) mutable {
    noting_replaced_ = false;
    if (durable) let_go();
  };
  MakeManifestDurable(lifetime_.Guard(std::move(release)), 0);
}

// The manifest that would let deleted segments go may itself wait for their room.
void ReplicaLog::RemoveOverdueSegments() {
  constexpr Duration kManifestPatience = std::chrono::seconds(2);
  const DiskState* disk = this->disk();
  if (!disk || !disk->IsExhausted() || !open_log() || (group_ && group_->silent())) return;
  const Instant now = environment_->loop.Now();
  if (now < overdue_at_) return;
  overdue_at_ = now + kManifestPatience;
  const std::int64_t below = std::exchange(overdue_below_, local_->log_start_offset());
  if (const std::uint64_t bytes = local_->RemoveDeletedEarly(below); bytes > 0) {
    environment_->log.Warn(
        "{}: the disk is too full to record a deletion; removing {} bytes below offset {} first",
        directory(), bytes, below);
  }
}

}  // namespace kronika::broker
