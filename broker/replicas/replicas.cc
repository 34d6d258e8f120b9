#include "broker/replicas/replicas.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/model/display_name.h"
#include "broker/partition/machine/replica_machine.h"
#include "broker/partition/schemas/schema_validator.h"
#include "metadata/configs/live_configs.h"
#include "metadata/controller/moves.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/wish.h"

namespace kronika::broker {
namespace {

constexpr Duration kTimerPeriod = std::chrono::milliseconds(250);
constexpr std::size_t kSweepPeriods = 120;  // 30 s
constexpr std::size_t kSweptMin = 20;
constexpr std::size_t kReviewsPerStep = 250;

std::optional<GroupId> GroupOfPartition(const metadata::TopicPtr& topic, std::int32_t partition) {
  if (!topic || partition < 0 || partition >= std::ssize(topic->partitions)) return std::nullopt;
  return topic->partitions[static_cast<std::size_t>(partition)]->group;
}

// Whether the partition moves only to even the brokers out, and has all its replicas meanwhile.
bool IsLowPriority(const metadata::GroupMembers& members, const ReplicasEnvironment& environment) {
  using enum metadata::MoveReason;
  if (!members.wish || (members.wish->reason != kReplicas && members.wish->reason != kBytes))
    return false;
  return std::ranges::all_of(members.voters, [&](raft::ReplicaId voter) {
    return voter.broker == environment.self || environment.groups.peers().IsLive(voter.broker);
  });
}

// Ends it as a failover does. Returns whether that is still to be done, here or by another leader.
bool EndOrphanedMirror(Replica& replica, const metadata::Image& image) {
  const MirrorHistory& history = replica.log().mirror();
  if (!history.IsOrphaned(replica.log().settings().mirror, image.epoch_floor)) return false;
  const metadata::ProducerIdRange all_producers[] = {{.first = 0, .end = INT64_MAX}};
  if (PartitionMirror* log = replica.mirror()) log->End(history.last()->number, all_producers);
  return true;
}

void TakeSettings(GroupId group, Replica& replica, const metadata::TopicSettings& settings,
                  ReviewSchedule& reviews) {
  // The review answers the writes that no longer have to wait for in-sync replicas.
  if (settings.min_insync_replicas < replica.log().settings().min_insync_replicas)
    reviews.MarkDue(group);
  replica.log().SetSettings(settings);
}

}  // namespace

Replicas::Replicas(ReplicasEnvironment environment)
    : environment_(std::move(environment)),
      tail_cache_(environment_.tail_cache_bytes),
      validator_(std::make_unique<SchemaValidator>(SchemaValidator::Environment{
          environment_.loop, environment_.log, environment_.schema_source, environment_.validators,
          environment_.limits.held_schema_batches, environment_.limits.counted_schema_batches})) {
  counters_.schemas = &validator_->counters();
  folders_.SetDirs(dirs_.get());
  timer_ = environment_.loop.RunAfterPeriod(kTimerPeriod, [this] { OnTimer(); });
}

Replicas::~Replicas() {
  Stop();
  environment_.groups.hooks().display_name = nullptr;
}

void Replicas::Recover(ShardStartPlan plan, const metadata::ImagePtr& image) {
  image_ = image;
  folders_.OnImage(*image);
  environment_.groups.hooks().display_name = [this](GroupId group) {
    return DisplayName(*image_, group);
  };
  TakeConfigs(*image);
  creator_.Recover(std::move(plan));
}

void Replicas::Stop() {
  environment_.loop.Cancel(timer_);
  // A group that is closed answers its readers, who go on to look for other partitions.
  for (const auto& [group, partition] : std::exchange(partitions_, {})) {
    partition->Close();
    environment_.groups.CloseGroup(group);
  }
}

bool Replicas::StopSome() {
  environment_.loop.Cancel(timer_);
  reviews_ = {};
  for (std::size_t work = 0; work < LogWalk::kPerStep && !partitions_.empty(); ++work) {
    const auto [group, partition] = *partitions_.begin();
    partitions_.Remove(group);
    work +=
        partition->kept_state() != nullptr ? LogWalk::kPerStep : partition->log().segment_count();
    partition->Close();
    environment_.groups.CloseGroup(group);
  }
  return partitions_.empty();
}

void Replicas::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  CheckOnLoop(environment_.loop);
  image_ = image;
  folders_.OnImage(*image);
  if (!delta.topics.empty() || !delta.groups.empty()) partitions_.ClearCache();
  if (!delta.broker_configs.empty()) TakeConfigs(*image);
  for (const auto& change : delta.groups) {
    const auto& place = change.after;
    GroupId id = (place ? place : change.before).partition->group;
    if (!IsOwn(place ? place : change.before)) {
      if (!place) environment_.groups.leader_states().Erase(id);
      continue;
    }
    raft::ReplicaId self =
        place ? place.partition->members.ReplicaOf(environment_.self) : raft::ReplicaId{};
    auto local = environment_.groups.Find(id);
    // A start replays records that are older than the replica: what they placed here was its
    // predecessor (SAFETY A14).
    if (local && local->self().incarnation.value > image->applied.value) continue;
    if (local && local->self() != self) {
      remover_.Remove(id);  // gone, or replaced by a newer incarnation of this broker
      local = nullptr;
    }
    if (!place) environment_.groups.leader_states().Erase(id);
    if (fences_.StaysFenced(id, place, *image, remover_.metadata_last())) continue;
    if (!place || !self.valid() ||
        (!local && !metadata::PlacedIn(*image, self, environment_.directory))) {
      remover_.RemoveFenced(id);
      continue;
    }
    if (!local && (!fences_.contains(id) || !change.before ||
                   change.before.partition->members.ReplicaOf(environment_.self) != self)) {
      const bool fenced = remover_.Unfence(id);
      creator_.Create(place, self, fenced);
    } else if (local) {
      creator_.Place(id, place);
    }
    PursueWish(place);
    reviews_.MarkDue(id);
  }
  remover_.RemoveUnplaced();
  remover_.ForgetFencesOfOthers();
  for (const auto& change : delta.topics) {
    if (!change.after || !change.before) continue;
    for (const auto& partition : change.after->partitions) {
      Replica* replica = FindGroup(partition->group);
      if (!replica) continue;
      TakeSettings(partition->group, *replica, topic_settings_.Of(change.after, partition->number),
                   reviews_);
      if (change.after->hidden || change.before->hidden) replica->waiters().NotifyChanged();
      if (RaiseEpoch(partition->group, *change.after)) reviews_.MarkDue(partition->group);
    }
  }
}

bool Replicas::IsOwn(const metadata::PartitionRef& place) const {
  const raft::ManagerOptions& options = environment_.groups.options();
  return ShardOf(*place.topic, *place.partition, options.shards) == options.shard;
}

void Replicas::OnFolderRetired(const std::string& folder) {
  if (environment_.release_folder) return environment_.release_folder(folder);
  folders_.owners().Release(folder);
  OnFolderFree(folder);
}

void Replicas::OnFolderFree(const std::string& folder) {
  CheckOnLoop(environment_.loop);
  creator_.OnFolderFree(folder);
}

// The metadata record is the wish, the group's own log the fact (SAFETY A13): its leader proposes,
// and reports.
void Replicas::PursueWish(const metadata::PartitionRef& place) {
  raft::Group* group = environment_.groups.Find(place.partition->group);
  const auto& wish = place.partition->members.wish;
  if (!group) return;
  environment_.groups.snapshots().SetLowPriority(
      group->id(), IsLowPriority(place.partition->members, environment_));
  environment_.groups.snapshots().SetUnderRepair(group->id(),
                                                 metadata::IsUnderRepair(place.partition->members));
  if (!wish || !group->status().serving) return;
  auto step = metadata::NextWishStep(place.partition->members, group->node().status(),
                                     environment_.groups.options().LevelTicks());
  if (step.done) return environment_.report_membership(group->id(), wish->metadata_index);
  if (!step.propose) return;
  auto proposed = group->ProposeMembership(std::move(*step.propose));
  if (!proposed && proposed.error().code != ErrorCode::kBusy) {
    environment_.log.Debug("{}-{}: the reassignment is delayed: {}", place.topic->name,
                           place.partition->number, proposed.error().Describe());
  }
}

// Clients may have cached the epochs of another topic under the name of an undeleted one (SAFETY
// C10). A leader that is elected later is awake, so the timer finds it.
bool Replicas::RaiseEpoch(GroupId id, const metadata::Topic& topic) {
  if (topic.hidden || topic.epoch_floor == Term{}) return false;
  raft::Group* group = environment_.groups.Find(id);
  if (group == nullptr || group->status().role != raft::Role::kLeader) return false;
  if (group->status().term > topic.epoch_floor) return false;
  group->Campaign(/*above=*/topic.epoch_floor);
  return true;
}

void Replicas::OnTimer() {
  timer_ = environment_.loop.RunAfterPeriod(kTimerPeriod, [this] { OnTimer(); });
  environment_.groups.quiescence().VisitShift(
      next_shift_, [this](raft::Group& group) { reviews_.MarkActive(group.id()); });
  if (!reviews_.period_is_done()) return;
  // Of all others a part: what a reader held, or a disk refused, is tried again some day.
  const std::size_t part = std::max(kSweptMin, partitions_.size() / kSweepPeriods);
  auto next = partitions_.upper_bound(swept_to_);
  for (std::size_t i = 0; i < part && next != partitions_.end(); ++i, ++next) {
    swept_to_ = next->first;
    reviews_.MarkDue(swept_to_);
  }
  if (next == partitions_.end()) swept_to_ = GroupId{};
  reviews_.BeginPeriod();
  RunInSteps(scope_, "the periodic review of replicas", [this] {
    for (std::size_t i = 0; i < kReviewsPerStep && !reviews_.period_is_done(); ++i)
      Review(reviews_.TakeNext());
    return reviews_.period_is_done();
  });
}

void Replicas::Review(GroupId id) {
  ReplicaMachine* partition = partitions_.Find(id);
  if (partition == nullptr) return;
  partition->OnTimer();
  const auto place = image_ ? image_->FindGroup(id) : metadata::PartitionRef{};
  const bool wished = place && place.partition->members.wish;
  if (wished) PursueWish(place);
  const bool too_low = place && RaiseEpoch(id, *place.topic);
  const bool orphaned = place && EndOrphanedMirror(partition->replica(), *image_);
  if (wished || too_low || orphaned) reviews_.MarkDue(id);
  if (!partition->log().AllInSegments()) reviews_.MarkActive(id);
}

bool Replicas::CreationsPending() const {
  return remover_.has_pending() || folders_.HoldsCheckpoints() ||
         environment_.groups.CreationsPending();
}

bool Replicas::Expects(GroupId group, Incarnation incarnation) const {
  const auto* members = image_ ? image_->FindMembers(group) : nullptr;
  if (!members || fences_.contains(group)) return false;
  if (const auto place = image_->FindGroup(group); place && !IsOwn(place)) return false;
  // A record that is applied again may have removed it in the last life.
  if (image_->applied < remover_.metadata_last()) return false;
  const raft::ReplicaId self = members->ReplicaOf(environment_.self);
  return self.incarnation == incarnation &&
         metadata::PlacedIn(*image_, self, environment_.directory);
}

Replica* Replicas::FindGroup(GroupId group) {
  ReplicaMachine* machine = FindMachine(group);
  return machine != nullptr ? &machine->replica() : nullptr;
}

ReplicaMachine* Replicas::FindMachine(GroupId group) {
  CheckOnLoop(environment_.loop);
  return partitions_.Find(group);
}

Partition* Replicas::Find(const Uuid& topic, std::int32_t partition) {
  CheckOnLoop(environment_.loop);
  const auto number = static_cast<std::size_t>(partition);
  const ReplicaTable::Entry cached = partitions_.FindCached(topic, number);
  if (cached.machine != nullptr) return PartitionOf(cached);
  const auto group = image_ ? GroupOfPartition(image_->FindTopic(topic), partition) : std::nullopt;
  return group ? PartitionOf(partitions_.FindAndCache(topic, number, *group)) : nullptr;
}

Partition* Replicas::FindStored(const Uuid& topic, std::int32_t partition) {
  CheckOnLoop(environment_.loop);
  const auto group =
      image_ ? GroupOfPartition(image_->FindStoredTopic(topic), partition) : std::nullopt;
  return group ? PartitionOf({*group, partitions_.Find(*group)}) : nullptr;
}

Partition* Replicas::PartitionOf(ReplicaTable::Entry entry) {
  if (!fences_.contains(entry.group))
    return entry.machine != nullptr ? &entry.machine->replica() : nullptr;
  const auto place = dirs_ ? image_->FindGroup(entry.group) : metadata::PartitionRef();
  const DataDirId dir = place ? dirs_->placements().Find(FolderOf(place)).dir : kFirstDataDir;
  return &fenced_partitions_.try_emplace(dir, dir).first->second;
}

PartitionEnvironment Replicas::MakeEnvironment() {
  // Damage is found while the partition is at work: it lives on until the turn ends.
  auto fence_soon = [this](GroupId group, const Error& error) {
    scope_.Post([this, group, why = error.Describe()] {
      const raft::Group* replica = environment_.groups.Find(group);
      if (replica != nullptr) remover_.Fence(group, {replica->self().incarnation, why});
    });
  };
  return {environment_.loop,
          environment_.files,
          environment_.kv,
          open_files_,
          tail_cache_,
          environment_.groups.leader_states(),
          environment_.log,
          counters_,
          environment_.groups.options().tick,
          std::move(fence_soon),
          [this](const Error& error) { environment_.groups.StoreFailed(error); },
          std::chrono::milliseconds(environment_.settings.replica_lag_max_ms),
          environment_.settings.producer_id_expiration_ms,
          environment_.disk,
          [this](BrokerId broker) {
            return environment_.groups.peers().RoomOf(broker) == raft::DiskRoom::kNearlyFull;
          },
          [this](BrokerId broker) { return environment_.groups.peers().EntryBytesMaxOf(broker); },
          environment_.repair,
          environment_.take_payloads,
          &checker_,
          environment_.shares,
          environment_.tiering,
          validator_.get(),
          dirs_.get(),
          &checker_.heavy_reads()};
}

std::unique_ptr<ShardDirs> Replicas::MakeDirs() {
  if (environment_.dirs.files == nullptr) return nullptr;
  const auto bytes_of = [this](GroupId group) {
    const Replica* replica = FindGroup(group);
    return replica != nullptr ? replica->LogBytes() : 0;
  };
  const auto on_switched = [this](GroupId group, DataDirId dir) {
    if (Replica* replica = FindGroup(group)) replica->log().set_data_dir(dir);
  };
  // An install that has filled its disk would neither end nor let its replica leave.
  const auto on_stalled = [this](GroupId group) {
    if (ReplicaMachine* machine = FindMachine(group)) machine->snapshots().DiscardForMove();
  };
  return std::make_unique<ShardDirs>(ShardDirs::Environment{
      environment_.loop, environment_.log, environment_.kv, environment_.dirs, environment_.self,
      environment_.settings.dir_move_bytes_per_second,
      [this]() -> const metadata::Image& { return *image_; }, bytes_of,
      [this](const std::string& folder) { open_files_.CloseIdle(folder); }, on_switched, on_stalled,
      environment_.check_and_repair});
}

void Replicas::TakeConfigs(const metadata::Image& image) {
  const BrokerId self = environment_.self;
  topic_settings_.SetDefaults(
      metadata::TopicDefaultsInForce(image, self, environment_.topic_defaults));
  const auto settings = metadata::SettingsInForce(image, self, environment_.settings);
  compactor_->SetSettings(settings);
  shared_->producer_expiration_ms = settings.producer_id_expiration_ms;
  for (const auto& [group, partition] : partitions_) {
    const auto place = image.FindGroup(group);
    if (!place) continue;
    TakeSettings(group, partition->replica(),
                 topic_settings_.Of(place.topic, place.partition->number), reviews_);
  }
}

// A hidden topic comes back as it was, so nothing of it is compacted or expires meanwhile.
std::optional<WalkedReplica> Replicas::WalkFrom(GroupId from) const {
  CheckOnLoop(environment_.loop);
  const auto next = partitions_.lower_bound(from);
  if (next == partitions_.end()) return std::nullopt;
  const bool any_hidden = image_ && !image_->hidden_names.empty();
  const auto place = any_hidden ? image_->FindGroup(next->first) : metadata::PartitionRef{};
  return WalkedReplica{next->first,
                       place && place.topic->hidden ? nullptr : &next->second->replica()};
}

std::unique_ptr<Compactor> Replicas::MakeCompactor() {
  auto each = [this](GroupId from) {
    auto next = WalkFrom(from);
    if (next && fences_.contains(next->group)) next->replica = nullptr;
    return next;
  };
  return std::make_unique<Compactor>(Compactor::Environment{
      environment_.loop, environment_.log, environment_.rng, environment_.settings, std::move(each),
      environment_.gate, environment_.limits.compactions});
}

std::unique_ptr<Retention> Replicas::MakeRetention() {
  return std::make_unique<Retention>(Retention::Environment{
      environment_.loop, environment_.log, environment_.settings.retention_check_interval_ms,
      environment_.gate, [this](GroupId from) { return WalkFrom(from); },
      [this] { return disk_low(); }});
}

}  // namespace kronika::broker
