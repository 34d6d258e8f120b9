// Differences: what will behave differently once topics and settings have moved to Kronika.
//
// Plain values; any thread. Subjects with the same difference share one entry, so a report on
// thousands of similar topics stays short.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "services/backup/formats/watcher.h"

namespace kronika::backup {

enum class Severity : std::uint8_t {
  kError,    // the copy would be refused
  kWarning,  // clients, availability or security are affected unless the operator acts
  kNote,     // handled by the copy, or needed only for planning
};
std::string_view SeverityName(Severity severity);

struct Difference {
  Severity severity = Severity::kNote;
  std::string_view kind;      // a literal that scripts can rely on, such as "replicas"
  std::string_view resource;  // a literal: the type of its subjects, such as "topic"
  std::string text;           // the cause and the next step
  auto operator<=>(const Difference&) const = default;
};

using Subjects = std::set<std::string>;              // empty for the cluster as a whole
using Differences = std::map<Difference, Subjects>;  // the most severe first

// "topics a, b: TEXT", with only the first names of a long list.
std::string DescribeDifference(const Difference& difference, const Subjects& subjects);

// For commands that copy: passes on the warnings, and returns all errors as one kInvalidArgument.
Status WarnOrRefuse(const Differences& differences, Watcher& watcher);

}  // namespace kronika::backup
