#include "broker/node/broker.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/admin/metrics/shard_metrics.h"
#include "broker/balance/balancer.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/kafka/rights/recent_rights.h"
#include "broker/membership/freshness.h"
#include "broker/membership/peer_batch_limits.h"
#include "broker/model/audit_log.h"
#include "broker/model/display_name.h"
#include "broker/node/broker_wiring.h"
#include "broker/node/controller_parts.h"
#include "broker/node/disk_parts.h"
#include "broker/node/health_warnings.h"
#include "broker/node/leader_parts.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/replicas/discards.h"
#include "broker/scrub/scrub_service.h"
#include "broker/shard/local_disk.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

void FollowImage(ReceiptKv& store, const metadata::Image& image) {
  if (image.format_version >= metadata::kVersionOfReceipts) store.Enable();
}

auto AskForCatchUps(const Sharded<Shard>& shards) {
  return [reader = std::make_shared<ShardMetricsReader>(shards)](auto done) {
    reader->Read(
        [done = std::move(done)](const ShardMetrics& sum) mutable { done(sum.catch_ups); });
  };
}

}  // namespace

Broker::Broker(BrokerSeams seams, BrokerConfig config, Hooks hooks)
    : local_disk_(new LocalDisk({seams.loop, seams.log, seams.journal_files, seams.segment_files,
                                 seams.kv, [this](const Error& error) { OnDiskFailure(error); },
                                 [this] { return RoomRefusalsOfShards(*shards_); },
                                 seams.further_segment_files, PlacementsFor(config.data_dirs)})),
      seams_(Through(*local_disk_, seams)),
      config_(WithRegisteredDirs(std::move(config))),
      hooks_(std::move(hooks)),
      settings_(metadata::ResolveBrokerSettings(config_.broker_defaults)),
      audit_(std::make_unique<AuditLog>(&seams_.loop, &seams_.log)),
      recent_rights_(std::make_unique<RecentRights>()),
      lives_(*seams_.data_files, config_.identity),
      peer_memory_(seams_.loop, seams_.kv, seams_.log),
      lifecycle_(config_.self, seams_.log,
                 [this](BrokerId peer) {
                   return groups_->peers().HeardWithin(peer, Exclusion::kSilence);
                 }),
      shards_(std::make_unique<Shards>(Shards::Environment{
          .seams = seams_,
          .running = running_,
          .config = ShardConfigOf(config_, settings_),
          .image = [this] { return Image(); },
          .state = [this] { return StateForShards(); },
          .live_brokers = [this] { return leadership_->live(); },
          .on_disk_failure = [this](const Error& error) { OnDiskFailure(error); }})),
      data_dirs_(DataDirsOf(seams_, config_, *local_disk_)) {}

Broker::~Broker() {
  scope_.End();
  survivor_.reset();
  shards_->Abandon();
  if (!groups_) return;
  metadata_replica_->Stop();
  groups_->Stop();
}

void Broker::Start(Done<void> done) {
  stored_ = std::make_unique<StoredState>(config_.self);
  Status status = local_disk_->store().Load();
  if (status) status = peer_memory_.Load();
  if (status) status = stored_->Load(seams_.kv);
  if (!status)
    return seams_.loop.Post([done = std::move(done), status]() mutable { done(status); });
  stored_->FindFolders(seams_.kv, seams_.routed_files,
                       scope_.Guard([this, done = std::move(done)](Status found) mutable {
                         if (found) return OpenJournals(std::move(done));
                         scope_.Post([found, done = std::move(done)]() mutable { done(found); });
                       }));
}

void Broker::OpenJournals(Done<void> done) {
  journal_start_ = std::make_unique<JournalStart>(JournalStart::Environment{
      seams_, *stored_, lives_, config_.identity, *shards_, config_.journal, config_.shards,
      config_.disk_reserve_bytes, hooks_.check_journal_ends});
  journal_start_->Run([this, done = std::move(done)](auto opened) mutable {
    if (!opened) return done(std::unexpected(std::move(opened).error()));
    config_.self.lives = lives_.lives();
    TakeJournals(*std::move(opened), std::move(done));
  });
}

void Broker::TakeJournals(std::vector<wal::OpenedJournal> opened, Callback<void> done) {
  const auto name = [this](GroupId group) {
    return stored_->image() ? DisplayName(*stored_->image()->image, group) : DisplayName({}, group);
  };
  for (ShardId shard = 0; shard < opened.size(); ++shard) {
    const std::string of_shard = opened.size() > 1 ? fmt::format("shard {}: ", shard) : "";
    for (const auto& damage : opened[shard].verdict.damages) {
      if (!damage.in_segment || !stored_->IsOffline(damage.file))
        seams_.log.Error("{}{}", of_shard, damage.Describe(name));
    }
  }
  if (Status usable = stored_->Replay(opened); !usable) return done(std::move(usable));
  MakeGroups(*stored_);
  auto assemble = scope_.Guard([this, done = std::move(done)](Status checked) mutable {
    if (checked && hooks_.on_disk_accepted) checked = hooks_.on_disk_accepted();
    if (checked) {
      Assemble(*stored_);
      scope_.Post([this] { journal_start_.reset(), stored_.reset(); });
    }
    done(std::move(checked));
  });
  CheckDisk([this, assemble = std::move(assemble)](Status checked) mutable {
    if (!checked) return assemble(std::move(checked));
    // Only now: a stale store names a set that the journals have left behind.
    RemoveOtherJournals(seams_.journal_files, config_.journal.folder, stored_->journal_set(),
                        std::move(assemble));
  });
}

void Broker::CheckDisk(Callback<void> done) {
  auto go_on = scope_.Guard([this, done = std::move(done)](Status adopted) mutable {
    if (!adopted) return done(std::move(adopted));
    stored_->CheckSegments(seams_.kv, seams_.segment_files, scope_.Guard(std::move(done)));
  });
  // An install whose swap the last life did not reach (SAFETY A8).
  const auto& install = stored_->metadata_group().install;
  if (!install || install->start.index <= machine_->image()->applied) return go_on(Status());
  auto adopted = [self = config_.self.broker, go_on = std::move(go_on)](Status status) mutable {
    if (status || status.error().code != ErrorCode::kNotFound) return go_on(std::move(status));
    go_on(Fail(ErrorCode::kFenced,
               "the journal refers to a metadata snapshot that the store does not have, so this "
               "data directory was rolled back or is incomplete" +
                   metadata::ReplaceAdvice(self)));
  };
  machine_->AdoptInstall(install->start, install->manifest, std::move(adopted));
}

void Broker::RecoverShards(StoredState& stored) {
  const metadata::ImagePtr image = Image();
  const raft::Group* metadata = groups_->Find(kMetadataGroup);
  stored.replicas().carried_out = machine_->carried_out();
  stored.replicas().metadata_last = metadata ? metadata->status().last : image->applied;
  machine_->SetJournaledIndex(
      [this] { return fatal_ ? stored_image_ : shards_->JournaledIndex(); });
  stored_image_ = stored.image() ? stored.image()->image->applied : Index();
  StoredOwners owners = stored.owners();
  owners.image = image;  // an install may have been adopted since
  std::vector<ShardStartPlan> plans = PlanStart(
      std::move(stored.replicas()), *image, config_.self.broker, config_.self.directory, owners);
  if (plans.size() > 1) {
    AssignFolders(plans, *image, seams_.kv, *shards_->folders());
    const ShardStartPlan& main = plans[kMainShard];
    if (HasGroupBeyond(main.recovery.restart, *image) ||
        HasGroupBeyond(main.recovery.fence, *image))
      shards_->AwaitImage(main.metadata_last);
  }
  const auto stored_of = [&](ShardId shard, std::uint32_t version) {
    return Shard::Stored{.replicas = std::move(plans[shard]),
                         .image = image,
                         .stored_version = version,
                         .mark = stored.mark(shard),
                         .state = StateForShards(),
                         .is_held = survivor_->held()};
  };
  // No release that lacks a format opens the journal of a further shard.
  for (ShardId id = 1; id < plans.size(); ++id) {
    shards_->all()[id].Send([own = stored_of(id, metadata::kVersionOfShards)](
                                Shard& shard) mutable { shard.Recover(std::move(own)); });
  }
  shards_->main_shard().Recover(
      stored_of(kMainShard, stored.image() ? stored.image()->image->format_version : 0));
}

// A new directory opens its shards before it knows its cluster. No replica is placed in it before
// an image names it, so up to then they can simply be dropped.
bool Broker::CheckVersionForShards(const metadata::Image& image) {
  if (shards_->further() == 0) return true;
  if (image.format_version >= metadata::kVersionOfShards) {
    lives_.NoteShards([](const Status&) {});  // the next start repeats it
    return true;
  }
  const metadata::Broker* self = image.FindBroker(config_.self.broker);
  if (image.format_version == 0 || self == nullptr || self->directory != config_.self.directory)
    return true;
  if (std::exchange(fatal_, true)) return false;
  seams_.log.Warn("starting again without shards: {}",
                  DescribeTooOldForShards(image.format_version));
  KvBatch batch;
  JournalSet().Replace({.shards = static_cast<std::uint32_t>(shards_->further())}, batch);
  seams_.kv.Apply(std::move(batch), Durability::kSynced, scope_.Guard([this](const Status& stored) {
    stored ? hooks_.restart() : hooks_.on_fatal(stored.error());
  }));
  return false;
}

void Broker::Assemble(StoredState& stored) {
  MakeDeletionGuard();
  MakeController();
  GroupStart& start = stored.metadata_group();
  metadata_replica_->Start(
      start.from == StartsFrom::kNothing ? std::nullopt : std::optional(std::move(start.spec)));
  MakeClusterParts();
  auto image = machine_->image();
  if (Status own = lifecycle_.CheckNotReplaced(*image); !own) Fatal(own.error());
  OnBrokersChanged(*image);
  FollowImage(local_disk_->store(), *image);
  MakeSurvivor(stored);
  RecoverShards(stored);
  groups_->hooks().peer_durable = std::bind_front(&PeerMemory::Wrote, &peer_memory_);
  leader_parts_->mirrors.emplace(MirrorEnvironmentOf(*this, running_, seams_.log));
  machine_->AddObserver(this);
  for (const auto& founder : config_.founders) groups_->AddPeer(founder.broker);
  for (BrokerId peer : config_.first_contacts) groups_->AddPeer(peer);
  for (ShardId id = 1; id <= shards_->further(); ++id)
    shards_->all()[id].Send([](Shard& shard) { shard.Start(); });
  shards_->main_shard().Start();
  membership_->Start(image);
  WatchFreshness();
  if (metadata_replica_->joining()) {
    joiner_->Start();
  } else {
    metadata_replica_->AskBeforeVoting();
  }
  data_dirs_.Start([this] { OnDiskReading(); });
  fitness_->Start(SymptomsOf(*this, *local_disk_));
  news_->Start();
  readiness_.OnStarted({seams_.loop, *groups_, lifecycle_, *survivor_, *fitness_,
                        *metadata_replica_, *membership_, *leadership_,
                        [this] { return ControllerId(); }, config_.identity, config_.self.broker,
                        *shards_});
  started_ = true;
  shards_->Start();
  CheckVersionForShards(*image);
}

void Broker::MakeSurvivor(StoredState& stored) {
  survivor_ = std::make_unique<Survivor>(
      Survivor::Environment{seams_.loop, seams_.kv, seams_.log, *groups_,
                            shards_->all().To<ShardSurvivor>(std::mem_fn(&Shard::survivor)),
                            *machine_, peer_admission_->guard(), config_.self, config_.cluster},
      stored.hold());
  handshake_.OnStarted({seams_.loop, *groups_, lifecycle_, *survivor_, *metadata_replica_,
                        *membership_, *peer_admission_, [this] { return started_ && !fatal_; },
                        [this](const Error& error) { Fatal(error); },
                        [this] { OnDecommissioned(); }, shards_->further()});
}

// Hands each image to those who act on it, replicas first: what the rest tells clients is then true
// here.
void Broker::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  if (Status own = lifecycle_.CheckNotReplaced(*image); !own) return Fatal(own.error());
  if (Status own = CheckOwnClaim(config_.self, *image); !own) return Fatal(own.error());
  if (fatal_ && shards_->further() > 0) return;
  if (!CheckVersionForShards(*image)) return;
  FollowImage(local_disk_->store(), *image);
  if (membership_->registered()) {
    leadership_->new_groups().OnCreated(image->next_group, seams_.loop.Now());
  } else {
    leadership_->new_groups().OnLoaded(image->next_group);
  }
  shards_->OnImage(image, delta);
  group_coordinator_->OnImage(delta);
  membership_->OnImage(image, delta);
  // The recovered log may have ended with entries that were never committed.
  if (membership_->registered()) shards_->AwaitImage(Index());
  if (!delta.brokers.empty()) OnBrokersChanged(*image);
  shards_->PublishState();
  bucket_parts_->OnImage(*image);
  leader_parts_->mirrors->UpdateLinks();
  service_->OnImage();
  admin_->OnNews();
  if (delta.site_switch && hooks_.on_site_switch) hooks_.on_site_switch(image->site_switch);
}

MainState Broker::StateForShards() {
  return {.is_registered = membership_->registered(),
          .disk = data_dirs_.state(),
          .data_dirs = data_dirs_.states(),
          .permit = deletion_guard_->Lease(),
          .schemas = ViewOf(config_.schema_source),
          .bucket_owner = bucket_parts_->owner ? bucket_parts_->owner->Lease() : OwnerLease(),
          .brokers = leader_parts_->View(leadership_->live()),
          .agreed_clock = groups_->peers().clock().agreed_offset_ms(),
          .stored_image = stored_image_,
          .store_obstacle = seams_.kv.Obstacle(),
          .batch_limits = batch_limits_->all()};
}

void Broker::OnDiskReading() {
  if (fatal_) return;
  shards_->PublishState();
  for (DataDirId dir = 0; dir < data_dirs_.states().size(); ++dir) {
    if (const auto& space = data_dirs_.states()[dir].space())
      discards_->OnReading(*Image(), dir, *space);
  }
}

void Broker::OnBrokersChanged(const metadata::Image& image) {
  const auto* self = image.FindBroker(config_.self.broker);
  if (self && self->directory == config_.self.directory &&
      lives_.Confirm(self->boot_epoch, self->process_nonce))
    config_.self.lives = lives_.lives();
  peer_admission_->OnBrokersChanged(image);
  lifecycle_.LogState(image);
}

raft::JournalEnds Broker::JournalEnds() const {
  raft::JournalEnds out;
  for (const ShardStatus& status : shards_->statuses()) out.push_back(status.journal_end);
  out[kMainShard] = shards_->main_shard().journal().AcknowledgedSequence();
  return out;
}

const Transactions& Broker::transactions() const {
  return transaction_parts_->transactions;
}

// A start fails by itself. The caller may log the cause first.
void Broker::OnDiskFailure(const Error& error) {
  if (started_) scope_.Post([this, error] { Fatal(error); });
}

void Broker::Fatal(const Error& error) {
  if (std::exchange(fatal_, true)) return;
  const bool of_further_dir = FurtherDirOf(error, config_.data_dirs).has_value();
  seams_.log.Error("{}: {}", of_further_dir ? "a data directory has failed" : "this broker stops",
                   error.Describe());
  scope_.Post([this, error] {
    if (hooks_.on_fatal) hooks_.on_fatal(error);
  });
}

void Broker::HandOverLeaderships(Duration limit, Thunk done) {
  if (!started_ || fatal_ || running_.ended()) return seams_.loop.Post(std::move(done));
  balancing_.End();
  shards_->all().SendAll([](Shard& shard) { shard.BeginShutdown(); });
  leader_parts_->hand_over.Begin(limit, std::move(done));
}

void Broker::Stop(Done<void> done) {
  if (!started_ || fatal_)
    return seams_.loop.Post([done = std::move(done)]() mutable { done({}); });
  shards_->TakeLastCheckpoints(scope_.Guard([this, done = std::move(done)]() mutable {
    running_.End();
    data_dirs_.Stop();
    freshness_.reset();
    // First: an image would make the replicas again that are closed already.
    metadata_replica_->Stop();
    shards_->Close(std::move(done));
  }));
}

void Broker::OnDecommissioned() {
  groups_->holds().StandAside();
  member_.End();
  shards_->all().SendAll([](Shard& shard) { shard.Decommission(); });
  if (hooks_.on_decommissioned) hooks_.on_decommissioned();
}

std::optional<Duration> Broker::MetadataAge() const {
  return freshness_ ? freshness_->Age() : std::nullopt;
}

bool Broker::MetadataIsFresh() const {
  const auto age = MetadataAge();
  return age && *age < Freshness::kAgeMax;
}

BrokerId Broker::ControllerId() const {
  auto* group = groups_ ? groups_->Find(kMetadataGroup) : nullptr;
  return group ? group->status().leader.broker : kNoBroker;
}

Services Broker::MakeServices() {
  Services out{
      {{.broker = config_.self.broker,
        .log = &seams_.log,
        .settings = settings_,
        .fetch_memory_bytes = config_.fetch_memory_bytes / (1 + shards_->network().size())},
       &seams_.loop,
       leadership_.get(),
       leadership_.get(),
       shards_->all().To<ShardServices>(std::mem_fn(&Shard::services)),
       &shards_->wait_lists(),
       audit_.get(),
       recent_rights_.get()}};
  out.admin = admin_.get();
  out.creator = creator_.get();
  out.groups = group_coordinator_.get();
  out.transactions = &transaction_parts_->transactions;
  out.confirmer = &transaction_parts_->confirmer;
  out.share_calls = &share_parts_->calls;
  out.share_sessions = &share_parts_->sessions;
  out.data_dirs = [this] { return data_dirs_.Report(*Image(), config_.self.broker); };
  out.prefer_data_dir = [routed = seams_.routed_files](const std::string& folder, DataDirId dir) {
    if (routed != nullptr) routed->placements()->Prefer(folder, dir);
  };
  out.catch_ups = AskForCatchUps(shards_->all());
  out.logins = config_.logins;
  out.topic_defaults = config_.topic_defaults;
  out.broker_configs = config_.broker_defaults;
  out.node_configs = config_.node_configs;
  out.metadata_age = [this] { return MetadataAge(); };
  out.replicas_differing = [this] { return shards_->Sum(&ShardStatus::replicas_differing); };
  out.replicas_damaged = [this] { return shards_->Sum(&ShardStatus::replicas_damaged); };
  out.is_held = [this](BrokerId peer) { return survivor_->IsHeld(peer); };
  out.is_new_group = [this](GroupId group, Duration age) {
    return leadership_->new_groups().WasCreatedAfter(group, seams_.loop.Now() + -age);
  };
  out.health_warnings = [this] { return FindHealthWarnings(*this); };
  out.telemetry_memory_bytes = config_.telemetry_memory_bytes;
  out.token_secret = config_.token_secret;
  out.agreed_wall_ms = [this] { return groups_->AgreedWallMs(); };
  return out;
}

}  // namespace kronika::broker
