// See replica_tiers.h.
#include "broker/partition/replica_tiers.h"

#include <algorithm>
#include <utility>

#include "broker/partition/log_upkeep.h"
#include "broker/partition/state/control_entry.h"
#include "wal/log/partition_log.h"
#include "wal/log/scrub/repair.h"

namespace kronika::broker {
namespace {

// Its plan looks at every segment.
constexpr Duration kDropPeriod = std::chrono::seconds(1);
constexpr Duration kShedsFor = std::chrono::seconds(10);
constexpr Duration kRepairPauseMin = std::chrono::seconds(5);
constexpr Duration kRepairPauseMax = std::chrono::hours(1);

// Each second a replica drops one of so many parts of its uploaded records. 0: the disk has room.
int PartsToDropOneOf(const DiskState& disk) {
  if (disk.low() || disk.snapshot_room().WaitingBytes() > 0) return 2;
  if (disk.RunsShort()) return 4;
  return disk.ShouldDropUploaded() ? 16 : 0;
}

AppendResult NotAdopted(std::string_view why) {
  return {
      .error = KafkaError::kPolicyViolation,
      .text = "the partition leader cannot adopt the objects in the bucket: " + std::string(why)};
}

}  // namespace

ReplicaTiers::ReplicaTiers(ReplicaLog& log, const std::unique_ptr<Leader>& leader)
    : log_(log), leader_(leader) {
  if (tiering_ == nullptr) return;
  remover_.emplace(*tiering_, static_cast<TierHost&>(*this));
  objects_.emplace(*tiering_, static_cast<TierHost&>(*this), [this] {
    next_drop_ = {};
    OnTimer();
  });
}

void ReplicaTiers::FollowLeadership() {
  if (leading_ && (!leader_ || leader_->term() != leading_->term)) {
    leading_.reset();
    repair_.reset();
  }
  if (!leader_ || leading_) return;
  leading_ =
      std::make_unique<Leading>(leader_->term(), log_.environment(), static_cast<TierHost&>(*this));
}

void ReplicaTiers::RestartLeading() {
  const std::unique_ptr<Leading> before = std::exchange(leading_, nullptr);
  FollowLeadership();
  if (before && leading_) leading_->uploader.InheritLag(before->uploader);
}

wal::PartitionLog* ReplicaTiers::LeaderLog() const {
  const bool serves = leading_ && leader_ && leader_->term() == leading_->term && leader_->Serves();
  return serves ? log_.open_log() : nullptr;
}

wal::CatalogPtr ReplicaTiers::CurrentCatalog() const {
  return log_.catalog() ? log_.catalog().get() : std::make_shared<wal::Catalog>(CopyCatalog(log_));
}

void ReplicaTiers::OnTimer() {
  FollowLeadership();
  wal::PartitionLog* local = log_.open_log();
  if (local == nullptr) return;
  local->SetOptions(log_.options());  // they follow the room on the disk
  if (objects_) FollowLosses();
  if (leading_ && !repair_) leading_->uploader.Advance();
  if (leading_ && repair_) leading_->uploader.TrackLag();
  log_.catalog().HoldCompaction(leading_ && leading_->uploader.HoldsCompaction());
  if (remover_) remover_->Advance();
  if (!leader_) LookUpCatalog(*local);
  DropUploaded(*local);
}

bool ReplicaTiers::RefreshToldExtent() {
  const auto is_full = [this](const raft::ReplicaId& voter) {
    return log_.environment().disk_is_full(voter.broker);
  };
  const bool tells = LeaderLog() != nullptr && log_.catalog().serves_reads() &&
                     std::ranges::any_of(log_.group()->status().membership.voters, is_full);
  wal::CatalogPtr catalog = tells ? log_.catalog().get() : nullptr;
  if (catalog == told_catalog_) return false;
  told_extent_ = tells ? EncodeLastExtent(*catalog) : "";
  told_catalog_ = std::move(catalog);
  return true;
}

void ReplicaTiers::LookUpCatalog(const wal::PartitionLog& local) {
  const PartitionEnvironment& environment = log_.environment();
  if (tiering_ == nullptr || log_.disk() == nullptr || !log_.disk()->nearly_full() ||
      log_.group()->silent())
    return;
  const raft::LeaderState* told = environment.leader_states.Find(group_id());
  if (told == nullptr || told->last_extent.empty()) return;
  const CatalogLookup::Loss loss{BlockingLoss(), CurrentCatalog()->end_offset()};
  if (log_.catalog().serves_reads() && loss.catalog_end >= local.end_offset() && loss.key.empty())
    return;
  if (!lookup_) {
    lookup_ = std::make_unique<CatalogLookup>(*tiering_,
                                              std::bind_front(&ReplicaTiers::TakeCatalog, this));
  }
  lookup_->Advance(told->last_extent, local.end_offset(), loss);
}

// The key of a lost object that keeps records on the disk; empty: there is none.
std::string ReplicaTiers::BlockingLoss() const {
  const std::vector<LostRange>& lost = objects_->lost();
  const auto first = std::ranges::upper_bound(lost, local_start_offset(), {}, &LostRange::end);
  return first != lost.end() && objects_->loss_is_confirmed() ? first->key : "";
}

// Entries or an install may have come meanwhile. A broker that is held keeps its logs as they are.
void ReplicaTiers::TakeCatalog(const wal::Catalog& found, const std::string& repaired_key) {
  if (leader_ || log_.open_log() == nullptr || log_.group()->silent() ||
      found.end_offset() > log_.high_watermark())
    return;
  objects_->Advance();  // a replaced catalog has no confirmed loss
  const wal::CatalogPtr own = CurrentCatalog();
  const bool is_longer =
      std::pair(found.chain, found.end_offset()) > std::pair(own->chain, own->end_offset());
  const bool is_repaired = !repaired_key.empty() && repaired_key == BlockingLoss() &&
                           found.end_offset() >= local_start_offset();
  if (!is_longer && !is_repaired) return;
  const std::int64_t start = std::max(found.start_offset, log_.start_offset());
  log_.catalog().Replace(found);
  log_.SetStart(start);
}

void ReplicaTiers::OnControlApplied() {
  next_drop_ = {};
  log_.environment().loop.Post(lifetime_.Guard([this] { OnTimer(); }));
}

bool ReplicaTiers::MayRepair() const {
  return log_.catalog().serves_reads() && settings().remote.uploads && !log_.group()->silent();
}

void ReplicaTiers::FollowLosses() {
  if (const auto offset = std::exchange(log_.catalog().unreadable_offset(), std::nullopt))
    objects_->Suspect(*offset);
  objects_->Advance();
  const std::vector<LostRange>& lost = objects_->lost();
  const Instant now = log_.environment().loop.Now();
  if (repair_ && !repair_->awaits_commit()) {
    const bool is_needed = !lost.empty() && lost.back().end > repair_->lost_from() &&
                           repaired_version_ == objects_->CurrentVersion();
    if (is_needed && MayRepair() && !repair_->has_ended()) return;
    repair_.reset();
    // A store that keeps losing objects is not sent the same records all day.
    repair_pause_ = std::clamp(2 * repair_pause_, kRepairPauseMin, kRepairPauseMax);
    next_repair_ = now + repair_pause_;
    RestartLeading();  // its retention has looked up extents of the former catalog
  }
  if (lost.empty()) repair_pause_ = {};
  if (repair_ || !objects_->loss_is_confirmed() || now < next_repair_ ||
      !tiering_->environment().owner.MayUpload())
    return;
  if (leading_ && !log_.catalog().serves_reads())
    leading_->uploader.SetBrokenChain(CurrentCatalog()->chain);
  const auto local = std::ranges::lower_bound(lost, local_start_offset(), {}, &LostRange::first);
  if (local != lost.end() && MayRepair()) BeginRepair(local->first, std::nullopt);
}

void ReplicaTiers::BeginRepair(std::int64_t lost_from, std::optional<wal::Catalog> draft) {
  RestartLeading();  // ends an upload that is under way
  auto propose = [this, lost_from](const wal::Catalog& repaired) -> Result<Index> {
    if (LeaderLog() == nullptr || repaired_version_ != objects_->CurrentVersion())
      return Fail(ErrorCode::kNotLeader,
                  "the partition's leader or tiered storage catalog changed during the repair");
    log_.environment().log.Info(
        "{}: offsets {} to {} were uploaded again, because the bucket had lost objects", name(),
        lost_from, repaired.end_offset() - 1);
    return log_.group()->Propose(
        raft::EntryType::kControl,
        Encode({ControlKind::kCatalogRepaired, repaired.end_offset(), AsBytes(repaired.Encode())}));
  };
  repaired_version_ = objects_->CurrentVersion();
  repair_ = std::make_unique<CatalogRepair>(
      CatalogRepair::Environment{*tiering_, *this, [this] { return log_.open_log(); }, propose,
                                 [this] { return log_.group()->status().leader.broker; }},
      lost_from, std::move(draft));
}

// The leader goes by what its own store says.
Status ReplicaTiers::TakeOffer(CatalogOffer offer) {
  if (objects_ && !repair_) objects_->Suspect(offer.lost_from);
  OnTimer();
  if (!objects_ || LeaderLog() == nullptr || repair_ || !MayRepair())
    return Fail(ErrorCode::kBusy,
                "the broker cannot start a tiered storage repair for this partition now");
  const std::int64_t from = std::max(offer.lost_from, log_.start_offset());
  const auto has_offset = [from](const LostRange& range) {
    return range.first <= from && from < range.end;
  };
  if (!objects_->loss_is_confirmed() || std::ranges::none_of(objects_->lost(), has_offset) ||
      offer.last_nonce != log_.catalog()->spans.back().last.nonce)
    return Fail(ErrorCode::kBusy,
                "the leader has a different tiered storage catalog, or has not detected the "
                "missing objects");
  if (offer.draft.end_offset() < local_start_offset())
    return Fail(ErrorCode::kNotFound,
                "the leader no longer has the records that follow the re-uploaded range");
  BeginRepair(from, std::move(offer.draft));
  return {};
}

std::uint64_t ReplicaTiers::ShedUploaded() {
  wal::PartitionLog* local = log_.open_log();
  if (local == nullptr || !log_.catalog().serves_reads() || !settings().remote.uploads || !objects_)
    return log_.bytes();
  sheds_until_ = log_.environment().loop.Now() + kShedsFor;
  if (local_start_offset() < log_.catalog()->end_offset()) OnTimer();
  return local->BytesFrom(log_.catalog()->end_offset());
}

std::int64_t ReplicaTiers::PlanDrop(wal::PartitionLog& local, const DeletionPermit& permit) const {
  const PartitionEnvironment& environment = log_.environment();
  const metadata::RemoteSettings& remote = settings().remote;
  const std::int64_t uploaded = log_.catalog()->end_offset();
  if (environment.loop.Now() < sheds_until_) return uploaded;
  const wal::RetentionRules rules{permit.AgeLimit(remote.local_retention_ms),
                                  remote.local_retention_bytes};
  std::int64_t start = local.PlanExpiry(rules, permit.now_ms().value_or(0)).before;
  // The oldest part, and at least a segment, until there is room again.
  if (const int parts = log_.disk() != nullptr ? PartsToDropOneOf(*log_.disk()) : 0; parts > 0) {
    const std::int64_t part = (uploaded - local.log_start_offset()) / parts;
    start = std::max(start, local.EndOfSegmentAt(local.log_start_offset() + part));
  }
  // The peers may have dropped what would repair it.
  if (const auto damage = wal::LogRepair::FindDamage(local); damage && damage->offset < uploaded)
    start = std::max(start, local.EndOfSegmentAt(damage->offset));
  return std::min(start, uploaded);
}

void ReplicaTiers::DropUploaded(wal::PartitionLog& local) {
  const PartitionEnvironment& environment = log_.environment();
  if (!log_.catalog().serves_reads() || !settings().remote.uploads || settings().compacts ||
      environment.loop.Now() < next_drop_)
    return;
  if (local.log_start_offset() >= log_.catalog()->end_offset() || tiering_ == nullptr ||
      !tiering_->environment().owner.MayDropLocal())
    return;
  const auto permit = tiering_->environment().gate.Check();
  if (!permit) return;
  next_drop_ = environment.loop.Now() + kDropPeriod;
  const std::int64_t wanted =
      std::min(PlanDrop(local, *permit), repair_ ? repair_->lost_from() : INT64_MAX);
  const bool is_at_reserve = log_.disk() != nullptr && log_.disk()->low();
  local.SetLocalStart(objects_->Droppable(wanted, is_at_reserve));
}

std::optional<wal::Expiry> ReplicaTiers::PlanRetention(const DeletionPermit& permit) {
  FollowLeadership();
  if (LeaderLog() == nullptr) return std::nullopt;
  if (settings().remote.deletes_uploaded && log_.catalog() && !log_.catalog()->disabled)
    ProposeDisable();
  if (settings().compacts && log_.catalog().serves_reads() &&
      !std::exchange(told_uncompacted_, true)) {
    log_.environment().log.Warn(
        "{} is not compacted while the bucket serves its records below offset {}: `kronika topic "
        "trim` deletes them",
        name(), log_.catalog()->end_offset());
  }
  std::optional<wal::Expiry> local = PlanLocalRetention(log_, permit);
  if (!log_.catalog().serves_reads() || !settings().deletes) return local;
  RemoteRetention& retention = leading_->retention;
  // Age takes no record of which a dead letter is due (safety rule Q11).
  const bool keeps_old =
      log_.shares().FirstDeadLetter().value_or(INT64_MAX) < log_.catalog()->end_offset();
  const std::int64_t before = retention.Plan(
      {keeps_old ? -1 : permit.AgeLimit(settings().retention_ms), settings().retention_bytes},
      permit.now_ms().value_or(0));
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
  log_.environment().log.Info("{}: disabling tiered storage; the log will start at offset {}",
                              name(), start);
  IgnoreError(log_.group()->Propose(raft::EntryType::kControl,
                                    Encode({ControlKind::kTieringDisabled, start})),
              "the next check of retention proposes it again");
}

Result<Index> ReplicaTiers::ProposeExtent(const wal::Extent& extent) {
  if (LeaderLog() == nullptr) return Fail(ErrorCode::kNotLeader, "this replica is not the leader");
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
  if (settings().remote.uploads) out.pending_bytes = log_.local()->BytesFrom(catalog->end_offset());
  out.upload_lag_ms = leading_->uploader.lag() / std::chrono::milliseconds(1);
  return out;
}

// The restore may have read another bucket than the brokers' node files name.
void ReplicaTiers::Adopt(const RestoreRequest& request, AppendDone done) {
  if (tiering_ == nullptr)
    return done(NotAdopted("storage_url is not set in its node configuration file"));
  const auto catalog = DecodeAdopted(AsBytes(request.catalog), request.log_start);
  if (!catalog) return done(NotAdopted(catalog.error().Describe()));
  const metadata::PartitionRef place = tiering_->environment().image()->FindGroup(group_id());
  for (const auto& [folder, from] : catalog->folders) {
    if (!place || !std::ranges::contains(place.topic->origins,
                                         metadata::TopicFolder{folder.cluster, folder.topic}))
      return done(
          NotAdopted(folder.Prefix() +
                     " is not one of the bucket prefixes that the topic is being restored from"));
  }
  if (!tiering_->environment().owner.MayUpload()) {
    return done({.error = KafkaError::kNotEnoughReplicas,
                 .text = "the leader cannot use its bucket: see `kronika storage status`"});
  }
  auto restore = [this, owner = lifetime_.watch(), request, done = std::move(done)](
                     const Result<wal::RemoteLog::TrailerPtr>& newest) mutable {
    if (!newest)
      return done(NotAdopted(newest.error().Describe() +
                             "; the cluster must have been bootstrapped with "
                             "the storage_url that you are restoring from"));
    if (owner.ended() || !leader_) return done(NotLeading(nullptr, Acks::kAll));
    leader_->Restore(request, std::move(done));
  };
  if (catalog->spans.empty()) return restore(nullptr);
  tiering_->Open(std::make_shared<wal::Catalog>(*catalog))
      .ReadTrailer(catalog->spans.back(), std::move(restore));
}

bool ReplicaTiers::IsOutOfSync() const {
  return log_.group() != nullptr &&
         log_.environment().leader_states.IsOutOfSync(group_id(), log_.group()->self().broker);
}

}  // namespace kronika::broker
