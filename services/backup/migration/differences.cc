// See differences.h.
#include "services/backup/migration/differences.h"

#include <utility>

#include "base/text/name_list.h"

namespace kronika::backup {

std::string_view SeverityName(Severity severity) {
  switch (severity) {
    case Severity::kError:
      return "error";
    case Severity::kWarning:
      return "warning";
    case Severity::kNote:
      return "note";
  }
  std::unreachable();
}

std::string DescribeDifference(const Difference& difference, const Subjects& subjects) {
  if (subjects.empty()) return difference.text;
  return fmt::format("{}{} {}: {}", difference.resource, subjects.size() > 1 ? "s" : "",
                     FirstNames(std::vector(subjects.begin(), subjects.end())), difference.text);
}

Status WarnOrRefuse(const Differences& differences, Watcher& watcher) {
  std::vector<std::string> errors;
  for (const auto& [each, subjects] : differences) {
    if (each.severity == Severity::kWarning) watcher.Warn(DescribeDifference(each, subjects));
    if (each.severity == Severity::kError) errors.push_back(DescribeDifference(each, subjects));
  }
  if (errors.empty()) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("nothing was changed: {}", fmt::join(errors, "; ")));
}

}  // namespace kronika::backup
