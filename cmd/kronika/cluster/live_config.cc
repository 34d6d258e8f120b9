// `kronika config get`, `set` and `list`: the configs that the brokers and topics of a running
// cluster go by.
//
// Main thread.
#include <algorithm>
#include <cstdio>
#include <expected>

#include "client/admin/configs.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/topic/config_edits.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::ConfigInfo;
using client::ConfigOwner;

constexpr NumberRange kBrokerIds{.first = 0, .last = INT32_MAX};

// --topic, --broker, or neither.
Result<std::optional<ConfigOwner>> ReadOwner(const Arguments& arguments) {
  if (arguments.Has("--topic") && arguments.Has("--broker"))
    return Fail(ErrorCode::kInvalidArgument, "specify --topic or --broker, not both");
  if (arguments.Has("--topic")) return ConfigOwner::Topic(arguments.Text("--topic"));
  if (!arguments.Has("--broker")) return std::nullopt;
  KRONIKA_ASSIGN(const auto id, ReadNumber(arguments, "--broker", kBrokerIds));
  return ConfigOwner::Broker(static_cast<std::int32_t>(id));
}

struct OwnedConfig {
  std::string owner;
  ConfigInfo config;
};

// Of `owner`, or of every broker that the cluster names.
Result<std::vector<OwnedConfig>> Describe(Cluster& cluster,
                                          const std::optional<ConfigOwner>& owner) {
  // Each broker is asked itself, and found by this.
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  std::vector<ConfigOwner> owners;
  if (owner) {
    owners.push_back(*owner);
  } else {
    for (const auto& broker : info.brokers) owners.push_back(ConfigOwner::Broker(broker.id));
  }
  std::vector<OwnedConfig> out;
  for (const auto& each : owners) {
    auto configs = client::DescribeConfigs(cluster, each);
    const bool none_answered = out.empty() && &each == &owners.back();
    if (client::IsDenied(configs) || (!configs && none_answered))
      return std::unexpected(configs.error());
    if (!configs) {
      std::fprintf(stderr, "kronika: %s is not listed: %s\n", each.Name().c_str(),
                   configs.error().text.c_str());
      continue;
    }
    for (auto& config : *configs) out.push_back({each.Name(), std::move(config)});
  }
  return out;
}

Table MakeTable(const std::vector<OwnedConfig>& configs) {
  Table table({{"OF", "of"},
               {"KEY", "key"},
               {"VALUE", "value"},
               {"SOURCE", "source"},
               {"READ-ONLY", "read_only", CellKind::kYesOrNo, ShownIn::kWide}});
  for (const auto& [owner, config] : configs)
    table.Add({owner, config.name, config.value, config.source, config.read_only ? "yes" : "no"});
  return table;
}

// What the user asked for, all of it; or the exit code of the error that was printed.
std::expected<std::vector<OwnedConfig>, int> Ask(const Arguments& arguments, Cluster& cluster) {
  const auto owner = ReadOwner(arguments);
  if (!owner) return std::unexpected(UsageError(owner.error()));
  auto configs = Describe(cluster, *owner);
  if (!configs) return std::unexpected(OperationError(configs.error()));
  return std::move(*configs);
}

int Get(const Arguments& arguments, Cluster& cluster, Format format) {
  auto shown = Ask(arguments, cluster);
  if (!shown) return shown.error();
  const auto& names = arguments.List("KEY");
  for (const auto& name : names) {
    const bool known = std::ranges::any_of(
        *shown, [&](const OwnedConfig& each) { return each.config.name == name; });
    if (known) continue;
    return OperationError({ErrorCode::kNotFound, "there is no config '" + name +
                                                     "'; `kronika config list --all` lists broker "
                                                     "configs, and with --topic topic configs"});
  }
  std::erase_if(*shown, [&](const OwnedConfig& each) {
    return std::ranges::find(names, each.config.name) == names.end();
  });
  Print(format, MakeTable(*shown));
  return kExitOk;
}

int ConfigList(const Arguments& arguments, Cluster& cluster, Format format) {
  auto shown = Ask(arguments, cluster);
  if (!shown) return shown.error();
  std::size_t left_out = 0;
  if (!arguments.Has("--all")) {
    left_out =
        std::erase_if(*shown, [](const OwnedConfig& each) { return each.config.is_default(); });
  }
  Print(format, MakeTable(*shown));
  if (left_out > 0) {
    std::fprintf(
        stderr,
        "kronika: configs with default values are not listed (%zu); use --all to include them\n",
        left_out);
  }
  return kExitOk;
}

int ConfigSet(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto read = ReadOwner(arguments);
  if (!read) return UsageError(read.error());
  const auto edits = ReadConfigEdits(arguments, "SETTING");
  if (!edits) return UsageError(edits.error());
  const ConfigOwner owner = read->value_or(ConfigOwner{});
  if (const auto ended = ApplyConfigEdits(cluster, arguments, owner, *edits)) return *ended;
  Table table({{"OF", "of"}, {"KEY", "key"}, {"VALUE", "value"}});
  for (const auto& edit : *edits)
    table.Add({owner.Name(), edit.name, edit.value.value_or("(its default)")});
  Print(format, table);
  return kExitOk;
}

std::vector<Option> WithOwner(std::vector<Option> options, std::string_view otherwise) {
  options.push_back({.name = "--topic", .value = "TOPIC", .help = "Use the configs of this topic"});
  options.push_back({.name = "--broker", .value = "ID", .help = otherwise});
  return WithClientOptions(std::move(options));
}

constexpr std::string_view kOrEvery = "Use the configs of this broker instead of every broker";

}  // namespace

CommandList LiveConfigCommands() {
  return {{.noun = "config",
           .verb = "list",
           .help = "List the effective configs of brokers or a topic",
           .options = WithOwner(
               {{.name = "--all", .help = "Include configs that have their default value"},
                kWatchOption},
               kOrEvery),
           .run = &Watched<ConfigList>},
          {.noun = "config",
           .verb = "get",
           .help = "Show individual configs of brokers or a topic",
           .options = WithOwner({{.name = "KEY",
                                  .help = "Config names, as in Kafka",
                                  .required = true,
                                  .repeated = true},
                                 kWatchOption},
                                kOrEvery),
           .run = &Watched<Get>},
          {.noun = "config",
           .verb = "set",
           .help = "Change configs of a running cluster; changes take effect immediately",
           .options =
               WithOwner({{.name = "SETTING", .help = "KEY=VALUE, one or more", .repeated = true},
                          {.name = "--reset",
                           .value = "KEY",
                           .help = "Reset this config to its default; repeatable",
                           .repeated = true},
                          {.name = "--dry-run", .help = "Only validate the change"}},
                         "Change only this broker instead of all brokers"),
           .run = &WithCluster<ConfigSet>}};
}

}  // namespace kronika::cmd
