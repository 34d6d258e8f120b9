// Brings stored topics into a running cluster, with their offsets, configs and groups' offsets.
//
// Blocking, through a Cluster that the caller owns. In this order:
// 1. All files are read and checked, and the cluster is asked whether it would take the topics
//    and the groups' offsets from this user.
//    Records that would be lost are counted, and a loss that nobody requested ends the restore.
// 2. The topics are created with a mark that names their batches, and keeps producers, retention
//    and compaction away. A topic that has this mark already is from an interrupted run.
// 3. The batches follow, then the groups' configs, their offsets, and the other settings. A cluster
//    with other topics gets no settings but the configs of share groups that have not begun there.
// 4. The marks are taken away.
#pragma once

#include "services/backup/choose.h"
#include "services/backup/outcome.h"

namespace kronika::backup {

// What the restored topic has as its own, where its new cluster would give it `in_force`.
ConfigMap OwnConfigs(const StoredTopic& topic, const ConfigMap& in_force);

Result<Outcomes> Restore(client::Cluster& cluster, Contents contents, RestoreChoices choices,
                         Watcher& watcher);

}  // namespace kronika::backup
