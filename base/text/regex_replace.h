// Replacements as Java's Matcher makes them, so that a principal mapping rule gives the same name
// as it does in Kafka.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace kronika {

class RegexReplacement {
 public:
  enum class Matches { kFirst, kAll };

  // $12 is group 12 if there is one, else group 1 and a 2, else plain text. None if a $ has no
  // number, or a backslash is the last character.
  static std::optional<RegexReplacement> Parse(std::string_view text, int groups);

  bool names_missing_group() const { return names_missing_group_; }
  std::string Apply(const re2::RE2& pattern, const std::string& subject, Matches matches) const;

 private:
  // A group of the match, or a character.
  struct Piece {
    std::optional<int> group = {};
    char literal = 0;
  };

  std::vector<Piece> pieces_;
  bool names_missing_group_ = false;
};

// Also converts letters beyond ASCII, whatever the locale of the process is. Empty if that fails.
std::string InCase(std::string_view text, bool upper);

}  // namespace kronika
