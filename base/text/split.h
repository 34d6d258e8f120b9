// The parts of a text between separators, as views of it. Any thread.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace kronika {

// What stands before the first `separator`, or all; `text` loses both.
inline std::string_view TakePart(std::string_view& text, char separator) {
  const auto part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

// An empty text has no parts, and none follows a separator at its end.
inline std::vector<std::string_view> SplitAt(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) out.push_back(TakePart(text, separator));
  return out;
}

}  // namespace kronika
