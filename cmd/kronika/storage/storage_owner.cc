// See storage_owner.h.
#include "cmd/kronika/storage/storage_owner.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/cluster/broker_target.h"
#include "cmd/kronika/storage/storage_report.h"

namespace kronika::cmd {
namespace {

void PrintStorageForPeople(const ShownStorage& shown, Format format) {
  Print(format, shown.BrokerTable());
  if (!shown.origins.empty()) {
    PrintLine("");
    Print(format, shown.OriginTable());
  }
  if (format == Format::kTable && !shown.notes.empty()) {
    PrintLine("");
    for (const std::string& note : shown.notes) PrintLine(Printable(note));
  }
  if (!shown.problems.empty()) PrintLine("");
  for (const std::string& problem : shown.problems) PrintLine("problem: " + Printable(problem));
  if (shown.released.empty() || shown.is_given_up) return;
  PrintLine(fmt::format("\ndeleted topics whose objects are still to be removed: {}",
                        shown.released_count));
  for (const std::string& prefix : shown.released) PrintLine("  " + prefix);
}

void PrintStorageDocument(const ShownStorage& shown, Format format) {
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "cluster", shown.cluster);
  AddField(json, "brokers", shown.BrokerTable());
  AddField(json, "origins", shown.OriginTable());
  AddField(json, "released_count", shown.released_count);
  AddList(json, "released", shown.released);
  AddList(json, "problems", shown.problems);
  json.EndObject();
  PrintDocument(format, json.Take());
}

int ShowStorageStatus(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  return OnceOrWatch(arguments, *format, [&]() -> int {
    const auto shown = ReadStorageReport(*admin);
    if (!shown) return OperationError(shown.error());
    (ForPeople(*format) ? PrintStorageForPeople : PrintStorageDocument)(*shown, *format);
    return arguments.Has("--strict") && !shown->problems.empty() ? kExitUnhealthy : kExitOk;
  });
}

std::string WhatAClaimAllows(const ShownStorage& shown, bool own_only, bool without_marks) {
  std::string out = fmt::format(
      "this cluster will delete the objects below {0}/ that it does not need, even if a clone of "
      "the cluster needs them. Every clone stops uploading, and stops deleting from the bucket and "
      "its own disks. If this cluster runs from a stale copy of its disks, later restores omit the "
      "newer records, and retention deletes them: first recover them with `kronika restore URL "
      "--from-cluster={0} --copy --topic OLD=NEW`.",
      shown.cluster);
  if (without_marks) {
    out += fmt::format(
        " With --without-marks, the cluster switches to the storage_url of the contacted broker, "
        "and no objects are moved there. Records that are no longer on local disks ({}) cannot be "
        "read unless their objects are at that location.",
        shown.bucket_only_offsets);
  }
  if (own_only) return out;
  for (const api::StorageOrigin& origin : shown.origins) {
    out += fmt::format(
        " It will also delete from the topics that it adopted from cluster {}, later uploads "
        "included, as retention or deletion requires. If that cluster still runs, it stops "
        "uploading and loses those records; --own-only leaves it alone.",
        origin.cluster);
  }
  return out;
}

// True: the claim would orphan topics.
bool WarnOfHiddenRecords(const api::ClaimLosses& preview, const std::string& cluster) {
  struct Hidden {
    std::vector<std::string> topics;
    std::int64_t offsets = 0;
  };
  std::map<std::string, Hidden> by_kind;
  for (const api::ClaimLoss& each : preview.losses) {
    by_kind[each.kind].topics.push_back(each.topic);
    by_kind[each.kind].offsets += each.offsets;
  }
  for (const auto& [kind, hidden] : by_kind) {
    PrintMessage(fmt::format(
        "warning: the claim hides about {} {}: {}. `kronika restore URL --from-cluster={} "
        "--survey={} --copy` restores them; in this cluster, add --topic=NAME=NEW_NAME for each",
        Plural(hidden.offsets, "record"),
        kind == "orphaned" ? "of topics that the bucket has and this cluster does not know"
                           : "that are newer than this cluster's uploads",
        FirstNames(hidden.topics), cluster, preview.losses.back().survey));
  }
  return by_kind.contains("orphaned");
}

// Gives whether the user was shown any.
Result<bool> CheckClaimLosses(const AdminAccess& admin, const std::string& cluster,
                              bool accepts_loss) {
  const auto preview = CallAdmin(admin, route::kClaimLosses);
  if (preview) {
    // A loss of an unknown kind might be graver than those below.
    for (const api::ClaimLoss& each : preview->losses) {
      if (each.kind != "orphaned" && each.kind != "newer")
        return BadReport("has the unknown loss '" + each.kind + "'", admin.address);
    }
    if (!WarnOfHiddenRecords(*preview, cluster) || accepts_loss) return !preview->losses.empty();
    return Fail(ErrorCode::kInvalidArgument,
                "nothing was claimed: restore those topics into a new cluster, or discard them "
                "with --accept-loss");
  }
  const Error& error = preview.error();
  if (error.code == ErrorCode::kInvalidArgument || error.code == ErrorCode::kDenied ||
      IsBadReport(preview))
    return std::unexpected(error);
  PrintMessage("warning: the records that the claim would hide cannot be counted: " +
               error.Describe());
  if (accepts_loss) return false;
  return Fail(error.code, "nothing was claimed: try again, or specify --accept-loss");
}

// A confirmation is enough for those. Time has passed since the user saw them.
bool HidesOnlyNewerRecords(const AdminAccess& admin) {
  const auto preview = CallAdmin(admin, route::kClaimLosses);
  return preview && std::ranges::all_of(preview->losses, [](const api::ClaimLoss& each) {
           return each.kind == "newer";
         });
}

int ClaimStorage(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto shown = ReadStorageReport(*admin);
  if (!shown) return OperationError(shown.error());
  PrintStorageForPeople(*shown, Format::kTable);
  const bool accepts_loss = arguments.Has("--accept-loss");
  const auto showed_losses = CheckClaimLosses(*admin, shown->cluster, accepts_loss);
  if (!showed_losses) return OperationError(showed_losses.error());
  const bool dry_run = arguments.Has("--dry-run");
  const bool own_only = arguments.Has("--own-only");
  const bool without_marks = arguments.Has("--without-marks");
  const bool confirmed = arguments.Has("--yes") || dry_run;
  const bool can_ask = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
  if (!WarnAndAsk(WhatAClaimAllows(*shown, own_only, without_marks), confirmed) ||
      !(confirmed || can_ask))
    return OperationError(
        {ErrorCode::kInvalidArgument, "nothing was claimed; use --yes to confirm"});
  if (dry_run) {
    PrintLine("dry run; nothing was claimed");
    return kExitOk;
  }
  const auto& claim = own_only ? route::kClaimOwn : route::kClaim;
  auto claimed = CallAdmin(*admin, claim, {without_marks});
  // The parameter is sent only on demand, because release 0.5.0 would reject it.
  if (!claimed && claimed.error().text.contains(api::ClaimRequest::kLossAdvice)) {
    if (!accepts_loss && !(*showed_losses && HidesOnlyNewerRecords(*admin))) {
      return OperationError({claimed.error().code,
                             "nothing was claimed: the losses have changed, or cannot be counted; "
                             "run the command again"});
    }
    claimed = CallAdmin(*admin, claim, {.without_marks = without_marks, .accept_loss = true});
  }
  if (!claimed) return OperationError(claimed.error());
  PrintLine("claimed; deletion of unneeded objects begins after kronika.storage.delete.grace.ms");
  return kExitOk;
}

}  // namespace

CommandList StorageOwnerCommands() {
  return {
      {.noun = "storage",
       .verb = "status",
       .help = "Show whether each broker can upload and delete objects, and what blocks it",
       .options = WithAdminOptions(
           {{.name = "--strict", .help = "Exit with code 10 if there is a problem"},
            kWatchOption,
            kFormatOption}),
       .run = &ShowStorageStatus},
      {.noun = "storage",
       .verb = "claim",
       .help = "Make this cluster the owner of its objects, after a restore, recovery or copy",
       .options = WithAdminOptions(
           {{.name = "--own-only",
             .help = "Do not claim the objects of clusters that this one was restored from"},
            {.name = "--without-marks",
             .help = "Claim even if a broker cannot find the cluster's ownership markers"},
            {.name = "--accept-loss",
             .help = "Claim even if the bucket has topics that the cluster does not know"},
            {.name = "--dry-run",
             .help = "Only show which records the claim would hide and what it would allow to be "
                     "deleted"},
            {.name = "--yes", .help = "Do not prompt for confirmation"}}),
       .run = &ClaimStorage}};
}

}  // namespace kronika::cmd
