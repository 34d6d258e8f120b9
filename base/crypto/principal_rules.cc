// Reading and applying the rules; see principal_rules.h. Replacements follow Java's
// Matcher.replaceAll, since a rule must give the same name as it does in Kafka.
#include "base/crypto/principal_rules.h"

#include <fmt/format.h>
#include <locale.h>
#include <re2/re2.h>
#include <wctype.h>

#include <algorithm>
#include <climits>
#include <cwchar>
#include <optional>

#include "base/text/re2_syntax.h"

namespace kronika {
namespace {

// One piece of a replacement: a group of the match, or a character.
struct Piece {
  std::optional<int> group = {};
  char literal = 0;
};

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

bool BeginsWithDigit(std::string_view text) {
  return !text.empty() && text.front() >= '0' && text.front() <= '9';
}

// $12 is group 12 if there is one, else group 1 and a 2, else plain text.
std::optional<std::vector<Piece>> ParseReplacement(std::string_view text, int groups) {
  std::vector<Piece> out;
  while (!text.empty()) {
    if (!Take(text, "$")) {
      Take(text, "\\");  // never the last character: it would have escaped the slash
      out.push_back({.literal = text.front()});
      text.remove_prefix(1);
      continue;
    }
    if (!BeginsWithDigit(text)) return std::nullopt;
    Piece piece{.literal = '$'};
    for (; BeginsWithDigit(text); text.remove_prefix(1)) {
      const int group = piece.group.value_or(0) * 10 + (text.front() - '0');
      if (group > groups) break;
      piece.group = group;
    }
    out.push_back(piece);
  }
  return out;
}

// Also the letters beyond ASCII, whatever the locale of the process is. Empty if that fails.
std::string InCase(std::string_view text, bool upper) {
  const locale_t utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = ::uselocale(utf8);
  std::string out;
  std::mbstate_t state = {};
  while (!text.empty()) {
    wchar_t letter = 0;
    const std::size_t read = std::mbrtowc(&letter, text.data(), text.size(), &state);
    if (read == 0 || read > text.size()) break;
    const auto changed = (upper ? ::towupper : ::towlower)(static_cast<wint_t>(letter));
    char bytes[MB_LEN_MAX];
    const std::size_t written = std::wcrtomb(bytes, static_cast<wchar_t>(changed), &state);
    if (written > sizeof bytes) break;
    out.append(bytes, written);
    text.remove_prefix(read);
  }
  ::uselocale(before);
  if (utf8 != nullptr) ::freelocale(utf8);
  return text.empty() ? out : "";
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
    auto pieces = ParseReplacement(*replacement, rule->pattern.NumberOfCapturingGroups());
    if (!pieces) return refuse("has a $ without a group number; write \\$ for a literal $");
    rule->replacement = std::move(*pieces);
    rule->lower = Take(text, "L");
    rule->upper = !rule->lower && Take(text, "U");
    return rule;
  }

  std::string Apply(const std::string& subject) const {
    const int count = pattern.NumberOfCapturingGroups() + 1;
    std::vector<re2::StringPiece> groups(static_cast<std::size_t>(count));
    std::string out;
    std::size_t copied = 0;
    for (std::size_t from = 0; from <= subject.size();
         from = copied + (groups[0].empty() ? 1 : 0)) {
      while ((subject[from] & 0xc0) == 0x80) ++from;  // not within a character
      if (!pattern.Match(subject, from, subject.size(), RE2::UNANCHORED, groups.data(), count))
        break;
      const auto begin = static_cast<std::size_t>(groups[0].data() - subject.data());
      out.append(subject, copied, begin - copied);
      for (const Piece& piece : replacement) {
        const auto text = piece.group ? groups[static_cast<std::size_t>(*piece.group)]
                                      : re2::StringPiece(&piece.literal, 1);
        out.append(text.begin(), text.end());
      }
      copied = begin + groups[0].size();
    }
    out.append(subject, copied);
    return lower || upper ? InCase(out, upper) : out;
  }

  const RE2 pattern;
  std::vector<Piece> replacement;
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
