// See property_advice.h.
#include "config/property_advice.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/parts.h"

namespace kronika::config {
namespace {

struct KafkaName {
  std::string_view key;
  std::string_view property;
};
// Advice uses the first row of a key.
constexpr KafkaName kKafkaNames[] = {
    {"advertised_listeners", "advertised.listeners"},
    {"cluster_peers", "controller.quorum.voters"},
    {"data_dir", "log.dirs"},
    {"data_dir", "log.dir"},
    {"kerberos_principal_rules", "sasl.kerberos.principal.to.local.rules"},
    {"listener_protocols", "listener.security.protocol.map"},
    {"listeners", "listeners"},
    {"node_id", "node.id"},
    {"node_id", "broker.id"},
    {"oauth_audience", "sasl.oauthbearer.expected.audience"},
    {"oauth_issuer", "sasl.oauthbearer.expected.issuer"},
    {"oauth_keys", "sasl.oauthbearer.jwks.endpoint.url"},
    {"oauth_principal_claim", "sasl.oauthbearer.sub.claim.name"},
    {"rack", "broker.rack"},
    {"sasl_mechanisms", "sasl.enabled.mechanisms"},
    {"super_users", "super.users"},
    {"tls_client_auth", "ssl.client.auth"},
    {"tls_principal_rules", "ssl.principal.mapping.rules"}};

// Empty if `word` is no key.
std::string PropertyOfKey(std::string_view word, const PropertyOrigins& origins) {
  constexpr std::string_view kBrokerConfig = "broker_defaults.";
  if (const auto origin = origins.find(word); origin != origins.end()) return origin->second;
  if (word.starts_with(kBrokerConfig)) return std::string(word.substr(kBrokerConfig.size()));
  const auto* row = std::ranges::find(kKafkaNames, word, &KafkaName::key);
  if (row != std::end(kKafkaNames)) return std::string(row->property);
  if (std::ranges::count(OptionTable(), word, &OptionDefinition::name) == 0) return "";
  return fmt::format("kronika.{}", word);
}

// Empty if the property needs no action.
std::string_view ActionFor(std::string_view name, std::string_view value, const Options& options) {
  if (name == "controller.quorum.voters" && PartsOf(value).size() > 1)
    return "the voters form a cluster only with `kronika start --bootstrap`; otherwise run "
           "`kronika "
           "format --brokers ID@HOST:PORT,... >founding` once, then `kronika format --config FILE "
           "--from founding` on each broker";
  if (name == "zookeeper.connect" ||
      (name == "controller.quorum.bootstrap.servers" && PartsOf(value).size() > 1) ||
      (name == "process.roles" && value == "broker"))
    return "brokers form a cluster without ZooKeeper or separate controllers; give each a "
           "kronika.peer_listener=HOST:PORT, and list them in `kronika format --brokers "
           "ID@HOST:PORT,...` before the first start (docs/start/install.md)";
  if (name == "process.roles" && value == "controller")
    return "there are no dedicated controllers; leave this node out, or add a client listener to "
           "run it as a broker";
  if (name == "authorizer.class.name")
    return "ACLs apply only after `kronika rights enforce`; `kronika rights show` has the mode";
  if (options.HasSecurity() && (name.ends_with("plain.sasl.jaas.config") ||
                                name.ends_with("sasl.server.callback.handler.class")))
    return "JAAS users and Java classes are not loaded; create users with `kronika user`, or "
           "verify OAuth tokens with a JWKS (docs/secure/login.md)";
  if (options.HasSecurity() && options.kerberos.keytab.empty() &&
      (name == "sasl.kerberos.service.name" || name.ends_with(".gssapi.sasl.jaas.config")))
    return "Kerberos is off; to enable it, list GSSAPI in sasl.enabled.mechanisms "
           "(docs/secure/login.md#kerberos)";
  if (options.HasSecurity() &&
      (name.ends_with("ssl.keystore.key") || name.ends_with("ssl.truststore.certificates")))
    return "inline PEM is not read; save it to a file, and set the location of the store";
  if (name.starts_with("delegation.token.") && name.ends_with(".key"))
    return "an inline secret is not read; save it to a file, and set "
           "kronika.delegation_token_secret_file (docs/secure/login.md#delegation-tokens)";
  if (name != "log.dirs" && name != "log.dir" && name != "broker.rack") return "";
  if (value.contains(" #") || value.contains("\t#"))
    return "the text after # is part of the value, as in Kafka; put the comment on its own line";
  if (value.starts_with('"') || value.starts_with('\'') || value.starts_with("\u201c"))
    return "the quotes are part of the value, as in Kafka; remove them";
  if (value.contains("${")) return "${...} is not expanded; write the value itself";
  if (name != "broker.rack" && value.find(':') == 1)
    return "a Windows path is a relative path on Linux; use a path such as /var/lib/kronika";
  return "";
}

}  // namespace

std::string_view KeyOfProperty(std::string_view property) {
  const auto* row = std::ranges::find(kKafkaNames, property, &KafkaName::property);
  return row == std::end(kKafkaNames) ? std::string_view() : row->key;
}

std::string InPropertiesForm(std::string_view message, const PropertyOrigins& origins) {
  std::string out;
  while (!message.empty()) {
    const auto word = message.substr(0, std::max<std::size_t>(1, message.find_first_of(" ':;,")));
    message.remove_prefix(word.size());
    const bool quoted = out.ends_with('\'');
    // Keys such as "listeners" and "rack" are also ordinary words.
    const bool may_be_key = out.empty() || quoted || word.contains('_');
    const std::string property = may_be_key ? PropertyOfKey(word, origins) : "";
    out += property.empty() ? word : std::string_view(property);
    if (!property.empty() && quoted && message.starts_with(": ")) {
      out += '=';
      message.remove_prefix(2);
    }
  }
  return out;
}

std::vector<std::string> MigrationWarnings(const Properties& properties, const Options& options) {
  std::vector<std::string> out;
  for (const auto& [name, value] : properties) {
    const std::string_view action = ActionFor(name, Trimmed(value), options);
    if (!value.empty() && !action.empty()) out.push_back(fmt::format("{}: {}", name, action));
  }
  const bool expects_remote_clients = properties.contains("advertised.listeners") ||
                                      properties.contains("advertised.host.name") ||
                                      properties.contains("zookeeper.connect");
  if (expects_remote_clients && !properties.contains("listeners") &&
      options.listeners.size() == 1 && options.listeners.front().address.loopback()) {
    out.push_back(fmt::format(
        "listeners: is not set, so the broker listens on {} only; for clients on other machines, "
        "set listeners=PLAINTEXT://HOST:PORT and kronika.allow_insecure=PLAINTEXT",
        options.listeners.front().address.Describe()));
  }
  return out;
}

}  // namespace kronika::config
