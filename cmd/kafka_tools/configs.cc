// kafka-configs.sh: describes and alters the configs of topics, groups, brokers and clients.
#include "client/admin/configs.h"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <array>
#include <cctype>
#include <ranges>
#include "client/consumer_groups.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/tiering_loss.h"
#include "cmd/kafka_tools/configs_quotas.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/tool.h"
#include "cmd/kafka_tools/tool_words.h"

namespace kronika::cmd {
namespace {

using client::ConfigOwner;

// Options that stand for a type and a name, in the order in which Kafka's tool takes them.
constexpr auto kEntityOptions = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"--topic", "topics"},
     {"--client", "clients"},
     {"--user", "users"},
     {"--broker", "brokers"},
     {"--broker-logger", "broker-loggers"},
     {"--ip", "ips"},
     {"--group", "groups"},
     {"--client-metrics", "client-metrics"},
     {"--client-defaults", "clients"},
     {"--user-defaults", "users"},
     {"--broker-defaults", "brokers"},
     {"--ip-defaults", "ips"}});

struct Entity : NamedEntities {
  const std::string& type() const { return types.front(); }
  std::string noun() const { return type().substr(0, type().size() - 1); }
  bool is_client() const { return type() == "users" || type() == "clients" || type() == "ips"; }

  ConfigOwner Owner(const std::string& named) const {
    if (type() == "topics") return ConfigOwner::Topic(named);
    if (type() == "groups") return ConfigOwner::Group(named);
    if (type() == "client-metrics") return ConfigOwner::Subscription(named);
    const auto id = ParseWhole<std::int32_t>(named);
    if (!id) return {};
    return {
        .kind = ConfigOwner::Kind::kBroker, .broker = *id, .loggers = type() == "broker-loggers"};
  }
};

Status CheckTypes(const std::vector<std::string>& types) {
  for (const std::string& type : types) {
    if (std::ranges::count(types, type) > 1)
      return BadInput("Duplicate entity type(s) specified: " + type);
    if (std::ranges::contains(std::views::values(kEntityOptions), type)) continue;
    return BadInput(
        fmt::format("Invalid entity type {}, the entity type must be one of broker-loggers, "
                    "topics, clients, users, brokers, ips, client-metrics, groups with a "
                    "--bootstrap-server or --bootstrap-controller argument",
                    type));
  }
  if (types.empty()) return BadInput("At least one entity type must be specified");
  if (types.size() == 1 || (types.size() == 2 && std::ranges::contains(types, "users") &&
                            std::ranges::contains(types, "clients")))
    return {};
  return BadInput("Only 'users' and 'clients' entity types may be specified together");
}

Status CheckNames(const Entity& entity, const Arguments& arguments) {
  if (entity.names.size() > entity.types.size())
    return BadInput("Exactly one entity name must be specified for every entity type");
  const bool named = !entity.names.empty() && !entity.names.front().empty();
  if (entity.type() == "broker-loggers" && !named)
    return BadInput("An entity name must be specified with broker-loggers: the id of a broker");
  if (entity.type().starts_with("broker") && named &&
      !ParseWhole<std::int32_t>(entity.names.front()))
    return BadInput("The entity name for brokers must be a valid integer broker id, but it is: " +
                    entity.names.front());
  const bool has_default = entity.is_client() || entity.type() == "brokers";
  if (arguments.Has("--describe")) {
    if (has_default || named || entity.names.empty()) return {};
    return BadInput("--entity-default must not be specified with --describe of " + entity.type());
  }
  const auto defaults =
      std::ranges::count_if(arguments.List(kOptionOrder),
                            [](const std::string& option) { return option.contains("-default"); });
  if (std::ranges::count(entity.names, "") > defaults)
    return BadInput("The entity name is empty. --entity-default alters the default of all " +
                    entity.type());
  if (!has_default && !named)
    return BadInput("An entity name must be specified with --alter of " + entity.type());
  if (entity.names.empty())
    return BadInput(
        "An entity-name or default entity must be specified with --alter of users, clients, "
        "brokers or ips");
  if (entity.names.size() < entity.types.size())
    return BadInput("An entity name must be specified for every entity type");
  return {};
}

Result<Entity> ReadEntity(const Arguments& arguments) {
  Entity out;
  out.types = arguments.List("--entity-type");
  auto next_name = arguments.List("--entity-name").begin();
  for (const std::string& option : arguments.List(kOptionOrder)) {
    if (option == "--entity-name") out.names.push_back(*next_name++);
    if (option == "--entity-default") out.names.emplace_back();
  }
  const std::size_t long_forms = out.types.size();
  for (const auto& [option, type] : kEntityOptions) {
    if (!arguments.Has(option)) continue;
    out.types.emplace_back(type);
    out.names.push_back(arguments.Text(option));
  }
  KRONIKA_TRY(CheckTypes(out.types));
  if (long_forms > 0 && long_forms < out.types.size())
    return BadInput(
        "--entity-{type,name,default} should not be used in conjunction with specific entity "
        "flags");
  KRONIKA_TRY(CheckNames(out, arguments));
  return out;
}

// "a=1,b=[x,y]": commas and equals signs in brackets belong to the value.
Result<config::Properties> ParsePairs(std::string_view text) {
  while (text.ends_with(',')) text.remove_suffix(1);
  std::vector<std::vector<std::string>> pairs = {{""}};
  bool in_brackets = false;
  for (const char letter : text) {
    if (letter == '[' || letter == ']') {
      in_brackets = letter == '[';
    } else if (letter == ',' && !in_brackets) {
      pairs.emplace_back(1);
    } else if (letter == '=' && !in_brackets) {
      pairs.back().emplace_back();
    } else {
      pairs.back().back() += letter;
    }
  }
  config::Properties out;
  for (const auto& pair : pairs) {
    if (pair.size() != 2 || in_brackets) {
      return BadInput(
          "Invalid entity config: all configs to be added must be in the "
          "format \"key=val\" or  \"key=[val1,val2]\" to group values which contain commas.");
    }
    out[std::string(JavaTrim(pair[0]))] = JavaTrim(pair[1]);
  }
  return out;
}

Result<std::vector<client::ConfigEdit>> ReadEdits(const Arguments& arguments,
                                                  const Entity& entity) {
  const bool pairs = arguments.Has("--add-config"), file = arguments.Has("--add-config-file");
  if (pairs && file)
    return BadInput("Only one of --add-config or --add-config-file must be specified");
  if (!pairs && !file && !arguments.Has("--delete-config"))
    return BadInput(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified "
        "with --alter");
  // Kafka's tool drops every bracket, and so would set another password than was typed.
  const std::string& text = arguments.Text("--add-config");
  const auto brackets = std::ranges::count(text, '[') + std::ranges::count(text, ']');
  Result<config::Properties> added;
  if (pairs) added = ParsePairs(text);
  if (file) added = config::ReadProperties(arguments.Text("--add-config-file"));
  if (!added) return std::unexpected(added.error());
  if (entity.is_client() && brackets > 2 * std::ssize(*added))
    return BadInput("A password with brackets needs --add-config-file");
  std::vector<client::ConfigEdit> out;
  for (const std::string& list : arguments.List("--delete-config")) {
    for (const std::string_view name : SplitAt(list, ','))
      out.push_back({.name = std::string(JavaTrim(name))});
  }
  const auto allowed = [](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 ||
           std::string_view("$._-").contains(letter);
  };
  for (const auto& [name, value] : *added) {
    if (!entity.is_client() && !std::ranges::all_of(name, allowed))
      return BadInput("Invalid character found for config key: " + name);
    out.push_back({.name = name, .value = value});
  }
  return out;
}

Status Alter(client::Cluster& cluster, const Entity& entity, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto edits, ReadEdits(arguments, entity));
  const std::string& name = entity.names.front();
  if (entity.is_client()) {
    KRONIKA_TRY(AlterClientConfigs(cluster, entity, edits));
  } else {
    KRONIKA_TRY(cluster.DescribeBrokers());
    if (entity.type() == "topics") {
      // As with Kafka's tool, the change does not depend on reading the configs.
      const std::string loss = DescribeTieringLoss(cluster, entity.Owner(name), edits).value_or("");
      if (!loss.empty()) PrintMessage("warning: " + loss);
    }
    KRONIKA_TRY(client::AlterConfigs(cluster, entity.Owner(name), edits, /*dry_run=*/false));
  }
  PrintLine(
      name.empty()
          ? fmt::format("Completed updating default config for {} in the cluster.", entity.type())
          : fmt::format("Completed updating config for {} {}.", entity.noun(), name));
  return {};
}

Status DescribeOne(client::Cluster& cluster, const Entity& entity, const std::string& name,
                   bool all) {
  PrintLine(name.empty() ? "Default configs for brokers in the cluster are:"
                         : fmt::format("{} configs for {} {} are:", all ? "All" : "Dynamic",
                                       entity.noun(), Printable(name)));
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, entity.Owner(name)));
  std::string_view own = name.empty() ? "DYNAMIC_DEFAULT_BROKER_CONFIG" : "DYNAMIC_BROKER_CONFIG";
  if (entity.type() == "groups") own = client::kGroupConfigSource;
  if (entity.type() == "client-metrics") own = client::kSubscriptionConfigSource;
  if (entity.type() == "topics") own = "DYNAMIC_TOPIC_CONFIG";
  if (entity.type() == "broker-loggers") own = "DYNAMIC_BROKER_LOGGER_CONFIG";
  for (const client::ConfigInfo& config : configs) {
    if (!all && config.source != own) continue;
    std::vector<std::string> synonyms;
    for (const auto& each : config.synonyms)
      synonyms.push_back(
          fmt::format("{}:{}={}", each.source, each.name, each.value.value_or("null")));
    PrintLine(Printable(fmt::format("  {}={} sensitive={} synonyms={{{}}}", config.name,
                                    config.is_null ? "null" : config.value, config.sensitive,
                                    fmt::join(synonyms, ", "))));
  }
  return {};
}

// The groups that exist or have configs. Who may not list the latter is taken at their word.
Result<std::vector<std::string>> KnownGroups(client::Cluster& cluster, const Entity& entity) {
  KRONIKA_ASSIGN(const auto existing, client::ListGroups(cluster, {}));
  auto configured = client::ListGroupsWithConfigs(cluster);
  if (!configured && !client::IsDenied(configured) &&
      configured.error().code != ErrorCode::kUnsupported)
    return configured;
  std::vector<std::string> names = configured.value_or(entity.names);
  for (const auto& listed : existing) {
    if (!listed.group.empty()) names.push_back(listed.group);
  }
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  return names;
}

Result<std::vector<std::string>> KnownNames(client::Cluster& cluster, const Entity& entity) {
  if (entity.type() == "groups") return KnownGroups(cluster, entity);
  if (entity.type() == "client-metrics") return client::ListSubscriptions(cluster);
  const bool of_topics = entity.type() == "topics";
  KRONIKA_ASSIGN(const auto info,
                 of_topics ? cluster.Describe(std::nullopt) : cluster.DescribeBrokers());
  std::vector<std::string> names;
  if (of_topics) {
    for (const auto& topic : info.topics) names.push_back(topic.name);
    return InJavaOrder(names);
  }
  for (const auto& broker : info.brokers) names.push_back(std::to_string(broker.id));
  names.emplace_back();
  return names;
}

Status Describe(client::Cluster& cluster, const Entity& entity, bool all) {
  if (entity.is_client()) return DescribeClientConfigs(cluster, entity);
  KRONIKA_ASSIGN(const auto known, KnownNames(cluster, entity));
  if (!entity.names.empty() && !all && !std::ranges::contains(known, entity.names.front())) {
    if (entity.type() == "topics") KRONIKA_TRY(cluster.Describe(entity.names));  // or hidden?
    PrintLine(fmt::format("The {} '{}' doesn't exist and doesn't have dynamic config.",
                          entity.noun(), entity.names.front()));
    return {};
  }
  for (const std::string& name : entity.names.empty() ? known : entity.names)
    KRONIKA_TRY(DescribeOne(cluster, entity, name, all));
  return {};
}

ToolEnd RunConfigs(const Arguments& arguments) {
  KRONIKA_TRY(RequireOneAction(arguments, {"--describe", "--alter"}));
  KRONIKA_TRY(Exclude(arguments, "--describe", {"--add-config", "--delete-config"}));
  if (!arguments.Has("--bootstrap-server"))
    return FailTool("Either --bootstrap-server or --bootstrap-controller must be specified.");
  const auto entity = ReadEntity(arguments);
  if (!entity) return FailTool(entity.error().text);
  const auto options = ReadServerOptions(arguments);
  if (!options) return FailTool(options.error().Describe());
  client::Cluster cluster(*options);
  const Status done = arguments.Has("--alter") ? Alter(cluster, *entity, arguments)
                                               : Describe(cluster, *entity, arguments.Has("--all"));
  if (done) return kExitOk;
  const auto exception = ExceptionOf(done.error());
  // The arguments are not repeated where they may hold a password.
  const std::string added = JavaLowerCase(arguments.Text("--add-config"));
  const bool secret = added.contains("password") || added.contains("scram-") ||
                      added.contains("ssl.") || added.contains("sasl.");
  if (!exception || secret) return FailTool(TextOf(done.error()));
  return FailTool(
      fmt::format("Error while executing config command with args '{}'\n"
                  "java.util.concurrent.ExecutionException: {}",
                  fmt::join(arguments.List(kAllWords), " "), exception->Describe()));
}

}  // namespace

Tool ConfigsTool() {
  return {
      .name = "kafka-configs",
      .about =
          "This tool helps to manipulate and describe entity config for a topic, client, user, "
          "broker, ip or group.",
      .options = WithServerOptions({
          {.name = "--describe", .help = "List the configs that were set"},
          {.name = "--all", .help = "With --describe: include default values"},
          {.name = "--alter", .help = "Set or delete configs"},
          {.name = "--entity-type",
           .value = "type",
           .help = "topics, clients, users, brokers, broker-loggers, ips, groups or client-metrics",
           .repeated = true},
          {.name = "--entity-name",
           .value = "name",
           .help = "A topic, client id, user, broker's id, address or group",
           .repeated = true},
          {.name = "--entity-default",
           .help = "Use the default entity of clients, users, brokers or ips"},
          {.name = "--topic", .value = "name", .help = "Short for type and name of a topic"},
          {.name = "--user", .value = "name", .help = "Short for type and name of a user"},
          {.name = "--broker", .value = "id", .help = "Short for type and name of a broker"},
          {.name = "--broker-logger",
           .value = "id",
           .help = "Short for type and name of a broker's log level"},
          {.name = "--broker-defaults", .help = "Short for --entity-type brokers --entity-default"},
          {.name = "--group", .value = "id", .help = "Short for type and name of a group"},
          {.name = "--client-metrics",
           .value = "name",
           .help = "Short for type and name of a telemetry subscription"},
          {.name = "--client", .value = "id", .help = "Short for type and name of a client"},
          {.name = "--ip", .value = "address", .help = "Short for type and name of an address"},
          {.name = "--client-defaults", .help = "Short for --entity-type clients --entity-default"},
          {.name = "--user-defaults", .help = "Short for --entity-type users --entity-default"},
          {.name = "--ip-defaults", .help = "Short for --entity-type ips --entity-default"},
          {.name = "--add-config", .value = "k1=v1,k2=[v2,v3]", .help = "Configs to set"},
          {.name = "--add-config-file",
           .value = "file",
           .help = "Properties file with configs to set"},
          {.name = "--delete-config",
           .value = "k1,k2",
           .help = "Configs to reset to their defaults",
           .repeated = true},
      }),
      .run = &RunConfigs,
      .refused = {kBootstrapController, kZooKeeper}};
}

}  // namespace kronika::cmd
