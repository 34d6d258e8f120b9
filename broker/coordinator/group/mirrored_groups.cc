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

}  // namespace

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
