// Collects the problems of a node configuration, so that one run can report all of them. Pure.
#pragma once

#include <algorithm>
#include <vector>

#include "base/result.h"

namespace kronika::config {

struct Problems {
  // Successes and repeated errors are dropped.
  void Add(const Status& status) {
    if (!status && std::ranges::count(errors, status.error()) == 0)
      errors.push_back(status.error());
  }

  std::vector<Error> errors;  // each text begins with "KEY: "
};

}  // namespace kronika::config
