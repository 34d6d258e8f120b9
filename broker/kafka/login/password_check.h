// A password against a user's SCRAM verifiers: for SASL's PLAIN and for the admin port.
//
// Called on the loop; the hashing runs on the threads for cryptography.
// 1. The password of either of the user's mechanisms is accepted.
// 2. A refusal costs one hash of each mechanism, whether or not the user exists.
#pragma once

#include <cstddef>
#include <string>

#include "base/crypto/crypto_pool.h"
#include "base/crypto/scram.h"
#include "base/result.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// A longer password is wrong. It bounds what waits for the threads.
inline constexpr std::size_t kPasswordBytesMax = 4096;

struct PasswordAttempt {
  std::string user;
  Secret password;
  std::string host;  // the client's address: addresses take turns on the threads
};

// `done` gets the verifier that matched, which a newer image may no longer have, or kDenied. False,
// and `done` is never called, if too many checks wait.
[[nodiscard]] bool CheckPassword(CryptoPool& threads, const metadata::Image& image,
                                 PasswordAttempt attempt, Done<ScramVerifier> done);

}  // namespace kronika::broker
