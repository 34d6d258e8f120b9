// `kronika cluster balance`: shows the controller's plan, sets the mode, and releases pins.
//
// Main thread. The lines of the admin port are in docs/operate/balance.md.
#include <fmt/format.h>

#include <map>
#include <sstream>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

constexpr LineFormat kPlanReport[] = {{"mode", R"(\S+)", true},
                                      {"moving", R"(\d+)", true},
                                      {"planned", R"(\d+)", true},
                                      {"pinned", R"(\d+)", true},
                                      {"bytes_left", R"(\d+)", true},
                                      {"seconds_left", R"(\d+)"},
                                      {"broker", R"(\d+ \d+ \d+ \d+ \d+ (\d+|-))"},
                                      {"move", R"(\S+ \d+ [\d,]* [\d,]* \d+ \S+ \S+)"},
                                      kAnyOtherLine};

struct ShownPlan {
  std::map<std::string, std::string> summary;
  std::vector<std::string> obstacles;
  Table brokers{{{"BROKER", "broker", CellKind::kNumber},
                 {"REPLICAS", "replicas", CellKind::kNumber},
                 {"LEARNERS", "learners", CellKind::kNumber},
                 {"PREFERRED LEADERS", "preferred_leaders", CellKind::kNumber},
                 {"SIZE", "bytes", CellKind::kBytes},
                 {"DISK %", "disk_percent", CellKind::kNumber}}};
  Table moves{{{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"FROM", "from", CellKind::kNumbers},
               {"TO", "to", CellKind::kNumbers},
               {"COPIES", "bytes", CellKind::kBytes},
               {"REASON", "reason"},
               {"STATE", "state"}}};
};

std::vector<std::string> NextWords(std::istream& words, std::size_t count) {
  std::vector<std::string> out(count);
  for (std::string& word : out) words >> word;
  if (out.back() == "-") out.back().clear();
  return out;
}

ShownPlan ParsePlan(const std::string& text) {
  ShownPlan plan;
  std::istringstream lines(text);
  for (std::string line, kind; std::getline(lines, line);) {
    std::istringstream words(line);
    words >> kind >> std::ws;
    if (kind == "broker") {
      plan.brokers.Add(NextWords(words, 6));
    } else if (kind == "move") {
      plan.moves.Add(NextWords(words, 7));
    } else {
      std::getline(words, kind == "obstacle" ? plan.obstacles.emplace_back() : plan.summary[kind]);
    }
  }
  return plan;
}

void PrintPlanForPeople(ShownPlan plan, Format format) {
  auto& summary = plan.summary;
  std::string head = "nothing to move";
  if (!plan.moves.empty()) {
    head = fmt::format("{} moving, {} planned, {} left to copy", summary["moving"],
                       summary["planned"], WithUnit(summary["bytes_left"]));
  }
  if (summary.contains("seconds_left"))
    head += fmt::format(", about {} s", summary["seconds_left"]);
  PrintLine(fmt::format("mode {}: {}", summary["mode"], head));
  if (summary.contains("waits")) PrintLine("  waiting: " + summary["waits"]);
  for (const std::string& obstacle : plan.obstacles) PrintLine("  obstacle: " + obstacle);
  if (summary["pinned"] != "0") {
    PrintLine(fmt::format(
        "  pinned partitions: {}, the first in topic {}; --release TOPIC lets them move",
        summary["pinned"], summary["pinned_topic"]));
  }
  for (const Table* table : {&plan.brokers, &plan.moves}) {
    if (table->empty()) continue;
    PrintLine("");
    Print(format, *table);
  }
}

void PrintPlanDocument(ShownPlan plan, Format format) {
  std::vector<Column> columns = {{"", "mode"}, {"", "waits"}};
  for (const char* key : {"moving", "planned", "pinned", "bytes_left", "seconds_left"})
    columns.push_back({"", key, CellKind::kNumber});
  std::vector<std::string> row;
  row.reserve(columns.size());
  for (const Column& column : columns) row.push_back(plan.summary[std::string(column.key)]);
  Table summary(std::move(columns));
  summary.Add(std::move(row));
  kafka::JsonText json;
  json.BeginObject();
  summary.AddFields(json, 0);
  AddList(json, "obstacles", plan.obstacles);
  AddField(json, "brokers", plan.brokers);
  AddField(json, "moves", plan.moves);
  json.EndObject();
  PrintDocument(format, json.Take());
}

Result<std::string> AskBalancer(const AdminAccess& admin, std::string_view request,
                                ReportFormat format, std::string_view body = {}) {
  KRONIKA_ASSIGN(auto answer, AskAdminPort(admin.address, request, admin.security, {.body = body}));
  if (answer.status == 200) {
    KRONIKA_TRY(CheckReportFormat(answer.body, format, admin.address));
    return std::move(answer.body);
  }
  const bool earlier = answer.status == 404 || answer.status == 405;
  return Fail(
      answer.status == 409 ? ErrorCode::kInvalidArgument : ErrorCode::kUnavailable,
      earlier ? "this broker runs an earlier release, which does not support automatic balancing"
              : answer.FirstLine(),
      body.empty() ? admin.address.Describe() : std::string(body));
}

// The requests for the changes that the arguments ask for, each with its body.
Result<std::vector<std::pair<std::string, std::string>>> BalanceChanges(
    const Arguments& arguments) {
  std::vector<std::pair<std::string, std::string>> out;
  if (arguments.Has("--release"))
    out.emplace_back("POST /v1/balance/release", arguments.Text("--release"));
  if (arguments.Has("--partition")) {
    if (out.empty())
      return Fail(ErrorCode::kInvalidArgument, "this option requires --release TOPIC",
                  "--partition");
    KRONIKA_ASSIGN(const auto number,
                   ReadNumber(arguments, "--partition", {.first = 0, .last = INT32_MAX}));
    out.back().first += fmt::format("?partition={}", number);
  }
  if (!arguments.Has("--mode")) return out;
  const std::string mode = arguments.Text("--mode");
  if (mode != "off" && mode != "repair" && mode != "full")
    return Fail(ErrorCode::kInvalidArgument, "expected off, repair or full", "--mode");
  out.emplace_back("POST /v1/balance/mode/" + mode, "");
  return out;
}

int BalanceCluster(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  const auto changes = BalanceChanges(arguments);
  if (!changes) return UsageError(changes.error());
  for (const auto& [request, body] : *changes) {
    if (const auto done = AskBalancer(*admin, request, kOkReport, body); !done)
      return OperationError(done.error());
  }
  return OnceOrWatch(arguments, *format, [&]() -> int {
    const auto text = AskBalancer(*admin, "GET /v1/balance", kPlanReport);
    if (!text) return OperationError(text.error());
    (ForPeople(*format) ? PrintPlanForPeople : PrintPlanDocument)(ParsePlan(*text), *format);
    return kExitOk;
  });
}

}  // namespace

CommandList BalanceCommands() {
  return {
      {.noun = "cluster",
       .verb = "balance",
       .help = "Show automatic replica reassignments and their reasons, or set the balancer's mode",
       .options = WithAdminOptions({{.name = "--mode",
                                     .value = "MODE",
                                     .help = "Set the balancer's mode: off, repair or full"},
                                    {.name = "--release",
                                     .value = "TOPIC",
                                     .help = "Unpin the topic's manually assigned partitions so "
                                             "that the balancer may move them"},
                                    {.name = "--partition",
                                     .short_name = "-p",
                                     .value = "N",
                                     .help = "With --release: only this partition"},
                                    kWatchOption,
                                    kFormatOption}),
       .run = &BalanceCluster}};
}

}  // namespace kronika::cmd
