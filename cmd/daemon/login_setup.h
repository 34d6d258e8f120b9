// Turns the node file's OAuth and Kerberos keys into what logins are verified with.
//
// Main thread, before the loop runs.
#pragma once

#include <memory>

#include "broker/kafka/login/kerberos_exchange.h"
#include "broker/kafka/login/token_check.h"
#include "config/options.h"

namespace kronika::cmd {

broker::TokenRules TokenRulesOf(const config::Options& options);

// Null if GSSAPI is not enabled. kInvalidArgument: no library, usable keytab or default realm.
Result<std::unique_ptr<broker::KerberosAcceptor>> OpenKerberos(const config::Options& options);

}  // namespace kronika::cmd
