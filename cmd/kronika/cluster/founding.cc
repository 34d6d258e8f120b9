// `kronika cluster founding`: the founding text of a cluster that runs, from any of its brokers.
//
// Main thread. Source: safety rule A12. It is needed to bring a broker back, and files get lost.
#include "cmd/kronika/cluster/founding.h"

#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/command.h"
#include "cmd/daemon/disks/private_files.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

int PrintFounding(const Arguments& arguments) {
  const auto admin = ReadAdmin(arguments);
  if (!admin) return UsageError(admin.error());
  const auto text = AskFoundingText(admin->address, admin->security);
  if (!text) return OperationError(text.error());
  TightenStandardOutput();
  std::fputs(text->c_str(), stdout);
  return kExitOk;
}

}  // namespace

Result<std::string> AskFoundingText(const HostPort& admin, const client::Security& security) {
  KRONIKA_ASSIGN(auto founding, CallAdmin({admin, security}, route::kFounding));
  return std::move(founding.text);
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
