// See realm.h.
#include "broker/kafka/login/realm.h"

#include <algorithm>
#include <utility>

#include "broker/kafka/login/freshness.h"
#include "broker/kafka/login/offered_mechanisms.h"
#include "broker/kafka/login/session_groups.h"

namespace kronika::broker {

std::vector<std::string> Realm::MechanismsFor(const net::Peer& peer) const {
  std::vector<std::string> offered;
  for (const std::string& name : mechanisms) {
    const bool can_verify = ParseScramMechanism(name) || name == "PLAIN" ||
                            (name == "GSSAPI" && kerberos != nullptr) ||
                            (name == "OAUTHBEARER" && key_source != nullptr);
    if (can_verify && IsOffered(name, peer.protocol, plain_without_tls)) offered.push_back(name);
  }
  return offered;
}

CallerPtr Realm::CallerOf(std::string principal, const net::Peer& peer,
                          const Credential& credential) const {
  const bool super_user = std::ranges::find(super_users, principal) != super_users.end();
  metadata::Caller caller{.principal = std::move(principal),
                          .address = metadata::NormalAddress(peer.host),
                          .super_user = super_user,
                          .delegated = credential.delegation != nullptr};
  if (credential.token) caller.groups = credential.token->groups;
  return std::make_shared<const metadata::Caller>(std::move(caller));
}

DelegationTokenPtr Realm::FindDelegationToken(std::string_view id) const {
  const metadata::ImagePtr image = services.metadata->Image();
  const DelegationTokenPtr* token = image->delegation_tokens.Find(id);
  return token != nullptr && !(*token)->IsExpiredAt(services.agreed_wall_ms()) ? *token : nullptr;
}

bool Realm::IsBehind() const {
  return !services.metadata_age || !IsFreshEnough(services.metadata_age());
}

std::string_view Realm::WhyRevoked(const Credential& credential) const {
  if (credential.delegation) {
    return FindDelegationToken(credential.delegation->id)
               ? ""
               : "the delegation token has expired or was revoked";
  }
  if (credential.token) {
    const SigningKeys& keys = *key_source->keys();
    const bool kept =
        std::ranges::find(keys, credential.token->jwk, &SigningKey::jwk) != keys.end();
    return kept ? "" : "the token's key was taken out of oauth_keys";
  }
  if (!credential.verifier) return "";
  const metadata::ImagePtr image = services.metadata->Image();
  const ScramVerifier* now = image->FindVerifier(credential.user, credential.verifier->mechanism);
  if (now == nullptr) return "the user was deleted";
  return now->KeepsSessionsOf(*credential.verifier) ? "" : "the password was changed";
}

void Realm::Trace(AuditEvent event, const net::Peer& peer, const LoginTrace& trace) const {
  const std::string groups =
      trace.admitted == nullptr
          ? ""
          : DescribeSessionGroups(services.metadata->Image()->acls, trace.admitted->principal,
                                  trace.admitted->groups);
  services.audit->Write(event, {{"principal", trace.principal},
                                {"address", peer.host},
                                {"listener", peer.listener},
                                {"mechanism", trace.mechanism},
                                {"token", trace.token},
                                {"groups", groups},
                                {"reason", trace.reason}});
}

}  // namespace kronika::broker
