// kafka-configs.sh: describes and alters the configs of topics, brokers and users.
#include "cmd/client/admin/configs.h"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <array>
#include <cctype>
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/configs_users.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/tool.h"
#include "cmd/kafka_tools/tool_words.h"

namespace kronika::cmd {
namespace {

using client::ConfigOwner;

constexpr std::string_view kNoQuotas = "there are no quotas";
constexpr std::string_view kNoClientMetrics = "brokers do not collect the metrics of clients";
constexpr std::string_view kNoGroupConfigs = "groups of the classic protocol have no configs";
constexpr auto kRefusedTypes = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"clients", kNoQuotas},
     {"ips", kNoQuotas},
     {"client-metrics", kNoClientMetrics},
     {"groups", kNoGroupConfigs}});

struct Entity {
  bool is_topic = false;
  bool is_user = false;
  bool is_logger = false;
  std::optional<std::string> name;  // none: every one; empty: the default of all brokers

  std::string_view noun() const {
    if (is_logger) return "broker-logger";
    return is_topic ? "topic" : "broker";
  }
  ConfigOwner Owner(const std::string& named) const {
    if (is_topic) return ConfigOwner::Topic(named);
    const auto id = ParseWhole<std::int32_t>(named);
    if (!id) return {};
    return {.kind = ConfigOwner::Kind::kBroker, .broker = *id, .loggers = is_logger};
  }
};

Status CheckTypes(const std::vector<std::string>& types) {
  for (const std::string& type : types) {
    for (const auto& [refused, why] : kRefusedTypes) {
      if (type == refused)
        return BadInput(fmt::format("--entity-type {} is not supported: {}", type, why));
    }
    if (type == "topics" || type == "brokers" || type == "users" || type == "broker-loggers")
      continue;
    return BadInput(
        fmt::format("Invalid entity type {}, the entity type must be one of topics, clients, "
                    "users, brokers, ips, client-metrics, groups, broker-loggers with a "
                    "--bootstrap-server or --bootstrap-controller argument",
                    type));
  }
  if (types.empty()) return BadInput("At least one entity type must be specified");
  if (types.size() == 1) return {};
  if (types[0] == types[1]) return BadInput("Duplicate entity type(s) specified: " + types[0]);
  return BadInput("Only 'users' and 'clients' entity types may be specified together");
}

Result<Entity> ReadEntity(const Arguments& arguments) {
  std::vector<std::string> types = arguments.List("--entity-type");
  std::vector<std::string> names = arguments.List("--entity-name");
  if (arguments.Has("--entity-default")) names.emplace_back();
  for (const std::string_view flag : {"--topic", "--broker", "--broker-defaults"}) {
    if (!arguments.Has(flag)) continue;
    types.emplace_back(flag == "--topic" ? "topics" : "brokers");
    names.push_back(arguments.Text(flag));
  }
  for (const std::string_view flag : {"--user", "--broker-logger"}) {
    if (!arguments.Has(flag)) continue;
    types.emplace_back(flag == "--user" ? "users" : "broker-loggers");
    names.push_back(arguments.Text(flag));
  }
  KRONIKA_TRY(CheckTypes(types));
  if (names.size() > 1)
    return BadInput("Exactly one entity name must be specified for every entity type");
  Entity out{.is_topic = types.front() == "topics",
             .is_user = types.front() == "users",
             .is_logger = types.front() == "broker-loggers"};
  if (!names.empty()) out.name = names.front();
  const bool named = out.name && !out.name->empty();
  if (out.is_logger && !named)
    return BadInput("An entity name must be specified with broker-loggers: the id of a broker");
  if (out.is_user && out.name && !named)
    return BadInput(fmt::format("The default of users is not supported: {}", kNoQuotas));
  if (!out.is_topic && !out.is_user && named && !ParseWhole<std::int32_t>(*out.name))
    return BadInput("The entity name for brokers must be a valid integer broker id, but it is: " +
                    *out.name);
  if (arguments.Has("--describe")) {
    if (out.is_topic && out.name && !named)
      return BadInput("--entity-default must not be specified with --describe of topics");
    return out;
  }
  if (out.name && !named && !arguments.Has("--entity-default") &&
      !arguments.Has("--broker-defaults"))
    return BadInput("The entity name is empty. --entity-default alters the default of all brokers");
  if (out.is_topic && !named)
    return BadInput("An entity name must be specified with --alter of topics");
  if (!out.name)
    return BadInput(
        "An entity-name or default entity must be specified with --alter of users, clients, "
        "brokers or ips");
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
          "requirement failed: Invalid entity config: all configs to be added must be in the "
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
  if (entity.is_user && brackets > 2 * std::ssize(*added))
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
    if (!entity.is_user && !std::ranges::all_of(name, allowed))
      return BadInput("Invalid character found for config key: " + name);
    out.push_back({.name = name, .value = value});
  }
  return out;
}

Status Alter(client::Cluster& cluster, const Entity& entity, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto edits, ReadEdits(arguments, entity));
  if (entity.is_user) return AlterUserConfigs(cluster, *entity.name, edits);
  KRONIKA_TRY(cluster.DescribeBrokers());
  KRONIKA_TRY(client::AlterConfigs(cluster, entity.Owner(*entity.name), edits, false));
  PrintLine(entity.name->empty()
                ? "Completed updating default config for brokers in the cluster."
                : fmt::format("Completed updating config for {} {}.", entity.noun(), *entity.name));
  return {};
}

Status DescribeOne(client::Cluster& cluster, const Entity& entity, const std::string& name,
                   bool all) {
  PrintLine(name.empty() ? "Default configs for brokers in the cluster are:"
                         : fmt::format("{} configs for {} {} are:", all ? "All" : "Dynamic",
                                       entity.noun(), name));
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, entity.Owner(name)));
  std::string_view own = name.empty() ? "DYNAMIC_DEFAULT_BROKER_CONFIG" : "DYNAMIC_BROKER_CONFIG";
  if (entity.is_topic) own = "DYNAMIC_TOPIC_CONFIG";
  if (entity.is_logger) own = "DYNAMIC_BROKER_LOGGER_CONFIG";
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

Status Describe(client::Cluster& cluster, const Entity& entity, bool all) {
  if (entity.is_user) return DescribeUserConfigs(cluster, entity.name);
  KRONIKA_ASSIGN(const auto info,
                 entity.is_topic ? cluster.Describe(std::nullopt) : cluster.DescribeBrokers());
  std::vector<std::string> names;
  if (entity.is_topic) {
    for (const auto& topic : info.topics) names.push_back(topic.name);
    names = InJavaOrder(names);
  } else {
    for (const auto& broker : info.brokers) names.push_back(std::to_string(broker.id));
    names.emplace_back();
  }
  if (entity.name && !all && std::ranges::count(names, *entity.name) == 0) {
    if (entity.is_topic) KRONIKA_TRY(cluster.Describe(std::vector{*entity.name}));  // or hidden?
    PrintLine(fmt::format("The {} '{}' doesn't exist and doesn't have dynamic config.",
                          entity.noun(), *entity.name));
    return {};
  }
  if (entity.name) names = {*entity.name};
  for (const std::string& name : names) KRONIKA_TRY(DescribeOne(cluster, entity, name, all));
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
          "This tool helps to manipulate and describe entity config for a topic, broker or user.",
      .options = WithServerOptions({
          {.name = "--describe", .help = "List the configs that were set"},
          {.name = "--all", .help = "With --describe: the defaults, too"},
          {.name = "--alter", .help = "Set or delete configs"},
          {.name = "--entity-type",
           .value = "type",
           .help = "topics, brokers, broker-loggers or users",
           .repeated = true},
          {.name = "--entity-name",
           .value = "name",
           .help = "A topic, a user or a broker's id",
           .repeated = true},
          {.name = "--entity-default", .help = "What is set for all brokers"},
          {.name = "--topic", .value = "name", .help = "Short for type and name of a topic"},
          {.name = "--user", .value = "name", .help = "Short for type and name of a user"},
          {.name = "--broker", .value = "id", .help = "Short for type and name of a broker"},
          {.name = "--broker-logger",
           .value = "id",
           .help = "Short for type and name of a broker's log level"},
          {.name = "--broker-defaults", .help = "Short for --entity-type brokers --entity-default"},
          {.name = "--add-config", .value = "k1=v1,k2=[v2,v3]", .help = "Configs to set"},
          {.name = "--add-config-file", .value = "file", .help = "The same from a properties file"},
          {.name = "--delete-config",
           .value = "k1,k2",
           .help = "Configs that go back to their defaults",
           .repeated = true},
      }),
      .run = &RunConfigs,
      .refused = {
          kBootstrapController,
          {.name = "--client", .help = kNoQuotas},
          {.name = "--client-defaults", .help = kNoQuotas},
          {.name = "--user-defaults", .help = kNoQuotas},
          {.name = "--ip", .help = kNoQuotas},
          {.name = "--ip-defaults", .help = kNoQuotas},
          {.name = "--client-metrics", .help = kNoClientMetrics},
          {.name = "--group", .help = kNoGroupConfigs},
      }};
}

}  // namespace kronika::cmd
