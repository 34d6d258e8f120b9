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
  const auto told =
      Post(*target, fmt::format("replace?uuid={}{}", directory->ToString(),
                                *losses > 0 ? fmt::format("&accept_loss={}", *losses) : ""));
  if (!told) return told.error();
  if (told->find('\n') + 1 < told->size()) {
    std::printf("broker %s has directory %s already; nothing was changed\n", target->broker.c_str(),
                directory->ToString().c_str());
    return kExitOk;
  }
  std::printf("broker %s is replaced by directory %s; /v1/status shows how its replicas return\n",
              target->broker.c_str(), directory->ToString().c_str());
  return kExitOk;
}

}  // namespace

CommandList BrokerCommands() {
  return {{.noun = "broker",
           .verb = "replace",
           .help = "Give a broker that lost its disk new, empty replicas in a new directory",
           .options = WithAdminOptions(
               {{.name = "BROKER", .help = "The broker's id", .required = true},
                {.name = "--uuid",
                 .value = "UUID",
                 .help = "The new directory, as `kronika format --replace` printed it",
                 .required = true},
                {.name = "--accept-loss",
                 .value = "N",
                 .help = "So many partitions may end with the old directory: those that the "
                         "refusal of this command named",
                 .default_value = "0"},
                kDryRunOption}),
           .run = &Replace}};
}

}  // namespace kronika::cmd
