// See kerberos_rules.h.
#include "base/crypto/kerberos_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <charconv>
#include <optional>

#include "base/text/re2_syntax.h"
#include "base/text/regex_replace.h"
#include "base/text/split.h"
#include "base/text/utf8.h"

namespace kronika {
namespace {

// The realm, then one or two components; empty for any other principal. A backslash would escape
// a separator, and let one principal look like another.
std::vector<std::string> SplitKerberosPrincipal(const std::string& principal) {
  static const RE2 kForm(R"(([^/@\\]+)(?:/([^/@\\]+))?@([^/@\\]+))");
  std::vector<std::string> parts(3);
  if (!RE2::FullMatch(principal, kForm, &parts[1], &parts[2], &parts[0])) return {};
  if (parts[2].empty()) parts.pop_back();
  return parts;
}

// Replaces each $N by parts[N]; none if there is no such part.
std::optional<std::string> FormatKerberosName(std::string_view format,
                                              const std::vector<std::string>& parts) {
  std::string out;
  while (format.contains('$')) {
    out += TakePart(format, '$');
    std::size_t index = 0;
    const auto [end, error] = std::from_chars(format.data(), format.data() + format.size(), index);
    if (error != std::errc{} || index >= parts.size()) return std::nullopt;
    out += parts[index];
    format.remove_prefix(static_cast<std::size_t>(end - format.data()));
  }
  return out.append(format);
}

}  // namespace

class KerberosRules::Rule {
 public:
  Status Read(const std::string& text) {
    static const RE2 kForm(R"(RULE:\[(\d\d?):([^\]]*)\])"
                           R"((\([^)]*\))?)"
                           R"((?:(s)/([^/]*)/([^/]*)/(g?))?)"
                           R"(/?([LU]?))");
    const auto refuse = [&text](std::string_view why) {
      return Fail(ErrorCode::kInvalidArgument, fmt::format("'{}' {}", ToUtf8(text), why));
    };
    std::string filter, substitutes, pattern, replacement, global;
    if (!RE2::FullMatch(text, kForm, &components_, &format_, &filter, &substitutes, &pattern,
                        &replacement, &global, &letter_case_))
      return refuse("is neither DEFAULT nor RULE:[N:FORMAT](FILTER)s/PATTERN/REPLACEMENT/g/L");
    if (!FormatKerberosName(format_, std::vector<std::string>(components_ + 1)))
      return refuse(fmt::format("may use only $0 to ${} in its format", components_));
    if (!filter.empty()) filter_.emplace(filter.substr(1, filter.size() - 2), RE2::Quiet);
    if (filter_ && !filter_->ok())
      return refuse("has a filter that is not valid RE2 syntax: " + filter_->error());
    if (substitutes.empty()) return {};
    pattern_.emplace(WithoutGroupNames(pattern), RE2::Quiet);
    if (!pattern_->ok())
      return refuse("has a pattern that is not valid RE2 syntax: " + pattern_->error());
    auto parsed = RegexReplacement::Parse(replacement, pattern_->NumberOfCapturingGroups());
    if (!parsed || parsed->names_missing_group())
      return refuse("has a $ that names no group, or a stray \\; write \\$ for a literal $");
    replacement_ = std::move(*parsed);
    if (!global.empty()) matches_ = RegexReplacement::Matches::kAll;
    return {};
  }

  // None if the rule does not match.
  std::optional<std::string> Apply(const std::vector<std::string>& parts) const {
    if (parts.size() != components_ + 1) return std::nullopt;
    std::string name = FormatKerberosName(format_, parts).value_or("");
    if (filter_ && !RE2::FullMatch(name, *filter_)) return std::nullopt;
    if (pattern_) name = replacement_.Apply(*pattern_, name, matches_);
    return letter_case_.empty() ? name : InCase(name, letter_case_ == "U");
  }

 private:
  std::size_t components_ = 0;
  std::string format_;
  std::optional<RE2> filter_;
  std::optional<RE2> pattern_;
  RegexReplacement replacement_;
  RegexReplacement::Matches matches_ = RegexReplacement::Matches::kFirst;
  std::string letter_case_;
};

Result<KerberosRules> KerberosRules::Parse(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  KerberosRules out;
  for (std::string_view part : SplitAt(text, ',')) {
    part = part.substr(0, part.find_last_not_of(kSpaces) + 1);
    if (part.empty()) continue;
    part.remove_prefix(part.find_first_not_of(kSpaces));
    const auto rule = part == "DEFAULT" ? nullptr : std::make_shared<Rule>();
    if (rule) KRONIKA_TRY(rule->Read(std::string(part)));
    out.rules_.push_back(rule);
  }
  if (!out.rules_.empty()) return out;
  return Fail(ErrorCode::kInvalidArgument, "no rule is given; DEFAULT maps the default realm");
}

Result<std::string> KerberosRules::UserOf(const std::string& principal,
                                          std::string_view default_realm) const {
  const auto refuse = [&principal](std::string_view why) {
    return Fail(ErrorCode::kDenied, fmt::format("the principal {} {}", ToUtf8(principal), why));
  };
  const auto parts = SplitKerberosPrincipal(principal);
  if (parts.empty()) return refuse("is neither NAME@REALM nor NAME/HOST@REALM");
  if (principal.starts_with("WELLKNOWN/ANONYMOUS@")) return refuse("is anonymous");
  for (const auto& rule : rules_) {
    if (!rule && parts[0] != default_realm) continue;
    const auto user = rule ? rule->Apply(parts) : std::optional(parts[1]);
    if (!user) continue;
    if (user->empty() || *user == "*" || *user == "ANONYMOUS" || user->contains('/') ||
        user->contains('@') || user->contains('\0') || !IsUtf8(*user))
      return refuse(fmt::format("maps to '{}', which is not a valid user name", ToUtf8(*user)));
    return *user;
  }
  return refuse("matches no rule in kerberos_principal_rules");
}

}  // namespace kronika
