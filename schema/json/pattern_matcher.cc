// See pattern_matcher.h.
#include "schema/json/pattern_matcher.h"

#include <re2/re2.h>

namespace kronika::schema::json {
namespace {

constexpr std::size_t kPatternBytesMax = 1024;
constexpr std::size_t kRegexMemoryBytesMax = std::size_t{128} << 10;

// What every match of the pattern begins with.
std::string_view LiteralBeginning(std::string_view pattern) {
  if (pattern.size() > kPatternBytesMax || !pattern.starts_with('^') || pattern.contains('|'))
    return {};
  pattern.remove_prefix(1);
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-:/@";
  std::size_t end = std::min(pattern.find_first_not_of(kPlain), pattern.size());
  const bool last_is_optional =
      end < pattern.size() && std::string_view("*?{").contains(pattern[end]);
  if (last_is_optional && end > 0) --end;
  return pattern.substr(0, end);
}

}  // namespace

PatternMatcher::PatternMatcher(StepBudget& budget) : budget_(budget) {}
PatternMatcher::~PatternMatcher() = default;

std::optional<bool> PatternMatcher::Matches(Pattern pattern, std::string_view text) {
  if (!budget_.Spend(1) || pattern.text.size() > kPatternBytesMax) return std::nullopt;
  std::unique_ptr<re2::RE2>& regex = compiled_[pattern.text];
  if (!regex) {
    budget_.Spend(kRegexMemoryBytesMax / 32);
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(kRegexMemoryBytesMax);
    regex = std::make_unique<re2::RE2>(std::string(pattern.text), options);
  }
  if (!regex->ok() || !budget_.Spend(text.size() * regex->ProgramSize() / 64)) return std::nullopt;
  return re2::RE2::PartialMatch({text.data(), text.size()}, *regex);
}

bool MayOverlap(Pattern first, Pattern second) {
  const std::string_view a = LiteralBeginning(first.text);
  const std::string_view b = LiteralBeginning(second.text);
  return a.starts_with(b) || b.starts_with(a);
}

}  // namespace kronika::schema::json
