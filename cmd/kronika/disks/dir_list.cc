// `kronika broker dirs`: the data directories of the brokers, with their state, size and moves.
//
// Main thread. Exit code 1: a broker that is online did not respond. The others are still listed.
#include <fmt/format.h>

#include "client/admin/admin.h"
#include "client/admin/data_dirs.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/disks/dir_commands.h"
#include "cmd/kronika/disks/emptying_plan.h"

namespace kronika::cmd {
namespace {

std::string NumberIfKnown(std::int64_t number, bool is_known) {
  return is_known ? std::to_string(number) : "";
}

void AddDirRows(std::int32_t broker, const client::DataDirs& dirs, Table& table) {
  for (const client::DataDir& dir : dirs) {
    const DirContents held = ContentsOf(dirs, dir);
    table.Add({std::to_string(broker), dir.path, std::string(dir.state()),
               dir.is_cordoned ? "yes" : "no", NumberIfKnown(held.replicas, dir.is_online),
               NumberIfKnown(held.bytes, dir.is_online),
               NumberIfKnown(dir.usable_bytes, dir.usable_bytes >= 0),
               NumberIfKnown(dir.total_bytes, dir.total_bytes >= 0),
               NumberIfKnown(std::ssize(dir.incoming), dir.is_online),
               NumberIfKnown(held.leaving, dir.is_online),
               NumberIfKnown(held.bytes_to_receive, dir.is_online)});
  }
}

// Adds the broker's explanations of its offline directories to `notes`.
Result<client::DataDirs> DescribeDirsWithCauses(client::Cluster& cluster, std::int32_t broker,
                                                std::vector<std::string>& notes) {
  kafka::DescribeLogDirsRequest request;
  request.topics = std::nullopt;
  request.include_warnings = true;
  KRONIKA_ASSIGN(const auto response, cluster.CallAt(broker, request));
  for (const auto& warning : response.warnings) {
    if (warning.kind == "data_dir_offline") notes.push_back(warning.text);
  }
  return client::DataDirsOf(response);
}

int ListDirs(const Arguments& arguments, client::Cluster& cluster, Format format) {
  std::vector<std::int32_t> brokers;
  std::vector<std::string> notes;
  if (arguments.Has("BROKER")) {
    const auto id = ReadNumber(arguments, "BROKER", {.last = INT32_MAX});
    if (!id) return UsageError(id.error());
    brokers.push_back(static_cast<std::int32_t>(*id));
    if (const Status found = RequireOnlineBroker(cluster, brokers.front()); !found)
      return OperationError(found.error());
  } else {
    const auto info = cluster.DescribeBrokers();
    if (!info) return OperationError(info.error());
    for (const auto& broker : info->brokers) brokers.push_back(broker.id);
    for (const std::int32_t id : client::ListAbsentBrokers(cluster).fenced)
      notes.push_back(fmt::format("broker {} is offline, so its directories are not listed", id));
  }
  Table table({{"BROKER", "broker", CellKind::kNumber},
               {"DIRECTORY", "path"},
               {"STATE", "state"},
               {"CORDONED", "cordoned", CellKind::kYesOrNo},
               {"REPLICAS", "replicas", CellKind::kNumber},
               {"SIZE", "bytes", CellKind::kBytes},
               {"FREE", "usable_bytes", CellKind::kBytes},
               {"DISK", "disk_bytes", CellKind::kBytes},
               {"MOVING IN", "moving_in", CellKind::kNumber},
               {"MOVING OUT", "moving_out", CellKind::kNumber},
               {"TO RECEIVE", "bytes_to_receive", CellKind::kBytes, ShownIn::kWide}});
  int code = kExitOk;
  for (const std::int32_t broker : brokers) {
    const auto dirs = DescribeDirsWithCauses(cluster, broker, notes);
    if (client::IsDenied(dirs)) return OperationError(dirs.error());
    if (dirs) {
      AddDirRows(broker, *dirs, table);
    } else {
      notes.push_back(fmt::format("broker {} is not listed: {}", broker, dirs.error().Describe()));
      code = kExitError;
    }
  }
  Print(format, table);
  for (const std::string& note : notes) PrintMessage(note);
  return code;
}

}  // namespace

Status RequireOnlineBroker(client::Cluster& cluster, std::int32_t broker) {
  KRONIKA_TRY(cluster.DescribeBrokers());
  if (cluster.brokers().contains(broker)) return {};
  return Fail(
      ErrorCode::kNotFound,
      fmt::format("there is no broker {}, or it is down; `kronika cluster status` lists them",
                  broker));
}

CommandList DirListCommands() {
  return {
      {.noun = "broker",
       .verb = "dirs",
       .help = "List the data directories of the brokers with their state, size and moves",
       .options = WithClientOptions(
           {{.name = "BROKER", .help = "The broker's id; defaults to all brokers"}, kWatchOption}),
       .run = &Watched<&ListDirs>}};
}

}  // namespace kronika::cmd
