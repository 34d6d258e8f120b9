// Gives a cluster the configs, quotas, users, ACLs and rights mode of a backup.
//
// Blocking, through a Cluster that the caller owns. Only what the cluster lacks is set: its own
// first administrator keeps the password. So each step may be repeated.
#pragma once

#include "services/backup/choose.h"
#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// A cluster whose rights mode is off takes no ACLs. Unless the backup brings another mode along,
// this is kInvalidArgument, with the ways out. ACLs that the cluster has already, or that only
// `kronika format` has made, are taken out of `settings` instead.
Status PlanAclsWhileRightsAreOff(client::Cluster& cluster, Settings& settings,
                                 RestoreChoices& choices, Watcher& watcher);

// All but the configs of groups (tenants.h). It raises the rights mode only as far as ACLs need.
Status RestoreSettings(client::Cluster& cluster, const Settings& settings, Watcher& watcher);
// Last, because it may take rights from whoever restores. It never lowers the mode.
Status RestoreRightsMode(client::Cluster& cluster, const Settings& settings,
                         const RestoreChoices& choices, Watcher& watcher);

// kInvalidArgument, with the way out, if RestoreRightsMode() would be refused as a lockout. Warns
// if that depends on what a client cannot know about itself.
Status CheckRightsMode(client::Cluster& cluster, const Settings& settings,
                       const RestoreChoices& choices, Watcher& watcher);

// kDenied, with the way out, if RestoreSettings() could not restore users.
Status CheckRightToRestoreUsers(client::Cluster& cluster);

}  // namespace kronika::backup
