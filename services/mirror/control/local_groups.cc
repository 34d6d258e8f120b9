// See local_groups.h.
#include "services/mirror/control/local_groups.h"

#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

// A topic that a reversal has renamed does not count: its readers have moved to the new copy.
bool HasOffsetInTopic(const metadata::Image& image, const client::CommittedOffsets& offsets,
                      const auto& predicate) {
  return std::ranges::any_of(offsets, [&](const auto& each) {
    const metadata::TopicPtr topic = image.FindTopic(each.first.topic);
    return topic && !IsKeptTail(*topic) && predicate(*topic);
  });
}

}  // namespace

GroupNames FindGroupsInUse(const metadata::Image& image, const ListedOffsets& local) {
  const auto is_writable = [](const metadata::Topic& topic) { return !IsMirroring(topic); };
  GroupNames out = local.with_members;
  for (const auto& [group, offsets] : local.groups) {
    if (HasOffsetInTopic(image, offsets, is_writable)) out.insert(group.first);
  }
  return out;
}

GroupNames FindUnrelatedGroups(const metadata::Image& image, const Uuid& link,
                               const ListedOffsets& local) {
  const auto is_mirror = [](const metadata::Topic& topic) { return topic.mirror.has_value(); };
  GroupNames out;
  for (const auto& [group, offsets] : local.groups) {
    if (HasOffsetInTopic(image, offsets, std::not_fn(is_mirror)) &&
        !HasOffsetInTopic(image, offsets, is_mirror))
      out.insert(group.first);
  }
  if (!out.empty() && IsReversedLink(image, link)) out.clear();
  return out;
}

GroupNames FindReadersOfMirrors(const metadata::Image& image, const Uuid& link,
                                GroupOffsets groups) {
  KeepOffsetsOfMirrors(image, link, groups);
  GroupNames out;
  for (const auto& [group, offsets] : groups) out.insert(group.first);
  return out;
}

void EraseGroups(const GroupNames& names, GroupOffsets& groups) {
  std::erase_if(groups, [&](const auto& each) { return names.contains(each.first.first); });
}

}  // namespace kronika::mirror::control
