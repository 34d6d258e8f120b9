// The URLs and responses of an OAuth identity provider, for brokers and for the command line.
//
// Pure; any thread. Source: RFC 6749, sections 5.1 and 5.2.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/crypto/secret.h"
#include "base/result.h"

namespace kronika {

// Whether the host is localhost, [::1] or an address in 127.0.0.0/8.
bool IsLoopbackProvider(std::string_view url);
// Accepts https://, and http:// on loopback. kInvalidArgument; the text does not repeat the URL.
Status CheckProviderUrl(std::string_view url);

struct TokenResponse {
  Secret token = {};  // empty: missing, or not printable ASCII
  std::optional<std::chrono::seconds> lifetime = {};
  std::string error = {};  // a code such as invalid_client; free text might repeat a secret
};
TokenResponse ParseTokenResponse(std::string_view json);

}  // namespace kronika
