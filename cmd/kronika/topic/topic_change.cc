// `kronika topic alter` and `add-partitions`: a topic that is in use gets other configs, or more
// partitions.
//
// Main thread.
#include <algorithm>
#include <cstdio>

#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/admin/topic_changes.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/question.h"
#include "cmd/cli/tiering_loss.h"
#include "cmd/kronika/topic/config_edits.h"

namespace kronika::cmd {
namespace {

using client::Cluster;

Status ConfirmTieringLoss(const Arguments& arguments, Cluster& cluster,
                          const client::ConfigOwner& topic,
                          const std::vector<client::ConfigEdit>& edits) {
  KRONIKA_ASSIGN(const std::string loss, DescribeTieringLoss(cluster, topic, edits));
  if (loss.empty()) return {};
  const std::string warning =
      loss +
      ". To keep them and stop the uploads, specify `-c remote.log.copy.disable=true -c "
      "local.retention.ms=-2 -c local.retention.bytes=-2` instead";
  if (WarnAndAsk(warning, arguments.Has("--yes") || arguments.Has("--dry-run"))) return {};
  return Fail(ErrorCode::kInvalidArgument, "nothing was changed");
}

int Alter(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto edits = ReadConfigEdits(arguments, "--config");
  if (!edits) return UsageError(edits.error());
  const auto owner = client::ConfigOwner::Topic(arguments.Text("TOPIC"));
  if (const Status confirmed = ConfirmTieringLoss(arguments, cluster, owner, *edits); !confirmed)
    return OperationError(confirmed.error());
  if (const auto ended = ApplyConfigEdits(cluster, arguments, owner, *edits)) return *ended;
  const auto configs = client::DescribeConfigs(cluster, owner);
  if (!configs) return OperationError(configs.error());
  Table table({{"KEY", "key"}, {"VALUE", "value"}, {"SOURCE", "source"}});
  for (const auto& config : *configs) {
    if (std::ranges::find(*edits, config.name, &client::ConfigEdit::name) != edits->end())
      table.Add({config.name, config.value, config.source});
  }
  Print(format, table);
  return kExitOk;
}

int AddPartitions(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto partitions = ReadNumber(arguments, "--partitions", {.first = 1, .last = 100'000});
  if (!partitions) return UsageError(partitions.error());
  const std::string& topic = arguments.Text("TOPIC");
  const bool dry_run = arguments.Has("--dry-run");
  const auto added =
      client::AddPartitions(cluster, topic, static_cast<std::int32_t>(*partitions), dry_run);
  if (!added) return OperationError(added.error());
  const std::string count = std::to_string(*partitions);
  Table table(
      {{"NAME", "name"}, {"PARTITIONS", "partitions", CellKind::kNumber}, {"RESULT", "result"}});
  table.Add({topic, count, dry_run ? "not changed" : "changed"});
  if (dry_run) {
    PrintOutcome(format, "the change is valid; nothing was changed", table);
    return kExitOk;
  }
  PrintOutcome(format, "topic " + topic + " has " + count + " partitions", table);
  std::fprintf(stderr,
               "kronika: note: new records with an existing key may now go to a different "
               "partition; existing records are not moved\n");
  return kExitOk;
}

std::vector<Option> WithTopic(std::vector<Option> options) {
  options.insert(options.begin(), {.name = "TOPIC", .help = "The topic's name", .required = true});
  options.push_back({.name = "--dry-run", .help = "Only validate the change"});
  return WithClientOptions(std::move(options));
}

}  // namespace

CommandList TopicChangeCommands() {
  return {{.noun = "topic",
           .verb = "alter",
           .help = "Change a topic's configs; changes take effect immediately",
           .options = WithTopic(
               {{.name = "--config",
                 .short_name = "-c",
                 .value = "KEY=VALUE",
                 .help = "Set a topic config; repeatable",
                 .repeated = true},
                {.name = "--reset",
                 .value = "KEY",
                 .help = "Reset this config to its default; repeatable",
                 .repeated = true},
                {.name = "--yes", .help = "Do not prompt before disabling tiered storage"}}),
           .run = &WithCluster<Alter>},
          {.noun = "topic",
           .verb = "add-partitions",
           .help = "Increase the number of partitions of a topic",
           .options = WithTopic({{.name = "--partitions",
                                  .short_name = "-p",
                                  .value = "N",
                                  .help = "New total number of partitions",
                                  .required = true}}),
           .run = &WithCluster<AddPartitions>}};
}

}  // namespace kronika::cmd
