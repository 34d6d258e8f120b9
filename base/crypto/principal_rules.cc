// Reading and applying the rules; see principal_rules.h.
#include "base/crypto/principal_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <optional>

#include "base/text/re2_syntax.h"
#include "base/text/regex_replace.h"

namespace kronika {
namespace {

bool Take(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

void Skip(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(characters)));
}

std::optional<std::string_view> TakeUntilSlash(std::string_view& text) {
  for (std::size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] != '/') continue;
    const std::string_view out = text.substr(0, i);
    text.remove_prefix(i + 1);
    return out;
  }
  return std::nullopt;
}

}  // namespace

struct PrincipalRules::Rule {
  explicit Rule(std::string_view text) : pattern(WithoutGroupNames(text), RE2::Quiet) {}

  // Takes one rule from the front of `text`.
  static Result<std::shared_ptr<const Rule>> Read(std::string_view& text) {
    const auto refuse = [whole = text](std::string_view why) {
      return Fail(ErrorCode::kInvalidArgument, fmt::format("'{}' {}", whole, why));
    };
    const auto pattern = Take(text, "RULE:") ? TakeUntilSlash(text) : std::nullopt;
    const auto replacement = pattern ? TakeUntilSlash(text) : std::nullopt;
    if (!replacement) return refuse("is neither DEFAULT nor RULE:PATTERN/REPLACEMENT/[L|U]");
    const auto rule = std::make_shared<Rule>(*pattern);
    if (!rule->pattern.ok())
      return refuse("has a pattern that is not valid RE2 syntax: " + rule->pattern.error());
    auto pieces = RegexReplacement::Parse(*replacement, rule->pattern.NumberOfCapturingGroups());
    if (!pieces) return refuse("has a $ without a group number; write \\$ for a literal $");
    rule->replacement = std::move(*pieces);
    rule->lower = Take(text, "L");
    rule->upper = !rule->lower && Take(text, "U");
    return rule;
  }

  std::string Apply(const std::string& subject) const {
    const std::string out = replacement.Apply(pattern, subject, RegexReplacement::Matches::kAll);
    return lower || upper ? InCase(out, upper) : out;
  }

  const RE2 pattern;
  RegexReplacement replacement;
  bool lower = false;
  bool upper = false;
};

Result<PrincipalRules> PrincipalRules::Parse(std::string_view text) {
  PrincipalRules out;
  out.has_default_ = false;
  for (Skip(text, ", \t\r\n"); !text.empty(); Skip(text, ", \t\r\n")) {
    if (Take(text, "DEFAULT")) {
      out.has_default_ = true;
    } else {
      KRONIKA_ASSIGN(auto rule, Rule::Read(text));
      if (!out.has_default_) out.rules_.push_back(std::move(rule));
    }
    Skip(text, " \t\r\n");
    if (!text.empty() && !text.starts_with(','))
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("expected a comma after the rule, but found '{}'", text));
  }
  if (out.rules_.empty() && !out.has_default_)
    return Fail(ErrorCode::kInvalidArgument,
                "no rule is given; DEFAULT uses the whole certificate subject");
  return out;
}

Result<std::string> PrincipalRules::PrincipalOf(const std::string& subject) const {
  const auto rule = std::ranges::find_if(
      rules_, [&](const auto& each) { return RE2::FullMatch(subject, each->pattern); });
  std::string name = has_default_ ? subject : "";
  if (rule != rules_.end()) name = (*rule)->Apply(subject);
  if (!name.empty()) return "User:" + name;
  return Fail(
      ErrorCode::kNotFound,
      fmt::format("no rule in tls_principal_rules maps the certificate subject {:?} to a user name",
                  subject));
}

}  // namespace kronika
