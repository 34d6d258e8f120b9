// See mirrored_groups.h.
#include "broker/coordinator/group/mirrored_groups.h"

#include <algorithm>

#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kRestampedBytesMax = 256 << 10;

bool IsBeingMirrored(const metadata::Image& image, const Uuid& id) {
  const metadata::TopicPtr topic = image.FindTopic(id);
  return topic && metadata::IsMirroring(*topic);
}

bool MayBeCopied(const metadata::Image& image, std::string_view group) {
  bool out = false;
  image.mirror_links.ForEach([&](const Uuid&, const auto& link) {
    if (out || link->state == metadata::LinkState::kEnded || !link->copies_offsets) return;
    const auto selects = metadata::CompileMirrorFilter(link->groups);
    out = selects && (*selects)(group);
  });
  return out;
}

bool ComesFromAMember(const GroupCall& call) {
  return std::visit(
      Overloaded{[](const JoinCall& join) { return !join.member.empty(); },
                 [](const SyncCall&) { return true; }, [](const MemberRef&) { return true; },
                 [](const ConsumerHeartbeatCall& beat) { return beat.epoch > 0; },
                 [](const CommitCall& commit) { return commit.from.generation > 0; },
                 [](const auto&) { return false; }},
      call);
}

bool AsksToJoin(const GroupCall& call) {
  const auto* heartbeat = std::get_if<ConsumerHeartbeatCall>(&call);
  return heartbeat ? heartbeat->epoch == kJoinEpoch : std::holds_alternative<JoinCall>(call);
}

}  // namespace

bool ArrivingGroups::Holds(const metadata::Image& image, std::string_view group,
                           const GroupCall& call, std::int64_t now_ms) {
  // An arrival is remembered beyond its hold, so that other members do not renew that.
  while (!oldest_first_.empty() && (oldest_first_.size() >= kGroupsMax ||
                                    now_ms - oldest_first_.front()->second >= 2 * kHoldMs)) {
    arrivals_.erase(oldest_first_.front());
    oldest_first_.pop_front();
  }
  const std::size_t hash = std::hash<std::string_view>{}(group);
  auto arrival = arrivals_.find(hash);
  if (arrival == arrivals_.end()) {
    if (!ComesFromAMember(call) || !MayBeCopied(image, group)) return false;
    arrival = oldest_first_.emplace_back(arrivals_.emplace(hash, now_ms).first);
  }
  return AsksToJoin(call) && now_ms - arrival->second < kHoldMs && MayBeCopied(image, group);
}

bool AwaitsMirrorEnd(const GroupContext& context, std::string_view group) {
  if (context.image->mirrored_topics.empty()) return false;
  for (const auto& [name, partitions] : context.applied.OffsetsOf(group)) {
    const metadata::TopicPtr topic = context.image->FindTopic(name);
    if (!topic || !metadata::IsMirroring(*topic)) continue;
    for (const auto& [number, offset] : partitions) {
      if (offset.mirrored && offset.topic == topic->id) return true;
    }
  }
  return false;
}

bool SharesOnlyMirrors(const GroupContext& context, std::string_view group) {
  const StoredShareGroup* stored = context.applied.shares().Find(group);
  return stored && !stored->topics.empty() &&
         std::ranges::all_of(stored->topics, [&](const auto& each) {
           return IsBeingMirrored(*context.image, each.first);
         });
}

ConsumerHeartbeatAnswer RefuseUntilMirrorEnds() {
  return {KafkaError::kCoordinatorLoadInProgress,
          "The group's topics are being mirrored from another cluster. Members can join after "
          "`kronika mirror promote` or `kronika mirror failover`."};
}

bool HasTopologyFromBeforeTheMirror(const GroupContext& context, const StoredConsumerGroup& stored,
                                    const ConsumerHeartbeatCall& call) {
  const StreamsTopology* brought = call.streams ? call.streams->topology.get() : nullptr;
  if (!brought || !stored.topology || *brought == *stored.topology) return false;
  for (const auto& [name, partitions] : context.applied.OffsetsOf(call.group)) {
    for (const auto& [number, offset] : partitions) {
      if (offset.mirrored) return true;
    }
  }
  return false;
}

KafkaError CheckCommitAgainstMirrors(const GroupContext& context, const ClassicGroup* classic,
                                     const CommitCall& call) {
  const bool has_members = !classic || !classic->members().empty();
  if (!call.mirrored) {
    const bool waits = !has_members && AwaitsMirrorEnd(context, call.from.group);
    return waits ? KafkaError::kCoordinatorLoadInProgress : KafkaError::kNone;
  }
  if (has_members) return KafkaError::kNonEmptyGroup;
  const bool mirroring = std::ranges::all_of(call.offsets, [&](const OffsetToCommit& each) {
    return IsBeingMirrored(*context.image, each.offset.topic);
  });
  return mirroring ? KafkaError::kNone : KafkaError::kPolicyViolation;
}

KafkaError ErrorForArrivingMember(const GroupContext& context) {
  return context.image->mirrored_topics.empty() ? KafkaError::kGroupIdNotFound
                                                : KafkaError::kUnknownMemberId;
}

std::vector<GroupRecord> StartRetentionOfCopies(const GroupContext& context,
                                                const std::string& group, GroupTime now) {
  std::vector<GroupRecord> out;
  if (AwaitsMirrorEnd(context, group)) return out;
  std::size_t bytes = 0;
  for (const auto& [topic, partitions] : context.applied.OffsetsOf(group)) {
    for (const auto& [number, offset] : partitions) {
      if (!offset.mirrored || offset.expire_timestamp_ms >= 0) continue;
      const OffsetKey key{group, topic, number};
      // A new record would overtake a transaction's offset. An older image may lack the mirror.
      if (context.applied.pending().Has(key) || offset.metadata_index > context.image->applied)
        continue;
      StoredOffset next = offset;
      next.expire_timestamp_ms = now.wall_ms + context.options.offsets_retention_ms;
      out.push_back({EncodeKey(key), EncodeValue(next)});
      bytes += out.back().key.size() + out.back().value->size();
      if (bytes >= kRestampedBytesMax) return out;
    }
  }
  return out;
}

}  // namespace kronika::broker
