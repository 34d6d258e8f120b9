// Security: how a client encrypts its connections, and as whom it logs in.
//
// Immutable once it is made; the threads of a command share one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/crypto/secret.h"

namespace kronika {
class KerberosClient;  // base/crypto/kerberos.h
}

namespace kronika::client {

class TokenEndpoint;  // token_endpoint.h
class TlsClient;      // tls_client.h

struct Login {
  std::string mechanism;  // SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER or GSSAPI
  std::string user = {};
  Secret password = {};
  std::string token_file = {};  // OAUTHBEARER; read at each login, so a new token is picked up
  std::shared_ptr<TokenEndpoint> token_endpoint = {};  // in place of `token_file`
  std::string token_extensions = {};                   // each as "NAME=VALUE\1"
  std::shared_ptr<KerberosClient> kerberos = {};       // GSSAPI
};

struct Security {
  std::shared_ptr<const TlsClient> tls = {};  // null: no encryption
  std::optional<Login> login = {};
};

}  // namespace kronika::client
