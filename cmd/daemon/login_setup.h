// Turns the node file's keys for OAuth, Kerberos and delegation tokens into what logins are
// verified with.
//
// Main thread, before the loop runs.
#pragma once

#include <memory>

#include "broker/kafka/login/kerberos_exchange.h"
#include "broker/kafka/login/key_source.h"
#include "broker/kafka/login/token_check.h"
#include "config/options.h"

namespace kronika::cmd {

broker::TokenRules TokenRulesOf(const config::Options& options);

// Null if GSSAPI is not enabled. kInvalidArgument: no library, usable keytab or default realm.
Result<std::unique_ptr<broker::KerberosAcceptor>> OpenKerberos(const config::Options& options);

// Empty if delegation tokens are disabled. kInvalidArgument: the file is unreadable or too short.
Result<Secret> ReadTokenSecret(const config::Options& options);

// Null if no key set is needed. One from a URL is cached in the data directory.
Result<std::shared_ptr<broker::KeySource>> OpenOauthKeys(const config::Options& options, Loop& loop,
                                                         Log& log);

struct LoginKeys {
  std::unique_ptr<broker::KerberosAcceptor> kerberos;
  Secret token_secret;
};
// Both of the above.
Result<LoginKeys> OpenLoginKeys(const config::Options& options);

}  // namespace kronika::cmd
