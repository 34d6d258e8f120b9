// Which of a broker's SASL mechanisms a listener offers. Pure; any thread.
#pragma once

#include <string_view>

#include "base/crypto/security_protocol.h"

namespace kronika::broker {

// PLAIN and OAUTHBEARER send the secret itself, so by default they need TLS.
inline bool IsOffered(std::string_view mechanism, SecurityProtocol protocol,
                      bool plain_without_tls) {
  if (mechanism == "PLAIN") return UsesTls(protocol) || plain_without_tls;
  return mechanism != "OAUTHBEARER" || UsesTls(protocol);
}

}  // namespace kronika::broker
