// Asks a cluster whether the user may do each step of a restore, before the first one is done.
//
// Blocking, through a Cluster that the caller owns. Brokers check rights before anything else, so
// each step's request is sent in a form that can change nothing, and only a denial counts.
#pragma once

#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// kDenied names the topic or group.
Status CheckRightsToRestore(client::Cluster& cluster, const Contents& contents, Watcher& watcher);

}  // namespace kronika::backup
