// See restore_schemas.h.
#include "services/backup/restore_schemas.h"

#include "metadata/configs/schemas_topic.h"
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

}  // namespace kronika::backup
