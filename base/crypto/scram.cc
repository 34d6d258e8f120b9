#include "base/crypto/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/check.h"

namespace kronika {
namespace {

constexpr std::size_t kSaltBytes = 25;

using Block = std::array<unsigned char, EVP_MAX_MD_SIZE>;

const EVP_MD* Digest(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? EVP_sha256() : EVP_sha512();
}

// Never null, which OpenSSL takes for "no key" rather than for an empty one.
const unsigned char* Raw(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.empty() ? "" : bytes.data());
}

Secret TakeKey(ScramMechanism mechanism, Block& block) {
  Secret key({reinterpret_cast<const char*>(block.data()), ScramKeyBytes(mechanism)});
  OPENSSL_cleanse(block.data(), block.size());
  return key;
}

Secret Hash(ScramMechanism mechanism, const Secret& key) {
  Block out;
  const int done =
      EVP_Digest(Raw(key.Reveal()), key.size(), out.data(), nullptr, Digest(mechanism), nullptr);
  KRONIKA_CHECK(done == 1);
  return TakeKey(mechanism, out);
}

// Both have the size of a key.
Secret Xor(ScramMechanism mechanism, const Secret& left, const Secret& right) {
  Block out;
  for (std::size_t i = 0; i < ScramKeyBytes(mechanism); ++i)
    out[i] = static_cast<unsigned char>(left.Reveal()[i] ^ right.Reveal()[i]);
  return TakeKey(mechanism, out);
}

Secret ClientKey(ScramMechanism mechanism, const Secret& salted_password) {
  return ScramHmac(mechanism, salted_password, "Client Key");
}

}  // namespace

std::string_view Name(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

std::optional<ScramMechanism> ParseScramMechanism(std::string_view name) {
  for (const ScramMechanism mechanism : kScramMechanisms) {
    if (name == Name(mechanism)) return mechanism;
  }
  return std::nullopt;
}

std::size_t ScramKeyBytes(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? 32 : 64;
}

std::string ScramSaltFrom(std::string_view bytes) {
  constexpr std::string_view kAlphabet = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::string salt(bytes.substr(0, kSaltBytes));
  for (char& c : salt) c = kAlphabet[static_cast<unsigned char>(c) % kAlphabet.size()];
  return salt;
}

std::string NewScramSalt() {
  return ScramSaltFrom(RandomBytes(kSaltBytes));
}

Secret ScramHmac(ScramMechanism mechanism, const Secret& key, std::string_view text) {
  Block out;
  const auto* done = HMAC(Digest(mechanism), Raw(key.Reveal()), static_cast<int>(key.size()),
                          Raw(text), text.size(), out.data(), nullptr);
  KRONIKA_CHECK(done != nullptr);
  return TakeKey(mechanism, out);
}

Secret SaltPassword(ScramMechanism mechanism, const Secret& password, std::string_view salt,
                    std::int32_t iterations) {
  Block out;
  const std::string_view text = password.Reveal();
  const int done = PKCS5_PBKDF2_HMAC(text.data(), static_cast<int>(text.size()), Raw(salt),
                                     static_cast<int>(salt.size()), iterations, Digest(mechanism),
                                     static_cast<int>(ScramKeyBytes(mechanism)), out.data());
  KRONIKA_CHECK(done == 1);
  return TakeKey(mechanism, out);
}

ScramVerifier MakeVerifier(ScramMechanism mechanism, const Secret& salted_password,
                           std::string_view salt, std::int32_t iterations) {
  return {.mechanism = mechanism,
          .salt = std::string(salt),
          .iterations = iterations,
          .stored_key = Hash(mechanism, ClientKey(mechanism, salted_password)),
          .server_key = ScramHmac(mechanism, salted_password, "Server Key")};
}

ScramVerifier NewVerifier(ScramMechanism mechanism, const Secret& password,
                          std::int32_t iterations) {
  const std::string salt = NewScramSalt();
  return MakeVerifier(mechanism, SaltPassword(mechanism, password, salt, iterations), salt,
                      iterations);
}

bool MatchesPassword(const ScramVerifier& verifier, const Secret& password) {
  if (verifier.iterations < 1) return false;
  const ScramMechanism mechanism = verifier.mechanism;
  const Secret salted = SaltPassword(mechanism, password, verifier.salt, verifier.iterations);
  return Hash(mechanism, ClientKey(mechanism, salted)) == verifier.stored_key;
}

Secret ClientProof(ScramMechanism mechanism, const Secret& salted_password,
                   std::string_view auth_message) {
  const Secret key = ClientKey(mechanism, salted_password);
  return Xor(mechanism, key, ScramHmac(mechanism, Hash(mechanism, key), auth_message));
}

bool MatchesProof(const ScramVerifier& verifier, const Secret& proof,
                  std::string_view auth_message) {
  const ScramMechanism mechanism = verifier.mechanism;
  if (proof.size() != ScramKeyBytes(mechanism)) return false;
  const Secret key = Xor(mechanism, proof, ScramHmac(mechanism, verifier.stored_key, auth_message));
  return Hash(mechanism, key) == verifier.stored_key;
}

Secret ServerSignature(const ScramVerifier& verifier, std::string_view auth_message) {
  return ScramHmac(verifier.mechanism, verifier.server_key, auth_message);
}

std::string ToSaslName(std::string_view name) {
  std::string text;
  for (const char c : name) {
    if (c == ',' || c == '=') {
      text += c == ',' ? "=2C" : "=3D";
    } else {
      text += c;
    }
  }
  return text;
}

std::optional<std::string> FromSaslName(std::string_view text) {
  if (text.empty()) return std::nullopt;
  std::string name;
  while (!text.empty()) {
    if (text.starts_with("=2C") || text.starts_with("=3D")) {
      name += text[1] == '2' ? ',' : '=';
      text.remove_prefix(3);
      continue;
    }
    if (text[0] == '=' || text[0] == ',' || text[0] == '\0') return std::nullopt;
    name += text[0];
    text.remove_prefix(1);
  }
  return name;
}

}  // namespace kronika
