// See broker_can_stop.h; broker/node/stop_check.h has the rules.
#include "cmd/kronika/cluster/broker_can_stop.h"

#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

int CanStop(const Arguments& arguments) {
  const auto target = ReadTarget(arguments);
  if (!target) return UsageError(target.error());
  const auto& [address, security] = target->admin;
  const auto answer =
      AskAdminPort(address, "GET /v1/brokers/" + target->broker + "/can-stop", security);
  if (!answer) return OperationError(answer.error());
  if (answer->status == 200 || answer->status == 409) {
    std::fputs(answer->body.c_str(), stdout);
    return answer->status == 200 ? kExitOk : kExitUnhealthy;
  }
  const bool no_route = answer->status == 404 && answer->body.starts_with("try ");
  return OperationError(
      {ErrorCode::kUnavailable,
       no_route ? "that broker's program does not tell it: upgrade it" : answer->FirstLine(),
       address.Describe()});
}

}  // namespace

CommandList CanStopCommands() {
  return {{.noun = "broker",
           .verb = "can-stop",
           .help = "Say whether a broker can stop now without halting a partition; exit code 10 "
                   "if not",
           .options =
               WithAdminOptions({{.name = "BROKER", .help = "The broker's id", .required = true}}),
           .run = &CanStop}};
}

}  // namespace kronika::cmd
