// See delegation_secret.h.
#include "broker/model/delegation_secret.h"

#include "base/crypto/scram.h"

namespace kronika::broker {

Secret TokenHmac(const Secret& secret, std::string_view token_id) {
  return ScramHmac(ScramMechanism::kSha512, secret, token_id);
}

std::string TokenHmacDigest(const Secret& hmac) {
  return std::string(
      ScramHmac(ScramMechanism::kSha256, Secret("delegation token"), hmac.Reveal()).Reveal());
}

// With another hash function than the tokens' HMACs, so that it is none of them.
std::string SecretFingerprint(const Secret& secret) {
  if (secret.empty()) return {};
  return std::string(
      ScramHmac(ScramMechanism::kSha256, secret, "fingerprint").Reveal().substr(0, 8));
}

std::size_t CountForeignTokens(const metadata::Image& image, const Secret& secret,
                               std::int64_t now_ms) {
  if (image.delegation_tokens.empty()) return 0;
  const std::string own = SecretFingerprint(secret);
  std::size_t count = 0;
  image.delegation_tokens.ForEach([&](const std::string&, const auto& token) {
    if (token->secret_fingerprint != own && !token->IsExpiredAt(now_ms)) ++count;
  });
  return count;
}

}  // namespace kronika::broker
