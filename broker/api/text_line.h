// One line of the formats in released_text.h: words that are separated by single spaces, of which
// the last may be free text. An empty optional is "-", a bool "yes" or "no", and a list has commas.
//
// Pure; any thread.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "base/text/parse_number.h"
#include "base/text/split.h"
#include "broker/api/members.h"

namespace kronika::broker::api {

template <class T>
std::string ToWord(const T& value) {
  if constexpr (Optional<T>) {
    return value ? ToWord(*value) : "-";
  } else if constexpr (List<T>) {
    std::string out;
    for (const auto& item : value) out += (out.empty() ? "" : ",") + ToWord(item);
    return out;
  } else if constexpr (Id<T>) {
    return std::to_string(value.value);
  } else if constexpr (std::same_as<T, bool>) {
    return value ? "yes" : "no";
  } else if constexpr (std::integral<T>) {
    return std::to_string(value);
  } else if constexpr (std::same_as<T, Uuid>) {
    return value.ToString();
  } else {
    return std::string(std::string_view(value));
  }
}

// False if the word is not of the type.
template <class T>
bool FromWord(std::string_view word, T& out) {
  const auto assign = [&out](const auto& parsed) {
    if (parsed) out = *parsed;
    return parsed.has_value();
  };
  if constexpr (Optional<T>) {
    return word == "-" || FromWord(word, out.emplace());
  } else if constexpr (List<T>) {
    return std::ranges::all_of(SplitAt(word, ','), [&](std::string_view item) {
      return FromWord(item, out.emplace_back());
    });
  } else if constexpr (Id<T>) {
    return FromWord(word, out.value);
  } else if constexpr (std::same_as<T, bool>) {
    out = word == "yes";
    return out || word == "no";
  } else if constexpr (std::integral<T>) {
    return assign(ParseWhole<T>(word));
  } else if constexpr (std::same_as<T, Uuid>) {
    return assign(Uuid::Parse(word));
  } else {
    out = word;
    return !word.empty();
  }
}

// With its line end.
std::string ToLine(const auto& first, const auto&... others) {
  std::string line = ToWord(first);
  ((line += " " + ToWord(others)), ...);
  std::ranges::replace(line, '\n', ' ');
  return line + "\n";
}

}  // namespace kronika::broker::api
