// What a listener speaks, under Kafka's names, and what it asks of the other end's certificate.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kronika {

// The numbers are Kafka's.
enum class SecurityProtocol : std::uint8_t { kPlaintext, kSsl, kSaslPlaintext, kSaslSsl };

inline constexpr std::array<std::string_view, 4> kSecurityProtocolNames = {
    "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

constexpr std::string_view Name(SecurityProtocol protocol) {
  return kSecurityProtocolNames[static_cast<std::size_t>(protocol)];
}

constexpr std::optional<SecurityProtocol> ParseSecurityProtocol(std::string_view name) {
  for (std::size_t i = 0; i < kSecurityProtocolNames.size(); ++i) {
    if (kSecurityProtocolNames[i] == name) return static_cast<SecurityProtocol>(i);
  }
  return std::nullopt;
}

constexpr bool UsesTls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSsl || protocol == SecurityProtocol::kSaslSsl;
}

constexpr bool UsesSasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSaslPlaintext || protocol == SecurityProtocol::kSaslSsl;
}

// Whether a client shows a certificate. One that is shown must be valid, also with kRequested.
enum class ClientAuth : std::uint8_t { kNone, kRequested, kRequired };

}  // namespace kronika
