// See scram_server.h.
#include "broker/kafka/login/scram_server.h"

#include <utility>

#include "base/text/base64.h"

namespace kronika::broker {

ScramVerifier DecoyVerifier(ScramMechanism mechanism, const Secret& key, std::string_view user) {
  return {.mechanism = mechanism, .salt = ScramSaltFrom(ScramHmac(mechanism, key, user).Reveal())};
}

ScramServer::ScramServer(ScramFirst first, ScramVerifier verifier, std::string_view own_nonce)
    : first_(std::move(first)),
      verifier_(std::move(verifier)),
      nonce_(first_.nonce + std::string(own_nonce)) {}

std::string ScramServer::Challenge() const {
  return "r=" + nonce_ + ",s=" + ToBase64(verifier_.salt) +
         ",i=" + std::to_string(verifier_.iterations);
}

Result<std::string> ScramServer::Finish(std::string_view message) const {
  KRONIKA_ASSIGN(const auto last, ParseScramFinal(message));
  if (last.header != first_.header)
    return Fail(ErrorCode::kInvalidArgument,
                "the final message has another GS2 header than the client's first SCRAM message");
  if (last.nonce != nonce_ && last.nonce != first_.nonce + nonce_) {
    return Fail(ErrorCode::kInvalidArgument,
                "the final message has another nonce than this SCRAM exchange");
  }
  const std::string auth_message = first_.bare + "," + Challenge() + "," + last.without_proof;
  if (!MatchesProof(verifier_, last.proof, auth_message))
    return Fail(ErrorCode::kDenied, "wrong password");
  return "v=" + ToBase64(ServerSignature(verifier_, auth_message).Reveal());
}

}  // namespace kronika::broker
