// What a restore checks about schemas before it changes anything. Blocking.
#pragma once

#include "client/net/cluster.h"
#include "services/backup/choose.h"

namespace kronika::backup {

// If `choices` leave out the _schemas of `all`, which come from another cluster.
void WarnIfSchemasAreNotRestored(client::Cluster& cluster, const Contents& all,
                                 const RestoreChoices& choices, Watcher& watcher);

}  // namespace kronika::backup
