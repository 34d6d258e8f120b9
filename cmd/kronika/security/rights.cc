// `kronika rights`: whether a cluster ignores its ACLs, reports on them or enforces them.
//
// Main thread. The cluster itself refuses a mode that would lock the caller out.
#include <fmt/format.h>

#include "client/admin/access.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using metadata::RightsMode;

std::string_view MeaningOf(RightsMode mode) {
  if (mode == RightsMode::kEnforce) return "only operations that the ACLs allow are permitted";
  if (mode == RightsMode::kReport)
    return "nothing is denied; brokers log the requests that the ACLs would deny";
  return "every client that can connect may perform any operation";
}

void PrintMode(Format format, RightsMode mode, bool dry_run) {
  if (ForPeople(format))
    return PrintLine(fmt::format("the authorization mode {} '{}': {}", dry_run ? "would be" : "is",
                                 NameOf(mode), MeaningOf(mode)));
  PrintDocument(format, fmt::format(R"({{"rights":"{}"{}}})", NameOf(mode),
                                    dry_run ? R"(,"dry_run":true)" : ""));
}

int Show(const Arguments&, Cluster& cluster, Format format) {
  const auto name = client::DescribeRightsMode(cluster);
  if (!name) return OperationError(name.error());
  const auto mode = metadata::ParseRightsMode(*name);
  if (!mode)
    return OperationError({ErrorCode::kUnsupported, "the authorization mode is '" + *name +
                                                        "', which this release does not know"});
  PrintMode(format, *mode, /*dry_run=*/false);
  return kExitOk;
}

int Set(const Arguments& arguments, RightsMode mode) {
  const auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  Cluster cluster(setup->options);
  // Apache Kafka would store the config, and enforce nothing.
  if (const auto now = client::DescribeRightsMode(cluster); !now)
    return OperationError(now.error());
  const bool dry_run = arguments.Has("--dry-run");
  const Status set = client::SetRightsMode(cluster, std::string(NameOf(mode)), dry_run);
  if (!set) return OperationError(set.error());
  PrintMode(setup->format, mode, dry_run);
  return kExitOk;
}

template <RightsMode kMode>
Command Setter(std::string_view help) {
  return {.noun = "rights",
          .verb = NameOf(kMode),
          .help = help,
          .options = WithClientOptions({kDryRunOption}),
          .run = [](const Arguments& arguments) { return Set(arguments, kMode); }};
}

}  // namespace

CommandList RightsCommands() {
  return {{.noun = "rights",
           .verb = "show",
           .help = "Show the authorization mode: off, report or enforce",
           .options = WithClientOptions({}),
           .run = &WithCluster<Show>},
          Setter<RightsMode::kOff>(
              "Disable authorization: every client that can connect may perform any operation"),
          Setter<RightsMode::kReport>("Allow all requests, but log those that the ACLs would deny"),
          Setter<RightsMode::kEnforce>("Deny requests that the ACLs do not allow")};
}

}  // namespace kronika::cmd
