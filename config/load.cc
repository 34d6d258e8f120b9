// From sources to checked Options: defaults, file, environment, overrides; then the checks that see
// several keys.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "config/options.h"
#include "config/security.h"
#include "config/server_properties.h"
#include "config/yaml.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::config {
namespace {

constexpr std::string_view kRequired = "(required)";
constexpr std::string_view kEnvironmentPrefix = "KRONIKA_";

std::unexpected<Error> Refuse(std::string_view key, std::string_view why, std::string_view where) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", key, why), std::string(where));
}

std::string_view NearestKey(std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto& definition : OptionTable()) names.push_back(definition.name);
  return metadata::NearestName(names, name);
}

Result<const OptionDefinition*> FindKey(std::string_view name, std::string_view where) {
  const auto table = OptionTable();
  const auto found = std::ranges::find(table, name, &OptionDefinition::name);
  if (found != table.end()) return &*found;
  for (const auto& [map, configs] : {std::pair{"broker_defaults", metadata::BrokerConfigs()},
                                     {"topic_defaults", metadata::TopicConfigs()}}) {
    if (metadata::FindConfig(configs, name) == nullptr) continue;
    return Fail(ErrorCode::kInvalidArgument, fmt::format("'{}' belongs under {}", name, map),
                std::string(where));
  }
  const auto nearest = NearestKey(name);
  return Fail(ErrorCode::kInvalidArgument,
              nearest.empty() ? fmt::format("unknown key '{}'", name)
                              : fmt::format("unknown key '{}'; did you mean '{}'?", name, nearest),
              std::string(where));
}

Status SetKey(Options& options, std::string_view name, std::string_view value,
              std::string_view where) {
  KRONIKA_ASSIGN(const auto definition, FindKey(name, where));
  auto set = definition->set(options, value);
  if (!set) return Refuse(name, set.error().text, where);
  return {};
}

Result<RawOptions> ReadFile(const Sources& sources) {
  if (!IsPropertiesFile(sources.yaml_name)) return ReadYaml(sources.yaml, sources.yaml_name);
  auto translated = FromServerProperties(ParseProperties(sources.yaml));
  if (translated) return std::move(translated->options);
  const Error& error = translated.error();
  if (error.code != ErrorCode::kInvalidArgument) return std::unexpected(error);
  return Refuse(error.where, error.text, sources.yaml_name);
}

Status FromFile(Options& options, const Sources& sources) {
  KRONIKA_ASSIGN(auto raw, ReadFile(sources));
  for (const auto& [name, value] : raw.values)
    KRONIKA_TRY(SetKey(options, name, value, sources.yaml_name));
  for (const auto& [name, map] : raw.maps) {
    KRONIKA_ASSIGN(const auto definition, FindKey(name, sources.yaml_name));
    if (definition->type != "map") return Refuse(name, "must not be a map", sources.yaml_name);
    for (const auto& [inner, value] : map) {
      KRONIKA_TRY(SetKey(options, name, fmt::format("{}={}", inner, value), sources.yaml_name));
    }
  }
  return {};
}

Status FromEnvironment(Options& options, const Sources& sources) {
  for (const auto& [variable, value] : sources.environment) {
    if (!variable.starts_with(kEnvironmentPrefix)) continue;
    std::string name = variable.substr(kEnvironmentPrefix.size());
    std::ranges::transform(name, name.begin(),
                           [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; });
    // Other programs' variables may share the prefix: only what looks like a mistyped key is an
    // error.
    const std::string_view nearest = NearestKey(name);
    if (nearest.empty()) continue;
    // Any three letters are near enough to "tls", but KRONIKA_ADMIN_URL is no slip.
    if (nearest.ends_with("_tls") &&
        name.find_first_not_of("tls", name.size() - 3) != std::string::npos)
      continue;
    // Nor is KRONIKA_STORAGE_DIR, or the KRONIKA_STORAGE_PORT that Kubernetes sets for a service.
    if (nearest == "storage_url" && name.starts_with("storage_") && !name.starts_with("storage_ur"))
      continue;
    KRONIKA_TRY(SetKey(options, name, value, variable));
  }
  return {};
}

Status FromOverrides(Options& options, const Sources& sources) {
  for (const auto& text : sources.overrides) {
    const std::string_view override = text;
    const auto equals = override.find('=');
    if (equals == std::string_view::npos)
      return Refuse("--set", fmt::format("'{}' is not KEY=VALUE", text), "--set");
    std::string_view name = override.substr(0, equals);
    std::string value(override.substr(equals + 1));
    // topic_defaults.retention.ms=1000: the first dot ends the key.
    if (const auto dot = name.find('.'); dot != std::string_view::npos) {
      value = override.substr(dot + 1);
      name = name.substr(0, dot);
    }
    KRONIKA_TRY(SetKey(options, name, value, "--set"));
  }
  return {};
}

Result<Options> FromAllSources(const Sources& sources) {
  Options options;
  for (const auto& definition : OptionTable()) {
    if (definition.default_value != kRequired) {
      KRONIKA_TRY(SetKey(options, definition.name, definition.default_value, "default"));
    }
  }
  KRONIKA_TRY(FromFile(options, sources));
  KRONIKA_TRY(FromEnvironment(options, sources));
  KRONIKA_TRY(FromOverrides(options, sources));
  if (options.storage.configured()) {
    KRONIKA_ASSIGN(options.storage, CompleteS3Options(options.storage, sources.environment));
  }
  return options;
}

Status CheckAdvertised(Options& options) {
  if (options.listeners.empty())
    return Refuse("listeners", "at least one listener is required", "");
  if (options.advertised_listeners.empty()) options.advertised_listeners = options.listeners;
  for (const auto& advertised : options.advertised_listeners) {
    if (std::ranges::find(options.listeners, advertised.name, &metadata::Listener::name) ==
        options.listeners.end()) {
      return Refuse("advertised_listeners", fmt::format("there is no listener {}", advertised.name),
                    "");
    }
    if (advertised.address.wildcard()) {
      return Refuse(
          "advertised_listeners",
          fmt::format(
              "clients cannot connect to {}; set the address that they use to reach this broker",
              advertised.address.Describe()),
          "");
    }
  }
  return {};
}

bool Collide(const HostPort& one, const HostPort& other) {
  if (one.port != other.port) return false;
  const auto host = [](const HostPort& address) {
    return address.host == "localhost" ? std::string("127.0.0.1") : address.host;
  };
  // A port of IPv4 and the same of IPv6 can both be listened at.
  const bool one_family = one.host.contains(':') == other.host.contains(':');
  return host(one) == host(other) || (one_family && (one.wildcard() || other.wildcard()));
}

Status CheckPorts(const Options& options) {
  std::vector<std::pair<std::string, HostPort>> all;
  for (const auto& listener : options.listeners)
    all.emplace_back(fmt::format("listeners ({})", listener.name), listener.address);
  all.emplace_back("peer_listener", options.peer_listener);
  all.emplace_back("admin_listener", options.admin_listener);
  for (auto later = all.begin(); later != all.end(); ++later) {
    for (auto earlier = all.begin(); earlier != later; ++earlier) {
      if (!Collide(earlier->second, later->second)) continue;
      return Refuse(later->first,
                    fmt::format("port {} is also used by {}; each listener needs its own port",
                                later->second.port, earlier->first),
                    "");
    }
  }
  return {};
}

Status CheckHeartbeats(const Options& options) {
  const auto settings = metadata::ResolveBrokerSettings(options.broker_defaults);
  if (settings.consumer_session_timeout_ms > settings.consumer_heartbeat_interval_ms) return {};
  return Refuse(
      "broker_defaults.group.consumer.session.timeout.ms",
      fmt::format("{} ms would expire sessions between two heartbeats; it must be greater than "
                  "group.consumer.heartbeat.interval.ms ({})",
                  settings.consumer_session_timeout_ms, settings.consumer_heartbeat_interval_ms),
      "");
}

Status CheckJournalDir(const Options& options) {
  const auto normal = [](const std::filesystem::path& path) {
    return (path / "").lexically_normal().string();
  };
  const std::string& dir = options.journal_device.dir;
  if (dir.empty() || !normal(dir).starts_with(normal(options.data_dir))) return {};
  return Refuse("journal_dir", "must be outside data_dir; omit it to keep the journal there", "");
}

Status CheckTogether(Options& options) {
  if (options.node_id == kNoBroker) return Refuse("node_id", "is required", "");
  if (options.data_dir.empty()) return Refuse("data_dir", "is required", "");
  KRONIKA_TRY(CheckJournalDir(options));
  KRONIKA_TRY(CheckAdvertised(options));
  KRONIKA_TRY(CheckSecurity(options));
  KRONIKA_TRY(CheckPorts(options));
  return CheckHeartbeats(options);
}

}  // namespace

HostPort Options::PeerAddress() const {
  const auto own = std::ranges::find(cluster_peers, node_id, &Peer::broker);
  return own == cluster_peers.end() ? peer_listener : own->address;
}

Result<Options> Load(const Sources& sources) {
  KRONIKA_ASSIGN(auto options, FromAllSources(sources));
  KRONIKA_TRY(CheckTogether(options));
  return options;
}

Result<S3Options> LoadStorage(const Sources& sources) {
  KRONIKA_ASSIGN(auto options, FromAllSources(sources));
  if (options.storage.configured()) return std::move(options.storage);
  return Refuse("storage_url", "is not set; specify a bucket as s3://BUCKET/PREFIX", "");
}

}  // namespace kronika::config
