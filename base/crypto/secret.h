// Secret: a password, a token or a key, as a value that cannot get into a log line by accident.
//
// Any thread.
// 1. A Secret has no formatter, no stream operator and no conversion. Reveal() is the only way to
//    its bytes.
// 2. Comparing two takes a time that depends on their sizes alone.
// 3. Its memory is overwritten when it is freed. What it was made from is the caller's to clear.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace kronika {

class Secret {
 public:
  Secret() = default;
  explicit Secret(std::string_view bytes) : bytes_(bytes.begin(), bytes.end()) {}
  Secret(const Secret&) = default;
  Secret(Secret&&) noexcept = default;
  Secret& operator=(Secret other) noexcept {
    bytes_.swap(other.bytes_);
    return *this;
  }
  ~Secret();

  std::string_view Reveal() const { return {bytes_.data(), bytes_.size()}; }
  std::size_t size() const { return bytes_.size(); }
  bool empty() const { return bytes_.empty(); }
  bool operator==(const Secret& other) const;

 private:
  std::vector<char> bytes_;
};

// For salts, nonces and passwords: from OpenSSL's generator, since an Rng can be predicted.
std::string RandomBytes(std::size_t count);
std::string RandomLettersAndDigits(std::size_t count);

}  // namespace kronika
