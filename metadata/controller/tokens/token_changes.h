// The controller's decisions about delegation tokens. The broker that forwards a request has
// checked how its caller logged in; the controller never sees the secret or a token's HMAC.
//
// Pure functions; any thread. Source: KIP-48, KIP-373.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// Requests that name a token by its HMAC, and DescribeDelegationToken, read all tokens.
inline constexpr std::size_t kTokensMax = 20'000;
inline constexpr std::size_t kTokensPerRequesterMax = 5'000;
inline constexpr std::size_t kTokenPrincipalBytesMax = 4096;  // of owner and renewers together
// For so long, a request about an expired token is told that it has expired.
inline constexpr std::int64_t kExpiredTokensKeptMs = 3'600'000;

// The numbers travel between brokers.
enum class TokenOutcome : std::uint8_t {
  kDone = 0,
  kNotFound = 1,
  kExpired = 2,
  kNotRenewer = 3,
  kDenied = 4,
  kTooMany = 5,
};

struct TokenDecision {
  TokenOutcome outcome = TokenOutcome::kDone;
  Records records = {};
  DelegationToken token = {};  // as it is afterwards
};

const DelegationToken* FindTokenByDigest(const Image& image, std::string_view hmac_digest);

// `draft` lacks the requester and the times. A `lifetime_ms` below 1 asks for the longest one.
TokenDecision CreateToken(const ControllerView& view, DelegationToken draft,
                          std::int64_t lifetime_ms);
// A `period_ms` below 1 asks for the longest one.
TokenDecision RenewToken(const ControllerView& view, std::string_view hmac_digest,
                         std::int64_t period_ms);
// A negative `period_ms` removes the token.
TokenDecision ExpireToken(const ControllerView& view, std::string_view hmac_digest,
                          std::int64_t period_ms);

// The removals of at most `count_max` tokens that expired more than kExpiredTokensKeptMs ago.
Records RemoveExpiredTokens(const ControllerView& view, std::size_t count_max);

}  // namespace kronika::metadata
