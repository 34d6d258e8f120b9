// See re2_syntax.h.
#include "base/text/re2_syntax.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

namespace kronika {
namespace {

constexpr std::size_t kRepeatsMax = 1000;  // RE2's
constexpr std::size_t kWrittenOutBytesMax = 32 << 10;

// The length of `text` up to the end of the first `closing` at or after `from`, or all of it.
std::size_t LengthThrough(std::string_view text, std::string_view closing, std::size_t from) {
  const std::size_t at = text.find(closing, from);
  return at == std::string_view::npos ? text.size() : at + closing.size();
}

std::size_t CharacterClassLength(std::string_view text) {
  std::size_t at = text.starts_with("[^") ? 2 : 1;
  if (text.substr(at).starts_with(']')) ++at;  // there it stands for itself
  while (at < text.size() && text[at] != ']') {
    const std::string_view next = text.substr(at, std::string_view("[:^xdigit:]").size());
    const bool named = next.starts_with("[:") && next.substr(2).contains(":]");
    at += named ? LengthThrough(next, ":]", 2) : text[at] == '\\' ? 2 : 1;
  }
  return std::min(at + 1, text.size());
}

// Of an escape, a quotation or a character class, in which brackets mean nothing; else 1.
std::size_t PatternTokenLength(std::string_view text) {
  if (text.starts_with("\\Q")) return LengthThrough(text, "\\E", 2);
  if (text.starts_with("\\x{")) return LengthThrough(text, "}", 3);
  if (text.starts_with('\\')) return std::min<std::size_t>(2, text.size());
  return text.starts_with('[') ? CharacterClassLength(text) : 1;
}

// Of the `(?<name>` or `(?P<name>` that `text` begins with; 0: it begins with neither.
std::size_t NamedOpeningLength(std::string_view text) {
  if (!text.starts_with("(?<") && !text.starts_with("(?P<")) return 0;
  const std::size_t begin = text.find('<') + 1;
  const std::size_t end = text.find_first_not_of(
      "_0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz", begin);
  // Without the name, `(?<name>?:x)` would read as a right pattern.
  const bool named = end != std::string_view::npos && end > begin && text[end] == '>' &&
                     !text.substr(end + 1).starts_with('?');
  return named ? end + 1 : 0;
}

// `{least}`, `{least,}` or `{least,most}`.
struct CountedRepeat {
  std::size_t least = 0;
  std::optional<std::size_t> most = {};
  std::size_t length = 0;  // of its text

  std::size_t copies() const { return std::max<std::size_t>(most.value_or(least), 1); }
};

// None: `text` does not begin with one that is right.
std::optional<CountedRepeat> ReadCountedRepeat(std::string_view text) {
  if (!text.starts_with('{')) return std::nullopt;
  std::string_view left = text.substr(1);
  const auto take_number = [&left]() -> std::optional<std::size_t> {
    std::size_t number = 0;
    const auto [end, error] = std::from_chars(left.data(), left.data() + left.size(), number);
    const auto digits = static_cast<std::size_t>(end - left.data());
    if (error != std::errc() || number > kRepeatsMax || (digits > 1 && left.front() == '0'))
      return std::nullopt;
    left.remove_prefix(digits);
    return number;
  };
  const auto least = take_number();
  auto most = least;
  if (left.starts_with(',')) {
    left.remove_prefix(1);
    most = take_number();
  }
  if (!least || !left.starts_with('}') || most.value_or(*least) < *least) return std::nullopt;
  return CountedRepeat{.least = *least, .most = most, .length = text.size() - left.size() + 1};
}

// It ends in `{1}`, so that a following operator means what it meant after the repetition.
std::string WrittenOut(const std::string& group, const CountedRepeat& repeat, bool lazy) {
  std::string out = "(?:";
  for (std::size_t i = 0; i < repeat.least; ++i) out += group;
  for (std::size_t i = repeat.least; i < repeat.most.value_or(0); ++i)
    out += group + (lazy ? "??" : "?");
  if (!repeat.most) out += group + (lazy ? "*?" : "*");
  return out + "){1}";
}

}  // namespace

std::string WithoutGroupNames(std::string_view pattern) {
  std::string out;
  while (!pattern.empty()) {
    const std::size_t opening = NamedOpeningLength(pattern);
    const std::size_t length = opening > 0 ? opening : PatternTokenLength(pattern);
    out += pattern.substr(0, opening > 0 ? 1 : length);
    pattern.remove_prefix(length);
  }
  return out;
}

std::string ToRe2Syntax(std::string_view pattern) {
  struct Group {
    std::size_t begin = 0;   // in `out`
    std::size_t copies = 1;  // the largest product of the nested counts in it
  };
  const std::string unnamed = WithoutGroupNames(pattern);
  std::string out;
  std::vector<Group> open(1);
  Group last;  // what a repetition here would repeat
  for (std::string_view left = unnamed; !left.empty();) {
    const auto repeat = ReadCountedRepeat(left);
    const std::string_view token =
        left.substr(0, repeat ? repeat->length : PatternTokenLength(left));
    left.remove_prefix(token.size());
    if (repeat && last.copies * repeat->copies() > kRepeatsMax) {
      const std::string group = out.substr(last.begin);
      if (out.size() + (group.size() + 2) * repeat->copies() > kWrittenOutBytesMax) return unnamed;
      out.resize(last.begin);
      out += WrittenOut(group, *repeat, left.starts_with('?'));
      last = {};
      continue;
    }
    if (repeat) open.back().copies = std::max(open.back().copies, last.copies * repeat->copies());
    last = {};
    if (token == "(") open.push_back({.begin = out.size()});
    if (token == ")" && open.size() > 1) {
      last = open.back();
      open.pop_back();
      open.back().copies = std::max(open.back().copies, last.copies);
    }
    out += token;
  }
  return out;
}

}  // namespace kronika
