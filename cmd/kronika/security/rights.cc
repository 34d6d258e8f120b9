// `kronika rights`: whether a cluster ignores its ACLs, reports on them or enforces them.
//
// Main thread. The cluster itself refuses a mode that would lock the caller out.
#include <fmt/format.h>

#include "cmd/cli/client_arguments.h"
#include "cmd/client/admin/access.h"
#include "cmd/client/admin/configs.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using metadata::RightsMode;

std::string_view MeaningOf(RightsMode mode) {
  if (mode == RightsMode::kEnforce) return "only what the ACLs allow may be done";
  if (mode == RightsMode::kReport)
    return "nothing is refused; brokers log what the ACLs would refuse";
  return "everybody who can connect may do everything";
}

void PrintMode(Format format, RightsMode mode, bool dry_run) {
  if (ForPeople(format))
    return PrintLine(fmt::format("rights {} '{}': {}", dry_run ? "would be" : "are", NameOf(mode),
                                 MeaningOf(mode)));
  PrintDocument(format, fmt::format(R"({{"rights":"{}"{}}})", NameOf(mode),
                                    dry_run ? R"(,"dry_run":true)" : ""));
}

int Show(const Arguments&, Cluster& cluster, Format format) {
  const auto name = client::DescribeRightsMode(cluster);
  if (!name) return OperationError(name.error());
  const auto mode = metadata::ParseRightsMode(*name);
  if (!mode)
    return OperationError(
        {ErrorCode::kUnsupported, "rights are '" + *name + "', which this program does not know"});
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
  const std::string name(NameOf(mode));
  const Status set =
      client::AlterConfigs(cluster, {}, {{std::string(metadata::kRightsConfig), name}}, dry_run);
  if (!set) return OperationError(set.error());
  if (!dry_run) {
    client::AwaitBrokers(cluster, [&](Cluster& broker) {
      return client::DescribeRightsMode(broker).value_or(name) == name;
    });
  }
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
           .help = "Say whether rights are off, reported or enforced",
           .options = WithClientOptions({}),
           .run = &WithCluster<Show>},
          Setter<RightsMode::kOff>("Let everybody who can connect do everything"),
          Setter<RightsMode::kReport>("Refuse nothing, but log what the ACLs would refuse"),
          Setter<RightsMode::kEnforce>("Refuse what the ACLs do not allow")};
}

}  // namespace kronika::cmd
