// TokenEndpoint: gets OAuth tokens with the client credentials grant (RFC 6749, section 4.4).
//
// Any thread; blocks. All connections of a command share one token, which is replaced after half of
// its lifetime. While the provider is down, the token is used until it expires. No error contains
// the secret or a token.
#pragma once

#include <mutex>
#include <string>

#include "base/crypto/oauth_provider.h"
#include "base/objects/http_client.h"
#include "client/net/clock.h"

namespace kronika::client {

struct TokenEndpointOptions {
  std::string url;     // has passed CheckProviderUrl()
  Secret credentials;  // "CLIENT_ID:CLIENT_SECRET"
  std::string scope;
  std::string ca_pem;  // empty: the system's CAs
};

class TokenEndpoint {
 public:
  struct Token {
    Secret value = {};
    bool reused = false;
  };

  explicit TokenEndpoint(TokenEndpointOptions options);

  // kDenied: retrying will not help. kUnavailable: it may.
  Result<Token> Get(Moment deadline);
  // For a token that a broker has rejected.
  void Discard(const Secret& token);

 private:
  Result<TokenResponse> RequestToken(Moment deadline);

  const TokenEndpointOptions options_;
  HttpClient http_;
  std::mutex mutex_;  // held during a request, so that other threads wait for its token
  Secret token_;
  Moment refresh_at_ = Moment::min();
  Moment expires_at_ = Moment::min();
  Moment retry_at_ = Moment::min();
  Error failure_;  // repeated until `retry_at_`
};

}  // namespace kronika::client
