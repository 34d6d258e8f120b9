// See restore_schemas.h.
#include "services/backup/restore_schemas.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/admin/features.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/validation_settings.h"
#include "metadata/image/format_version.h"
#include "services/backup/migration/carried_configs.h"

namespace kronika::backup {

// A cluster that restores its own topics still has their schemas.
void WarnIfSchemasAreNotRestored(client::Cluster& cluster, const Contents& all,
                                 const RestoreChoices& choices, Watcher& watcher) {
  const std::string schemas(metadata::kSchemasTopic);
  if (choices.topics.empty() || choices.topics.contains(schemas) || !all.Has({schemas, 0})) return;
  const auto info = cluster.DescribeBrokers();
  if (info && info->cluster_id != all.cluster_id) watcher.Warn(SchemasLeftOutText());
}

Status DropValidationIfUnsupported(client::Cluster& cluster, Contents& contents, Watcher& watcher) {
  const auto validates = [](const auto& config) {
    return metadata::FindConfig(metadata::ValidationConfigs(), config.first) != nullptr;
  };
  const auto has_validation = [&](const StoredTopic& topic) {
    return std::ranges::any_of(topic.configs, validates);
  };
  if (std::ranges::none_of(contents.topics, has_validation)) return {};
  KRONIKA_ASSIGN(const auto versions, client::DescribeVersions(cluster));
  const auto supports = [](const auto& each) {
    return std::cmp_greater_equal(each.runs, metadata::kVersionOfSchemas);
  };
  if (std::ranges::any_of(versions, supports)) return {};
  for (StoredTopic& topic : contents.topics) {
    if (std::erase_if(topic.configs, validates) == 0) continue;
    watcher.Warn(
        fmt::format("topic {}: its schema validation configs are skipped, because they need "
                    "metadata version {}",
                    topic.name, metadata::kVersionOfSchemas));
  }
  return {};
}

}  // namespace kronika::backup
