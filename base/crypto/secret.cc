#include "base/crypto/secret.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include "base/check.h"

namespace kronika {

Secret::~Secret() {
  if (!empty()) OPENSSL_cleanse(bytes_.data(), size());
}

bool Secret::operator==(const Secret& other) const {
  return size() == other.size() && CRYPTO_memcmp(bytes_.data(), other.bytes_.data(), size()) == 0;
}

std::string RandomBytes(std::size_t count) {
  std::string bytes(count, '\0');
  const int drawn =
      RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count));
  KRONIKA_CHECK(drawn == 1);
  return bytes;
}

std::string RandomLettersAndDigits(std::size_t count) {
  constexpr std::string_view kAlphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  std::string text;
  while (text.size() < count) {
    for (const char byte : RandomBytes(count - text.size())) {
      // The last two of the 64 values are drawn again, so that all letters are equally likely.
      const std::size_t at = static_cast<unsigned char>(byte) % 64U;
      if (at < kAlphabet.size()) text.push_back(kAlphabet[at]);
    }
  }
  return text;
}

}  // namespace kronika
