// ScramServer: the broker's half of one SCRAM login.
//
// Pure; any thread.
// 1. The final message has to repeat the first one's header and this login's nonce, and its proof
//    covers both: a recorded login cannot be played again.
// 2. librdkafka before 2.6.1 puts its own nonce once more in front. Exactly that form is accepted
//    as well; it still holds the broker's fresh part.
// Source: RFC 5802, section 5.
#pragma once

#include <string>
#include <string_view>

#include "base/crypto/scram.h"
#include "base/result.h"
#include "broker/kafka/login/sasl_messages.h"

namespace kronika::broker {

inline constexpr std::size_t kScramNonceLetters = 32;

// Stands in for a user who does not exist: the same name always gets the same salt, and no proof
// matches.
ScramVerifier DecoyVerifier(ScramMechanism mechanism, const Secret& key, std::string_view user);

class ScramServer {
 public:
  // `own_nonce` is random and printable, without a comma.
  ScramServer(ScramFirst first, ScramVerifier verifier, std::string_view own_nonce);

  const ScramFirst& first() const { return first_; }
  const ScramVerifier& verifier() const { return verifier_; }
  // The broker's first message.
  std::string Challenge() const;
  // The broker's final message for the client's. kInvalidArgument; kDenied: the proof is wrong.
  Result<std::string> Finish(std::string_view message) const;

 private:
  const ScramFirst first_;
  const ScramVerifier verifier_;
  const std::string nonce_;
};

}  // namespace kronika::broker
