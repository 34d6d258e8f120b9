// See ecma_pattern.h.
#include "schema/json/ecma_pattern.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <string>

#include "base/text/re2_syntax.h"
#include "base/text/utf8.h"

namespace kronika::schema::json {
namespace {

// A pattern gets the first of these that holds its program, and fills the rest with a cache.
constexpr std::size_t kBytesOfOnePattern[] = {std::size_t{64} << 10, std::size_t{4} << 20};
constexpr std::size_t kBytesOfAllPatternsMax = std::size_t{64} << 20;

constexpr std::string_view kEcmaSpaces = R"(\t-\r\p{Zs}\x{2028}\x{2029}\x{FEFF})";

// `pattern` begins with a backslash. Takes the escape, and returns RE2's for it.
std::string TakeEscape(std::string_view& pattern, bool in_class) {
  const std::string_view escape = pattern.substr(0, 2);
  pattern.remove_prefix(escape.size());
  if (escape == "\\s")
    return in_class ? std::string(kEcmaSpaces) : fmt::format("[{}]", kEcmaSpaces);
  if (escape == "\\S" && !in_class) return fmt::format("[^{}]", kEcmaSpaces);
  if (escape != "\\u" || pattern.size() < 4) return std::string(escape);
  const std::string_view code = pattern.substr(0, 4);
  // Half of a surrogate pair would match nothing. RE2 refuses the escape as it stands.
  if ((code[0] == 'D' || code[0] == 'd') && code[1] > '7') return std::string(escape);
  pattern.remove_prefix(code.size());
  return fmt::format("\\x{{{}}}", code);
}

// Rewrites what RE2 lacks, or would take for something else.
std::string FromEcmaSyntax(std::string_view pattern) {
  std::string out;
  bool in_class = false;
  while (!pattern.empty()) {
    const char next = pattern.front();
    if (next == '\\') {
      out += TakeEscape(pattern, in_class);
      continue;
    }
    if (!in_class && (pattern.starts_with("[]") || pattern.starts_with("[^]"))) {
      out += pattern[1] == '^' ? R"([\s\S])" : R"([^\s\S])";
      pattern.remove_prefix(pattern.find(']') + 1);
      continue;
    }
    pattern.remove_prefix(1);
    if (next == '.' && !in_class) {
      out += R"([^\n\r\x{2028}\x{2029}])";
      continue;
    }
    if (next == '[' && in_class) out += '\\';
    out += next;
    in_class = next == '[' || (in_class && next != ']');
  }
  return ToRe2Syntax(out);
}

}  // namespace

Result<Regex> PatternCompiler::Compile(std::string_view pattern) {
  if (const auto known = compiled_.find(pattern); known != compiled_.end()) return known->second;
  const std::string text = FromEcmaSyntax(pattern);
  Regex regex;
  for (const std::size_t bytes : kBytesOfOnePattern) {
    bytes_ += bytes;
    if (bytes_ > kBytesOfAllPatternsMax) {
      return Fail(ErrorCode::kUnsupported,
                  fmt::format("the patterns need more than {} MiB", kBytesOfAllPatternsMax >> 20));
    }
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(static_cast<std::int64_t>(bytes));
    regex = std::make_shared<const re2::RE2>(text, options);
    if (regex->ok()) return compiled_[pattern] = regex;
  }
  return Fail(
      ErrorCode::kUnsupported,
      ToUtf8(fmt::format("RE2 cannot run the pattern {:.100}: {:.100}", pattern, regex->error())));
}

}  // namespace kronika::schema::json
