// From sources to checked Options: defaults, file, environment, overrides; then the checks that see
// several keys.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "config/check.h"
#include "config/data_dirs.h"
#include "config/environment.h"
#include "config/options.h"
#include "config/parts.h"
#include "config/property_advice.h"
#include "config/security.h"
#include "config/server_properties.h"
#include "config/yaml.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::config {
namespace {

constexpr std::string_view kRequired = "(required)";
// Keys that refer to listeners by name.
constexpr std::string_view kListenerKeys[] = {"advertised_listeners", "allow_insecure",
                                              "listener_protocols", "tls_client_auth"};

std::unexpected<Error> Refuse(std::string_view key, std::string_view why, std::string_view where) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", key, why), std::string(where));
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

void CheckAdvertised(Options& options, Problems& problems) {
  if (options.listeners.empty())
    problems.Add(Refuse("listeners", "at least one listener is required", ""));
  if (options.advertised_listeners.empty()) options.advertised_listeners = options.listeners;
  for (const auto& advertised : options.advertised_listeners) {
    if (std::ranges::find(options.listeners, advertised.name, &metadata::Listener::name) ==
        options.listeners.end()) {
      problems.Add(Refuse("advertised_listeners",
                          fmt::format("there is no listener {}", advertised.name), ""));
    }
    if (advertised.address.wildcard()) {
      problems.Add(Refuse(
          "advertised_listeners",
          fmt::format("clients cannot connect to {}; set the address that they use to reach this "
                      "broker, as {}://HOST:{}",
                      advertised.address.Describe(), advertised.name, advertised.address.port),
          ""));
    }
  }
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

void CheckPorts(const Options& options, Problems& problems) {
  std::vector<std::pair<std::string, HostPort>> all;
  for (const auto& listener : options.listeners)
    all.emplace_back(fmt::format("listeners ({})", listener.name), listener.address);
  all.emplace_back("peer_listener", options.peer_listener);
  all.emplace_back("admin_listener", options.admin_listener);
  if (options.schema_registry_listener)
    all.emplace_back("schema_registry_listener", *options.schema_registry_listener);
  for (auto later = all.begin(); later != all.end(); ++later) {
    for (auto earlier = all.begin(); earlier != later; ++earlier) {
      if (!Collide(earlier->second, later->second)) continue;
      problems.Add(
          Refuse(later->first,
                 fmt::format("port {} is also used by {}; each listener needs its own port",
                             later->second.port, earlier->first),
                 ""));
    }
  }
}

void CheckHeartbeats(const Options& options, Problems& problems) {
  const auto check = [&](std::string_view type, std::int32_t timeout_ms, std::int32_t interval_ms) {
    if (timeout_ms > interval_ms) return;
    problems.Add(Refuse(
        fmt::format("broker_defaults.group.{}.session.timeout.ms", type),
        fmt::format("{} ms would expire sessions between two heartbeats; it must be greater than "
                    "group.{}.heartbeat.interval.ms ({})",
                    timeout_ms, type, interval_ms),
        ""));
  };
  const auto settings = metadata::ResolveBrokerSettings(options.broker_defaults);
  check("consumer", settings.consumer_session_timeout_ms, settings.consumer_heartbeat_interval_ms);
  check("streams", settings.streams.session_timeout_ms, settings.streams.heartbeat_interval_ms);
}

Status CheckJournalDir(const Options& options) {
  const auto normal = [](const std::filesystem::path& path) {
    return (path / "").lexically_normal().string();
  };
  const std::string& dir = options.journal_device.dir;
  if (dir.empty() || options.data_dir.empty() || !normal(dir).starts_with(normal(options.data_dir)))
    return {};
  return Refuse("journal_dir", "must be outside data_dir; omit it to keep the journal there", "");
}

Status CheckTransportOfShards(const Options& options) {
  if (options.shards.value_or(0) == 0 || options.peer_transport == PeerTransport::kSockets)
    return {};
  return Refuse("shards",
                "requires peer_transport to be 'sockets'; change that, or set shards to 0", "");
}

void CheckTogether(Options& options, Problems& problems) {
  if (options.node_id == kNoBroker) problems.Add(Refuse("node_id", "is required", ""));
  if (options.data_dir.empty()) problems.Add(Refuse("data_dir", "is required", ""));
  problems.Add(CheckJournalDir(options));
  problems.Add(CheckTransportOfShards(options));
  CheckAdvertised(options, problems);
  CheckSecurity(options, problems);
  CheckPorts(options, problems);
  CheckHeartbeats(options, problems);
}

// Applies the sources in order. An invalid value is recorded, and loading continues.
class SourceLoader {
 public:
  explicit SourceLoader(const Sources& sources)
      : sources_(sources), is_properties_(IsPropertiesFile(sources.yaml_name)) {}

  // False if the file cannot be parsed at all.
  bool ReadSources() {
    for (const auto& definition : OptionTable()) {
      if (definition.default_value != kRequired)
        Set(definition.name, definition.default_value, "default");
    }
    const Result<RawOptions> raw = ParseFile();
    if (!raw) {
      report_.problems.push_back(raw.error());
      return false;
    }
    ApplyFile(*raw);
    ApplyEnvironment();
    ApplyOverrides();
    if (!report_.options.storage.configured()) return true;
    if (auto storage = CompleteS3Options(report_.options.storage, sources_.environment)) {
      report_.options.storage = *std::move(storage);
      WarnOfIgnoredFips();
    } else {
      AddProblem(storage.error());
    }
    return true;
  }

  // Leaves out problems that may only be the consequence of an invalid value.
  void CheckCombinations() {
    Problems problems;
    CheckTogether(report_.options, problems);
    for (const Error& error : problems.errors) {
      const std::string key = error.text.substr(0, error.text.find(':'));
      if (invalid_keys_.contains(key) ||
          (invalid_keys_.contains("listeners") && std::ranges::count(kListenerKeys, key) > 0))
        continue;
      AddProblem(error);
    }
    for (auto& warning : MigrationWarnings(properties_, report_.options))
      report_.warnings.push_back(std::move(warning));
    CheckDataDirs();
    WarnOfShortShareSession();
    WarnOfTokensWithoutScram();
  }

  CheckReport TakeReport() { return std::move(report_); }

 private:
  // Released versions start with anything in the later entries of log.dirs.
  void CheckDataDirs() {
    for (const std::string& why : RemoveUnusableDataDirs(report_.options)) {
      if (report_.options.data_dirs.are_from_log_dirs) {
        report_.warnings.push_back("ignoring an entry of log.dirs: " + why);
      } else {
        AddProblem(Refuse("data_dirs", why, "").error());
      }
    }
  }

  // Not an error as for the other types of group, because released versions start with it.
  void WarnOfShortShareSession() {
    const auto settings = metadata::ResolveBrokerSettings(report_.options.broker_defaults);
    if (settings.share_session_timeout_ms > settings.share_heartbeat_interval_ms) return;
    report_.warnings.push_back(fmt::format(
        "group.share.session.timeout.ms ({}) should be greater than "
        "group.share.heartbeat.interval.ms ({}); members will send three heartbeats per session "
        "timeout instead",
        settings.share_session_timeout_ms, settings.share_heartbeat_interval_ms));
  }

  void WarnOfTokensWithoutScram() {
    const Options& options = report_.options;
    const auto is_scram = [](const std::string& name) { return name.starts_with("SCRAM-"); };
    if (options.delegation_token_secret_file.empty() ||
        std::ranges::any_of(options.sasl_mechanisms, is_scram))
      return;
    report_.warnings.push_back(fmt::format(
        "delegation tokens are enabled, but they can log in only through SCRAM; add SCRAM-SHA-256 "
        "or SCRAM-SHA-512 to {}",
        is_properties_ ? "sasl.enabled.mechanisms" : "sasl_mechanisms"));
  }

  // Obeying the variable could cut off a working broker: most regions have no FIPS endpoints.
  void WarnOfIgnoredFips() {
    const auto fips = sources_.environment.find("AWS_USE_FIPS_ENDPOINT");
    if (fips == sources_.environment.end() || !InCapitals(fips->second).starts_with("TRUE")) return;
    const S3Options& storage = report_.options.storage;
    for (const auto& [key, endpoint] : {std::pair{"storage_endpoint", storage.endpoint},
                                        {"storage_sts_endpoint", storage.sts_endpoint}}) {
      // In GovCloud, the ordinary endpoint of STS is its FIPS endpoint.
      if (!endpoint.contains(".amazonaws.com") || endpoint.contains("-fips") ||
          endpoint.contains("sts.us-gov-"))
        continue;
      report_.warnings.push_back(
          fmt::format("AWS_USE_FIPS_ENDPOINT is ignored, and {} is used; set {}{} to a FIPS "
                      "endpoint (docs/reference/buckets.md)",
                      endpoint, is_properties_ ? "kronika." : "", key));
    }
  }

  void AddProblem(Error error) {
    // Variables and --set use the keys of the node file, whatever the form of the file.
    if (is_properties_ && error.where != "--set" && !sources_.environment.contains(error.where))
      error.text = InPropertiesForm(error.text, origins_);
    report_.problems.push_back(std::move(error));
  }

  // `config` is the entry of a map, if the problem is to be reported under that name.
  void Set(std::string_view key, std::string_view value, std::string_view where,
           std::string_view config = {}) {
    const auto definition = FindKey(key, where);
    if (!definition) return AddProblem(definition.error());
    const Status set = (*definition)->set(report_.options, value);
    if (set) return;
    invalid_keys_.emplace(key);
    const std::string name = config.empty() ? std::string(key) : fmt::format("{}.{}", key, config);
    AddProblem(Refuse(name, set.error().text, where).error());
  }

  Result<RawOptions> ParseFile() {
    if (!is_properties_) return ReadYaml(sources_.yaml, sources_.yaml_name);
    properties_ = ParseProperties(sources_.yaml);
    ServerProperties translated = FromServerProperties(properties_);
    for (const Error& error : translated.problems) {
      invalid_keys_.emplace(KeyOfProperty(error.where));
      report_.problems.push_back({error.code, error.where + ": " + error.text, sources_.yaml_name});
    }
    report_.options.oauth_expected.audiences = std::move(translated.oauth_audiences);
    report_.options.data_dirs = {.paths = std::move(translated.further_log_dirs),
                                 .are_from_log_dirs = true};
    for (const auto& [name, why] : translated.lost_protections)
      report_.options.lost_protection_values[name] = properties_.at(name);
    report_.options.lost_protections = std::move(translated.lost_protections);
    origins_ = std::move(translated.origins);
    report_.ignored = std::move(translated.ignored);
    report_.warnings = std::move(translated.warnings);
    return std::move(translated.options);
  }

  void ApplyFile(const RawOptions& raw) {
    const std::string& file = sources_.yaml_name;
    for (const auto& [key, value] : raw.values) Set(key, value, file);
    for (const auto& [key, map] : raw.maps) {
      const auto definition = FindKey(key, file);
      if (!definition) {
        AddProblem(definition.error());
      } else if ((*definition)->type != "map") {
        invalid_keys_.insert(key);
        AddProblem(Refuse(key, "must not be a map", file).error());
      } else {
        for (const auto& [config, value] : map)
          Set(key, fmt::format("{}={}", config, value), file, is_properties_ ? config : "");
      }
    }
  }

  void ApplyEnvironment() {
    for (const auto& [variable, value] : sources_.environment) {
      if (const std::string key = KeyOfVariable(variable); !key.empty()) {
        Set(key, value, variable);
      } else if (auto warning = UnknownVariableWarning(variable, value); !warning.empty()) {
        report_.warnings.push_back(std::move(warning));
      }
    }
  }

  void ApplyOverrides() {
    for (const std::string_view text : sources_.overrides) {
      if (!text.contains('=')) {
        AddProblem(Refuse("--set", fmt::format("'{}' is not KEY=VALUE", text), "--set").error());
        continue;
      }
      // topic_defaults.retention.ms=1000: the first dot ends the key.
      const auto end = text.find_first_of(".=");
      Set(text.substr(0, end), text.substr(end + 1), "--set");
    }
  }

  const Sources& sources_;
  const bool is_properties_;
  Properties properties_;
  PropertyOrigins origins_;
  std::set<std::string> invalid_keys_;
  CheckReport report_;
};

}  // namespace

HostPort Options::PeerAddress() const {
  const auto own = std::ranges::find(cluster_peers, node_id, &Peer::broker);
  return own == cluster_peers.end() ? peer_listener : own->address;
}

CheckReport CheckSources(const Sources& sources) {
  SourceLoader loader(sources);
  if (loader.ReadSources()) loader.CheckCombinations();
  return loader.TakeReport();
}

Result<Options> Load(const Sources& sources) {
  CheckReport report = CheckSources(sources);
  if (!report.problems.empty()) return std::unexpected(report.problems.front());
  return std::move(report.options);
}

Result<S3Options> LoadStorage(const Sources& sources) {
  SourceLoader loader(sources);
  loader.ReadSources();
  CheckReport report = loader.TakeReport();
  if (!report.problems.empty()) return std::unexpected(report.problems.front());
  if (report.options.storage.configured()) return std::move(report.options.storage);
  return Refuse("storage_url", "is not set; specify a bucket as s3://BUCKET/PREFIX", "");
}

}  // namespace kronika::config
