// PatternMatcher: answers questions about the regular expressions of JSON Schemas, with RE2.
//
// One thread; it lives as long as one comparison.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "schema/json/step_budget.h"

namespace re2 {
class RE2;
}

namespace kronika::schema::json {

struct Pattern {
  std::string_view text;
};

class PatternMatcher {
 public:
  explicit PatternMatcher(StepBudget& budget);
  ~PatternMatcher();

  // Returns nothing for a pattern that RE2 cannot run, such as one with a lookahead.
  std::optional<bool> Matches(Pattern pattern, std::string_view text);

 private:
  StepBudget& budget_;
  std::map<std::string_view, std::unique_ptr<re2::RE2>> compiled_;
};

// False only if the patterns are anchored to different literal beginnings.
bool MayOverlap(Pattern first, Pattern second);

}  // namespace kronika::schema::json
