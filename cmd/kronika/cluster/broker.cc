// `kronika broker replace`: the operator's word that a broker lost its disk, told to any live
// broker's admin port.
//
// Main thread. Repeating it is success. Source: safety rules A4 and A12.
#include <fmt/format.h>

#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/kronika/cluster/broker_members.h"
#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {
namespace {

int Replace(const Arguments& arguments) {
  const auto target = ReadTarget(arguments);
  if (!target) return UsageError(target.error());
  const auto directory = ReadDirectory(arguments);
  if (!directory) return UsageError(directory.error());
  const auto losses = ReadNumber(arguments, "--accept-loss", {.last = UINT32_MAX});
  if (!losses) return UsageError(losses.error());
  if (arguments.Has("--dry-run"))
    return PreviewChange(*target, "get empty replicas in directory " + directory->ToString());
  const auto done =
      CallAdmin(target->admin, route::kReplaceBroker,
                {target->id, *directory, static_cast<std::uint32_t>(*losses)}, kPlainRefusal);
  if (!done) return ChangeError(done.error());
  if (done->was_replaced) {
    std::printf("broker %s already has directory %s; nothing was changed\n", target->broker.c_str(),
                directory->ToString().c_str());
    return kExitOk;
  }
  std::printf(
      "broker %s is replaced by directory %s; /v1/status shows the progress of rebuilding its "
      "replicas\n",
      target->broker.c_str(), directory->ToString().c_str());
  return kExitOk;
}

}  // namespace

CommandList BrokerCommands() {
  return {{.noun = "broker",
           .verb = "replace",
           .help = "Replace the lost data directory of a broker and rebuild its replicas",
           .options = WithAdminOptions(
               {{.name = "BROKER", .help = "The broker's id", .required = true},
                {.name = "--uuid",
                 .value = "UUID",
                 .help = "Id of the new data directory, as printed by `kronika format --replace`",
                 .required = true},
                {.name = "--accept-loss",
                 .value = "N",
                 .help = "Accept losing this many partitions with the old directory; run without "
                         "this option to list them",
                 .default_value = "0"},
                kDryRunOption}),
           .run = &Replace}};
}

}  // namespace kronika::cmd
