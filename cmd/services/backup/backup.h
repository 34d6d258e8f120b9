// Takes a backup of a running cluster: a folder for each partition, then the manifest.
//
// Blocking, through a Cluster that the caller owns. Only the owner can read what is written. After
// an error the folder is empty again.
#pragma once

#include <string>

#include "cmd/services/backup/leaders.h"
#include "cmd/services/backup/outcome.h"
#include "cmd/services/backup/survey.h"

namespace kronika::backup {

struct BackupTask {
  std::string folder;  // empty, or made here
  SurveyScope scope = {};
  bool dry_run = false;
};

Result<Outcomes> TakeBackup(client::Cluster& cluster, const BackupTask& task, Watcher& watcher);

// Fills in the topic's logs, or leaves nothing of them behind.
using TopicCopier =
    std::function<Status(Leaders&, StoredTopic&, client::Moment transactions_until)>;
// A topic that is deleted meanwhile leaves the survey, unless `scope` names it.
Status CopyTopics(client::Cluster& cluster, const SurveyScope& scope, Survey& survey,
                  Watcher& watcher, const TopicCopier& copy);

}  // namespace kronika::backup
