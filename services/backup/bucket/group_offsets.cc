// See group_offsets.h.
#include "services/backup/bucket/group_offsets.h"

#include <algorithm>

namespace kronika::backup {
namespace {

client::CommittedOffset OffsetIn(const GroupOffsets& groups, const std::string& group,
                                 const client::TopicPartition& where) {
  const auto found = groups.find(group);
  if (found == groups.end() || !found->second.contains(where)) return {};
  return found->second.at(where);
}

}  // namespace

std::vector<std::string> PartitionsBehind(const StoredSurvey& survey, const StoredSurvey& newest,
                                          const RestoredRanges& ranges) {
  std::vector<std::string> out;
  for (const auto& [name, restored] : ranges) {
    const SurveyedTopic& now = newest.topics.at(name);
    const StoredTopic* then = survey.Find(name, now.id);
    if (then == nullptr || !now.uploads) continue;
    for (std::size_t at = 0; at < then->partitions.size(); ++at) {
      const client::TopicPartition where{name, static_cast<std::int32_t>(at)};
      const std::int64_t whole_to = at < restored.size() ? restored[at].whole_to : 0;
      if (whole_to < then->partitions[at].end ||
          survey.topics.at(name).stale.contains(where.partition))
        out.push_back(where.Describe());
    }
  }
  return out;
}

GroupOffsets ChooseOffsets(client::GroupKind kind, const StoredSurvey& reached,
                           const StoredSurvey& newest, const RestoredRanges& ranges) {
  GroupOffsets out;
  for (const auto& [group, offsets] : newest.contents.GroupsOf(kind)) {
    for (const auto& [where, latest] : offsets) {
      const auto restored = ranges.find(where.topic);
      const auto at = static_cast<std::size_t>(where.partition);
      if (restored == ranges.end() || at >= restored->second.size()) continue;
      client::CommittedOffset& chosen = out[group][where];
      if (reached.Find(where.topic, newest.topics.at(where.topic).id) != nullptr)
        chosen = OffsetIn(reached.contents.GroupsOf(kind), group, where);
      if (latest.offset < chosen.offset) chosen = latest;
      const RestoredRange& range = restored->second[at];
      chosen.offset = std::clamp(chosen.offset, range.start, range.end);
    }
  }
  return out;
}

}  // namespace kronika::backup
