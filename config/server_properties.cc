// See server_properties.h.
#include "config/server_properties.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/parse_number.h"
#include "config/kafka_settings.h"
#include "config/parts.h"
#include "config/property_advice.h"
#include "config/security_properties.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::config {
namespace {

using metadata::ConfigDefinition;
using metadata::ConfigType;

constexpr std::string_view kOwn = "kronika.";

// Kafka's keys that are keys of the node file under another name.
constexpr std::pair<std::string_view, std::string_view> kSame[] = {
    {"broker.id", "node_id"},
    {"node.id", "node_id"},
    {"broker.rack", "rack"},
    {"controller.quorum.voters", "cluster_peers"}};

// Times in other units than the topic's config has.
struct Unit {
  std::string_view name;
  std::string_view config;
  std::int64_t ms;
};
constexpr Unit kUnits[] = {{"log.retention.hours", "retention.ms", 3'600'000},
                           {"log.retention.minutes", "retention.ms", 60'000},
                           {"log.roll.hours", "segment.ms", 3'600'000}};

constexpr std::string_view kUnused = "no listener uses it";
constexpr std::string_view kOldAddress =
    "Kafka 3.0 removed this setting; use listeners and advertised.listeners";
// For what is not in the table of Kafka 4.4's settings: a name, or the beginning of many.
constexpr std::pair<std::string_view, std::string_view> kReasons[] = {
    {"advertised.host.name", kOldAddress},
    {"advertised.port", kOldAddress},
    {"host.name", kOldAddress},
    {"listener.name.", "this cannot be set per listener; create users with `kronika user`"},
    {"port", kOldAddress},
    {"zookeeper.", "Kronika does not use ZooKeeper"}};

std::vector<std::string> Split(std::string_view text) {
  std::vector<std::string> out;
  for (const std::string_view part : PartsOf(text)) {
    const auto first = part.find_first_not_of(" \t");
    if (first != std::string_view::npos)
      out.emplace_back(part.substr(first, part.find_last_not_of(" \t") - first + 1));
  }
  return out;
}

std::string_view ValueOf(const Properties& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string_view() : found->second;
}

std::unexpected<Error> RefuseNumber(std::string_view name, std::string_view value) {
  return Fail(ErrorCode::kInvalidArgument,
              value.empty() ? "the value is empty; give a number, or remove the line"
                            : fmt::format("'{}' is not a valid number, or is too large", value),
              std::string(name));
}

// Under the name that the file uses, and also for a config whose value would be ignored.
Status CheckIfNumeric(const ConfigDefinition& config, std::string_view name,
                      std::string_view value) {
  const std::string normal = metadata::NormalConfigValue(config, value);
  const bool is_integer = config.type == ConfigType::kInt || config.type == ConfigType::kLong;
  if ((is_integer && !ParseWhole<std::int64_t>(normal)) ||
      (config.type == ConfigType::kDouble && !ParseWhole<double>(normal)))
    return RefuseNumber(name, value);
  return {};
}

std::string InLowerCase(std::string text) {
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

// Kafka's ways to write a word, "no limit" or "no delay", as values that the config here takes.
std::string EquivalentValue(std::string_view name, const std::string& value) {
  if (name == "group.consumer.migration.policy") return InLowerCase(value);
  constexpr std::int64_t kUnlimited = 1LL << 40;
  const auto whole = ParseWhole<std::int64_t>(value);
  if (!whole) {
    const double rate = ParseWhole<double>(value).value_or(0);
    if (name == "log.cleaner.io.max.bytes.per.second" && rate >= 1)
      return std::to_string(static_cast<std::int64_t>(std::min(rate, double{kUnlimited})));
    return value;
  }
  if (name == "connections.max.idle.ms" && *whole < 0) return std::to_string(kUnlimited);
  if (name == "log.retention.ms" && *whole < 0) return "-1";
  if (name == "log.cleaner.backoff.ms" && *whole == 0) return "1";
  return value;
}

// A few configs have the same prefix as the keys of the node file.
bool IsConfigName(std::string_view name) {
  return metadata::FindConfig(metadata::BrokerConfigs(), name) != nullptr ||
         metadata::FindConfig(metadata::TopicConfigs(), name) != nullptr;
}

// Kafka compares listener names in upper case.
std::string NameOfListener(std::string_view listener) {
  return InCapitals(listener.substr(0, listener.find("://")));
}

// A key of the node file that restricts access, without the prefix that it needs here.
bool IsBareSecurityKey(std::string_view name) {
  constexpr std::string_view kFamilies[] = {"admin_", "console",  "kerberos_", "listener_protocols",
                                            "oauth_", "peer_tls", "sasl_",     "tls_"};
  return std::ranges::count(OptionTable(), name, &OptionDefinition::name) > 0 &&
         std::ranges::any_of(kFamilies, [name](auto family) { return name.starts_with(family); });
}

class Translation {
 public:
  explicit Translation(const Properties& properties) : properties_(properties) {}

  ServerProperties Run() {
    const ListenerProtocols listeners = ProtocolsOfClients();
    const Properties left = TakeSecurityProperties(properties_, listeners, out_);
    for (const auto& [name, value] : left) {
      if (name == "listeners" || name == "advertised.listeners") {
        TakeListeners(name, value);
      } else if (const Status taken = Take(name, EquivalentValue(name, value)); !taken) {
        out_.problems.push_back(taken.error());
      }
    }
    std::ranges::sort(out_.ignored, {}, &IgnoredProperty::name);
    for (auto& [name, why] : out_.ignored) {
      if (const KafkaSetting* setting = FindLostProtection(name, properties_, listeners))
        out_.lost_protections[name] = why = InPropertiesForm(setting->why, {});
      if (IsBareSecurityKey(name)) out_.lost_protections[name] = why;
      if (RequiresCertificatesOfNobody(name))
        out_.lost_protections[name] = why = "there is no such listener; correct its name";
    }
    return std::move(out_);
  }

 private:
  void Ignore(std::string_view name, std::string_view why) {
    out_.ignored.push_back({std::string(name), std::string(why)});
  }

  // listener.name.NAME.ssl.client.auth=required, with a mistyped NAME.
  bool RequiresCertificatesOfNobody(std::string_view name) const {
    constexpr std::string_view kBefore = "listener.name.", kAfter = ".ssl.client.auth";
    if (!name.starts_with(kBefore) || !name.substr(kBefore.size()).ends_with(kAfter) ||
        InCapitals(ValueOf(properties_, name)) != "REQUIRED")
      return false;
    const std::string listener =
        InCapitals(name.substr(kBefore.size(), name.size() - kBefore.size() - kAfter.size()));
    return !IsOfControllers(listener) &&
           std::ranges::count(Split(ValueOf(properties_, "listeners")), listener, NameOfListener) ==
               0;
  }

  void Set(std::string_view key, std::string_view value, std::string_view origin) {
    out_.options.values[std::string(key)] = value;
    out_.origins[std::string(key)] = origin;
  }

  void SetTopicDefault(std::string_view config, std::string value, std::string_view origin) {
    out_.options.maps["topic_defaults"][std::string(config)] = std::move(value);
    out_.origins[fmt::format("topic_defaults.{}", config)] = origin;
  }

  Status Take(const std::string& name, const std::string& value) {
    // Read together with the listeners.
    if (name == "controller.listener.names" || name == "listener.security.protocol.map") return {};
    if (name.starts_with(kOwn) && !IsConfigName(name)) {
      const std::string key = name.substr(kOwn.size());
      if (const auto* topic = metadata::FindConfig(metadata::TopicConfigs(), key);
          IsConfigName(key))
        return Fail(ErrorCode::kInvalidArgument,
                    fmt::format("write it as {}", topic ? topic->synonym : std::string_view(key)),
                    name);
      Set(key, value, name);
    } else if (name == "log.dirs" || name == "log.dir") {
      TakeFolder(name, value);
    } else if (const auto* same =
                   std::ranges::find(kSame, name, [](auto& row) { return row.first; });
               same != std::end(kSame)) {
      if (same->second == "node_id" && !ParseWhole<std::int32_t>(value))
        return RefuseNumber(name, value);
      if (!value.empty()) Set(same->second, value, name);
    } else if (const auto* unit = std::ranges::find(kUnits, name, &Unit::name);
               unit != std::end(kUnits)) {
      return TakeTime(*unit, value);
    } else if (const auto* config = metadata::FindConfig(metadata::BrokerConfigs(), name)) {
      KRONIKA_TRY(CheckIfNumeric(*config, name, value));
      TakeBrokerDefault(*config, value);
    } else {
      return TakeTopicDefault(name, value);
    }
    return {};
  }

  // Kafka takes more words for group.consumer.*, such as Java's classes. They do not stop a start.
  void TakeBrokerDefault(const metadata::ConfigDefinition& config, const std::string& value) {
    const Status valid = metadata::CheckConfig(config, metadata::NormalConfigValue(config, value));
    if (!valid && config.name.starts_with("group.consumer."))
      return Ignore(config.name, valid.error().text);
    if (config.name == "queued.max.request.bytes" && (value == "0" || value.starts_with('-')))
      return Ignore(config.name, fmt::format("request memory is always limited; the default is {}",
                                             config.default_value));
    out_.options.maps["broker_defaults"][std::string(config.name)] = value;
  }

  void TakeFolder(std::string_view name, std::string_view value) {
    const auto folders = Split(value);
    if (folders.empty()) return;
    Set("data_dir", folders.front(), name);
    out_.further_log_dirs.assign(folders.begin() + 1, folders.end());
  }

  Status TakeTime(const Unit& unit, const std::string& value) {
    const ConfigDefinition& config = *metadata::FindConfig(metadata::TopicConfigs(), unit.config);
    const auto count = ParseWhole<std::int64_t>(metadata::NormalConfigValue(config, value));
    if (!count || *count > INT64_MAX / unit.ms) return RefuseNumber(unit.name, value);
    SetTopicDefault(unit.config, std::to_string(*count < 0 ? -1 : *count * unit.ms), unit.name);
    return {};
  }

  Status TakeTopicDefault(const std::string& name, const std::string& value) {
    const auto table = metadata::TopicConfigs();
    const auto found = std::ranges::find(table, name, &ConfigDefinition::synonym);
    if (found == table.end()) {
      Ignore(name, WhyNot(name));
      return {};
    }
    KRONIKA_TRY(CheckIfNumeric(*found, name, value));
    const std::string normal = metadata::NormalConfigValue(*found, value);
    if (found->effect == metadata::ConfigEffect::kNoOp && !metadata::CheckConfig(*found, normal)) {
      Ignore(name, found->documentation);
    } else {
      SetTopicDefault(found->name, normal, name);
    }
    return {};
  }

  static std::string WhyNot(std::string_view name) {
    if (std::ranges::count(OptionTable(), name, &OptionDefinition::name) > 0)
      return fmt::format("in this file, write it as {}=VALUE", InPropertiesForm(name, {}));
    if (const auto* topic = metadata::FindConfig(metadata::TopicConfigs(), name))
      return fmt::format("this is a topic config; set its default with {}", topic->synonym);
    if (const KafkaSetting* setting = FindKafkaSetting(name))
      return setting->is_honoured ? std::string(kUnused) : InPropertiesForm(setting->why, {});
    for (const auto& [begin, why] : kReasons) {
      if (name.starts_with(begin)) return std::string(why);
    }
    return "Kronika has no such config";
  }

  // EXTERNAL:SSL,CONTROLLER:PLAINTEXT; a name that is not there is a protocol's.
  std::optional<SecurityProtocol> ProtocolOf(std::string_view listener) const {
    const auto entries = Split(InCapitals(ValueOf(properties_, "listener.security.protocol.map")));
    for (const std::string_view each : entries) {
      const auto colon = each.find(':');
      if (colon != std::string_view::npos && Trimmed(each.substr(0, colon)) == listener)
        return ParseSecurityProtocol(Trimmed(each.substr(colon + 1)));
    }
    return ParseSecurityProtocol(listener);
  }

  bool IsOfControllers(std::string_view listener) const {
    return std::ranges::count(Split(InCapitals(ValueOf(properties_, "controller.listener.names"))),
                              listener) > 0;
  }

  // Whether the value has quotes, which are then reported once.
  bool RefuseQuotes(const std::string& name) {
    const std::string_view value = ValueOf(properties_, name);
    if (!value.contains('"') && !value.contains('\'') && !value.contains("\u201c")) return false;
    const Error problem{ErrorCode::kInvalidArgument,
                        "the quotes are part of the value, as in Kafka; remove them", name};
    if (std::ranges::count(out_.problems, problem) == 0) out_.problems.push_back(problem);
    return true;
  }

  ListenerProtocols ProtocolsOfClients() {
    ListenerProtocols out;
    for (const std::string key : {"listeners", "advertised.listeners"}) {
      if (RefuseQuotes(key)) continue;
      for (const std::string& each : Split(ValueOf(properties_, key))) {
        const std::string name = NameOfListener(each);
        // A listener without a name is refused when the list is parsed.
        if (!each.contains("://") || IsOfControllers(name) || out.contains(name)) continue;
        const auto protocol = ProtocolOf(name);
        out[name] = protocol.value_or(SecurityProtocol::kPlaintext);
        if (protocol || RefuseQuotes("listener.security.protocol.map")) continue;
        out_.problems.push_back(
            {ErrorCode::kUnsupported,
             fmt::format("add {}:PROTOCOL, with one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL",
                         name),
             "listener.security.protocol.map"});
      }
    }
    return out;
  }

  void TakeControllerListener(const std::string& name, std::string_view address) {
    Set("peer_listener", address, fmt::format("listeners ({})", name));
    if (ProtocolOf(name).value_or(SecurityProtocol::kPlaintext) == SecurityProtocol::kPlaintext ||
        properties_.contains("kronika.peer_tls"))
      return;
    out_.warnings.push_back(fmt::format(
        "listener.security.protocol.map: the protocol of {} has no effect; to secure connections "
        "between brokers, set kronika.peer_tls=require (docs/secure/security.md)",
        name));
  }

  void TakeListeners(const std::string& key, std::string_view value) {
    if (RefuseQuotes(key)) return;
    std::string clients;
    for (std::string each : Split(value)) {
      const std::string name = NameOfListener(each);
      if (each.contains("://")) each.replace(0, name.size(), name);
      if (const auto any = each.find("://:"); any != std::string::npos)
        each.insert(any + 3, "0.0.0.0");
      if (!IsOfControllers(name)) {
        clients += (clients.empty() ? "" : ",") + each;
      } else if (key == "listeners") {
        TakeControllerListener(name, each.substr(std::min(each.size(), name.size() + 3)));
      }
    }
    Set(KeyOfProperty(key), clients, key);
  }

  const Properties& properties_;
  ServerProperties out_;
};

}  // namespace

bool IsPropertiesFile(std::string_view path) {
  return InCapitals(path).ends_with(".PROPERTIES");
}

ServerProperties FromServerProperties(const Properties& properties) {
  // Kafka drops the blanks behind a value, which nobody sees in an editor.
  Properties trimmed = properties;
  for (auto& [name, value] : trimmed) value.erase(value.find_last_not_of(" \t\f") + 1);
  return Translation(trimmed).Run();
}

}  // namespace kronika::config
