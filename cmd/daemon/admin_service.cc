// See admin_service.h.
#include "cmd/daemon/admin_service.h"

#include <algorithm>
#include <utility>

#include "base/net/host_addresses.h"
#include "broker/api/json.h"
#include "broker/api/released_text.h"
#include "broker/kafka/login/freshness.h"
#include "broker/node/broker.h"
#include "cmd/daemon/broker_config.h"

namespace kronika::cmd {

using broker::admin::HttpAnswer;
using broker::admin::HttpRequest;

namespace {

using broker::admin::AnonymousAccess;
using broker::admin::CertificateLogins;

AnonymousAccess AnonymousAccessOf(const config::Options& options, HttpPortKind port) {
  AnonymousAccess out;
  for (const auto& listener : options.listeners) {
    if (options.DemandsLogin(listener.name)) {
      out.has_listener_with_login = true;
      continue;
    }
    for (std::string& address : AddressesOf(listener.address.host))
      out.open_addresses.push_back(std::move(address));
  }
  const bool is_admin = port == HttpPortKind::kAdmin;
  const HostPort address = is_admin ? options.admin_listener : *options.schema_registry_listener;
  // `true` speaks only of the ports that other machines reach.
  const bool is_exempt =
      std::ranges::contains(options.allow_insecure_on, is_admin ? "admin" : "registry") ||
      (options.allow_insecure && !address.loopback());
  if (is_exempt) {
    out.exemption = is_admin && out.has_listener_with_login
                        ? AnonymousAccess::Exemption::kReports
                        : AnonymousAccess::Exemption::kEverything;
  }
  return out;
}

CertificateLogins CertificateLoginsOf(const config::Options& options) {
  const auto takes_certificates = [&](const auto& listener) {
    return options.ProtocolOf(listener.name) == SecurityProtocol::kSsl &&
           options.ClientAuthOf(listener.name) != ClientAuth::kNone;
  };
  if (std::ranges::any_of(options.listeners, takes_certificates)) return CertificateLogins::kAll;
  return options.admin_tls ? CertificateLogins::kIfEnforced : CertificateLogins::kNone;
}

bool LoginsNeedCertificate(const config::Options& options) {
  bool has_sasl = false;
  for (const auto& listener : options.listeners) {
    if (!UsesSasl(options.ProtocolOf(listener.name))) continue;
    if (options.ClientAuthOf(listener.name) != ClientAuth::kRequired) return false;
    has_sasl = true;
  }
  return has_sasl;
}

bool IsPasswordMechanism(const std::string& name) {
  return name == "PLAIN" || name.starts_with("SCRAM");
}

// Every cluster is founded with a password, which must not be a way around other logins.
bool ArePasswordsOnlyForReports(const config::Options& options) {
  const auto demands_login = [&](const auto& each) { return options.DemandsLogin(each.name); };
  return options.admin_login != config::AdminLogin::kPasswords &&
         LoginMethodsOf(options).passwords.empty() &&
         std::ranges::any_of(options.listeners, demands_login);
}

Duration FailureDelayOf(const config::Options& options) {
  return std::chrono::milliseconds(
      metadata::ResolveBrokerSettings(options.broker_defaults).failed_login_delay_ms);
}

std::string KerberosHostOf(const config::Options& options) {
  for (const auto& listener : options.advertised_listeners) {
    if (UsesSasl(options.ProtocolOf(listener.name))) return listener.address.host;
  }
  return "";
}

}  // namespace

broker::admin::GuardOptions GuardOptionsOf(const config::Options& options, HttpPortKind port) {
  return {.has_security = options.HasSecurity(),
          .login_required = options.admin_login != config::AdminLogin::kAuto,
          .anonymous = AnonymousAccessOf(options, port),
          .certificate_logins = CertificateLoginsOf(options),
          .passwords_without_tls = options.sasl_plain_without_tls,
          .logins_need_certificate = LoginsNeedCertificate(options),
          .passwords_only_for_reports = ArePasswordsOnlyForReports(options),
          .super_users = options.super_users,
          .principal_rules = options.tls_principal_rules,
          .failure_delay = FailureDelayOf(options)};
}

broker::KeySource* BearerKeysOf(const config::Options& options, broker::KeySource* keys) {
  return std::ranges::contains(options.sasl_mechanisms, "OAUTHBEARER") ? keys : nullptr;
}

broker::admin::KnownRights RightsKnownTo(const broker::Broker& broker) {
  if (!broker.started()) return {};
  const auto age = broker.MetadataAge();
  return {
      .image = broker.Image(), .caught_up = age.has_value(), .fresh = broker::IsFreshEnough(age)};
}

AdminService::AdminService(Parts parts, const config::Options& options)
    : parts_(parts),
      options_(options),
      sasl_({.realm = [this] { return LoginRealm(); },
             .kerberos_host = KerberosHostOf(options),
             .failure_delay = FailureDelayOf(options)}),
      guard_({.loop = parts.broker.loop(),
              .crypto = parts.crypto,
              .audit = parts.broker.audit(),
              .known = [this] { return RightsKnownTo(parts_.broker); },
              .admitted = [this](const HttpRequest& request) { return Route(request); },
              .token_keys = BearerKeysOf(options, parts.oauth_keys),
              .sasl = &sasl_},
             GuardOptionsOf(options, HttpPortKind::kAdmin)) {}

HttpAnswer AdminService::Route(const HttpRequest& request) {
  HttpAnswer answer = parts_.router.Answer(
      request, [this](const HttpRequest& asked) { return parts_.services.Answer(asked); });
  if (!request.conceals_reason || !answer.later) return answer;
  return {
      .later = [this, later = std::move(answer.later)](const broker::admin::Responder& respond) {
        later([this, respond](HttpAnswer probe) { respond(Conceal(std::move(probe))); });
      }};
}

HttpAnswer AdminService::Conceal(HttpAnswer probe) {
  const bool ready = probe.status == 200;
  if (!ready && probe.body != logged_probe_ && probe_lines_.Next(parts_.broker.loop().Now())) {
    logged_probe_ = probe.body;
    parts_.log.Info("not ready: {}", probe.body.substr(0, probe.body.find('\n')));
  }
  const broker::api::Readiness bare{
      .ready = ready, .reason = ready ? "" : "not ready; the broker's log has the reason"};
  probe.body = probe.content_type == broker::admin::kJsonType ? broker::api::ToJson(bare) + "\n"
                                                              : broker::api::ToText(bare);
  return probe;
}

// It does not wait for the listeners, so that a recovery can log in to a broker without a quorum.
const broker::Realm* AdminService::LoginRealm() {
  if (!realm_ && parts_.broker.started()) {
    realm_.emplace(broker::Realm{.services = services_.emplace(parts_.broker.MakeServices()),
                                 .threads = &parts_.crypto,
                                 .key_source = parts_.oauth_keys,
                                 .kerberos = parts_.kerberos,
                                 .mechanisms = options_.sasl_mechanisms,
                                 .plain_without_tls = options_.sasl_plain_without_tls});
    if (ArePasswordsOnlyForReports(options_))
      std::erase_if(realm_->mechanisms, IsPasswordMechanism);
  }
  return realm_ ? &*realm_ : nullptr;
}

}  // namespace kronika::cmd
