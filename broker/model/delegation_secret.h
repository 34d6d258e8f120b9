// What a broker derives from its secret for delegation tokens (decision 0079).
//
// Pure; any thread. Source: KIP-48.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/crypto/secret.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// Its Base64 is the token's SCRAM password.
Secret TokenHmac(const Secret& secret, std::string_view token_id);
// Identifies a token by its HMAC, and does not reveal that.
std::string TokenHmacDigest(const Secret& hmac);
// Tells two secrets apart, and reveals neither.
std::string SecretFingerprint(const Secret& secret);

// The number of valid tokens that were issued under another secret. `secret` may be empty.
std::size_t CountForeignTokens(const metadata::Image& image, const Secret& secret,
                               std::int64_t now_ms);

}  // namespace kronika::broker
