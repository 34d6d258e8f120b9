// See tiering_loss.h.
#include "cmd/cli/tiering_loss.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "client/admin/admin.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::cmd {
namespace {

// Both configs count only where they are set on the topic itself.
Result<bool> SwitchesTieringOff(client::Cluster& cluster, const client::ConfigOwner& topic,
                                const std::vector<client::ConfigEdit>& edits) {
  const std::string enable = "remote.storage.enable";
  const std::string deletes = "remote.log.delete.on.disable";
  const auto matters = [&](const auto& edit) {
    return edit.name == enable || edit.name == deletes;
  };
  if (std::ranges::none_of(edits, matters)) return false;
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, topic));
  std::map<std::string, std::string> own;
  for (const auto& config : configs) {
    if (config.source == "DYNAMIC_TOPIC_CONFIG") own[config.name] = config.value;
  }
  for (const auto& edit : edits) {
    if (matters(edit))
      own[edit.name] =
          NormalConfigValue(*metadata::FindTopicConfig(edit.name), edit.value.value_or(""));
  }
  return own[enable] == "false" && own[deletes] == "true";
}

Result<std::int64_t> CountOnlyInBucket(client::Cluster& cluster, const std::string& topic) {
  constexpr std::int64_t kEarliestLocal = -4;  // KIP-405
  KRONIKA_ASSIGN(auto starts, client::ListOffsets(cluster, topic, client::kStartOfLog,
                                                  cluster.RequestDeadline()));
  KRONIKA_ASSIGN(const auto local,
                 client::ListOffsets(cluster, topic, kEarliestLocal, cluster.RequestDeadline()));
  std::int64_t out = 0;
  for (const auto& [partition, start] : local)
    out += std::max<std::int64_t>(start - starts[partition], 0);
  return out;
}

}  // namespace

Result<std::string> DescribeTieringLoss(client::Cluster& cluster, const client::ConfigOwner& topic,
                                        const std::vector<client::ConfigEdit>& edits) {
  KRONIKA_ASSIGN(const bool switches_off, SwitchesTieringOff(cluster, topic, edits));
  if (!switches_off) return "";
  const auto count = CountOnlyInBucket(cluster, topic.name);
  if (count && *count == 0) return "";
  return fmt::format(
      "disabling tiered storage deletes {} records of topic {} that exist only in the bucket{}",
      count ? std::to_string(*count) : "all", topic.name,
      count ? "" : " (they cannot be counted: " + count.error().Describe() + ")");
}

}  // namespace kronika::cmd
