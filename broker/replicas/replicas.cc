#include "broker/replicas/replicas.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/wish.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

constexpr Duration kTimerPeriod = std::chrono::milliseconds(250);
constexpr std::size_t kSweepPeriods = 120;  // 30 s
constexpr std::size_t kSweptMin = 20;

std::string FolderOf(const metadata::PartitionRef& place) {
  return wal::PartitionDirectory(place.topic->FolderPrefix(), place.partition->number);
}

}  // namespace

Replicas::Replicas(ReplicasEnvironment environment)
    : environment_(std::move(environment)), tail_cache_(environment_.tail_cache_bytes) {
  timer_ = environment_.loop.RunAfter(kTimerPeriod, [this] { OnTimer(); });
}

Replicas::~Replicas() {
  Stop();
}

void Replicas::Stop() {
  environment_.loop.Cancel(timer_);
  // A group that is closed answers its readers, who go on to look for other partitions.
  for (auto& [group, partition] : std::exchange(partitions_, {})) {
    partition->Close();
    environment_.groups.CloseGroup(group);
  }
}

bool Replicas::StopSome() {
  environment_.loop.Cancel(timer_);
  for (std::size_t work = 0; work < LogWalk::kPerStep && !partitions_.empty(); ++work) {
    const auto [group, partition] = *partitions_.begin();
    partitions_.erase(group);
    work += partition->keeps_state() ? LogWalk::kPerStep : partition->log().segment_count();
    partition->Close();
    environment_.groups.CloseGroup(group);
  }
  return partitions_.empty();
}

void Replicas::RemoveAll() {
  std::vector<GroupId> all;
  for (const auto& [group, partition] : partitions_) all.push_back(group);
  for (const GroupId group : all) Remove(group);
  for (const auto& [group, fenced] : std::map(fenced_)) RemoveFenced(group);
}

// An install of the metadata may have passed the removal of a replica without its being carried
// out.
void Replicas::RemoveUnplaced(const metadata::Image& image) {
  std::vector<GroupId> gone;
  std::map<std::string, int> users;
  awaits_image_ = false;
  for (const auto& [id, partition] : partitions_) {
    ++users[partition->directory()];
    const auto* group = environment_.groups.Find(id);
    if (!group) continue;
    if (WasUnplaced(id, group->self(), image)) gone.push_back(id);
    if (group->self().incarnation.value <= image.applied.value) continue;
    awaits_image_ = true;
    // Records that are applied again may make a deleted topic of its name, and delete it again.
    if (!partition->directory().empty() && !KRONIKA_PLANTED("replay-takes-successors-folder"))
      folders_.try_emplace(partition->directory(), id);
  }
  for (GroupId id : gone) {
    environment_.log.Info("group {}: its replica here was removed meanwhile", id.value);
    // Its folder goes, too, unless a successor has the name already.
    const std::string directory = FindGroup(id)->directory();
    if (!directory.empty() && users[directory] == 1) folders_.try_emplace(directory, id);
    Remove(id);
  }
}

void Replicas::OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) {
  image_ = image;
  if (!delta.broker_configs.empty()) TakeConfigs(*image);
  for (const auto& change : delta.groups) {
    const auto& place = change.after;
    GroupId id = (place ? place : change.before).partition->group;
    raft::ReplicaId self =
        place ? place.partition->members.ReplicaOf(environment_.self) : raft::ReplicaId{};
    auto local = environment_.groups.Find(id);
    // A start replays records that are older than the replica: what they placed here was its
    // predecessor (SAFETY A14).
    if (local && local->self().incarnation.value > image->applied.value &&
        !KRONIKA_PLANTED("older-record-removes-replica"))
      continue;
    if (local && local->self() != self) {
      Remove(id);  // gone, or replaced by a newer incarnation of this broker
      local = nullptr;
    }
    if (StaysFenced(id, place, *image)) continue;
    if (!place || !self.valid() ||
        (!local && !metadata::PlacedIn(*image, self, environment_.directory))) {
      RemoveFenced(id);
      continue;
    }
    if (!local && (!fenced_.contains(id) || !change.before ||
                   change.before.partition->members.ReplicaOf(environment_.self) != self)) {
      const bool fenced = Unfence(id);
      Create(place, self, fenced);
    } else if (local) {
      Place(id, place);
    }
    PursueWish(place);
    due_.insert(id);
  }
  if (awaits_image_) RemoveUnplaced(*image);
  if (image->applied >= metadata_last_ && !std::exchange(replayed_, true))
    ForgetFencesOfOthers(*image);
  for (const auto& change : delta.topics) {
    if (!change.after || !change.before) continue;
    auto settings = metadata::ResolveSettings(*change.after, topic_defaults_);
    for (const auto& partition : change.after->partitions) {
      Replica* replica = FindGroup(partition->group);
      if (!replica) continue;
      replica->log().SetSettings(settings);
      if (change.after->hidden && !KRONIKA_PLANTED("fetch-waits-on-hidden-topic"))
        replica->waiters().NotifyChanged();
      if (RaiseEpoch(partition->group, *change.after)) due_.insert(partition->group);
    }
  }
}

void Replicas::Create(const metadata::PartitionRef& place, raft::ReplicaId self,
                      bool succeeds_fenced) {
  const metadata::Partition& partition = *place.partition;
  bool founding = partition.BootsFounding(self);
  raft::Created created{.self = self};
  if (founding) {
    created.membership = partition.members.FoundingMembership();
    created.floor = partition.epoch_floor;
  }
  raft::GroupSpec spec{.id = partition.group,
                       .self = self,
                       .created = created,
                       .succeeds = succeeds_fenced && !KRONIKA_PLANTED("fenced-records-kept")};
  spec.recovered.hard_state.term = created.floor;
  spec.recovered.start.membership = created.membership;
  wal::Manifest manifest{
      .group = partition.group, .generation = created.generation, .incarnation = self.incarnation};
  Add({std::move(spec), std::move(manifest)}, place);
}

void Replicas::Add(Beginning beginning, const metadata::PartitionRef& place) {
  GroupId id = beginning.spec.id;
  metadata::TopicSettings settings;
  if (place) settings = metadata::ResolveSettings(*place.topic, topic_defaults_);
  auto machine =
      std::make_unique<Replica>(MakeEnvironment(), std::move(beginning.manifest), settings);
  Replica* partition = machine.get();
  if (beginning.staged) partition->snapshots().SwapBeforeOpening(std::move(beginning.staged));
  partitions_[id] = partition;
  partition->Bind(environment_.groups.AddGroup(std::move(beginning.spec), std::move(machine)));
  if (place) Place(id, place);
}

// A replica learns its name: from its creation, or from the image some time after its recovery.
void Replicas::Place(GroupId group, const metadata::PartitionRef& place) {
  Replica* partition = FindGroup(group);
  if (!partition || !partition->waits_for_folder()) return;
  if (partition->directory().empty()) partition->log().SetDirectory(FolderOf(place));
  partition->log().SetSettings(metadata::ResolveSettings(*place.topic, topic_defaults_));
  KeepState(*partition, place);
  OpenWhenFree(group);
}

void Replicas::OpenWhenFree(GroupId group) {
  Replica* partition = FindGroup(group);
  if (!partition || !partition->waits_for_folder()) return;
  if (retiring_.contains(partition->directory())) return;
  auto [owner, free] = folders_.try_emplace(partition->directory(), group);
  if (free || owner->second == group) partition->OpenLog();
}

// The metadata record is the wish, the group's own log the fact (SAFETY A13): its leader proposes,
// and reports.
void Replicas::PursueWish(const metadata::PartitionRef& place) {
  raft::Group* group = environment_.groups.Find(place.partition->group);
  const auto& wish = place.partition->members.wish;
  if (!group || !wish || !group->status().serving) return;
  auto step = metadata::NextWishStep(place.partition->members, group->node().status(),
                                     environment_.groups.LevelTicks());
  if (step.done) return environment_.report_membership(group->id(), wish->metadata_index);
  if (!step.propose) return;
  auto proposed = group->ProposeMembership(std::move(*step.propose));
  if (!proposed && proposed.error().code != ErrorCode::kBusy) {
    environment_.log.Debug("group {}: the membership change waits: {}", group->id().value,
                           proposed.error().Describe());
  }
}

// Clients may have cached the epochs of another topic under the name of an undeleted one (SAFETY
// C10). A leader that is elected later is awake, so the timer finds it.
bool Replicas::RaiseEpoch(GroupId id, const metadata::Topic& topic) {
  raft::Group* group = environment_.groups.Find(id);
  if (!group || topic.hidden || group->status().role != raft::Role::kLeader) return false;
  if (group->status().term > topic.epoch_floor || KRONIKA_PLANTED("undeleted-keeps-its-epoch"))
    return false;
  group->CampaignAbove(topic.epoch_floor);
  return true;
}

void Replicas::OnTimer() {
  timer_ = environment_.loop.RunAfter(kTimerPeriod, [this] { OnTimer(); });
  environment_.groups.VisitShift(next_shift_,
                                 [this](raft::Group& group) { due_.insert(group.id()); });
  // Of all others a part: what a reader held, or a disk refused, is tried again some day.
  const std::size_t part = std::max(kSweptMin, partitions_.size() / kSweepPeriods);
  auto next = partitions_.upper_bound(swept_to_);
  for (std::size_t i = 0; i < part && next != partitions_.end(); ++i, ++next) {
    swept_to_ = next->first;
    due_.insert(swept_to_);
  }
  if (next == partitions_.end()) swept_to_ = GroupId{};
  for (const GroupId id : std::exchange(due_, {})) {
    if (StaysDue(id)) due_.insert(id);
  }
}

// Does what is due; whether it is to be looked at again with the next timer.
bool Replicas::StaysDue(GroupId id) {
  Replica* partition = FindGroup(id);
  if (!partition) return false;
  partition->OnTimer();
  const auto place = image_ ? image_->FindGroup(id) : metadata::PartitionRef{};
  const bool wished = place && place.partition->members.wish;
  if (wished) PursueWish(place);
  const bool too_low = place && RaiseEpoch(id, *place.topic);
  return wished || too_low || !partition->log().AllInSegments();
}

bool Replicas::CreationsPending() const {
  return removals_pending_ > 0 || environment_.groups.CreationsPending();
}

bool Replicas::Expects(GroupId group, Incarnation incarnation) const {
  const auto* members = image_ ? image_->FindMembers(group) : nullptr;
  if (!members || fenced_.contains(group)) return false;
  // A record that is applied again may have removed it in the last life.
  if (image_->applied < metadata_last_) return false;
  const raft::ReplicaId self = members->ReplicaOf(environment_.self);
  return self.incarnation == incarnation &&
         metadata::PlacedIn(*image_, self, environment_.directory);
}

Replica* Replicas::FindGroup(GroupId group) {
  auto found = partitions_.find(group);
  return found == partitions_.end() ? nullptr : found->second;
}

Partition* Replicas::Find(const Uuid& topic, std::int32_t partition) {
  return image_ ? FindIn(image_->FindTopic(topic), partition) : nullptr;
}

Partition* Replicas::FindStored(const Uuid& topic, std::int32_t partition) {
  return image_ ? FindIn(image_->FindStoredTopic(topic), partition) : nullptr;
}

Partition* Replicas::FindIn(const metadata::TopicPtr& topic, std::int32_t partition) {
  if (!topic || partition < 0 || static_cast<std::size_t>(partition) >= topic->partitions.size())
    return nullptr;
  GroupId group = topic->partitions[static_cast<std::size_t>(partition)]->group;
  if (fenced_.contains(group)) return &fenced_partition_;
  return FindGroup(group);
}

}  // namespace kronika::broker
