// `kronika client list`: who is connected, with library, user, rates and errors.
//
// Main thread.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "client/admin/clients.h"
#include "cmd/cli/name_filter.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/clients/client_commands.h"

namespace kronika::cmd {
namespace {

Table TableOfClients(const std::vector<client::ConnectedClient>& clients) {
  Table table({{"USER", "user"},
               {"CLIENT-ID", "client_id"},
               {"LIBRARY", "library"},
               {"VERSION", "version"},
               {"ADDRESS", "address"},
               {"LISTENERS", "listeners", CellKind::kText, ShownIn::kWide},
               {"BROKERS", "brokers", CellKind::kNumbers, ShownIn::kWide},
               {"CONNECTIONS", "connections", CellKind::kNumber},
               {"CONNECTED-MS", "connected_ms", CellKind::kNumber, ShownIn::kWide},
               {"IDLE-MS", "idle_ms", CellKind::kNumber, ShownIn::kWide},
               {"REQUESTS", "requests", CellKind::kNumber, ShownIn::kWide},
               {"REQUESTS/S", "requests_per_second", CellKind::kDecimal},
               {"IN/S", "bytes_in_per_second", CellKind::kBytes},
               {"OUT/S", "bytes_out_per_second", CellKind::kBytes},
               {"ERRORS/S", "errors_per_second", CellKind::kDecimal, ShownIn::kWide},
               {"ERRORS", "errors", CellKind::kNumber},
               {"LAST-ERROR", "last_error"}});
  for (const auto& each : clients) {
    table.Add({each.user, each.client_id, each.library, each.version, each.address,
               fmt::to_string(fmt::join(each.listeners, ",")),
               fmt::to_string(fmt::join(each.brokers, ",")), std::to_string(each.connections),
               std::to_string(each.connected_ms), std::to_string(each.idle_ms),
               std::to_string(each.requests), fmt::format("{:.1f}", each.request_rate),
               fmt::format("{:.0f}", each.bytes_in_rate),
               fmt::format("{:.0f}", each.bytes_out_rate), fmt::format("{:.1f}", each.error_rate),
               std::to_string(each.errors), each.last_error});
  }
  return table;
}

int ListConnectedClients(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto named = ReadNameFilter(arguments, "CLIENT-ID");
  if (!named) return UsageError(named.error());
  const auto of_user = ReadNameFilter(arguments, "--user");
  if (!of_user) return UsageError(of_user.error());
  const auto limit =
      arguments.Has("--limit") ? ReadNumber(arguments, "--limit", {.first = 1}) : INT64_MAX;
  if (!limit) return UsageError(limit.error());
  const auto only = arguments.Has("--broker") ? ReadNumber(arguments, "--broker", {}) : -1;
  if (!only) return UsageError(only.error());
  const std::string& order = arguments.Text("--sort");
  if (std::vector<client::ConnectedClient> none; !order.empty() && !SortClients(none, order)) {
    return UsageError({ErrorCode::kInvalidArgument,
                       "expected requests, bytes-in, bytes-out, errors or connections", "--sort"});
  }
  const auto info = cluster.DescribeBrokers();
  if (!info) return OperationError(info.error());
  client::ClientQuery query{.brokers = {}, .each_connection = arguments.Has("--connections")};
  for (const auto& broker : info->brokers) {
    if (*only < 0 || *only == broker.id) query.brokers.push_back(broker.id);
  }
  if (query.brokers.empty()) {
    return OperationError(
        {ErrorCode::kNotFound, "no such broker is online; see `kronika broker list`", "--broker"});
  }
  auto listed = client::ListClients(cluster, query);
  if (!listed) return OperationError(listed.error());
  auto& clients = listed->clients;
  std::erase_if(clients, [&](const auto& each) {
    return !(*named)(each.client_id) || !(*of_user)(each.user);
  });
  if (!order.empty()) SortClients(clients, order);
  if (std::ssize(clients) > *limit) clients.erase(clients.begin() + *limit, clients.end());
  Print(format, TableOfClients(clients));
  int exit_code = kExitOk;
  for (const Error& gap : listed->gaps) exit_code = OperationError(gap);
  return exit_code;
}

}  // namespace

CommandList ClientListCommands() {
  return {{.noun = "client",
           .verb = "list",
           .help = "List the connected clients with their library, user, rates and errors",
           .options = WithClientOptions(
               {{.name = "CLIENT-ID", .help = "Only these client ids", .repeated = true},
                {.name = "--user", .value = "NAME", .help = "Only these users", .repeated = true},
                kRegexOption,
                {.name = "--broker", .value = "ID", .help = "Only connections to this broker"},
                {.name = "--connections", .help = "Show each connection in a row of its own"},
                {.name = "--sort",
                 .value = "requests|bytes-in|bytes-out|errors|connections",
                 .help = "Show the clients with the highest value first"},
                {.name = "--limit", .value = "COUNT", .help = "Show only the first rows"},
                kWatchOption}),
           .run = &Watched<ListConnectedClients>}};
}

}  // namespace kronika::cmd
