// Loads the node configuration without stopping at the first problem.
//
// Called from the main thread. No host is contacted or resolved.
#pragma once

#include "config/options.h"
#include "config/server_properties.h"

namespace kronika::config {

struct CheckReport {
  Options options;  // incomplete if there are problems
  // Each prevents a start, and uses the names and the syntax of the file.
  std::vector<Error> problems;
  std::vector<std::string> warnings;
  std::vector<IgnoredProperty> ignored;
};

CheckReport CheckSources(const Sources& sources);

}  // namespace kronika::config
