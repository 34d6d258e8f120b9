// See translation.h.
#include "cmd/kronika/image/translation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/text/parse_number.h"
#include "cmd/kronika/image/layout.h"
#include "cmd/kronika/image/stores.h"
#include "config/check.h"
#include "config/kafka_settings.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

// The largest record batch that is left to a journal of four files of 16 MiB.
constexpr std::int64_t kSmallJournalBatchBytes = 4 << 20;

// These configure the broker as a client, or Java's libraries. Ignoring them admits nobody.
constexpr std::string_view kHarmlessSecuritySettings[] = {"ssl.endpoint.identification.",
                                                          "ssl.protocol",
                                                          "ssl.keymanager.",
                                                          "ssl.trustmanager.",
                                                          "ssl.secure.random.",
                                                          "sasl.mechanism",
                                                          "sasl.login.",
                                                          "sasl.client.",
                                                          "sasl.kerberos.",
                                                          "sasl.oauthbearer.token.endpoint.",
                                                          "sasl.oauthbearer.jwks.endpoint."};

// Bitnami reads the value of X from the file that X_FILE names.
void ReadSecretFiles(Settings& settings, const Surroundings& surroundings) {
  constexpr std::string_view kSuffix = ".file";
  for (const auto& [name, variable] : settings.origins) {
    if (!name.ends_with(kSuffix) || name.ends_with("truststore.file") || settings.Get(name).empty())
      continue;
    if (!settings.for_bitnami && !name.contains("password")) continue;
    const auto text = surroundings.ReadText(settings.Take(name));
    if (!text) settings.Refuse(name, text.error().Describe());
    if (text)
      settings.properties[name.substr(0, name.size() - kSuffix.size())] =
          text->substr(0, text->find_last_not_of("\r\n") + 1);
  }
}

// Kronika has one value of these settings for all listeners, so the listeners must agree.
void MergeListenerSettings(Settings& settings, bool (*uses)(SecurityProtocol),
                           const std::string& family) {
  const auto listeners = settings.ClientListeners(uses);
  config::Properties given;  // setting -> a property that has it
  for (const auto& [name, value] : settings.properties) {
    for (const KafkaListener& each : listeners) {
      if (name.starts_with(each.Prefix() + family)) given[name.substr(each.Prefix().size())] = name;
    }
  }
  for (const auto& [setting, property] : given) {
    std::set<std::string> values;
    for (const KafkaListener& each : listeners) {
      settings.SetDefault(each.Prefix() + setting, settings.Get(setting));
      values.insert(settings.Take(each.Prefix() + setting));
    }
    if (values.size() > 1)
      settings.Refuse(property, "all listeners share this setting; give them the same value");
    settings.properties[setting] = *values.rbegin();
  }
}

// Whether this ignored property of a listener with TLS or SASL may decide who gets in.
bool RestrictsClients(const Settings& settings, const std::string& name) {
  const std::string value = settings.Get(name);
  if (value.empty()) return false;
  // Kafka's brokers ignore these too: the first without an SSL listener, the second always.
  if (name == "ssl.client.auth" || name == "sasl.jaas.config") return false;
  if (name.ends_with("ssl.enabled.protocols") && value.contains("TLSv1.2")) return false;
  if (value.starts_with("org.apache.kafka.") &&
      value.ends_with(".OAuthBearerValidatorCallbackHandler"))
    return false;
  if (std::ranges::any_of(kHarmlessSecuritySettings,
                          [&](auto part) { return name.contains(part); }))
    return false;
  const auto applies = [&](bool (*uses)(SecurityProtocol), std::string_view family) {
    return std::ranges::any_of(settings.ClientListeners(uses), [&](const KafkaListener& each) {
      return name.starts_with(family) || (name.starts_with(each.Prefix()) &&
                                          name.substr(each.Prefix().size()).contains(family));
    });
  };
  return applies(UsesTls, "ssl.") || applies(UsesSasl, "sasl.") ||
         applies(UsesSasl, "connections.max.reauth");
}

// Removes what the broker would ignore, and reports each variable under its own name.
void ReportVariables(Settings& settings) {
  config::Properties used = settings.origins;
  const auto translated = config::FromServerProperties(settings.properties);
  for (const auto& [name, why] : translated.ignored) {
    if (RestrictsClients(settings, name)) {
      settings.Refuse(name,
                      "Kronika cannot honour this security setting; remove it to start "
                      "without it (docs/secure/security.md)");
    } else if (translated.lost_protections.contains(name)) {
      settings.Refuse(name, config::ExplainProtectiveSetting(why));
    } else if (used.contains(name)) {
      settings.notes.push_back(fmt::format("{} has no effect: {}", used[name], why));
    }
    used.erase(name);
    settings.properties.erase(name);
  }
  std::vector<std::string> names;
  for (const auto& [property, variable] : used) names.push_back(variable);
  if (!names.empty())
    settings.notes.insert(settings.notes.begin(), fmt::format("using {}", fmt::join(names, ", ")));
}

std::string PrintProperties(const config::Properties& properties) {
  std::string out;
  for (const auto& [name, value] : properties) {
    out += name + "=";
    for (const char letter : value) {
      const bool escaped = letter == '\\' || letter == '\n' || letter == '\r';
      out += escaped ? fmt::format("\\u{:04x}", static_cast<unsigned char>(letter))
                     : std::string(1, letter);
    }
    out += '\n';
  }
  return out;
}

config::CheckReport CheckAsBroker(const Settings& settings, const Surroundings& surroundings) {
  return config::CheckSources({.yaml = PrintProperties(settings.properties),
                               .yaml_name = "server.properties",
                               .environment = surroundings.environment});
}

// PLAIN is among Bitnami's default mechanisms, but not among Kafka's.
void OfferPlainAsKafkaWould(Settings& settings) {
  const std::string mechanisms = config::InCapitals(settings.Get("sasl.enabled.mechanisms"));
  const bool enabled = mechanisms.empty() ? settings.for_bitnami : mechanisms.contains("PLAIN");
  if (enabled && std::ranges::count(settings.ClientListeners(UsesSasl),
                                    SecurityProtocol::kSaslPlaintext, &KafkaListener::protocol) > 0)
    settings.SetDefault("kronika.sasl_plain_without_tls", "true");
}

bool ListensOnlyOnLoopback(const config::Options& options) {
  return std::ranges::all_of(options.listeners,
                             [](const auto& each) { return each.address.loopback(); });
}

// The admin port and the console are opened only to those who can read all records anyway.
void AddImageDefaults(Settings& settings, const Surroundings& surroundings, bool enforces_acls) {
  const config::Options options = CheckAsBroker(settings, surroundings).options;
  const bool open = !enforces_acls && !options.HasSecurity() && !ListensOnlyOnLoopback(options);
  const std::string& admin = surroundings.admin_listener;
  settings.SetDefault("kronika.admin_listener",
                      open ? admin : "127.0.0.1:" + admin.substr(admin.rfind(':') + 1));
  if (open) settings.SetDefault("kronika.console", "open");
  // A setup that protects Kafka's replication was refused unless it has peer_tls.
  settings.SetDefault("kronika.allow_insecure",
                      options.peer_listener.loopback() ? "listeners" : "listeners,peer");
  settings.SetDefault("kronika.shards", "0");
  const auto batch = options.topic_defaults.find("max.message.bytes");
  if (batch != options.topic_defaults.end() &&
      ParseWhole<std::int64_t>(batch->second).value_or(0) > kSmallJournalBatchBytes)
    return;
  settings.SetDefault("kronika.journal_files", "4");
  settings.SetDefault("kronika.journal_file_bytes", "16MiB");
  // An eighth of the reserve is held as a file, which by default is as large as this journal.
  if (options.cluster_peers.empty()) settings.SetDefault("kronika.disk_reserve_bytes", "64MiB");
}

}  // namespace

StartPlan PlanStart(Settings settings, const Surroundings& surroundings) {
  StartPlan plan;
  ReadSecretFiles(settings, surroundings);
  settings.SetDefault("cluster.id", settings.Take("kraft.cluster.id"));
  plan.cluster_id = settings.Take("cluster.id");
  settings.Take("log.dir");
  settings.properties["log.dirs"] = surroundings.data_dir;
  for (const std::string& directory : surroundings.further_dirs)
    settings.properties["log.dirs"] += "," + directory;
  CompleteListeners(settings, surroundings);
  ResolveLayout(settings, surroundings);
  plan.zookeeper = settings.zookeeper;
  plan.controllers = settings.controllers;
  plan.topics = TakeInitialTopics(settings, surroundings);
  for (const char* family : {"ssl.key", "ssl.truststore.", "ssl.principal."})
    MergeListenerSettings(settings, UsesTls, family);
  for (const char* family : {"sasl.enabled.mechanisms", "sasl.oauthbearer."})
    MergeListenerSettings(settings, UsesSasl, family);
  plan.files = ConvertStores(settings, surroundings);
  plan.access = TakeAccess(settings, surroundings);
  ReportVariables(settings);
  OfferPlainAsKafkaWould(settings);
  AddImageDefaults(settings, surroundings, plan.access.enforces_acls);

  config::CheckReport report = CheckAsBroker(settings, surroundings);
  if (plan.access.enforces_acls && report.problems.empty() && !plan.topics.topics.empty())
    CheckMayCreateTopics(report.options.super_users, settings, surroundings);
  for (const Error& error : report.problems) {
    const std::string subject = error.text.substr(0, error.text.find(':'));
    settings.problems.push_back(surroundings.environment.contains(error.where)
                                    ? error.Describe()
                                    : settings.OriginOf(subject) +
                                          error.text.substr(subject.size()));
  }
  if (settings.problems.empty() && ListensOnlyOnLoopback(report.options)) {
    settings.notes.emplace_back(
        "warning: all listeners are on loopback, which published ports and other containers do not "
        "reach. Unless the container uses the host's network, listen on 0.0.0.0");
  }
  plan.options = std::move(report.options);
  plan.config_path = surroundings.run_dir + "/server.properties";
  plan.files[plan.config_path] = PrintProperties(settings.properties);
  plan.notes = std::move(settings.notes);
  plan.problems = std::move(settings.problems);
  return plan;
}

}  // namespace kronika::cmd::container
