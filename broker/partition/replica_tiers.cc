// See replica_tiers.h.
#include "broker/partition/replica_tiers.h"

#include <algorithm>
#include <utility>

#include "base/contains.h"
#include "base/planted.h"
#include "broker/partition/state/control_entry.h"
#include "wal/log/local_tier.h"
#include "wal/log/scrub/repair.h"

namespace kronika::broker {
namespace {

// Its plan looks at every segment.
constexpr Duration kDropPeriod = std::chrono::seconds(1);

AppendResult NotAdopted(std::string_view why) {
  return {.error = KafkaError::kPolicyViolation,
          .text = "the partition's leader cannot take the objects over: " + std::string(why)};
}

}  // namespace

ReplicaTiers::ReplicaTiers(ReplicaLog& log, const std::unique_ptr<Leader>& leader)
    : log_(log), leader_(leader) {
  if (tiering_ != nullptr) remover_.emplace(*tiering_, static_cast<TierHost&>(*this));
}

void ReplicaTiers::FollowLeadership() {
  if (leading_ && (!leader_ || leader_->term() != leading_->term)) leading_.reset();
  if (!leader_ || leading_) return;
  leading_ =
      std::make_unique<Leading>(leader_->term(), log_.environment(), static_cast<TierHost&>(*this));
}

wal::PartitionLog* ReplicaTiers::LeaderLog() const {
  const bool serves = leading_ && leader_ && leader_->term() == leading_->term && leader_->Serves();
  return serves ? log_.open_log() : nullptr;
}

wal::CatalogPtr ReplicaTiers::CurrentCatalog() const {
  return log_.catalog() ? log_.catalog() : std::make_shared<wal::Catalog>(log_.CopyCatalog());
}

void ReplicaTiers::OnTimer() {
  FollowLeadership();
  wal::PartitionLog* local = log_.open_log();
  if (local == nullptr) return;
  local->SetOptions(log_.options());  // they follow the room on the disk
  if (leading_) leading_->uploader.Advance();
  log_.HoldCompaction(leading_ && leading_->uploader.HoldsCompaction());
  if (remover_) remover_->Advance();
  if (!leader_) LookUpCatalog(*local);
  DropUploaded(*local);
}

bool ReplicaTiers::RefreshToldExtent() {
  const auto is_full = [this](const raft::ReplicaId& voter) {
    return log_.environment().disk_is_full(voter.broker);
  };
  const bool tells = LeaderLog() != nullptr && log_.reads_bucket() &&
                     std::ranges::any_of(log_.group()->status().membership.voters, is_full);
  wal::CatalogPtr catalog = tells ? log_.catalog() : nullptr;
  if (catalog == told_catalog_) return false;
  told_extent_ = tells ? EncodeLastExtent(*catalog) : "";
  told_catalog_ = std::move(catalog);
  return true;
}

void ReplicaTiers::LookUpCatalog(const wal::PartitionLog& local) {
  const PartitionEnvironment& environment = log_.environment();
  if (tiering_ == nullptr || environment.disk == nullptr || !environment.disk->nearly_full() ||
      log_.group()->silent() || KRONIKA_PLANTED("full-follower-waits-for-extents"))
    return;
  const raft::LeaderState* told = environment.leader_states.Find(group_id());
  if (told == nullptr || told->last_extent.empty()) return;
  if (log_.reads_bucket() && log_.catalog()->end_offset() >= local.end_offset()) return;
  if (!lookup_) {
    lookup_ = std::make_unique<CatalogLookup>(
        *tiering_, [this](const wal::Catalog& found) { TakeCatalog(found); });
  }
  lookup_->Advance(told->last_extent, local.end_offset());
}

// Entries or an install may have come meanwhile. A broker that is held keeps its logs as they are.
void ReplicaTiers::TakeCatalog(const wal::Catalog& found) {
  if (leader_ || log_.open_log() == nullptr || log_.group()->silent() ||
      found.end_offset() > log_.high_watermark() || found.sequence <= CurrentCatalog()->sequence)
    return;
  const std::int64_t start = std::max(found.start_offset, log_.start_offset());
  log_.SetCatalog(found);
  log_.SetStart(start);
}

void ReplicaTiers::OnControlApplied() {
  next_drop_ = {};
  log_.environment().loop.Post(lifetime_.Guard([this] { OnTimer(); }));
}

void ReplicaTiers::DropUploaded(wal::PartitionLog& local) {
  const PartitionEnvironment& environment = log_.environment();
  const metadata::RemoteSettings& remote = settings().remote;
  if (!log_.reads_bucket() || !remote.uploads || settings().compacts ||
      environment.loop.Now() < next_drop_)
    return;
  const std::int64_t uploaded =
      KRONIKA_PLANTED("dropped-before-upload") ? local.end_offset() : log_.catalog()->end_offset();
  if (local.log_start_offset() >= uploaded || tiering_ == nullptr ||
      !tiering_->environment().owner.MayDropLocal())
    return;
  next_drop_ = environment.loop.Now() + kDropPeriod;
  std::int64_t start = local
                           .PlanExpiry({remote.local_retention_ms, remote.local_retention_bytes},
                                       environment.loop.WallNowMs())
                           .before;
  // The oldest quarter, and at least a segment, until there is room again.
  if (environment.disk != nullptr && environment.disk->ShouldDropUploaded()) {
    const std::int64_t quarter = (uploaded - local.log_start_offset()) / 4;
    start = std::max(start, wal::EndOfSegmentAt(local, local.log_start_offset() + quarter));
  }
  // The peers may have dropped what would repair it.
  if (const auto damage = wal::FindDamage(local); damage && damage->offset < uploaded)
    start = std::max(start, wal::EndOfSegmentAt(local, damage->offset));
  wal::SetLocalStart(local, std::min(start, uploaded));
}

std::optional<wal::Expiry> ReplicaTiers::PlanRetention() {
  FollowLeadership();
  if (LeaderLog() == nullptr) return std::nullopt;
  if (settings().remote.deletes_uploaded && log_.catalog() && !log_.catalog()->disabled)
    ProposeDisable();
  if (settings().compacts && log_.reads_bucket() && !std::exchange(told_uncompacted_, true)) {
    log_.environment().log.Warn(
        "{} is not compacted while the bucket serves its records below offset {}: `kronika topic "
        "trim` deletes them",
        name(), log_.catalog()->end_offset());
  }
  std::optional<wal::Expiry> local = log_.PlanRetention();
  if (!log_.reads_bucket() || !settings().deletes) return local;
  RemoteRetention& retention = leading_->retention;
  // Age takes no record of which a dead letter is due (safety rule Q11).
  const bool keeps_old =
      log_.shares().FirstDeadLetter().value_or(INT64_MAX) < log_.catalog()->end_offset();
  const std::int64_t before =
      retention.Plan({keeps_old ? -1 : settings().retention_ms, settings().retention_bytes},
                     log_.environment().loop.WallNowMs());
  // An old segment does not take younger extents with it, which lie before it.
  const bool local_counts =
      local && (local->by_age == 0 || before >= log_.local()->log_start_offset());
  wal::Expiry out = local_counts ? *local : wal::Expiry{};
  out.before = std::max(out.before, before);
  if (out.before <= log_.start_offset()) return std::nullopt;
  out.remote_bytes = retention.BytesFrom(log_.start_offset()) - retention.BytesFrom(out.before);
  return out;
}

void ReplicaTiers::ProposeDisable() {
  const std::int64_t start = log_.local()->log_start_offset();
  log_.environment().log.Info("{}: tiering is switched off, and the log starts at offset {}",
                              name(), start);
  IgnoreError(log_.group()->Propose(raft::EntryType::kControl,
                                    Encode({ControlKind::kTieringDisabled, start})),
              "the next check of retention proposes it again");
}

Result<Index> ReplicaTiers::ProposeExtent(const wal::Extent& extent) {
  if (LeaderLog() == nullptr) return Fail(ErrorCode::kNotLeader, "the replica does not lead");
  LeWriter body;
  extent.Encode(body);
  const bool frees_disks = extent.kind == wal::ChainKind::kTier;
  return log_.group()->Propose(
      frees_disks ? raft::EntryType::kControl : raft::EntryType::kBackup,
      Encode({ControlKind::kExtent, extent.span.end_offset, AsBytes(body.out())}));
}

TierStatus ReplicaTiers::Describe() const {
  if (log_.local() == nullptr) return {};
  const wal::CatalogPtr catalog = CurrentCatalog();
  TierStatus out{.local_start_offset = log_.local()->log_start_offset()};
  if (!catalog->spans.empty()) out.uploaded_end_offset = catalog->end_offset();
  if (LeaderLog() == nullptr) return out;
  out.remote_bytes = leading_->retention.BytesFrom(catalog->start_offset);
  if (settings().remote.uploads)
    out.pending_bytes = wal::BytesFrom(*log_.local(), catalog->end_offset());
  out.upload_lag_ms = leading_->uploader.lag() / std::chrono::milliseconds(1);
  return out;
}

// The restore may have read another bucket than the brokers' node files name.
void ReplicaTiers::Adopt(const RestoreRequest& request, AppendDone done) {
  if (tiering_ == nullptr) return done(NotAdopted("its node file has no storage_url"));
  const auto catalog = DecodeAdopted(AsBytes(request.catalog), request.log_start);
  if (!catalog) return done(NotAdopted(catalog.error().Describe()));
  const metadata::PartitionRef place = tiering_->environment().image()->FindGroup(group_id());
  for (const auto& [folder, from] : catalog->folders) {
    if (!place ||
        !Contains(place.topic->origins, metadata::TopicFolder{folder.cluster, folder.topic}))
      return done(NotAdopted(folder.Prefix() + " is not among the topic's origins"));
  }
  if (!tiering_->environment().owner.MayUpload()) {
    return done({.error = KafkaError::kNotEnoughReplicas,
                 .text = "the leader cannot use its bucket: see `kronika storage status`"});
  }
  auto restore = [this, owner = lifetime_.watch(), request, done = std::move(done)](
                     const Result<wal::RemoteLog::TrailerPtr>& newest) mutable {
    if (!newest)
      return done(NotAdopted(
          newest.error().Describe() +
          "; the brokers' storage_url must be the restore's, from the cluster's founding on"));
    if (owner.ended() || !leader_) return done(NotLeading(nullptr, Acks::kAll));
    leader_->Restore(request, std::move(done));
  };
  if (catalog->spans.empty()) return restore(nullptr);
  tiering_->Open(std::make_shared<wal::Catalog>(*catalog))
      .ReadTrailer(catalog->spans.back(), std::move(restore));
}

}  // namespace kronika::broker
