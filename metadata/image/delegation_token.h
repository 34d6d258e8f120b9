// A delegation token lets its holder log in as the token's owner for a limited time (KIP-48).
//
// Plain values; any thread. The token's password is an HMAC of its id under a secret from the node
// files. The metadata holds neither of them, so nobody can log in with a copy of it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kronika::metadata {

struct DelegationToken {
  std::string id = {};
  std::string owner = {};  // a principal, as are the next two
  std::string requester = {};
  std::vector<std::string> renewers = {};
  // Milliseconds since 1970, by the brokers' agreed clock.
  std::int64_t issued_ms = 0;
  std::int64_t expires_ms = 0;
  std::int64_t max_ms = 0;              // no renewal goes beyond it
  std::string secret_fingerprint = {};  // of the secret that the HMAC was computed with
  std::string hmac_digest = {};         // requests to renew or expire a token name only its HMAC
  bool operator==(const DelegationToken&) const = default;

  bool IsExpiredAt(std::int64_t now_ms) const { return expires_ms < now_ms; }
  bool IsRenewableBy(std::string_view principal) const {
    return principal == owner || std::ranges::find(renewers, principal) != renewers.end();
  }
  bool Involves(std::string_view principal) const {
    return principal == requester || IsRenewableBy(principal);
  }
};

// Creates a token, or changes its expiry.
struct DelegationTokenSet {
  DelegationToken token;
  bool operator==(const DelegationTokenSet&) const = default;
};

struct DelegationTokenRemoved {
  std::string id;
  bool operator==(const DelegationTokenRemoved&) const = default;
};

}  // namespace kronika::metadata
