// The logs of a shard whose last pass of compaction has failed, for the health warning. A value.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/ids.h"

namespace kronika::broker {

struct FailingCompactions {
  static constexpr std::size_t kLinesMax = 3;

  std::size_t count = 0;
  std::map<GroupId, std::string> first = {};  // up to kLinesMax of them, with their causes
};

}  // namespace kronika::broker
