// See regex_replace.h.
#include "base/text/regex_replace.h"

#include <locale.h>
#include <re2/re2.h>
#include <wctype.h>

#include <climits>
#include <cwchar>

namespace kronika {

std::optional<RegexReplacement> RegexReplacement::Parse(std::string_view text, int groups) {
  const auto at_digit = [&text] { return !text.empty() && text[0] >= '0' && text[0] <= '9'; };
  RegexReplacement out;
  while (!text.empty()) {
    const bool escaped = text.starts_with('\\');
    if (escaped) text.remove_prefix(1);
    if (text.empty()) return std::nullopt;
    Piece& piece = out.pieces_.emplace_back(Piece{.literal = text.front()});
    text.remove_prefix(1);
    if (escaped || piece.literal != '$') continue;
    if (!at_digit()) return std::nullopt;
    for (; at_digit(); text.remove_prefix(1)) {
      const int group = piece.group.value_or(0) * 10 + (text.front() - '0');
      if (group > groups) break;
      piece.group = group;
    }
    if (!piece.group) out.names_missing_group_ = true;
  }
  return out;
}

std::string RegexReplacement::Apply(const re2::RE2& pattern, const std::string& subject,
                                    Matches matches) const {
  const int count = pattern.NumberOfCapturingGroups() + 1;
  std::vector<re2::StringPiece> groups(static_cast<std::size_t>(count));
  std::string out;
  std::size_t copied = 0;
  for (std::size_t from = 0; from <= subject.size(); from = copied + (groups[0].empty() ? 1 : 0)) {
    while ((subject[from] & 0xc0) == 0x80) ++from;  // not within a character
    if (!pattern.Match(subject, from, subject.size(), RE2::UNANCHORED, groups.data(), count)) break;
    const auto begin = static_cast<std::size_t>(groups[0].data() - subject.data());
    out.append(subject, copied, begin - copied);
    for (const Piece& piece : pieces_) {
      const auto text = piece.group ? groups[static_cast<std::size_t>(*piece.group)]
                                    : re2::StringPiece(&piece.literal, 1);
      out.append(text.begin(), text.end());
    }
    copied = begin + groups[0].size();
    if (matches == Matches::kFirst) break;
  }
  out.append(subject, copied);
  return out;
}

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

}  // namespace kronika
