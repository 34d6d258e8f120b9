// See broker_can_stop.h; broker/node/stop_check.h has the rules.
#include "cmd/kronika/cluster/broker_can_stop.h"

#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/broker_target.h"
#include "cmd/schema/json_document.h"

namespace kronika::cmd {
namespace {

// The status decides the exit code, so the body must come from a broker and say the same.
Status CheckStopVerdict(const AdminAnswer& answer, const Target& target) {
  const bool can_stop = answer.status == 200;
  bool agrees = false;
  if (answer.body.starts_with('{')) {
    const auto json = schema::ParseJson(answer.body);
    agrees = json && (*json)["can_stop"] == schema::Json::Bool(can_stop);
  } else {
    agrees = answer.body.starts_with("broker " + target.broker +
                                     (can_stop ? " can stop\n" : " cannot stop "));
  }
  if (agrees && answer.body.ends_with('\n')) return {};
  return BadReport("does not say whether the broker can stop", target.admin.address);
}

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
    if (const Status valid = CheckStopVerdict(*answer, *target); !valid)
      return OperationError(valid.error());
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
  return OperationError({ErrorCode::kUnavailable,
                         answer->IsUnknownRoute()
                             ? "the broker's release does not support this command: upgrade it"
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
