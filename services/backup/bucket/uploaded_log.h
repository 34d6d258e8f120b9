// UploadedLog: what a bucket has of one partition, found by a listing and the newest trailer.
//
// Any thread; blocks.
// 1. Of a log that is adopted a few trailers are read, and no batch. One that is copied is read and
//    checked whole.
// 2. If the newest extent cannot be used, the log ends with an earlier one, and the user is warned.
//    Damage never makes a log empty: that is an error.
#pragma once

#include "services/backup/bucket/bucket.h"
#include "services/backup/bucket/restore_mark.h"
#include "services/backup/bucket/survey_names.h"
#include "services/backup/formats/remote_log.h"

namespace kronika::backup {

struct UploadQuery {
  std::string name;  // "orders-0", for people
  wal::RemoteFolder folder;
  std::int64_t start = 0;                        // the log starts here, or later
  bool copies = false;                           // also what could be adopted
  std::optional<ExtentPin> last = std::nullopt;  // none: the newest extent
  std::uint64_t generation_max = UINT64_MAX;
  std::uint64_t claim_max = UINT64_MAX;
  LossQuery losses = {};
};

struct UploadedLog {
  StoredLog log = {};  // remote, with facts
  ExtentPin last = kNoExtent;
  std::int64_t youngest_ms = -1;  // of its last extents; -1: it is empty
  std::vector<wal::RemoteFolder> adopted = {};
  SurveyName::History history = {};   // of its last extent
  bool lacks_objects = false;         // in its middle
  bool superseded = false;            // a later history has extents, but none that can be used
  std::int64_t offsets_left_out = 0;  // behind its end, where objects follow a lost or damaged one

  static UploadedLog EmptyAt(std::int64_t offset);
};

// `bucket` outlives the log. `watcher` hears of bytes, and not of offsets.
Result<UploadedLog> FindUploadedLog(const Bucket& bucket, const UploadQuery& query,
                                    Watcher& watcher);

}  // namespace kronika::backup
