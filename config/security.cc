// The checks of TLS and login that see several keys; see security.h.
#include "config/security.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::config {
namespace {

std::unexpected<Error> RefuseKey(std::string_view key, std::string_view why) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", key, why));
}

bool Has(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::count(names, name) > 0;
}

bool Speaks(const Options& options, SecurityProtocol protocol) {
  return std::ranges::any_of(options.listeners, [&](const auto& listener) {
    return options.ProtocolOf(listener.name) == protocol;
  });
}

Status Need(std::string_view key, const auto& value, std::string_view by) {
  if (!value.empty()) return {};
  return RefuseKey(key, fmt::format("is required by {}", by));
}

Status NeedListener(const Options& options, std::string_view key, std::string_view name) {
  if (std::ranges::count(options.listeners, name, &metadata::Listener::name) > 0) return {};
  return RefuseKey(key, fmt::format("there is no listener {}", name));
}

// A mistyped name would leave a listener without the protection that was meant for it.
void CheckNames(const Options& options, Problems& problems) {
  for (const auto& [name, protocol] : options.listener_protocols) {
    if (name != Name(protocol)) problems.Add(NeedListener(options, "listener_protocols", name));
  }
  for (const auto& name : options.allow_insecure_on) {
    if (name != "peer" && name != "admin" && name != "registry" && name != "listeners")
      problems.Add(NeedListener(options, "allow_insecure", name));
  }
  for (const auto& listener : options.listeners) {
    const std::string& name = listener.name;
    if (name.starts_with("SASL") && !ParseSecurityProtocol(name) &&
        !options.listener_protocols.contains(name))
      problems.Add(RefuseKey(
          "listener_protocols",
          fmt::format("specify the protocol of listener {0}, such as {0}:SASL_SSL", name)));
  }
  for (const auto& [name, auth] : options.tls_client_auth) {
    if (!name.empty()) {
      problems.Add(NeedListener(options, "tls_client_auth", name));
      if (NeedListener(options, "tls_client_auth", name) && !UsesTls(options.ProtocolOf(name)))
        problems.Add(RefuseKey("tls_client_auth", fmt::format("listener {} has no TLS", name)));
    } else if (auth == ClientAuth::kRequired && !Speaks(options, SecurityProtocol::kSsl)) {
      problems.Add(
          RefuseKey("tls_client_auth",
                    "'required' without a listener name applies to SSL listeners, and there is "
                    "none; for a SASL_SSL listener write NAME:required"));
    }
  }
}

void NeedPair(const Options& options, std::string_view by, Problems& problems) {
  problems.Add(Need("tls_certificate", options.tls_certificate,
                    fmt::format("{}; `kronika cert create` generates one", by)));
  problems.Add(Need("tls_key", options.tls_key, by));
}

void CheckTls(const Options& options, Problems& problems) {
  for (const auto& listener : options.listeners) {
    if (UsesTls(options.ProtocolOf(listener.name)))
      NeedPair(options, "listener " + listener.name, problems);
    if (options.ClientAuthOf(listener.name) != ClientAuth::kNone)
      problems.Add(Need("tls_client_authority", options.tls_client_authority, "tls_client_auth"));
  }
  if (options.admin_tls) NeedPair(options, "admin_tls", problems);
  if (options.peer_tls == PeerTls::kOff) return;
  problems.Add(Need("peer_tls_certificate", options.peer_tls_certificate,
                    "peer_tls; `kronika cert create` generates one"));
  problems.Add(Need("peer_tls_key", options.peer_tls_key, "peer_tls"));
  problems.Add(Need("peer_tls_authority", options.peer_tls_authority, "peer_tls"));
}

void CheckSasl(Options& options, Problems& problems) {
  auto& mechanisms = options.sasl_mechanisms;
  if (mechanisms.empty()) {
    mechanisms = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"};
    if (!options.oauth_keys.empty()) mechanisms.emplace_back("OAUTHBEARER");
    if (!options.kerberos.keytab.empty()) mechanisms.emplace_back("GSSAPI");
  }
  if (Has(mechanisms, "GSSAPI")) {
    problems.Add(Need("kerberos_keytab", options.kerberos.keytab,
                      "GSSAPI; set it to the keytab with the broker's service principal"));
    // A ticket from Active Directory lists the user's groups, and can itself reach 64 KiB.
    options.broker_defaults.emplace("sasl.server.max.receive.size", "131072");
  }
  if (Speaks(options, SecurityProtocol::kSaslPlaintext) && !Has(mechanisms, "SCRAM-SHA-256") &&
      !Has(mechanisms, "SCRAM-SHA-512") && !Has(mechanisms, "GSSAPI") &&
      !(options.sasl_plain_without_tls && Has(mechanisms, "PLAIN")))
    problems.Add(RefuseKey("sasl_mechanisms",
                           "a SASL_PLAINTEXT listener needs SCRAM or GSSAPI; PLAIN and OAUTHBEARER "
                           "are offered over TLS only. To accept unencrypted PLAIN passwords, set "
                           "'sasl_plain_without_tls: true'"));
  if (!Has(mechanisms, "OAUTHBEARER")) return;
  problems.Add(Need("oauth_keys", options.oauth_keys, "OAUTHBEARER"));
  problems.Add(Need("oauth_issuer", options.oauth_expected.issuer, "OAUTHBEARER"));
  problems.Add(Need("oauth_audience", options.oauth_expected.audiences, "OAUTHBEARER"));
  problems.Add(Need("oauth_algorithms", options.oauth_algorithms, "OAUTHBEARER"));
  problems.Add(Need("oauth_principal_claim", options.oauth_principal_claim, "OAUTHBEARER"));
}

struct Port {
  std::string_view key;
  std::string_view name;  // in allow_insecure
  HostPort address;
  bool encrypted = false;
  bool login = false;
  std::string_view advice;
};

Status CheckExposure(const Options& options, const Port& port) {
  if (port.address.loopback() || (port.encrypted && port.login)) return {};
  const auto& exempt = options.allow_insecure_on;
  if (options.allow_insecure || Has(exempt, port.name)) return {};
  if (Has(exempt, "listeners") && port.name != "peer") return {};
  std::string_view missing = port.encrypted ? "authentication" : "encryption";
  if (!port.encrypted && !port.login) missing = "encryption or authentication";
  return RefuseKey(
      port.key,
      fmt::format("{} is reachable from other machines, without {}; {}. If this is intended, add "
                  "{} to allow_insecure, or set 'allow_insecure: true' for all ports",
                  port.address.Describe(), missing, port.advice, port.name));
}

void CheckExposure(const Options& options, Problems& problems) {
  for (const auto& listener : options.listeners) {
    problems.Add(CheckExposure(
        options, {.key = "listeners",
                  .name = listener.name,
                  .address = listener.address,
                  .encrypted = UsesTls(options.ProtocolOf(listener.name)),
                  .login = options.DemandsLogin(listener.name),
                  .advice = "use SASL_SSL, or SSL with 'tls_client_auth: required'"}));
  }
  const bool peers = options.peer_tls == PeerTls::kRequire;
  problems.Add(CheckExposure(options, {.key = "peer_listener",
                                       .name = "peer",
                                       .address = options.peer_listener,
                                       .encrypted = peers,
                                       .login = peers,
                                       .advice = "set 'peer_tls: require'"}));
  const auto check_http = [&](std::string_view key, std::string_view name,
                              const HostPort& address) {
    problems.Add(
        CheckExposure(options, {.key = key,
                                .name = name,
                                .address = address,
                                .encrypted = options.admin_tls,
                                .login = options.admin_login != AdminLogin::kAuto,
                                .advice = "set 'admin_tls: true' and 'admin_login: required'"}));
  };
  check_http("admin_listener", "admin", options.admin_listener);
  if (options.schema_registry_listener)
    check_http("schema_registry_listener", "registry", *options.schema_registry_listener);
}

}  // namespace

void CheckSecurity(Options& options, Problems& problems) {
  CheckNames(options, problems);
  CheckTls(options, problems);
  CheckSasl(options, problems);
  CheckExposure(options, problems);
}

SecurityProtocol Options::ProtocolOf(std::string_view listener) const {
  const auto given = listener_protocols.find(listener);
  if (given != listener_protocols.end()) return given->second;
  return ParseSecurityProtocol(listener).value_or(SecurityProtocol::kPlaintext);
}

// As in Kafka, a SASL_SSL listener asks for certificates only when it is named (KIP-684).
ClientAuth Options::ClientAuthOf(std::string_view listener) const {
  auto given = tls_client_auth.find(listener);
  if (given == tls_client_auth.end() && ProtocolOf(listener) == SecurityProtocol::kSsl)
    given = tls_client_auth.find("");
  return given == tls_client_auth.end() ? ClientAuth::kNone : given->second;
}

bool Options::DemandsLogin(std::string_view listener) const {
  return UsesSasl(ProtocolOf(listener)) || ClientAuthOf(listener) == ClientAuth::kRequired;
}

bool Options::HasSecurity() const {
  return peer_tls != PeerTls::kOff || admin_tls || admin_login != AdminLogin::kAuto ||
         !super_users.empty() || std::ranges::any_of(listeners, [this](const auto& listener) {
           return ProtocolOf(listener.name) != SecurityProtocol::kPlaintext;
         });
}

}  // namespace kronika::config
