// See shard.h.
#include "broker/shard/shard.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/balance/shard/copy_rates.h"
#include "broker/coordinator/share/shard/shard_shares.h"
#include "broker/partition/schemas/schema_counters.h"
#include "broker/replicas/replay/backlog_replay.h"
#include "broker/scrub/shard/scrub_parts.h"
#include "broker/shard/shard_uplink.h"
#include "metadata/configs/live_configs.h"
#include "raft/group/journal_log_store.h"
#include "wal/journal/room.h"

namespace kronika::broker {
namespace {

constexpr Duration kJournaledPoll = std::chrono::milliseconds(2);
constexpr Duration kJournaledPollInReplay = std::chrono::milliseconds(50);

std::string RecentSchemaProblem(const SchemaCounters& counters, Instant now) {
  constexpr Duration kRemembered = std::chrono::minutes(1);
  return now - counters.problem_at > kRemembered ? "" : counters.problem;
}

ScrubOptions ScrubOptionsOf(const metadata::Image& image, const ShardConfig& config) {
  const auto settings = metadata::SettingsInForce(image, config.self, config.settings);
  return {settings.scrub_interval_ms, static_cast<std::uint64_t>(settings.scrub_bytes_per_second)};
}

}  // namespace

Shard::Shard(BrokerSeams seams, ShardConfig config, std::shared_ptr<Mailbox> main)
    : id_(kMainShard),
      seams_(std::move(seams)),
      config_(std::move(config)),
      main_(std::move(main)) {}

Shard::Shard(std::unique_ptr<ShardUplink> uplink, ShardConfig config, std::shared_ptr<Mailbox> main)
    : uplink_(std::move(uplink)),
      id_(config.groups.shard),
      seams_(uplink_->seams()),
      config_(std::move(config)),
      main_(std::move(main)) {}

Shard::~Shard() = default;

void Shard::OpenJournal(wal::JournalBase base, Done<wal::OpenedJournal> done) {
  wal::Journal::Open(
      {seams_.loop, seams_.journal_files, seams_.log, seams_.segment_files, seams_.workers},
      config_.journal, std::move(base),
      scope_.Guard([this, done = std::move(done)](Result<wal::OpenedJournal> opened) mutable {
        if (opened) journal_ = std::move(opened->journal);
        done(std::move(opened));
      }));
}

raft::GroupManager& Shard::MakeGroups(const WatchLog& watch_log) {
  store_ = std::make_unique<raft::JournalLogStore>(*journal_);
  if (watch_log) store_ = watch_log(std::move(store_));
  raft::ManagerOptions options = config_.groups;
  options.uncommitted_bytes_max = wal::UncommittedBytesMax(config_.journal);
  // No group keeps all others from writing while its followers are away.
  options.raft.uncommitted_bytes_max =
      std::min<std::size_t>(options.raft.uncommitted_bytes_max, options.uncommitted_bytes_max / 2);
  groups_ = std::make_unique<raft::GroupManager>(
      raft::ManagerEnvironment{seams_.loop, seams_.transport, *store_, seams_.rng, seams_.log},
      config_.self, options);
  groups_->snapshots().ShareLimits(config_.limits.copies);
  if (const auto& memory = config_.limits.uncommitted_entries)
    groups_->admission().ShareMemory(*memory);
  groups_->holds().HoldAll();
  groups_->hooks().journal = [this] {
    return raft::Life{.boot_epoch = config_.boot_epoch,
                      .process_nonce = config_.process_nonce,
                      .journal_end = journal_->AcknowledgedSequence()};
  };
  return *groups_;
}

void Shard::MakeParts(const MainParts& main, MainShardHooks hooks) {
  on_fatal_ = main.on_fatal;
  status_ = main.status;
  hooks_ = std::move(hooks);
  if (uplink_) uplink_->Connect(*groups_, state_, main.groups);
  gate_ = std::make_unique<ShardGate>(seams_.loop, main.guard, state_.permit,
                                      [this] { return survivor_->frozen(); });
  schemas_ = std::make_unique<ShardSchemas>(main.schemas, state_.schemas);
  tiering_ = std::make_unique<ShardTiering>(ShardTiering::Environment{
      member_, seams_.log, seams_.rng, seams_.objects, *gate_, state_.bucket_owner,
      [this] { return image_; }, [this](GroupId from) { return replicas_->WalkFrom(from); },
      main.calls, config_.tiering, config_.limits.tiering});
  shares_ = std::make_unique<ShardShares>(ShardShares::Environment{
      seams_.loop, running_, seams_.log, *main_, main.shares,
      [this]() -> Partitions& { return *replicas_; }, [this] { return image_; }, *gate_,
      config_.settings, config_.topic_defaults, config_.self, config_.share_read_bytes,
      config_.limits.share_windows, config_.limits.dead_letter_batches});
  MakeReplicas(main);
  MakeLeaders(main);
  MakeScrub(main);
  mirrors_ = std::make_unique<ShardMirrors>(
      ShardMirrors::Environment{running_, *replicas_, [this] { return image_; }, config_.self,
                                config_.topic_defaults, id_, main.shard_count, main.mirrors});
  const ShardStorage storage{config_.self, seams_.segment_files, seams_.kv, *main.folders,
                             seams_.log};
  survivor_ = std::make_unique<ShardSurvivor>(
      ShardSurvivor::Environment{scope_, *groups_, *replicas_, storage, main.report_divergence});
  services_ = std::make_unique<ShardServices>(
      seams_.loop, *main_, *replicas_,
      ShardServices::Outside{main.wait_lists, main.confirmer, config_.limits.early_refusals});
}

void Shard::MakeReplicas(const MainParts& main) {
  auto on_idle = [this] {
    ReleasePartitions();
    SendStatus();
  };
  auto repair = [this](GroupId group) {
    if (scrub_) scrub_->repairs.Repair(group, SegmentRepairs::FoundBy::kReader);
  };
  auto check_and_repair = [this](GroupId group, Done<void> done) {
    if (scrub_) scrub_->scrubber.CheckAndRepair(group, std::move(done));
  };
  backlog_replay_ = std::make_unique<BacklogReplay>(BacklogReplay::Environment{
      running_, seams_.log, *journal_, *groups_, [this] { return survivor_->frozen(); }, on_idle});
  replicas_ = std::make_unique<Replicas>(ReplicasEnvironment{
      .loop = seams_.loop,
      .files = seams_.segment_files,
      .kv = seams_.kv,
      .groups = *groups_,
      .log = seams_.log,
      .gate = *gate_,
      .self = config_.self,
      .directory = config_.directory,
      .topic_defaults = config_.topic_defaults,
      .settings = config_.settings,
      .report_membership = main.report_wish,
      .make_state = hooks_.make_state,
      .disk = &state_.disk,
      .rng = &seams_.rng,
      .workers = seams_.checkers,
      .tail_cache_bytes = config_.tail_cache_bytes,
      .open_files_max = config_.open_files_max,
      .segment_descriptors = config_.segment_descriptors,
      .repair = repair,
      .take_payloads = std::bind_front(&wal::Journal::TakePayloads, journal_.get()),
      .shares = &shares_->for_partitions(),
      .tiering = tiering_->for_replicas(),
      .schema_source = [this] { return state_.schemas.has_registry ? schemas_.get() : nullptr; },
      .validators = seams_.validators,
      .replay_backlog = std::bind_front(&BacklogReplay::Add, backlog_replay_.get()),
      .folders = main.folders,
      .release_folder = main.release_folder,
      .limits = config_.limits.replicas,
      .dirs = {seams_.routed_files, &state_.data_dirs, config_.limits.dir_moves},
      .check_and_repair = check_and_repair});
}

void Shard::MakeLeaders(const MainParts& main) {
  auto image = [this] { return image_; };
  auto is_tiered = [this](GroupId group) {
    Replica* replica = replicas_->FindGroup(group);
    return replica != nullptr && replica->log().is_tiered();
  };
  leaders_ = std::make_unique<ShardLeaders>(
      ShardLeaders::Environment{running_, balancing_, seams_.log, *groups_, state_.brokers, image,
                                is_tiered, main.report_relief, config_.settings, config_.self});
  load_ = std::make_unique<ShardLoad>(ShardLoad::Environment{
      balancing_, *groups_, [this](GroupId from) { return replicas_->WalkFrom(from); }, image,
      std::chrono::milliseconds(config_.settings.replica_lag_max_ms) / groups_->options().tick,
      [this] { return scrub_.get(); }});
}

void Shard::MakeScrub(const MainParts& main) {
  scrub_ = std::make_unique<ScrubParts>(
      ScrubEnvironment{
          .loop = seams_.loop,
          .log = seams_.log,
          .groups = *groups_,
          .replicas = *replicas_,
          .calls = RemoteCalls(main.calls),
          .self = config_.self,
          .image = [this] { return image_; },
          .held = [this] { return survivor_->frozen(); },
          .controller_hears = [this](BrokerId peer) { return state_.brokers.live.contains(peer); },
          .tiering = tiering_->for_replicas(),
          .has_metadata = id_ == kMainShard,
          .on_findings = [this] { SendStatus(); },
          .limits = config_.limits.scrub},
      main.scrub_progress);
}

void Shard::Recover(Stored stored) {
  image_ = stored.image;
  state_ = stored.state;
  if (stored.is_held) survivor_->Freeze();
  FollowImage();
  replicas_->Recover(std::move(stored.replicas), image_);
  ApplyCopyRates(*image_, config_.self, config_.settings, groups_->snapshots());
  checkpoints_ = std::make_unique<ShardCheckpoints>(
      ShardCheckpoints::Environment{seams_, config_, hooks_, state_, *journal_, *groups_,
                                    *replicas_},
      stored.mark);
  groups_->admission().SetDiskRoom([this] {
    const bool hangs = checkpoints_ && checkpoints_->HoldsUpWrites();
    return hangs ? std::max(state_.disk.room(), raft::DiskRoom::kLow) : state_.disk.room();
  });
  groups_->admission().SetGroupLacksRoom(
      [this](GroupId group) { return checkpoints_ && checkpoints_->RefusesEntries(group); });
  groups_->hooks().placed_here = std::bind_front(&Replicas::Expects, replicas_.get());
}

void Shard::Start() {
  groups_->hooks().rest_ended = running_.Guard([this] { SendStatus(); });
  groups_->Start(on_fatal_);
  checkpointer().Start();
  scrub_->scrubber.SetOptions(ScrubOptionsOf(*image_, config_));
  leaders_->Start();
  mirrors_->Start();
}

void Shard::FollowImage() {
  groups_->peers().SetMetadataIndex(image_->applied.value);
  groups_->peers().SetGeneration(image_->generation);
}

void Shard::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  image_ = image;
  FollowImage();
  if (!delta.broker_configs.empty() || !delta.brokers.empty())
    ApplyCopyRates(*image, config_.self, config_.settings, groups_->snapshots());
  if (!delta.broker_configs.empty()) scrub_->scrubber.SetOptions(ScrubOptionsOf(*image, config_));
  checkpoints_->OnImage(*image, delta);
  replicas_->OnImage(image, delta);
  mirrors_->OnImage(delta);
}

void Shard::OnState(MainState state) {
  if (running_.ended()) return;
  state_ = std::move(state);
  if (uplink_) uplink_->OnState(state_);
  groups_->snapshots().PublishWrites();
  replicas_->OnImageStored(state_.stored_image);
  ReleasePartitions();
}

void Shard::AwaitJournaled(Thunk done) {
  awaits_journaled_.push_back(std::move(done));
  if (awaits_journaled_.size() == 1) CheckJournaled();
}

void Shard::CheckJournaled() {
  if (replicas_->CreationsPending()) {
    scope_.RunAfter(backlog_replay_->IsWorking() ? kJournaledPollInReplay : kJournaledPoll,
                    [this] { CheckJournaled(); });
    return;
  }
  for (Thunk& done : std::exchange(awaits_journaled_, {})) done();
}

// A broker that replays serves no clients yet, and so must not lead.
void Shard::ReleasePartitions() {
  if (state_.is_registered && !backlog_replay_->IsWorking()) groups_->holds().ReleasePartitions();
}

void Shard::SendStatus() {
  ShardStatus now{.is_replaying = backlog_replay_->IsWorking(),
                  .has_producers = replicas_->counters().HasProducers(seams_.loop.Now()),
                  .is_at_rest = groups_->is_at_rest(),
                  .replicas = replicas_->count(),
                  .journal_end = journal_->AcknowledgedSequence()};
  if (checkpoints_) now.symptoms = ObserveDisk();
  if (uplink_) uplink_->Report(now.symptoms);
  const wal::JournalStatus journal = journal_->status();
  now.write_seconds = journal.write_seconds;
  now.write_seconds_squared = journal.write_seconds_squared;
  now.schema_problem = RecentSchemaProblem(*replicas_->counters().schemas, seams_.loop.Now());
  now.tiering = tiering_->Summarize();
  now.stuck_dead_letters = shares_->SummarizeStuckDeadLetters();
  now.failing_compactions = replicas_->compactor().SummarizeFailures();
  const ScrubCounters scrub = scrub_ ? scrub_->Counters() : ScrubCounters();
  if (const ShardDirs* dirs = replicas_->dirs()) now.moves = dirs->moves().counters();
  now.replicas_damaged =
      replicas_->fenced().size() - replicas_->fences().offline().size() + scrub.damaged_replicas;
  now.replicas_differing = scrub.differing_replicas;
  now.fenced = replicas_->fences().groups();
  if (checkpoints_ && checkpointer().BlocksJournal())
    now.journal_problem = checkpointer().DescribeBlock();
  status_->Send([now = std::move(now)](ShardStatus& status) mutable { status = std::move(now); });
}

ShardSymptoms Shard::ObserveDisk() const {
  const wal::JournalStatus journal = journal_->status();
  return {.journal = {seams_.loop.Now(), journal.write_since, journal.commits},
          .segment_write_hangs = checkpoints_->segment_sink().Hangs(),
          .checkpoint_stalled =
              std::max(checkpoints_->checkpointer().Stalled(), backlog_replay_->Stalled()),
          .room = groups_->admission().disk_room()};
}

void Shard::Decommission() {
  groups_->holds().StandAside();
  member_.End();
  replicas_->RemoveAll();
}

void Shard::TakeLastCheckpoint(Done<void> done) {
  if (ShardDirs* dirs = replicas_->dirs()) dirs->moves().StopAll();
  checkpointer().Run(Checkpointer::Purpose::kClosing,
                     scope_.Guard([this, done = std::move(done)](Status checkpointed) mutable {
                       checkpointer().Stop();
                       running_.End();
                       state_.permit = {};
                       done(std::move(checkpointed));
                     }));
}

void Shard::Close(Done<void> done) {
  // The main loop does not wait for the last checkpoint of a shard that was silent.
  checkpointer().Stop();
  running_.End();
  state_.permit = {};
  scrub_.reset();
  RunInSteps(scope_, "closing the replicas", [this, done = std::move(done)]() mutable {
    if (!replicas_->StopSome()) return false;
    groups_->Stop();
    journal_->Close(std::move(done));
    return true;
  });
}

void Shard::Abandon() {
  scope_.End();
  state_.permit = {};
  scrub_.reset();
  checkpoints_.reset();
  if (replicas_) replicas_->Stop();
}

}  // namespace kronika::broker
