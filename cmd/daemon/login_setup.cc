// See login_setup.h.
#include "cmd/daemon/login_setup.h"

#include <algorithm>
#include <utility>

#include "base/disk/read_file.h"
#include "broker/kafka/login/key_download.h"
#include "broker/kafka/login/key_file.h"

namespace kronika::cmd {

broker::TokenRules TokenRulesOf(const config::Options& options) {
  return {.issuer = options.oauth_expected.issuer,
          .audiences = options.oauth_expected.audiences,
          .algorithms = options.oauth_algorithms,
          .principal_claim = options.oauth_principal_claim,
          .groups_claim = options.oauth_groups_claim,
          .groups_delimiter = options.oauth_groups_delimiter};
}

Result<std::unique_ptr<broker::KerberosAcceptor>> OpenKerberos(const config::Options& options) {
  if (std::ranges::count(options.sasl_mechanisms, std::string_view("GSSAPI")) == 0) return nullptr;
  const config::KerberosOptions& keys = options.kerberos;
  const std::string realm =
      keys.default_realm.empty() ? DefaultKerberosRealm() : keys.default_realm;
  KerberosService service{.keytab = keys.keytab,
                          .principal = keys.principal,
                          .replay_cache = options.data_dir + "/kerberos.rcache"};
  if (!keys.principal.empty() && !keys.principal.contains('@')) service.principal += "@" + realm;
  if (const Status usable = CheckKerberosService(service); !usable)
    return Fail(ErrorCode::kInvalidArgument, "kerberos_keytab: " + usable.error().text);
  if (realm.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                "kerberos_default_realm: is required, because krb5.conf has no default_realm");
  }
  return std::make_unique<broker::KerberosAcceptor>(
      broker::KerberosAcceptor{.service = service, .rules = keys.rules, .default_realm = realm});
}

// The holder of one token can test guesses of the secret offline, so it has to be long.
Result<Secret> ReadTokenSecret(const config::Options& options) {
  constexpr std::size_t kSecretBytesMin = 32;
  const std::string& path = options.delegation_token_secret_file;
  if (path.empty()) return Secret();
  const auto refuse = [&](const std::string& why) {
    return Fail(ErrorCode::kInvalidArgument, "delegation_token_secret_file: " + path + ": " + why);
  };
  const auto bytes = ReadFileBytes(path, {.bytes_max = 4096, .regular_file_only = true});
  if (!bytes) return refuse(bytes.error().text);
  const Secret secret(std::string_view(*bytes).substr(0, bytes->find_last_not_of("\r\n") + 1));
  const auto is_visible = [](unsigned char each) { return each > ' '; };
  if (std::cmp_greater_equal(std::ranges::count_if(*bytes, is_visible), kSecretBytesMin))
    return secret;
  return refuse(
      "the secret has fewer than 32 characters besides blanks; make one with `openssl rand -base64 "
      "32`");
}

Result<std::shared_ptr<broker::KeySource>> OpenOauthKeys(const config::Options& options, Loop& loop,
                                                         Log& log) {
  const config::OauthKeys& keys = options.oauth_keys;
  const broker::TokenRules rules = TokenRulesOf(options);
  if (keys.empty()) return nullptr;
  if (!keys.is_url()) return broker::KeyFile::Open(loop, log, keys.location, rules);
  if (std::ranges::count(options.sasl_mechanisms, std::string_view("OAUTHBEARER")) == 0)
    return nullptr;
  return broker::OpenRemoteKeys(loop, log,
                                {.url = keys.location,
                                 .ca_file = keys.ca_file,
                                 .data_dir = options.data_dir,
                                 .refresh_interval = std::chrono::seconds(keys.refresh_seconds),
                                 .rules = rules});
}

Result<LoginKeys> OpenLoginKeys(const config::Options& options) {
  LoginKeys keys;
  KRONIKA_ASSIGN(keys.kerberos, OpenKerberos(options));
  KRONIKA_ASSIGN(keys.token_secret, ReadTokenSecret(options));
  return keys;
}

}  // namespace kronika::cmd
