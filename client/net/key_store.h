// The forms of certificates and keys that Kafka's clients take, as the PEM that TlsContext takes.
//
// Any thread. Errors name the store, never its content or password.
#pragma once

#include <string>

#include "client/net/tls_client.h"

namespace kronika::client {

// Empty for no store. kInvalidArgument.
Result<std::string> PemOf(const KeyStore& store);

}  // namespace kronika::client
