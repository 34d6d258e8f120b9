// See query.h.
#include "base/text/query.h"

#include <fmt/format.h>

#include <cctype>
#include <charconv>
#include <cstdint>

#include "base/text/split.h"

namespace kronika {

std::vector<QueryParameter> ParseQuery(std::string_view text) {
  std::vector<QueryParameter> out;
  for (std::string_view pair : SplitAt(text, '&')) {
    if (pair.empty()) continue;
    const std::string_view name = TakePart(pair, '=');
    out.push_back({DecodeFormValue(name), DecodeFormValue(pair)});
  }
  return out;
}

std::string DecodeFormValue(std::string_view text) {
  std::string out;
  for (; !text.empty(); text.remove_prefix(1)) {
    std::uint8_t code = 0;
    if (text.starts_with('%') && text.size() >= 3 &&
        std::from_chars(text.data() + 1, text.data() + 3, code, 16).ptr == text.data() + 3) {
      out += static_cast<char>(code);
      text.remove_prefix(2);
    } else {
      out += text.front() == '+' ? ' ' : text.front();
    }
  }
  return out;
}

std::string EncodeFormValue(std::string_view text) {
  std::string out;
  for (const char letter : text) {
    const auto code = static_cast<unsigned char>(letter);
    const bool unreserved = std::isalnum(code) != 0 || std::string_view("-._~").contains(letter);
    out += unreserved ? std::string(1, letter) : fmt::format("%{:02X}", code);
  }
  return out;
}

}  // namespace kronika
