// See topic_relation.h.
#include "services/mirror/control/topic_relation.h"

#include <algorithm>
#include <utility>

#include "metadata/controller/mirrors/mirror_changes.h"

namespace kronika::mirror::control {

namespace {

std::string TailSuffix(const Uuid& id) {
  return ".tail-" + id.ToString().substr(0, 8);
}

TopicRelation RelationToOwnMirror(const client::TopicInfo& original, const metadata::Topic& here) {
  using enum TopicRelation;
  const bool same = here.mirror->source_topic == original.id;
  if (!IsMirroring(here))
    return same || MirrorsUs(original, here.mirror->epoch_floor) ? kEnded : kRecreatedAfterEnd;
  if (!same) return kRecreated;
  return here.partitions.size() < original.partitions.size() ? kMissing : kMirrored;
}

}  // namespace

bool IsBrokerTopic(std::string_view name) {
  return std::ranges::count(metadata::kBrokerTopics, name) > 0;
}

Result<metadata::MirrorMatcher> CompileTopicSelection(const metadata::MirrorFilter& filter) {
  metadata::MirrorFilter explicit_filter = filter;
  std::erase_if(explicit_filter.include, [](const auto& each) { return !each.contains("__"); });
  KRONIKA_ASSIGN(const auto selects, CompileMirrorFilter(filter));
  KRONIKA_ASSIGN(const auto selects_explicitly, CompileMirrorFilter(explicit_filter));
  const bool has_explicit = !explicit_filter.include.empty();
  return metadata::MirrorMatcher([=](std::string_view name) {
    if (!name.starts_with("__")) return selects(name);
    return has_explicit && !IsBrokerTopic(name) && selects_explicitly(name);
  });
}

TopicRelation RelationOf(const client::TopicInfo& original, const metadata::MirrorLink& link,
                         const metadata::MirrorMatcher& selects, const metadata::Image& image) {
  using enum TopicRelation;
  if (original.internal || IsBrokerTopic(original.name) || original.partitions.empty())
    return kUnrelated;
  const metadata::TopicPtr here = image.FindTopic(original.name);
  const metadata::TopicMirror* mirror = here && here->mirror ? &*here->mirror : nullptr;
  if (mirror != nullptr && mirror->link == link.id) return RelationToOwnMirror(original, *here);
  const bool is_copied = mirror != nullptr && mirror->source_topic == original.id;
  // Without its link, it may be a kept tail that shares only the original's name and id.
  if (!selects(original.name))
    return is_copied && FindMirrorLink(image, mirror->link) != nullptr ? kUnrelated : kNotSelected;
  const bool link_ended = link.state == metadata::LinkState::kEnded;
  if (!link_ended && !std::ranges::binary_search(link.ended_topics, original.name))
    return here ? kNameTaken : kMissing;
  if (is_copied) return kUnrelated;
  // The ended mirror is deleted or renamed, but its id is remembered (safety rule M8).
  if (metadata::HasUsedTopicId(image, original.id)) return kEnded;
  if (link_ended) return here ? kUnrelated : kCreatedAfterEnd;
  // A name keeps its epochs when its topic is recreated. So only those above the ended mirror's own
  // prove a reversal, and even then the topic may be a later one.
  const auto floor = link.ended_floors.find(original.name);
  if (floor != link.ended_floors.end() && MirrorsUs(original, floor->second))
    return kDeletedAfterReversal;
  return here ? kRecreatedAfterEnd : kMissing;
}

// A reversal raises the old source's epochs this far above ours.
bool MirrorsUs(const client::TopicInfo& original, Term epoch_floor) {
  return std::ranges::any_of(original.partitions, [&](const auto& each) {
    return std::cmp_greater_equal(each.leader_epoch,
                                  epoch_floor.value + metadata::kMirrorEpochDistance);
  });
}

bool IsReversedLink(const metadata::Image& image, const Uuid& link) {
  const auto is_reversed = [](const metadata::TopicPtr& topic) {
    return topic->mirror && !topic->mirror->begins_at.empty();
  };
  return std::ranges::any_of(TopicsOfLink(image, link), is_reversed);
}

bool HasReturned(const metadata::Topic& topic) {
  return IsMirroring(topic) &&
         (!topic.mirror->begins_at.empty() || topic.id != topic.mirror->source_topic);
}

std::string KeptTailName(const std::string& name, const Uuid& id) {
  constexpr std::size_t kPrefixMax = 235;  // a topic name has at most 249 characters
  return name.substr(0, kPrefixMax) + TailSuffix(id);
}

bool IsKeptTail(const metadata::Topic& topic) {
  return topic.name.contains(".tail-") && topic.name.ends_with(TailSuffix(topic.id));
}

bool IsSameTopic(const client::TopicInfo& original, const metadata::TopicPtr& here) {
  if (!here) return false;
  if (here->id == original.id) return true;
  return here->mirror && (here->mirror->source_topic == original.id ||
                          MirrorsUs(original, here->mirror->epoch_floor));
}

}  // namespace kronika::mirror::control
