// See login_setup.h.
#include "cmd/daemon/login_setup.h"

#include <algorithm>

namespace kronika::cmd {

broker::TokenRules TokenRulesOf(const config::Options& options) {
  return {.issuer = options.oauth_expected.issuer,
          .audiences = options.oauth_expected.audiences,
          .algorithms = options.oauth_algorithms,
          .principal_claim = options.oauth_principal_claim};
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

}  // namespace kronika::cmd
