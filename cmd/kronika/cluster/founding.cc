// `kronika cluster founding`: the founding text of a cluster that runs, from any of its brokers.
//
// Main thread. Source: safety rule A12. It is needed to bring a broker back, and files get lost.
#include "cmd/kronika/cluster/founding.h"

#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/command.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

constexpr LineFormat kFoundingReport[] = {
    {"cluster", R"(\S+)", true}, {"voter", R"(\d+ \S+ \S+.*)", true}, kAnyOtherLine};

int PrintFounding(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto text = AskFoundingText(admin->address, admin->security);
  if (!text) return OperationError(text.error());
  std::fputs(text->c_str(), stdout);
  return kExitOk;
}

}  // namespace

Result<std::string> AskFoundingText(const HostPort& admin, const client::Security& security) {
  KRONIKA_ASSIGN(auto answer, AskAdminPort(admin, "GET /v1/founding", security));
  if (answer.status == 404) {
    return Fail(ErrorCode::kUnsupported,
                "the broker's release does not serve the founding text (the cluster's id and "
                "brokers): use an upgraded broker",
                admin.Describe());
  }
  if (answer.status != 200)
    return Fail(ErrorCode::kUnavailable, answer.FirstLine(), admin.Describe());
  KRONIKA_TRY(CheckReportFormat(answer.body, kFoundingReport, admin));
  return std::move(answer.body);
}

CommandList FoundingCommands() {
  return {{.noun = "cluster",
           .verb = "founding",
           .help = "Print the founding text (bootstrap configuration) that `kronika format` needs "
                   "for new and replacement brokers",
           .options = WithAdminOptions({}),
           .run = &PrintFounding}};
}

}  // namespace kronika::cmd
