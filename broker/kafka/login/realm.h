// Realm: what all logins of one broker are judged by: mechanisms, users, signing keys, super users,
// and whether the metadata is fresh enough.
//
// One loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/crypto/crypto_pool.h"
#include "base/crypto/scram.h"
#include "broker/kafka/login/key_source.h"
#include "broker/kafka/request/services.h"
#include "broker/model/audit_log.h"
#include "broker/net/request_sink.h"
#include "metadata/acl/caller.h"

namespace kronika::broker {

struct KerberosAcceptor;  // kerberos_exchange.h

using CallerPtr = std::shared_ptr<const metadata::Caller>;

using DelegationTokenPtr = std::shared_ptr<const metadata::DelegationToken>;

// What a login rests on: a verifier, an OAuth token or a delegation token. A Kerberos login has
// none of them, and is never revoked.
struct Credential {
  std::string user = {};
  std::optional<ScramVerifier> verifier = {};
  std::optional<TokenGrant> token = {};
  DelegationTokenPtr delegation = nullptr;  // as it was at the login
};

// One line about a connection; what is empty is left out.
struct LoginTrace {
  std::string_view principal = {};
  std::string_view mechanism = {};
  std::string_view reason = {};
  std::string_view token = {};                 // the id of a delegation token
  const metadata::Caller* admitted = nullptr;  // whose groups are shown
};

inline constexpr std::string_view kBehindReason =
    "this broker has not heard from the metadata leader for 30 s";

struct Realm {
  const Services& services;
  CryptoPool* threads = nullptr;
  KeySource* key_source = nullptr;       // null without OAUTHBEARER
  KerberosAcceptor* kerberos = nullptr;  // null without GSSAPI
  std::vector<std::string> mechanisms = {};
  bool plain_without_tls = false;
  std::vector<std::string> super_users = {};

  // PLAIN and OAUTHBEARER send the secret itself, so by default they need TLS.
  std::vector<std::string> MechanismsFor(const net::Peer& peer) const;
  CallerPtr CallerOf(std::string principal, const net::Peer& peer,
                     const Credential& credential = {}) const;
  // Null: there is none with this id, or it has expired.
  DelegationTokenPtr FindDelegationToken(std::string_view id) const;
  // Safety rule C12.
  bool IsBehind() const;
  // Empty while the user's password keeps the session, the OAuth token's key is still in the key
  // set, or the delegation token is valid.
  std::string_view WhyRevoked(const Credential& credential) const;
  void Trace(AuditEvent event, const net::Peer& peer, const LoginTrace& trace) const;
};

}  // namespace kronika::broker
