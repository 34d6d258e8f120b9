// Reading the certificates and the key of a KeyStore, in the forms that Kafka's clients take.
//
// Any thread. Errors name the store, never its content or password.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <vector>

#include "cmd/client/tls_client.h"

namespace kronika::client {

struct StoreContent {
  std::vector<std::shared_ptr<X509>> certificates;
  std::shared_ptr<EVP_PKEY> key;  // may be null
};

// kInvalidArgument. A key in PEM is read only `with_key`.
Result<StoreContent> OpenStore(const KeyStore& store, bool with_key);

}  // namespace kronika::client
