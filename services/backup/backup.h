// Takes a backup of a running cluster: a folder for each partition, then the manifest.
//
// Blocking, through a Cluster that the caller owns. Only the owner can read what is written. After
// an error the folder is empty again.
#pragma once

#include <string>

#include "services/backup/outcome.h"
#include "services/backup/survey.h"

namespace kronika::backup {

struct BackupTask {
  std::string folder;  // empty, or made here
  SurveyScope scope = {};
  bool dry_run = false;
};

Result<Outcomes> TakeBackup(client::Cluster& cluster, const BackupTask& task, Watcher& watcher);

// The dry run of a backup, wherever it goes. It reads each partition's first batch, and pauses no
// commit.
Result<Outcomes> PlanBackup(client::Cluster& cluster, SurveyScope scope, Watcher& watcher);

}  // namespace kronika::backup
