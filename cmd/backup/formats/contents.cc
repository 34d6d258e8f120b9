// See contents.h.
#include "cmd/backup/formats/contents.h"

#include <algorithm>

namespace kronika::backup {
namespace {

// Of the configs of groups, topics and brokers.
constexpr std::string_view kShareConfigPrefixes[] = {"errors.deadletterqueue.", "kronika.delivery.",
                                                     "kronika.share.", "share."};

bool HasShareConfig(const ConfigMap& configs) {
  return std::ranges::any_of(kShareConfigPrefixes, [&](std::string_view prefix) {
    const auto found = configs.lower_bound(prefix);
    return found != configs.end() && found->first.starts_with(prefix);
  });
}

}  // namespace

bool Contents::Has(const client::TopicPartition& where) const {
  const auto topic = std::ranges::lower_bound(topics, where.topic, {}, &StoredTopic::name);
  return topic != topics.end() && topic->name == where.topic &&
         where.partition < std::ssize(topic->partitions);
}

bool Contents::NeedsShareGroups() const {
  const auto of_owner = [](const auto& each) { return HasShareConfig(each.second); };
  return !share_groups.empty() || std::ranges::any_of(settings.group_configs, of_owner) ||
         std::ranges::any_of(topics, &HasShareConfig, &StoredTopic::configs);
}

}  // namespace kronika::backup
