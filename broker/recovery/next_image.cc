// A plan written down as metadata; see next_image.h.
#include "broker/recovery/next_image.h"

#include <algorithm>
#include <map>
#include <utility>

#include "metadata/identity/identity.h"
#include "metadata/image/format_version.h"
#include "metadata/image/truncations.h"
#include "metadata/image/wish.h"

namespace kronika::broker {
namespace {

using metadata::Image;

Index RecoveredAt(const Image& first) {
  return first.applied - 1;
}

void GoAboveAllSeen(Image& next, const Survivors& survivors) {
  std::uint64_t index = 0;
  for (const Survey* survivor : survivors) {
    const Image& own = *survivor->image;
    index = std::max(index, own.applied.value);
    next.epoch_floor = std::max({next.epoch_floor, own.epoch_floor, survivor->term_max});
    own.name_floors.ForEach(
        [&](std::uint32_t, Term floor) { next.epoch_floor = std::max(next.epoch_floor, floor); });
    own.mirrored_topics.ForEach([&](const Uuid& topic, const Uuid&) {
      next.epoch_floor = std::max(next.epoch_floor, own.FindStoredTopic(topic)->epoch_floor);
    });
    next.next_producer_id = std::max(next.next_producer_id, own.next_producer_id);
    next.next_group = std::max(next.next_group, own.next_group);
    for (const SurveyedReplica& replica : survivor->replicas) {
      index = std::max({index, replica.incarnation.value, replica.membership.metadata_index});
      next.next_group = std::max(next.next_group, GroupId{replica.group.value + 1});
    }
  }
  next.applied = {index + kIndexMargin};
  next.epoch_floor = next.epoch_floor + kTermMargin;
  next.name_floors = {};  // all lie below that
  next.next_producer_id += kProducerIdMargin;
}

// Safety rule M8 also covers topics that only a discarded history had.
void RetireDiscardedIds(Image& next, const Survivors& survivors) {
  const auto retire = [&](const Uuid& id, const auto&) {
    if (!next.topics.Find(id) && !next.spent_topic_ids.Find(id))
      next.spent_topic_ids.Set(id, RecoveredAt(next));
  };
  for (const Survey* survivor : survivors) {
    survivor->image->topics.ForEach(retire);
    survivor->image->spent_topic_ids.ForEach(retire);
  }
}

// As they are now, whatever later state of them the metadata knew.
void TakeSurvivors(Image& next, const Survivors& survivors, bool doubted) {
  for (const Survey* survivor : survivors) {
    const metadata::BrokerRegistered& self = survivor->self;
    const metadata::Broker known = *next.FindBroker(self.broker);
    next.brokers.Set(self.broker, {.id = self.broker,
                                   .directory = self.directory,
                                   .boot_epoch = self.boot_epoch,
                                   .listeners = self.listeners,
                                   .peer = self.peer,
                                   .rack = self.rack,
                                   .format_nonce = self.format_nonce,
                                   .process_nonce = self.process_nonce,
                                   .registered = true,
                                   .replaced_at = doubted ? Index{} : known.replaced_at,
                                   .state = known.state});
    auto& members = next.metadata_group;
    auto& seats =
        members.voters.size() < metadata::kMetadataVotersMax ? members.voters : members.learners;
    seats.push_back({self.broker, survivor->Find(kMetadataGroup)->incarnation});
  }
}

void GiveUp(Image& next, BrokerId id, Rng& rng) {
  const metadata::Broker known = *next.FindBroker(id);
  next.brokers.Set(id, {.id = id,
                        .directory = metadata::DrawUuid(rng),
                        .listeners = known.listeners,
                        .peer = known.peer,
                        .rack = known.rack,
                        .replaced_at = RecoveredAt(next),
                        .state = known.state});
  next.metadata_group.learners.push_back({id, {next.applied.value}});
}

// One of its own brokers if that survives; else another one takes the place of the first.
BrokerId HomeOfEmpty(std::vector<raft::ReplicaId>& assigned, const RecoveryPlan& plan,
                     GroupId group) {
  const auto own =
      std::ranges::find_first_of(assigned, plan.survivors, {}, &raft::ReplicaId::broker);
  if (own != assigned.end()) return own->broker;
  return assigned.front().broker = plan.survivors[group.value % plan.survivors.size()];
}

void Restart(metadata::Partition& partition, const GroupFate& fate, const RecoveryPlan& plan,
             const Image& next) {
  const Index at = RecoveredAt(next);
  metadata::GroupMembers& members = partition.members;
  std::vector<raft::ReplicaId> assigned = members.wish ? members.wish->voters : members.voters;
  raft::ReplicaId first = fate.best;
  if (fate.kind == GroupFate::Kind::kEmpty) {
    first = {HomeOfEmpty(assigned, plan, fate.group), {at.value}};
    partition.created_at = at;
    members.founding = {first};
  }
  if (next.format_version >= metadata::kVersionOfTruncations)
    metadata::AddTruncation(partition, at, fate.end_offset);
  partition.epoch_floor = next.epoch_floor;
  for (raft::ReplicaId& replica : assigned)
    replica = replica.broker == first.broker
                  ? first
                  : raft::ReplicaId{replica.broker, {next.applied.value}};
  members = {.founding = members.founding, .voters = {first}, .metadata_index = at.value};
  if (assigned != members.voters)
    members.wish = {.metadata_index = next.applied.value, .voters = std::move(assigned)};
}

void RestartPartitions(Image& next, const RecoveryPlan& plan) {
  std::map<Uuid, metadata::Topic> changed;
  for (const GroupFate& fate : plan.groups) {
    if (fate.group == kMetadataGroup || fate.kind == GroupFate::Kind::kWhole) continue;
    auto& topic =
        changed.try_emplace(fate.topic_id, **next.topics.Find(fate.topic_id)).first->second;
    auto& slot = topic.partitions[static_cast<std::size_t>(fate.partition)];
    auto partition = std::make_shared<metadata::Partition>(*slot);
    Restart(*partition, fate, plan, next);
    slot = std::move(partition);
  }
  for (auto& [id, topic] : changed)
    next.topics.Set(id, std::make_shared<const metadata::Topic>(std::move(topic)));
}

}  // namespace

metadata::ImagePtr NextImage(const Image& best, const RecoveryPlan& plan,
                             const Survivors& survivors, Generation generation, Rng& rng) {
  auto next = std::make_shared<Image>(best);
  next->generation = generation;
  GoAboveAllSeen(*next, survivors);
  RetireDiscardedIds(*next, survivors);
  next->delegation_tokens = {};  // the lost history may have revoked any of them
  next->metadata_group = {.founding = best.metadata_group.founding,
                          .metadata_index = RecoveredAt(*next).value};
  TakeSurvivors(*next, survivors, !plan.doubt.empty());
  for (const BrokerId id : plan.given_up) GiveUp(*next, id, rng);
  RestartPartitions(*next, plan);
  return next;
}

std::vector<std::pair<GroupId, raft::ReplicaId>> GoOnAloneAt(const Image& first, BrokerId broker) {
  std::vector<std::pair<GroupId, raft::ReplicaId>> out;
  first.groups.ForEach([&](GroupId group, const metadata::GroupPlace&) {
    const metadata::PartitionPtr partition = first.FindGroup(group).partition;
    const metadata::GroupMembers& members = partition->members;
    const bool restarts = members.metadata_index == RecoveredAt(first).value &&
                          partition->created_at != RecoveredAt(first);
    if (restarts && members.voters.size() == 1 && members.voters.front().broker == broker)
      out.emplace_back(group, members.voters.front());
  });
  return out;
}

std::uint64_t NumberOfGoingOnAlone(const Image& first) {
  return metadata::FinalStepOf(RecoveredAt(first).value);
}

raft::LogStart MetadataStartOf(const Image& first) {
  return {.index = first.applied,
          .term = first.epoch_floor,
          .membership = {.voters = first.metadata_group.voters,
                         .learners = first.metadata_group.learners,
                         .metadata_index = NumberOfGoingOnAlone(first)}};
}

}  // namespace kronika::broker
