// See server_properties.h.
#include "config/server_properties.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/parse_number.h"
#include "config/parts.h"
#include "config/security_properties.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/refused_configs.h"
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

constexpr std::string_view kUnused = "no listener uses it, or Kronika has no such setting";
constexpr std::string_view kOneKind =
    "there are no dedicated controllers; any broker can be in the metadata quorum";
constexpr std::string_view kPeers = "inter-broker traffic uses peer_listener";
constexpr std::string_view kOtherGroups = "streams groups are not supported";
constexpr std::string_view kCoordinator = "the coordinator has no such setting";
constexpr std::string_view kSockets = "the operating system sizes the socket buffers";
// A name, or the beginning of many.
constexpr std::pair<std::string_view, std::string_view> kReasons[] = {
    {"allow.everyone.if.no.acl.found",
     "while ACLs are enforced, anything that no ACL allows is denied"},
    {"authorizer.class.name",
     "authorization is a cluster-wide setting; ACLs are NOT enforced until you run `kronika rights "
     "enforce`"},
    {"controller.", kOneKind},
    {"group.consumer.", kCoordinator},
    {"group.coordinator.", kCoordinator},
    {"group.share.", "share groups have no such setting"},
    {"group.streams.", kOtherGroups},
    {"inter.broker.listener.name", kPeers},
    {"listener.name.",
     "only ssl.client.auth can be set per listener; create users with `kronika user`"},
    {"metadata.log.", "the metadata log is stored in the data directory"},
    {"process.roles", kOneKind},
    {"quota.", "a quota always allows a burst of 10 s"},
    {"replica.fetch.", "leaders push records to their followers, which do not fetch"},
    {"security.inter.broker.protocol", kPeers},
    {"share.coordinator.", "share group state is stored in the logs of the consumed partitions"},
    {"socket.receive.buffer.bytes", kSockets},
    {"socket.send.buffer.bytes", kSockets},
    {"super.users", "no listener uses TLS or SASL"},
    {"transaction.state.log.min.isr", "writes of transaction state always wait for a quorum"},
    {"transaction", kCoordinator},
    {"zookeeper.", "Kronika does not use ZooKeeper"}};

std::vector<std::string> Split(std::string_view text) {
  const auto parts = PartsOf(text);
  return std::vector<std::string>(parts.begin(), parts.end());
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

class Translation {
 public:
  explicit Translation(const Properties& properties) : properties_(properties) {}

  Result<ServerProperties> Run() {
    KRONIKA_ASSIGN(const auto protocols, ProtocolsOfClients());
    KRONIKA_ASSIGN(const auto left, TakeSecurityProperties(properties_, protocols, out_));
    for (const auto& [name, value] : left) {
      if (name == "listeners" || name == "advertised.listeners") {
        TakeListeners(name, value);
      } else {
        KRONIKA_TRY(Take(name, value));
      }
    }
    std::ranges::sort(out_.ignored, {}, &IgnoredProperty::name);
    return std::move(out_);
  }

 private:
  void Ignore(std::string_view name, std::string_view why) {
    out_.ignored.push_back({std::string(name), std::string(why)});
  }

  Status Take(const std::string& name, const std::string& value) {
    // Read together with the listeners.
    if (name == "controller.listener.names" || name == "listener.security.protocol.map") return {};
    if (name.starts_with(kOwn)) {
      out_.options.values[name.substr(kOwn.size())] = value;
    } else if (name == "log.dirs" || name == "log.dir") {
      TakeFolder(name, value);
    } else if (const auto* same =
                   std::ranges::find(kSame, name, [](auto& row) { return row.first; });
               same != std::end(kSame)) {
      if (same->second == "node_id" && !ParseWhole<std::int32_t>(value))
        return RefuseNumber(name, value);
      if (!value.empty()) out_.options.values[std::string(same->second)] = value;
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
    out_.options.maps["broker_defaults"][std::string(config.name)] = value;
  }

  void TakeFolder(std::string_view name, std::string_view value) {
    const auto folders = Split(value);
    if (folders.empty()) return;
    out_.options.values["data_dir"] = folders.front();
    if (folders.size() > 1)
      Ignore(name, "a broker has one data directory; only " + folders.front() + " is used");
  }

  Status TakeTime(const Unit& unit, const std::string& value) {
    const ConfigDefinition& config = *metadata::FindConfig(metadata::TopicConfigs(), unit.config);
    const auto count = ParseWhole<std::int64_t>(metadata::NormalConfigValue(config, value));
    if (!count || *count > INT64_MAX / unit.ms) return RefuseNumber(unit.name, value);
    out_.options.maps["topic_defaults"][std::string(unit.config)] =
        std::to_string(*count < 0 ? -1 : *count * unit.ms);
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
      out_.options.maps["topic_defaults"][std::string(found->name)] = normal;
    }
    return {};
  }

  static std::string_view WhyNot(std::string_view name) {
    if (name.starts_with("ssl.") || name.starts_with("sasl.")) return kUnused;
    if (const auto* refused = metadata::FindRefusedConfig(name)) return refused->why;
    for (const auto& [begin, why] : kReasons) {
      if (name.starts_with(begin)) return why;
    }
    return "Kronika has no such config";
  }

  // EXTERNAL:SSL,CONTROLLER:PLAINTEXT; a name that is not there is a protocol's.
  std::string ProtocolOf(std::string_view listener) const {
    for (const auto& each : Split(ValueOf(properties_, "listener.security.protocol.map"))) {
      const auto colon = each.find(':');
      if (colon != std::string::npos && each.substr(0, colon) == listener)
        return each.substr(colon + 1);
    }
    return std::string(listener);
  }

  bool IsOfControllers(std::string_view listener) const {
    return std::ranges::count(PartsOf(ValueOf(properties_, "controller.listener.names")),
                              listener) > 0;
  }

  Result<ListenerProtocols> ProtocolsOfClients() const {
    ListenerProtocols out;
    for (const std::string key : {"listeners", "advertised.listeners"}) {
      for (const std::string& each : Split(ValueOf(properties_, key))) {
        const std::string name = each.substr(0, each.find("://"));
        if (IsOfControllers(name)) continue;
        const auto protocol = ParseSecurityProtocol(ProtocolOf(name));
        if (!protocol) {
          return Fail(ErrorCode::kUnsupported,
                      fmt::format("listener {} needs one of PLAINTEXT, SSL, SASL_PLAINTEXT, "
                                  "SASL_SSL in listener.security.protocol.map",
                                  name),
                      key);
        }
        out[name] = *protocol;
      }
    }
    return out;
  }

  void TakeListeners(const std::string& key, std::string_view value) {
    std::string clients;
    for (std::string each : Split(value)) {
      const std::string name = each.substr(0, each.find("://"));
      if (const auto any = each.find("://:"); any != std::string::npos)
        each.insert(any + 3, "0.0.0.0");
      if (IsOfControllers(name)) {
        if (key == "listeners")
          out_.options.values["peer_listener"] =
              each.substr(std::min(each.size(), name.size() + 3));
        continue;
      }
      clients += (clients.empty() ? "" : ",") + each;
    }
    out_.options.values[key == "listeners" ? "listeners" : "advertised_listeners"] = clients;
  }

  const Properties& properties_;
  ServerProperties out_;
};

}  // namespace

bool IsPropertiesFile(std::string_view path) {
  return InCapitals(path).ends_with(".PROPERTIES");
}

Result<ServerProperties> FromServerProperties(const Properties& properties) {
  // Kafka drops the blanks behind a value, which nobody sees in an editor.
  Properties trimmed = properties;
  for (auto& [name, value] : trimmed) value.erase(value.find_last_not_of(" \t\f") + 1);
  return Translation(trimmed).Run();
}

}  // namespace kronika::config
