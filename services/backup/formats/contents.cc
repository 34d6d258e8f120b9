// See contents.h.
#include "services/backup/formats/contents.h"

#include <algorithm>
#include <set>
#include <utility>

#include "metadata/configs/topic_configs.h"

namespace kronika::backup {

void StoredTopic::Reconfigure(const ConfigMap& changes) {
  for (const auto& [config, value] : changes) configs[config] = value;
  const auto policy = inherited.find("cleanup.policy");
  if (policy == inherited.end() || !policy->second.contains("compact") ||
      configs.contains(policy->first))
    return;
  if (InForce(metadata::kDeliveryHeadersConfig) != "true" &&
      InForce(metadata::kTakesDeadLettersConfig) != "true")
    return;
  if (std::exchange(policy->second, "delete").contains("delete")) return;
  for (const char* limit : {"retention.ms", "retention.bytes"}) {
    if (!changes.contains(limit)) configs[limit] = "-1";
  }
}

bool Contents::Has(const client::TopicPartition& where) const {
  const auto topic = std::ranges::lower_bound(topics, where.topic, {}, &StoredTopic::name);
  return topic != topics.end() && topic->name == where.topic &&
         where.partition < std::ssize(topic->partitions);
}

void Contents::AddUnreadPartitions() {
  for (auto& [group, offsets] : share_groups) {
    std::set<std::string> read;
    for (const auto& [where, start] : offsets) read.insert(where.topic);
    for (const std::string& topic : read) {
      for (std::int32_t number = 0; Has({topic, number}); ++number)
        offsets.insert({{topic, number}, {.offset = 0}});
    }
  }
}

}  // namespace kronika::backup
