// Counts in messages: "1 record", "2 records".
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace kronika {

// The count and its noun. Without `plural`, the plural is `singular` with an "s".
std::string Plural(std::integral auto count, std::string_view singular,
                   std::string_view plural = {}) {
  std::string out = std::to_string(count);
  out += ' ';
  out += count == 1 || plural.empty() ? singular : plural;
  if (count != 1 && plural.empty()) out += 's';
  return out;
}

}  // namespace kronika
