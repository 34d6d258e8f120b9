// The parts of a value between its commas, as the node file and Kafka's properties have lists.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace kronika::config {

inline std::string_view Trimmed(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

inline std::string InCapitals(std::string_view text) {
  std::string out(text);
  std::ranges::transform(out, out.begin(),
                         [](char c) { return c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c; });
  return out;
}

// Without blanks around them; empty parts are passed over.
inline std::vector<std::string_view> PartsOf(std::string_view text) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    std::string_view part = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    part = Trimmed(part);
    if (!part.empty()) out.push_back(part);
  }
  return out;
}

}  // namespace kronika::config
