// See storage_owner.h.
#include "cmd/kronika/storage/storage_owner.h"

#include <fmt/format.h>
#include <unistd.h>

#include <sstream>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

struct ShownStorage {
  std::string cluster;
  std::int64_t released_count = 0;
  std::vector<std::string> released;
  std::vector<std::string> origin_ids;
  std::vector<std::string> notes;
  Table brokers{{{"BROKER", "broker", CellKind::kNumber},
                 {"LOCATION", "location"},
                 {"UPLOADS", "may_upload", CellKind::kYesOrNo},
                 {"DELETES", "may_delete", CellKind::kYesOrNo},
                 {"IN-BUCKET", "remote_bytes", CellKind::kBytes},
                 {"PENDING", "pending_bytes", CellKind::kBytes},
                 {"LAG-MS", "upload_lag_ms", CellKind::kNumber},
                 {"ERRORS", "errors", CellKind::kNumber},
                 {"WHY-NOT", "why_not", CellKind::kText, ShownIn::kWide}}};
  Table origins{{{"RESTORED-FROM", "cluster"},
                 {"FOLDERS", "folders", CellKind::kNumber},
                 {"CLAIMED", "claimed", CellKind::kYesOrNo},
                 {"DELETES", "may_delete", CellKind::kYesOrNo},
                 {"WHY-NOT", "why_not", CellKind::kText, ShownIn::kWide}}};
};

// `count` words, then the rest of the line.
std::vector<std::string> StorageRow(std::istream& words, std::size_t count) {
  std::vector<std::string> row(count);
  for (std::string& word : row) {
    words >> word;
    if (word == "-") word.clear();
  }
  std::getline(words >> std::ws, row.emplace_back());
  return row;
}

ShownStorage ParseStorage(const std::string& text) {
  ShownStorage out;
  std::istringstream lines(text);
  for (std::string line, kind; std::getline(lines, line);) {
    std::istringstream words(line);
    words >> kind;
    if (kind == "cluster") words >> out.cluster >> out.released_count;
    if (kind == "released") words >> out.released.emplace_back();
    const bool origin = kind == "origin";
    if (!origin && kind != "broker") continue;
    auto row = StorageRow(words, origin ? 4 : 8);
    if (origin) out.origin_ids.push_back(row.front());
    if (!row.back().empty())
      out.notes.push_back(fmt::format("{} {}: {}", kind, row.front(), row.back()));
    (origin ? out.origins : out.brokers).Add(std::move(row));
  }
  return out;
}

void PrintStorageForPeople(const ShownStorage& shown, Format format) {
  Print(format, shown.brokers);
  if (!shown.origins.empty()) {
    PrintLine("");
    Print(format, shown.origins);
  }
  if (format == Format::kTable && !shown.notes.empty()) {
    PrintLine("");
    for (const std::string& note : shown.notes) PrintLine(Printable(note));
  }
  if (shown.released.empty()) return;
  PrintLine(fmt::format("\nfolders of deleted topics that are still to be emptied: {}",
                        shown.released_count));
  for (const std::string& prefix : shown.released) PrintLine("  " + prefix);
}

void PrintStorageDocument(const ShownStorage& shown, Format format) {
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "cluster", shown.cluster);
  AddField(json, "brokers", shown.brokers);
  AddField(json, "origins", shown.origins);
  AddField(json, "released_count", shown.released_count);
  AddList(json, "released", shown.released);
  json.EndObject();
  PrintDocument(format, json.Take());
}

Result<std::string> AskAboutStorage(const AdminAccess& admin, std::string_view request) {
  KRONIKA_ASSIGN(auto answer, AskAdminPort(admin.address, request, admin.security));
  if (answer.status == 200) return std::move(answer.body);
  const bool earlier = answer.status == 404 || answer.status == 405;
  return Fail(
      answer.status == 409 ? ErrorCode::kInvalidArgument : ErrorCode::kUnavailable,
      earlier ? "this broker runs an earlier release, without tiered storage" : answer.FirstLine(),
      admin.address.Describe());
}

int ShowStorageStatus(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  return OnceOrWatch(arguments, *format, [&]() -> int {
    const auto text = AskAboutStorage(*admin, "GET /v1/storage");
    if (!text) return OperationError(text.error());
    (ForPeople(*format) ? PrintStorageForPeople : PrintStorageDocument)(ParseStorage(*text),
                                                                        *format);
    return kExitOk;
  });
}

std::string WhatAClaimAllows(const ShownStorage& shown, bool own_only, bool without_marks) {
  std::string out = fmt::format(
      "this cluster will delete the objects below {0}/ that it does not need, even if a copy of it "
      "needs them. Every copy stops uploading and deleting. If its disks are an older state, no "
      "restore reaches the newer records afterwards: first get them back with `kronika restore URL "
      "--from-cluster={0} --copy --topic OLD=NEW`.",
      shown.cluster);
  if (without_marks) {
    out +=
        " With --without-marks the asked broker's storage_url becomes the bucket, and no object "
        "moves there: if it is mistyped, the logs are split between two places.";
  }
  if (own_only) return out;
  for (const std::string& origin : shown.origin_ids) {
    out += fmt::format(
        " It will also delete from the topics that it adopted from cluster {}, later uploads "
        "included, as retention or deletion asks. If "
        "that cluster still runs, it stops uploading and loses those records; --own-only leaves it "
        "alone.",
        origin);
  }
  return out;
}

int ClaimStorage(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto text = AskAboutStorage(*admin, "GET /v1/storage");
  if (!text) return OperationError(text.error());
  const ShownStorage shown = ParseStorage(*text);
  PrintStorageForPeople(shown, Format::kTable);
  const bool own_only = arguments.Has("--own-only");
  const bool without_marks = arguments.Has("--without-marks");
  const bool confirmed = arguments.Has("--yes");
  const bool can_ask = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
  if (!WarnAndAsk(WhatAClaimAllows(shown, own_only, without_marks), confirmed) ||
      !(confirmed || can_ask))
    return OperationError({ErrorCode::kInvalidArgument, "nothing was claimed; --yes confirms it"});
  const auto claimed =
      AskAboutStorage(*admin, fmt::format("POST /v1/storage/claim{}{}", own_only ? "/own" : "",
                                          without_marks ? "?without-marks" : ""));
  if (!claimed) return OperationError(claimed.error());
  PrintLine("claimed; deleting begins after kronika.storage.delete.grace.ms");
  return kExitOk;
}

}  // namespace

CommandList StorageOwnerCommands() {
  return {{.noun = "storage",
           .verb = "status",
           .help = "Show whether each broker may upload and delete, and what waits for that",
           .options = WithAdminOptions({kWatchOption, kFormatOption}),
           .run = &ShowStorageStatus},
          {.noun = "storage",
           .verb = "claim",
           .help = "Make this cluster the owner of its objects, after a restore, recovery or copy",
           .options = WithAdminOptions(
               {{.name = "--own-only", .help = "Leave out the clusters that it was restored from"},
                {.name = "--without-marks",
                 .help = "Also if a broker does not find the cluster's marks"},
                {.name = "--yes", .help = "Do not ask"}}),
           .run = &ClaimStorage}};
}

}  // namespace kronika::cmd
