// The quotas and the configs of groups on their way into a backup, and out of it.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// A cluster that is too old to list them has none. Returns the groups whose configs
// the caller may not read.
Result<std::vector<std::string>> ReadTenants(client::Cluster& cluster, bool with_groups,
                                             Settings& out, Watcher& watcher);

// These two set what the cluster lacks. What it will never take is left out with a warning, and
// so are the filter and the lifetime of a group that it knows. The first returns whether a group
// may lose records: it lacks a config, or gets a lifetime that its backlog may have outlived.
Result<bool> RestoreGroupConfigs(client::Cluster& cluster, const Contents& contents, bool dry_run,
                                 Watcher& watcher);
Status RestoreQuotas(client::Cluster& cluster, const client::Quotas& quotas, Watcher& watcher);

}  // namespace kronika::backup
