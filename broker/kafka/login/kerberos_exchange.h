// The broker's side of the SASL mechanism GSSAPI; base/crypto/kerberos.h shows the messages.
//
// One loop. Tickets are verified on the threads for cryptography.
#pragma once

#include <memory>
#include <string>

#include "base/crypto/kerberos.h"
#include "base/crypto/kerberos_rules.h"
#include "broker/kafka/login/exchange.h"

namespace kronika::broker {

// What all Kerberos logins of a broker share. It outlives the threads, which read the constants.
struct KerberosAcceptor {
  const KerberosService service;
  const KerberosRules rules;
  const std::string default_realm;
  std::string problem = {};  // the last failure of the broker's own files, until a ticket passes
};

std::unique_ptr<Exchange> MakeKerberosExchange(const Realm& realm, std::string host);

}  // namespace kronika::broker
