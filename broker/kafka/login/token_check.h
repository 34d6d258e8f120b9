// OAuth's tokens (signed JWTs) and the keys that sign them (a JWKS). libjose checks signatures.
//
// Pure; any thread. CheckToken takes up to milliseconds for each key: not on the loop.
// 1. Only the rules name algorithms, and only the key set names keys: a token's own `jwk`, `jku`
//    and `x5u` are never looked at. Keys are public RSA or EC keys, so `none` and HMAC cannot pass.
// 2. No claim is read before the signature holds.
// 3. An error's text repeats nothing of the token.
// Source: RFC 7515, 7517, 7519 and 8725.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/crypto/secret.h"
#include "base/result.h"
#include "base/text/claim_path.h"

namespace kronika::broker {

struct TokenRules {
  std::string issuer = {};
  std::vector<std::string> audiences = {};  // none is empty
  std::vector<std::string> algorithms = {};
  std::string principal_claim = "sub";
  std::string groups_claim = {};  // see base/text/claim_path.h; empty: tokens have no groups
  // For a claim that is a string: what separates its groups, or "space", or "none". Empty: unknown.
  std::string groups_delimiter = {};
  ClaimPath groups_path = ParseClaimPath(groups_claim).value_or(ClaimPath());
};

struct SigningKey {
  std::string id;                       // empty: it has none
  std::vector<std::string> algorithms;  // of the rules', those that it serves
  std::string jwk;                      // its public numbers alone, in one spelling
  bool operator==(const SigningKey&) const = default;
};
using SigningKeys = std::vector<SigningKey>;

struct KeySet {
  SigningKeys keys = {};
  std::vector<std::string> left_out = {};  // for each damaged, weak or private key, why
};

struct TokenGrant {
  std::string user;
  std::int64_t expires_ms = 0;           // since 1970
  std::string jwk = {};                  // of the key that signed
  std::vector<std::string> groups = {};  // such as "Group:ops"; sorted
};

// Keys for other uses or algorithms are passed over. An empty list is valid: it revokes all keys.
// kInvalidArgument: not a key set, or none of its keys can be used.
Result<KeySet> ParseSigningKeys(std::string_view text, const TokenRules& rules);

// kNotFound: a newer key set might have its key. kDenied otherwise.
Result<TokenGrant> CheckToken(const Secret& token, const SigningKeys& keys, const TokenRules& rules,
                              std::int64_t now_ms);
// The part of CheckToken behind the signature; `claims` is JSON.
Result<TokenGrant> CheckClaims(std::string_view claims, const TokenRules& rules,
                               std::int64_t now_ms);

}  // namespace kronika::broker
