// `kronika backup` and `kronika restore` with s3://BUCKET/PREFIX in place of a folder.
//
// Main thread. The plan and what is left to do go to the standard error stream.
#pragma once

#include "cmd/cli/command.h"
#include "cmd/kronika/tools/copy_report.h"
#include "services/backup/backup.h"
#include "services/backup/choose.h"

namespace kronika::cmd {

// --config is a topic's in a restore.
inline constexpr std::string_view kNodeFileFlag = "--node-file";

bool NamesBucket(const Arguments& arguments);
Result<backup::Outcomes> BackUpToBucket(const Arguments& arguments, const backup::BackupTask& task,
                                        client::Cluster& cluster, CopyReport& report);
Result<backup::Outcomes> RestoreFromBucket(const Arguments& arguments,
                                           backup::RestoreChoices choices, client::Cluster& cluster,
                                           CopyReport& report);
// `kronika restore --list-surveys`, which needs no cluster. Returns the exit code.
int ShowSurveys(const Arguments& arguments);

}  // namespace kronika::cmd
