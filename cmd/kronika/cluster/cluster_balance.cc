// `kronika cluster balance`: shows the controller's plan, sets the mode, and releases pins.
//
// Main thread.
#include <fmt/format.h>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/admin/report_table.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

Table LoadTable(const api::BalancePlan& plan) {
  return TableOf(plan.brokers, {{"BROKER", "broker", CellKind::kNumber},
                                {"REPLICAS", "replicas", CellKind::kNumber},
                                {"LEARNERS", "learners", CellKind::kNumber},
                                {"PREFERRED LEADERS", "preferred_leaders", CellKind::kNumber},
                                {"SIZE", "bytes", CellKind::kBytes},
                                {"DISK %", "disk_percent", CellKind::kNumber}});
}

Table MoveTable(const api::BalancePlan& plan) {
  return TableOf(plan.moves, {{"TOPIC", "topic"},
                              {"PARTITION", "partition", CellKind::kNumber},
                              {"FROM", "from", CellKind::kNumbers},
                              {"TO", "to", CellKind::kNumbers},
                              {"COPIES", "bytes", CellKind::kBytes},
                              {"REASON", "reason"},
                              {"STATE", "state"}});
}

void PrintPlanForPeople(const api::BalancePlan& plan, Format format) {
  std::string head = "nothing to move";
  if (!plan.moves.empty()) {
    head = fmt::format("{} moving, {} planned, {} left to copy", plan.moving, plan.planned,
                       WithUnit(std::to_string(plan.bytes_left)));
  }
  if (plan.seconds_left) head += fmt::format(", about {} s", *plan.seconds_left);
  PrintLine(fmt::format("mode {}: {}", plan.mode, head));
  if (plan.waits) PrintLine("  waiting: " + *plan.waits);
  for (const std::string& obstacle : plan.obstacles) PrintLine("  obstacle: " + obstacle);
  if (plan.pinned > 0) {
    PrintLine(fmt::format(
        "  pinned partitions: {}, the first in topic {}; --release TOPIC lets them move",
        plan.pinned, plan.pinned_topic.value_or("")));
  }
  for (const Table& table : {LoadTable(plan), MoveTable(plan)}) {
    if (table.empty()) continue;
    PrintLine("");
    Print(format, table);
  }
}

void PrintPlanDocument(const api::BalancePlan& plan, Format format) {
  std::vector<Column> columns = {{"", "mode"}, {"", "waits"}};
  for (const char* key : {"moving", "planned", "pinned", "bytes_left", "seconds_left"})
    columns.push_back({"", key, CellKind::kNumber});
  kafka::JsonText json;
  json.BeginObject();
  TableOf(std::vector{plan}, columns).AddFields(json, 0);
  AddList(json, "obstacles", plan.obstacles);
  AddField(json, "brokers", LoadTable(plan));
  AddField(json, "moves", MoveTable(plan));
  json.EndObject();
  PrintDocument(format, json.Take());
}

struct BalanceChanges {
  std::optional<api::ReleaseRequest> release;
  std::optional<api::BalanceModeRequest> mode;
};

Result<BalanceChanges> ReadBalanceChanges(const Arguments& arguments) {
  BalanceChanges out;
  if (arguments.Has("--release")) out.release = {.topic = arguments.Text("--release")};
  if (arguments.Has("--partition")) {
    if (!out.release)
      return Fail(ErrorCode::kInvalidArgument, "this option requires --release TOPIC",
                  "--partition");
    KRONIKA_ASSIGN(const auto number,
                   ReadNumber(arguments, "--partition", {.first = 0, .last = INT32_MAX}));
    out.release->partition = static_cast<std::int32_t>(number);
  }
  if (!arguments.Has("--mode")) return out;
  const std::string& mode = arguments.Text("--mode");
  if (mode != "off" && mode != "repair" && mode != "full")
    return Fail(ErrorCode::kInvalidArgument, "expected off, repair or full", "--mode");
  out.mode = {.mode = mode};
  return out;
}

Status SendBalanceChanges(const AdminAccess& admin, const BalanceChanges& changes) {
  if (const auto& release = changes.release)
    KRONIKA_TRY(CallAdmin(admin, route::kReleasePins, *release,
                          {.where = api::UnlessEmpty(release->topic)}));
  if (changes.mode) KRONIKA_TRY(CallAdmin(admin, route::kSetBalanceMode, *changes.mode));
  return {};
}

int BalanceCluster(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  const auto changes = ReadBalanceChanges(arguments);
  if (!changes) return UsageError(changes.error());
  if (const Status sent = SendBalanceChanges(*admin, *changes); !sent)
    return OperationError(sent.error());
  return OnceOrWatch(arguments, *format, [&]() -> int {
    const auto plan = CallAdmin(*admin, route::kBalance);
    if (!plan) return OperationError(plan.error());
    (ForPeople(*format) ? PrintPlanForPeople : PrintPlanDocument)(*plan, *format);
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
