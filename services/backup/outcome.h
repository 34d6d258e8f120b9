// What became of one topic, or would become of it in a dry run. A plain value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "services/backup/formats/remote_log.h"

namespace kronika::backup {

struct TopicOutcome {
  std::string topic;
  std::int64_t partitions = 0;
  std::int64_t offsets = 0;                           // from the starts to the ends
  std::optional<std::uint64_t> bytes = std::nullopt;  // none: not known without copying
  std::int64_t groups = 0;                            // that have offsets of it

  void Add(const StoredLog& log) {
    ++partitions;
    offsets += log.end - log.start;
    for (const StoredSegment& segment : log.segments) bytes = bytes.value_or(0) + segment.bytes;
    if (IsAdopted(log)) bytes = bytes.value_or(0) + log.remote->facts->bytes;
  }
};
using Outcomes = std::vector<TopicOutcome>;

inline Outcomes OutcomesOf(const Contents& contents) {
  Outcomes out;
  for (const StoredTopic& topic : contents.topics) {
    TopicOutcome& each = out.emplace_back(topic.name);
    for (const StoredLog& log : topic.partitions) each.Add(log);
    for (const client::GroupKind kind : kGroupKinds) {
      for (const auto& [group, offsets] : contents.GroupsOf(kind)) {
        const auto first = offsets.lower_bound({topic.name, 0});
        each.groups += first != offsets.end() && first->first.topic == topic.name ? 1 : 0;
      }
    }
  }
  return out;
}

}  // namespace kronika::backup
