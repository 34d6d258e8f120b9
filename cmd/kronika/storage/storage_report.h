// The admin port's report of tiered storage, as the `kronika storage` commands read it.
//
// Main thread; blocks. The lines are in docs/operate/bucket-owner.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {

struct ShownStorage {
  std::string cluster;
  std::int64_t released_count = 0;
  std::vector<std::string> released;
  std::vector<std::string> origin_ids;
  bool is_given_up = false;  // no broker has a bucket, and none needs one
  bool has_marks = false;    // the cluster has written owner marks to some bucket
  std::int64_t bucket_only_offsets = 0;
  std::vector<std::string> problems;  // they need an operator
  std::vector<std::string> notes;     // they do not
  Table brokers{{{"BROKER", "broker", CellKind::kNumber},
                 {"LOCATION", "location"},
                 {"UPLOADS", "uploads", CellKind::kYesOrNo},
                 {"DELETES", "may_delete", CellKind::kYesOrNo},
                 {"IN-BUCKET", "remote_bytes", CellKind::kBytes},
                 {"PENDING", "pending_bytes", CellKind::kBytes},
                 {"LAG-MS", "upload_lag_ms", CellKind::kNumber},
                 {"ERRORS", "errors", CellKind::kNumber},
                 {"LOST-OBJECTS", "lost_objects", CellKind::kNumber},
                 {"RECORDS-ONLY-THERE", "bucket_only_offsets", CellKind::kNumber, ShownIn::kWide},
                 {"MAY-UPLOAD", "may_upload", CellKind::kYesOrNo, ShownIn::kWide},
                 {"WHY-NOT", "why_not", CellKind::kText, ShownIn::kWide}}};
  Table origins{{{"RESTORED-FROM", "cluster"},
                 {"FOLDERS", "folders", CellKind::kNumber},
                 {"CLAIMED", "claimed", CellKind::kYesOrNo},
                 {"DELETES", "may_delete", CellKind::kYesOrNo},
                 {"WHY-NOT", "why_not", CellKind::kText, ShownIn::kWide}}};
};

// The answer's body. kInvalidArgument: refused; kUnsupported: the broker lacks this route;
// kCorruption: the body does not have `format`.
Result<std::string> AskAboutStorage(const AdminAccess& admin, std::string_view request,
                                    ReportFormat format);
Result<ShownStorage> ReadStorageReport(const AdminAccess& admin);

}  // namespace kronika::cmd
