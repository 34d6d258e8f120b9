// The commits in a restore from uploads whose other halves may not have been uploaded.
//
// Blocking. Partitions are uploaded at different times. A transaction is whole if it ended before a
// survey that all uploads reach, so the commit markers behind that survey's ends are doubtful.
#pragma once

#include "services/backup/bucket/uploaded_log.h"

namespace kronika::backup {

struct RecentUploads {
  UploadQuery query;      // that found the log
  ExtentPin last;         // the extent with which the log ends
  std::int64_t from = 0;  // the survey's end
  StoredLog& log;         // remote, with facts
};

// Adds the markers to the facts of each log. It downloads at most 256 MiB, so that an adoption
// stays quick, and warns of the offsets that it has not read.
Status AddRecentCommits(const Bucket& bucket, const std::vector<RecentUploads>& partitions,
                        Watcher& watcher);

}  // namespace kronika::backup
