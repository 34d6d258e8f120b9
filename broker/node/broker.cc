#include "broker/node/broker.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/admin/metrics/shard_metrics.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/kafka/rights/recent_rights.h"
#include "broker/membership/freshness.h"
#include "broker/membership/peer_batch_limits.h"
#include "broker/model/audit_log.h"
#include "broker/node/broker_start.h"
#include "broker/node/broker_wiring.h"
#include "broker/node/controller_parts.h"
#include "broker/node/health_warnings.h"
#include "broker/node/leader_parts.h"
#include "broker/node/repair_parts.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/replicas/discards.h"
#include "broker/scrub/scrub_service.h"
#include "broker/shard/local_disk.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/migration.h"

namespace kronika::broker {
namespace {

// An older release would write to the store without receipts.
void FollowImage(ReceiptKv& store, const metadata::Image& image) {
  if (image.format_version >= metadata::kOldestServedVersion) store.Enable();
}

// Only a controller of release 0.5.0 registers a run before the migration: that of an empty broker,
// which could not know the cluster's version. If it stayed, it would get replicas and a vote.
Status CheckNotJoinedTooEarly(const metadata::BrokerRegistered& self,
                              const metadata::Image& image) {
  if (!metadata::NeedsMigration(image) || !metadata::IsRegistered(image, self)) return {};
  return Fail(ErrorCode::kUnsupported,
              fmt::format("an older release runs this cluster at metadata version {}, and {}",
                          image.format_version, metadata::kMigrationAdvice));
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
  start_.reset();
  survivor_.reset();
  shards_->Abandon();
  if (!groups_) return;
  metadata_replica_->Stop();
  groups_->Stop();
}

void Broker::Start(Done<void> done) {
  Status loaded = local_disk_->store().Load();
  if (loaded) loaded = peer_memory_.Load();
  if (!loaded)
    return seams_.loop.Post([done = std::move(done), loaded]() mutable { done(loaded); });
  auto make_groups = [this](const StoredState& stored) -> metadata::StateMachine& {
    MakeGroups(stored);
    return *machine_;
  };
  start_ = std::make_unique<BrokerStart>(BrokerStart::Environment{
      seams_, config_, hooks_, lives_, *shards_, migration_wait_, make_groups});
  start_->Run([this, done = std::move(done)](Status checked) mutable {
    if (checked) {
      Assemble(start_->stored());
      scope_.Post([this] { start_.reset(); });
    }
    done(std::move(checked));
  });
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
  machine_->SetJournaledIndex(
      [this] { return fatal_ ? stored_image_ : shards_->JournaledIndex(); });
  stored_image_ = stored.image() ? stored.image()->image->applied : Index();
  start_->RecoverShards(*groups_, StateForShards(), survivor_->held());
  groups_->hooks().peer_durable = std::bind_front(&PeerMemory::Wrote, &peer_memory_);
  leader_parts_->mirrors.emplace(MirrorEnvironmentOf(*this, running_, seams_.log));
  machine_->AddObserver(this);
  for (const auto& founder : config_.founders) groups_->AddPeer(founder.broker);
  for (BrokerId peer : config_.first_contacts) groups_->AddPeer(peer);
  for (ShardId id = 1; id <= shards_->further(); ++id)
    shards_->all()[id].Send([](Shard& shard) { shard.Start(); });
  shards_->main_shard().Start();
  membership_->Start(image);
  freshness_ = std::make_unique<Freshness>(FreshnessEnvironmentOf(*this, *membership_));
  freshness_->Start();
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
  if (shards_->further() > 0) lives_.NoteShards([](const Status&) {});  // a start repeats it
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
  if (Status joined = CheckNotJoinedTooEarly(config_.self, *image); !joined && !survivor_->held())
    return Fatal(joined.error());
  if (fatal_ && shards_->further() > 0) return;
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
  if (group == nullptr || metadata::NeedsMigration(*Image())) return kNoBroker;
  return group->status().leader.broker;
}

Services Broker::MakeServices() {
  Services out{
      {{.broker = config_.self.broker,
        .log = &seams_.log,
        .settings = settings_,
        .fetch_memory = net::FetchBudget(config_.fetch_memory_bytes, 1 + shards_->network().size()),
        .early_refusals = shards_->limits().early_refusals},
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
  out.await_applied = std::bind_front(&AppliedInquiry::Await, &controller_parts_->applied);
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
