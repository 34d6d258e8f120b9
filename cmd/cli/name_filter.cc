// See name_filter.h.
#include "cmd/cli/name_filter.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "base/text/re2_syntax.h"

namespace kronika::cmd {

Result<NameFilter> ReadNameFilter(const Arguments& arguments, std::string_view option) {
  const auto& given = arguments.List(option);
  if (given.empty() || !arguments.Has(kRegexOption.name)) {
    return NameFilter([given](const std::string& name) {
      return given.empty() || std::ranges::count(given, name) > 0;
    });
  }
  std::vector<std::shared_ptr<RE2>> patterns;
  for (const auto& text : given) {
    const auto& pattern =
        patterns.emplace_back(std::make_shared<RE2>(ToRe2Syntax(text), RE2::Quiet));
    if (pattern->ok()) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "'" + text + "' is not a valid regular expression: " + pattern->error(),
                std::string(option));
  }
  return NameFilter([patterns](const std::string& name) {
    return std::ranges::any_of(patterns,
                               [&](const auto& each) { return RE2::FullMatch(name, *each); });
  });
}

}  // namespace kronika::cmd
