// Numbers from text, without locale or exceptions. Any thread.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace kronika {

// A text that is a number of this type and nothing else.
template <class Number>
std::optional<Number> ParseWhole(std::string_view text) {
  Number out{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return out;
}

}  // namespace kronika
