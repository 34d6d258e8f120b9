// An ordinary backup in a bucket: each file of its folder is an object, and the manifest is last.
//
// Blocking. No disk is needed: a segment waits in memory until it has 32 MiB. After an error the
// prefix is empty again, if the store still answers.
#pragma once

#include "services/backup/backup.h"
#include "services/backup/bucket/bucket.h"

namespace kronika::backup {

// The task's folder is not looked at. A dry run writes one object, and deletes it again.
Result<Outcomes> TakeBackup(client::Cluster& cluster, Bucket& bucket, const BackupTask& task,
                            Watcher& watcher);

// None: there is no manifest. `bucket` outlives the contents.
Result<std::optional<Contents>> FindBackup(const Bucket& bucket);

}  // namespace kronika::backup
