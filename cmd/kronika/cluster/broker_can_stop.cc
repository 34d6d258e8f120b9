// See broker_can_stop.h; broker/node/stop_check.h has the rules.
#include "cmd/kronika/cluster/broker_can_stop.h"

#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

int CanStop(const Arguments& arguments) {
  const auto target = ReadTarget(arguments);
  if (!target) return UsageError(target.error());
  const auto format = ParseFormat(arguments.Text("--format"));
  if (!format) return UsageError(format.error());
  const char* route = ForPeople(*format) ? "/can-stop" : "/can-stop?format=json";
  const auto& [address, security] = target->admin;
  const auto answer = AskAdminPort(address, "GET /v1/brokers/" + target->broker + route, security);
  if (!answer) return OperationError(answer.error());
  if (answer->status == 200 || answer->status == 409) {
    if (ForPeople(*format)) {
      std::fputs(answer->body.c_str(), stdout);
    } else if (answer->body.starts_with('{')) {
      PrintDocument(*format, answer->FirstLine());
    } else {
      return OperationError({ErrorCode::kUnsupported,
                             "this broker runs an earlier release that responds only in text; omit "
                             "--format or upgrade the broker",
                             address.Describe()});
    }
    return answer->status == 200 ? kExitOk : kExitUnhealthy;
  }
  const bool no_route = answer->status == 404 && answer->body.starts_with("try ");
  return OperationError({ErrorCode::kUnavailable,
                         no_route ? "the broker's release does not support this command: upgrade it"
                                  : answer->FirstLine(),
                         address.Describe()});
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
