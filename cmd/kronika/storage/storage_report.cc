// See storage_report.h.
#include "cmd/kronika/storage/storage_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "cmd/kronika/admin/report_table.h"

namespace kronika::cmd {
namespace {

void JudgeBrokerStorage(ShownStorage& out) {
  std::set<std::string> locations;
  for (api::BrokerStorage& each : out.brokers) {
    // It is silent.
    if (!each.uploads.has_value()) {
      each.uploads = each.may_upload;
      if (!each.may_upload.value_or(false)) each.problem = each.why_not;
    }
    out.has_marks = out.has_marks || each.may_upload.value_or(false);
    out.bucket_only_offsets += each.bucket_only_offsets.value_or(0);
    if (each.may_upload.has_value()) locations.insert(each.location.value_or("none"));
    if (each.problem) {
      out.problems.push_back(fmt::format("broker {}: {}", each.broker.value, *each.problem));
    } else if (each.why_not) {
      out.notes.push_back(fmt::format("broker {}: {}", each.broker.value, *each.why_not));
    }
  }
  out.is_given_up = out.problems.empty() && locations == std::set<std::string>{"none"};
  if (locations.size() <= 1) return;
  out.problems.push_back(fmt::format(
      "the brokers have different storage_url ({}): correct their node configuration files, or "
      "finish the move as docs/reference/buckets.md describes",
      fmt::join(locations, ", ")));
}

}  // namespace

Table ShownStorage::BrokerTable() const {
  return TableOf(brokers,
                 {{"BROKER", "broker", CellKind::kNumber},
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
                  {"WHY-NOT", "why_not", CellKind::kText, ShownIn::kWide}});
}

Table ShownStorage::OriginTable() const {
  return TableOf(origins, {{"RESTORED-FROM", "cluster"},
                           {"FOLDERS", "folders", CellKind::kNumber},
                           {"CLAIMED", "claimed", CellKind::kYesOrNo},
                           {"DELETES", "may_delete", CellKind::kYesOrNo},
                           {"WHY-NOT", "why_not", CellKind::kText, ShownIn::kWide}});
}

Result<ShownStorage> ReadStorageReport(const AdminAccess& admin) {
  KRONIKA_ASSIGN(auto report, CallAdmin(admin, route::kStorage));
  if (report.brokers.empty()) return BadReport("names no broker", admin.address);
  ShownStorage out{std::move(report)};
  out.has_marks = out.marked;
  for (const api::StorageOrigin& each : out.origins) {
    if (each.why_not)
      out.notes.push_back(fmt::format("origin {}: {}", each.cluster, *each.why_not));
  }
  JudgeBrokerStorage(out);
  return out;
}

}  // namespace kronika::cmd
