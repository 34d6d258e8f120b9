// `kronika group config`: shows and changes the configs of consumer groups and share groups.
//
// Main thread.
#include <fmt/core.h>

#include <algorithm>

#include "cmd/cli/client_arguments.h"
#include "cmd/kronika/topic/config_edits.h"
#include "metadata/configs/config_definition.h"
#include "metadata/configs/share_settings.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::ConfigOwner;

// All configs of the group that is named; else those that were set, of every group.
Result<Table> GroupConfigTable(const Arguments& arguments, Cluster& cluster) {
  const bool named = arguments.Has("GROUP");
  KRONIKA_ASSIGN(const auto groups,
                 named ? arguments.List("GROUP") : client::ListGroupsWithConfigs(cluster));
  Table table({{"GROUP", "group"}, {"KEY", "key"}, {"VALUE", "value"}, {"SOURCE", "source"}});
  for (const std::string& group : groups) {
    KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, ConfigOwner::Group(group)));
    for (const client::ConfigInfo& config : configs) {
      if ((named && !arguments.Has("--no-defaults")) || config.source == client::kGroupConfigSource)
        table.Add({group, config.name, config.value, config.source});
    }
  }
  return table;
}

// Brokers take the deletion of a group config that they do not know, as Kafka's do.
Status CheckResetKeys(const Arguments& arguments, Cluster& cluster, const ConfigOwner& owner) {
  if (!arguments.Has("--reset")) return {};
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, owner));
  std::vector<metadata::ConfigDefinition> known;
  known.reserve(configs.size());
  for (const client::ConfigInfo& config : configs) known.push_back({.name = config.name});
  for (const std::string& key : arguments.List("--reset")) {
    if (metadata::FindConfig(known, key) != nullptr) continue;
    return Fail(ErrorCode::kInvalidArgument,
                metadata::CheckConfigs(known, {{key, ""}}).error().text, owner.Name());
  }
  return {};
}

// Brokers check only the name, since the topic may be made later.
void WarnOfUnfitDeadLetterTopic(Cluster& cluster, const std::vector<client::ConfigEdit>& edits) {
  const auto edit =
      std::ranges::find(edits, metadata::kDeadLetterTopicConfig, &client::ConfigEdit::name);
  const std::string topic = edit == edits.end() ? "" : edit->value.value_or("");
  if (topic.empty()) return;
  const auto configs = client::DescribeConfigs(cluster, ConfigOwner::Topic(topic));
  const auto enables = [](const client::ConfigInfo& config) {
    return config.name == metadata::kTakesDeadLettersConfig && config.value == "true";
  };
  const bool is_missing = !configs && configs.error().code == ErrorCode::kNotFound;
  if (!is_missing && (!configs || std::ranges::any_of(*configs, enables))) return;
  PrintMessage(
      fmt::format("warning: topic {0} does not accept dead letters yet; run `kronika topic {1} {0} "
                  "-c {2}=true`",
                  topic, is_missing ? "create" : "alter", metadata::kTakesDeadLettersConfig));
}

int RunGroupConfig(const Arguments& arguments, Cluster& cluster, Format format) {
  if (arguments.Has("SETTING") || arguments.Has("--reset")) {
    if (!arguments.Has("GROUP"))
      return UsageError({ErrorCode::kInvalidArgument, "a group id is required"});
    const auto edits = ReadConfigEdits(arguments, "SETTING");
    if (!edits) return UsageError(edits.error());
    const auto owner = ConfigOwner::Group(arguments.Text("GROUP"));
    if (const Status known = CheckResetKeys(arguments, cluster, owner); !known)
      return OperationError(known.error());
    if (const auto ended = ApplyConfigEdits(cluster, arguments, owner, *edits)) return *ended;
    WarnOfUnfitDeadLetterTopic(cluster, *edits);
  } else if (arguments.Has("GROUP") && arguments.Text("GROUP").contains('=')) {
    PrintMessage(fmt::format(
        "warning: nothing was set, because {} is read as a group id; put the group before it",
        arguments.Text("GROUP")));
  }
  const auto table = GroupConfigTable(arguments, cluster);
  if (!table) return OperationError(table.error());
  Print(format, *table);
  return kExitOk;
}

}  // namespace

CommandList GroupConfigCommands() {
  return {
      {.noun = "group",
       .verb = "config",
       .help = "Show or change a group's configs; the group need not exist yet",
       .options = WithClientOptions(
           {{.name = "GROUP",
             .help = "The group's id; if omitted, show the configs that are set for any group"},
            {.name = "SETTING", .help = "KEY=VALUE, one or more", .repeated = true},
            {.name = "--reset",
             .value = "KEY",
             .help = "Reset this config to its default; repeatable",
             .repeated = true},
            {.name = "--no-defaults", .help = "Show only the configs that are set for the group"},
            kDryRunOption}),
       .run = &WithCluster<RunGroupConfig>}};
}

}  // namespace kronika::cmd
