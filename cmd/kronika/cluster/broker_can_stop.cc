// See broker_can_stop.h; broker/handlers/stop_check.h has the rules.
#include "cmd/kronika/cluster/broker_can_stop.h"

#include <cstdio>

#include "broker/api/json.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

int CanStop(const Arguments& arguments) {
  const auto target = ReadTarget(arguments);
  if (!target) return UsageError(target.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  const auto verdict = CallAdmin(target->admin, route::kCanStop, {target->id},
                                 {.code_of = [](int) { return ErrorCode::kUnavailable; }});
  if (!verdict) return OperationError(verdict.error());
  if (verdict->broker != target->id)
    return OperationError(BadReport("is about another broker", target->admin.address).error());
  if (ForPeople(*format)) {
    std::fputs(verdict->message.c_str(), stdout);
  } else {
    PrintDocument(*format, api::ToJson(*verdict));
  }
  return verdict->can_stop ? kExitOk : kExitUnhealthy;
}

}  // namespace

CommandList CanStopCommands() {
  return {{.noun = "broker",
           .verb = "can-stop",
           .help = "Check whether a broker can stop without making a partition unavailable; exit "
                   "code 10 if not",
           .options = WithAdminOptions(
               {{.name = "BROKER", .help = "The broker's id", .required = true}, kFormatOption}),
           .run = &CanStop}};
}

}  // namespace kronika::cmd
