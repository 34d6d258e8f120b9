// See apply_mirror.h.
#include "metadata/image/apply_mirror.h"

#include <algorithm>

#include "metadata/image/apply_tenants.h"
#include "metadata/image/format_version.h"
#include "metadata/image/link_events.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/image/own_topic_ids.h"

namespace kronika::metadata {
namespace {

Result<const MirrorLink*> UnendedLink(const Image& image, const Uuid& id) {
  const MirrorLink* link = FindMirrorLink(image, id);
  if (!link || link->state == LinkState::kEnded)
    return Void("the mirror link is unknown or has ended");
  return link;
}

void StoreLink(Image& next, MirrorLink link) {
  const Uuid id = link.id;
  next.mirror_links.Set(id, std::make_shared<const MirrorLink>(std::move(link)));
}

template <class Owned>
std::vector<Owned> OwnedBy(const PersistentMap<Owned, Uuid>& owners, const Uuid& link) {
  std::vector<Owned> out;
  owners.ForEach([&](const Owned& owned, const Uuid& owner) {
    if (owner == link) out.push_back(owned);
  });
  return out;
}

}  // namespace

Status ApplyRecord(Image& next, const MirrorLinkCreated& record) {
  if (next.format_version < kVersionOfMirrors) return Void("a record of a later metadata version");
  const MirrorLink& link = record.link;
  if (link.narrows_acls() && next.format_version < kVersionOfAclScopes)
    return Void("a record of a later metadata version");
  if (link.name.empty() || link.id.IsZero()) return Void("incomplete mirror link");
  if (FindMirrorLink(next, link.name) || FindMirrorLink(next, link.id))
    return Void("the mirror link's name or id is taken");
  const std::int64_t first = next.next_producer_id;
  const std::int64_t count = record.skipped_producer_ids;
  if (count < 0 || first > INT64_MAX / 2 - count) return Void("the producer ids are exhausted");
  next.next_producer_id += count;
  if (count > 0) next.skipped_producer_ids.push_back({.first = first, .end = first + count});
  StoreLink(next, link);
  return {};
}

Status ApplyRecord(Image& next, const MirrorLinkPaused& record) {
  KRONIKA_ASSIGN(const auto* known, UnendedLink(next, record.link));
  MirrorLink link = *known;
  link.state = record.paused ? LinkState::kPaused : LinkState::kActive;
  StoreLink(next, std::move(link));
  return {};
}

Status ApplyRecord(Image& next, const MirrorLinkDeleted& record, const TopicOpener& open) {
  if (UnendedLink(next, record.link)) RecordAbandonedLink(next);
  if (!next.mirror_links.Erase(record.link)) return Void("deletes an unknown mirror link");
  for (const Uuid& id : OwnedBy(next.mirrored_topics, record.link)) {
    Topic& topic = *open(id);
    if (!IsMirroring(topic)) continue;
    if (!topic.hidden) return Void("deletes a mirror link that still mirrors " + topic.name);
    topic.mirror->state = MirrorState::kFailedOver;
  }
  for (const Acl& acl : OwnedBy(next.mirrored_acls, record.link)) next.mirrored_acls.Erase(acl);
  for (const QuotaKey& key : OwnedBy(next.mirrored_quotas, record.link))
    next.mirrored_quotas.Erase(key);
  return {};
}

Status ApplyRecord(Image& next, const MirrorBegun& record, const TopicOpener& open) {
  KRONIKA_ASSIGN(const auto* known, UnendedLink(next, record.mirror.link));
  Topic* topic = open(record.topic);
  if (!topic || topic->hidden) return Void("mirrors into an unknown topic");
  const bool is_new = topic->created_at == next.applied && !topic->mirror;
  if (IsMirroring(*topic) || record.mirror.state != MirrorState::kMirroring ||
      record.mirror.period != (is_new ? 1 : NextMirrorPeriod(next, *topic)))
    return Void("the topic's mirror period is out of sequence");
  const Term floor = std::max(record.mirror.epoch_floor, next.EpochFloorOf(topic->name));
  topic->mirror = record.mirror;
  topic->mirror->epoch_floor = floor;
  topic->epoch_floor = std::max(topic->epoch_floor, floor);
  // All founding replicas of a partition must boot with one term, so older ones keep theirs.
  for (PartitionPtr& slot : topic->partitions) {
    if (slot->created_at != next.applied) continue;
    auto partition = std::make_shared<Partition>(*slot);
    partition->epoch_floor = floor;
    slot = std::move(partition);
  }
  next.mirrored_topics.Set(topic->id, known->id);
  if (!std::ranges::binary_search(known->ended_topics, topic->name)) return {};
  MirrorLink link = *known;
  std::erase(link.ended_topics, topic->name);
  link.ended_floors.erase(topic->name);
  StoreLink(next, std::move(link));
  return {};
}

Status ApplyRecord(Image& next, const MirrorEnded& record, const TopicOpener& open) {
  KRONIKA_ASSIGN(const auto* known, UnendedLink(next, record.link));
  if (record.state == MirrorState::kMirroring) return Void("ends a mirror without a final state");
  MirrorLink link = *known;
  const bool all = record.topics.empty();
  for (const Uuid& id : all ? OwnedBy(next.mirrored_topics, link.id) : record.topics) {
    Topic* topic = open(id);
    if (!topic || !topic->mirror || topic->mirror->link != link.id)
      return Void("ends the mirror of a topic that the link does not have");
    if (!IsMirroring(*topic)) continue;
    // A hidden topic is not fetched, so its producers' sequences may have gaps (safety rule M4).
    topic->mirror->state = topic->hidden ? MirrorState::kFailedOver : record.state;
    // A recovery may have lost an earlier end, after which the logs took writes (safety rule M3).
    const bool predates_recovery = topic->mirror->epoch_floor < next.epoch_floor;
    topic->mirror->switched_at_ms = predates_recovery ? -1 : record.at_ms;
    topic->mirror->shared_producer_ids_end = record.shared_producer_ids_end;
    if (all || topic->hidden) continue;
    link.ended_topics.push_back(topic->name);
    if (next.format_version >= kVersionOfMirrorComparisons)
      link.ended_floors[topic->name] = topic->mirror->epoch_floor;
  }
  std::ranges::sort(link.ended_topics);
  if (known->ended_topics.empty() && !link.ended_topics.empty()) RecordPartlyEndedLink(next);
  if (all) {
    link.state = LinkState::kEnded;
    link.switch_attempt = record.switch_attempt;
    // A standby serves applications again. So a failover needs no second step.
    if (next.site_switch.target_cluster == link.source_cluster) next.site_switch = {};
  }
  if (all && record.state == MirrorState::kFailedOver) RecordAbandonedLink(next);
  StoreLink(next, std::move(link));
  return {};
}

Status ApplyRecord(Image& next, const MirrorAclSet& record) {
  KRONIKA_TRY(UnendedLink(next, record.link));
  if (record.present) {
    KRONIKA_TRY(ApplyRecord(next, AclAdded{record.acl}));
    next.mirrored_acls.Set(record.acl, record.link);
    return {};
  }
  if (!LinkOwns(next, record.link, record.acl))
    return Void("removes an ACL that the mirror link does not own");
  return ApplyRecord(next, AclRemoved{record.acl});
}

Status ApplyRecord(Image& next, const MirrorQuotaSet& record) {
  KRONIKA_TRY(UnendedLink(next, record.link));
  const QuotaKey& key = record.quota.key;
  if (next.quotas.Find(key) && !LinkOwns(next, record.link, key))
    return Void("changes a quota that the mirror link does not own");
  KRONIKA_TRY(ApplyRecord(next, record.quota));
  if (record.quota.value) next.mirrored_quotas.Set(key, record.link);
  return {};
}

Status ApplyRecord(Image& next, const SiteSwitchSet& record) {
  if (next.format_version < kVersionOfSiteSwitches)
    return Void("a record of a later metadata version");
  next.site_switch = record.state.phase == SwitchPhase::kNone ? SiteSwitch() : record.state;
  return {};
}

Status ApplyRecord(Image& next, const SwitchAttemptSet& record) {
  if (next.format_version < kVersionOfSiteSwitches)
    return Void("a record of a later metadata version");
  KRONIKA_ASSIGN(const auto* known, UnendedLink(next, record.link));
  MirrorLink link = *known;
  link.switch_attempt = record.attempt;
  StoreLink(next, std::move(link));
  return {};
}

void RetireTopicId(Image& next, const Uuid& deleted) {
  if (next.format_version < kVersionOfMirrors) return;
  next.mirrored_topics.Erase(deleted);
  if (next.format_version >= kVersionOfMarkedTopicIds &&
      OwnTopicIds{next.cluster}.Contains(deleted))
    return;
  next.spent_topic_ids.Set(deleted, next.applied);
}

void DetachMirror(Image& next, Topic& renamed) {
  if (!IsMirroring(renamed)) return;
  renamed.mirror->state = MirrorState::kFailedOver;
  renamed.mirror->link = {};
  next.mirrored_topics.Set(renamed.id, Uuid{});
}

Term FloorOfNewPartition(const Image& next, const Topic& topic) {
  return std::max(next.EpochFloorOf(topic.name), topic.mirror ? topic.mirror->epoch_floor : Term{});
}

}  // namespace kronika::metadata
