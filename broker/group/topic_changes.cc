#include "broker/group/topic_changes.h"

#include "metadata/delta.h"

namespace kronika::broker {

TopicChangesPtr TopicChangesOf(const metadata::Delta& delta) {
  auto out = std::make_shared<TopicChanges>();
  for (const auto& [before, after] : delta.topics) {
    if (before && !after) out->deleted.insert(before->id);
    const bool was_seen = before && !before->hidden;
    const bool is_seen = after && !after->hidden;
    const bool stays = was_seen && is_seen && before->name == after->name;
    if (stays && before->partitions.size() == after->partitions.size()) continue;
    if (was_seen) out->names.insert(before->name);
    if (is_seen) out->names.insert(after->name);
    if (is_seen && !stays) out->some_came = true;
  }
  return out;
}

}  // namespace kronika::broker
