#include "broker/node/broker.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/admin/metrics/shard_metrics.h"
#include "broker/balance/balancer.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/bucket/bucket_probe.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/kafka/rights/recent_rights.h"
#include "broker/membership/freshness.h"
#include "broker/model/audit_log.h"
#include "broker/model/display_name.h"
#include "broker/node/controller_parts.h"
#include "broker/node/health_warnings.h"
#include "broker/node/leader_parts.h"
#include "broker/node/local_disk.h"
#include "broker/node/stored_state.h"
#include "broker/recovery/survivor.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/replicas/discards.h"
#include "broker/scrub/scrub_service.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

void FollowImage(ReceiptKv& store, const metadata::Image& image) {
  if (image.format_version >= metadata::kVersionOfReceipts) store.Enable();
}

ShardConfig ShardConfigOf(const BrokerConfig& config, const metadata::BrokerSettings& settings) {
  return {.self = config.self.broker,
          .directory = config.self.directory,
          .journal = config.journal,
          .groups = config.groups,
          .topic_defaults = config.topic_defaults,
          .settings = settings,
          .tail_cache_bytes = config.tail_cache_bytes,
          .segment_descriptors = config.segment_descriptors,
          .share_read_bytes = config.share_read_bytes,
          .tiering = {.grace = std::chrono::milliseconds(settings.storage_grace_ms),
                      .cache_bytes = config.storage_cache_bytes,
                      .upload_bytes = config.upload_bytes}};
}

FitnessMonitor::Observe SymptomsOf(Broker& broker, LocalDisk& disk) {
  const auto probe = std::make_shared<BucketProbe>(broker.bucket_parts());
  return [&broker, &disk, probe](bool test_bucket) {
    Symptoms out;
    LocalDisk::Work work;
    for (const ShardStatus& status : broker.shards().statuses()) {
      const ShardSymptoms& shard = status.symptoms;
      out.journals.push_back(shard.journal);
      work.run_is_overdue = work.run_is_overdue || shard.segment_write_hangs;
      work.checkpoint_stalled = std::max(work.checkpoint_stalled, shard.checkpoint_stalled);
    }
    disk.Observe(work, out);
    if (const auto& space = broker.disk().space()) out.free_bytes = space->free_bytes;
    probe->Observe(test_bucket, out);
    return out;
  };
}

BrokerMirrors::Environment MirrorEnvironmentOf(Broker& broker, Loop& loop, Log& log) {
  const BrokerId self = broker.config().self.broker;
  const auto local_load = [&broker] {
    LocalLoad out{.has_producers = broker.shards().Any(&ShardStatus::has_producers)};
    for (const ShardStatus& shard : broker.shards().statuses()) {
      out.write_seconds += shard.write_seconds;
      out.write_seconds_squared += shard.write_seconds_squared;
    }
    return out;
  };
  return {.loop = loop,
          .log = log,
          .calls = broker.groups().calls(),
          .shards = broker.shards().all().To<ShardMirrors>(std::mem_fn(&Shard::mirrors)),
          .self = self,
          .image = [&broker] { return broker.Image(); },
          .is_controller = [&broker, self] { return broker.ControllerId() == self; },
          .memory_bytes = broker.config().mirror_memory_bytes,
          .local_load = local_load,
          .broker_defaults = broker.config().broker_defaults};
}

auto AskForCatchUps(const Sharded<Shard>& shards) {
  return [reader = std::make_shared<ShardMetricsReader>(shards)](auto done) {
    reader->Read(
        [done = std::move(done)](const ShardMetrics& sum) mutable { done(sum.catch_ups); });
  };
}

// Identity and ballast stay unmonitored: a failure ends the start, or discards the file.
BrokerSeams Through(LocalDisk& disk, const BrokerSeams& seams) {
  return {.loop = seams.loop,
          .journal_files = disk.journal(),
          .segment_files = disk.segments(),
          .kv = disk.store(),
          .transport = seams.transport,
          .rng = seams.rng,
          .log = seams.log,
          .workers = seams.workers,
          .checkers = seams.checkers,
          .objects = seams.objects,
          .data_files = seams.data_files != nullptr ? seams.data_files : &seams.journal_files,
          .validators = seams.validators,
          .mailbox_delay = seams.mailbox_delay};
}

}  // namespace

Broker::Broker(BrokerSeams seams, BrokerConfig config, Hooks hooks)
    : local_disk_(
          new LocalDisk({seams.loop, seams.log, seams.journal_files, seams.segment_files, seams.kv,
                         [this](const Error& error) {
                           // A start fails by itself. The caller may log the cause first.
                           if (started_) scope_.Post([this, error] { Fatal(error); });
                         }})),
      seams_(Through(*local_disk_, seams)),
      config_(std::move(config)),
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
      shards_(std::make_unique<Shards>(
          Shards::Environment{.seams = seams_,
                              .running = running_,
                              .config = ShardConfigOf(config_, settings_),
                              .image = [this] { return Image(); },
                              .state = [this] { return StateForShards(); }})),
      ballast_(*seams_.data_files, seams_.log, config_.ballast_bytes, config_.disk_reserve_bytes),
      disk_(seams_.loop, seams_.segment_files, seams_.log, config_.disk_reserve_bytes) {
  disk_.SetTold([this](std::uint64_t free_bytes) {
    if (!local_disk_->lacks_inodes()) ballast_.OnFree(free_bytes);
    if (!started_ || fatal_) return;
    shards_->PublishState();
    discards_->OnFreeBytes(*Image(), free_bytes);
  });
}

Broker::~Broker() {
  scope_.End();
  survivor_.reset();
  shards_->Abandon();
  if (!groups_) return;
  metadata_replica_->Stop();
  groups_->Stop();
}

void Broker::Start(Done<void> done) {
  auto stored = std::make_shared<StoredState>(config_.self);
  Status status = local_disk_->store().Load();
  if (status) status = peer_memory_.Load();
  if (status) status = stored->Load(seams_.kv);
  if (status) return OpenJournal(std::move(stored), std::move(done));
  seams_.loop.Post([done = std::move(done), status]() mutable { done(std::move(status)); });
}

void Broker::OpenJournal(std::shared_ptr<StoredState> stored, Done<void> done) {
  wal::JournalBase base = stored->JournalBase();
  base.on_end = scope_.Guard([this](std::uint64_t sequence, Done<void> noted) {
    Status checked = hooks_.check_journal_end ? hooks_.check_journal_end(sequence) : Status();
    if (!checked) return noted(std::move(checked));
    lives_.NoteJournalEnd(sequence, std::move(noted));
  });
  auto on_opened = [this, stored = std::move(stored),
                    done = std::move(done)](Result<wal::OpenedJournal> opened) mutable {
    if (!opened) return done(std::unexpected(opened.error()));
    // Before anything is sent: from then on a directory without its journal has lost what was
    // promised.
    lives_.NoteJournalBegun(scope_.Guard(
        [this, stored, opened = std::move(*opened), done = std::move(done)](Status status) mutable {
          if (!status) return done(std::move(status));
          config_.self.lives = lives_.lives();
          TakeJournal(std::move(stored), std::move(opened), std::move(done));
        }));
  };
  shards_->main_shard().OpenJournal(std::move(base), scope_.Guard(std::move(on_opened)));
}

void Broker::TakeJournal(std::shared_ptr<StoredState> stored, wal::OpenedJournal opened,
                         Callback<void> done) {
  const auto name = [&stored](GroupId group) {
    return stored->image() ? DisplayName(*stored->image()->image, group) : DisplayName({}, group);
  };
  for (const auto& damage : opened.verdict.damages) seams_.log.Error("{}", damage.Describe(name));
  if (Status usable = stored->Replay(opened); !usable) return done(std::move(usable));
  MakeGroups(*stored);
  auto assemble = scope_.Guard([this, stored, done = std::move(done)](Status checked) mutable {
    if (checked && hooks_.on_disk_accepted) checked = hooks_.on_disk_accepted();
    if (checked) Assemble(*stored);
    done(std::move(checked));
  });
  auto go_on = scope_.Guard([this, stored, assemble = std::move(assemble)](Status adopted) mutable {
    if (!adopted) return assemble(std::move(adopted));
    stored->CheckSegments(seams_.segment_files, std::move(assemble));
  });
  // An install whose swap the last life did not reach (SAFETY A8).
  const auto& install = stored->metadata_group().install;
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
  const raft::Group* metadata = groups_->Find(kMetadataGroup);
  stored.replicas().carried_out = machine_->carried_out();
  stored.replicas().metadata_last = metadata ? metadata->status().last : image->applied;
  shards_->main_shard().Recover(
      {.replicas = std::move(stored.replicas()),
       .image = image,
       .stored_version = stored.image() ? stored.image()->image->format_version : 0,
       .mark = stored.mark(),
       .state = StateForShards(),
       .is_held = survivor_->held()});
  groups_->hooks().journal = [this] {
    return raft::Life{.boot_epoch = config_.self.boot_epoch,
                      .process_nonce = config_.self.process_nonce,
                      .journal_end = JournalEnd()};
  };
  groups_->hooks().peer_durable = [this](BrokerId peer, const raft::Life& life) {
    peer_memory_.Wrote(peer, life);
  };
  leader_parts_->mirrors.emplace(MirrorEnvironmentOf(*this, running_, seams_.log));
  machine_->AddObserver(this);
  for (const auto& founder : config_.founders) groups_->AddPeer(founder.broker);
  for (BrokerId peer : config_.first_contacts) groups_->AddPeer(peer);
  shards_->main_shard().Start();
  membership_->Start(image);
  WatchFreshness();
  if (metadata_replica_->joining()) {
    joiner_->Start();
  } else {
    metadata_replica_->AskBeforeVoting();
  }
  disk_.Start();
  fitness_->Start(SymptomsOf(*this, *local_disk_));
  news_->Start();
  readiness_.OnStarted({seams_.loop, *groups_, lifecycle_, *survivor_, *fitness_,
                        *metadata_replica_, *membership_, *leadership_,
                        [this] { return ControllerId(); }, config_.identity, config_.self.broker,
                        *shards_});
  started_ = true;
  shards_->Start();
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
                        [this] { OnDecommissioned(); }});
}

// Hands each image to those who act on it, replicas first: what the rest tells clients is then true
// here.
void Broker::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  if (Status own = lifecycle_.CheckNotReplaced(*image); !own) return Fatal(own.error());
  if (Status own = CheckOwnClaim(config_.self, *image); !own) return Fatal(own.error());
  FollowImage(local_disk_->store(), *image);
  if (membership_->registered()) {
    leadership_->new_groups().OnCreated(image->next_group, seams_.loop.Now());
  } else {
    leadership_->new_groups().OnLoaded(image->next_group);
  }
  shards_->OnImage(image, delta);
  group_coordinator_->OnImage(delta);
  membership_->OnImage(image, delta);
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
          .disk = disk_.state(),
          .permit = deletion_guard_->Lease(),
          .schemas = ViewOf(config_.schema_source),
          .bucket_owner = bucket_parts_->owner ? bucket_parts_->owner->Lease() : OwnerLease(),
          .brokers = leader_parts_->View(leadership_->live())};
}

void Broker::OnBrokersChanged(const metadata::Image& image) {
  const auto* self = image.FindBroker(config_.self.broker);
  if (self && self->directory == config_.self.directory &&
      lives_.Confirm(self->boot_epoch, self->process_nonce))
    config_.self.lives = lives_.lives();
  peer_admission_->OnBrokersChanged(image);
  lifecycle_.LogState(image);
}

std::uint64_t Broker::JournalEnd() const {
  return shards_->main_shard().journal().AcknowledgedSequence();
}

const Transactions& Broker::transactions() const {
  return transaction_parts_->transactions;
}

void Broker::Fatal(const Error& error) {
  if (std::exchange(fatal_, true)) return;
  seams_.log.Error("this broker stops: {}", error.Describe());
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
    disk_.SetTold(nullptr);
    freshness_.reset();
    // First: an image would make the replicas again that are closed already.
    metadata_replica_->Stop();
    shards_->Close(std::move(done));
  }));
}

void Broker::OnDecommissioned() {
  groups_->StandAside();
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
  auto data_directory = [this] {
    DataDirectoryRoom out{.path = config_.data_directory};
    if (!disk_.space()) return out;
    out.total_bytes = static_cast<std::int64_t>(disk_.space()->total_bytes);
    out.usable_bytes = static_cast<std::int64_t>(disk_.usable_bytes());
    return out;
  };
  return {.broker = config_.self.broker,
          .loop = &seams_.loop,
          .log = &seams_.log,
          .metadata = leadership_.get(),
          .leadership = leadership_.get(),
          .shards = shards_->all().To<ShardServices>(std::mem_fn(&Shard::services)),
          .wait_lists = &shards_->wait_lists(),
          .admin = admin_.get(),
          .creator = creator_.get(),
          .groups = group_coordinator_.get(),
          .transactions = &transaction_parts_->transactions,
          .confirmer = &transaction_parts_->confirmer,
          .share_calls = &share_parts_->calls,
          .share_sessions = &share_parts_->sessions,
          .data_directory = data_directory,
          .catch_ups = AskForCatchUps(shards_->all()),
          .settings = settings_,
          .topic_defaults = config_.topic_defaults,
          .broker_configs = config_.broker_defaults,
          .node_configs = config_.node_configs,
          .audit = audit_.get(),
          .recent_rights = recent_rights_.get(),
          .metadata_age = [this] { return MetadataAge(); },
          .replicas_differing = [this] { return shards_->Sum(&ShardStatus::replicas_differing); },
          .replicas_damaged = [this] { return shards_->Sum(&ShardStatus::replicas_damaged); },
          .is_held = [this](BrokerId peer) { return survivor_->IsHeld(peer); },
          .is_new_group =
              [this](GroupId group, Duration age) {
                return leadership_->new_groups().WasCreatedAfter(group, seams_.loop.Now() + -age);
              },
          .health_warnings = [this] { return FindHealthWarnings(*this); },
          .fetch_memory_bytes = config_.fetch_memory_bytes,
          .telemetry_memory_bytes = config_.telemetry_memory_bytes,
          .token_secret = config_.token_secret,
          .agreed_wall_ms = [this] { return groups_->AgreedWallMs(); }};
}

}  // namespace kronika::broker
