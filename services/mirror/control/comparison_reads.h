// Reads both clusters for a complete comparison (comparison.h), and changes neither.
#pragma once

#include "services/mirror/control/comparison.h"

namespace kronika::mirror::control {

struct ComparisonScope {
  std::set<std::string> only = {};  // as in Sides
  bool reverses = false;            // likewise
  bool reads_producers = false;
};

// A link with a zero id does not exist yet. The source's end
// offsets are not compared. A part that cannot be read is a problem of the session, and is skipped.
Result<Differences> ReadAndCompare(Session& session, const ComparisonScope& scope);

// The late records of the link's topics whose mirror has ended.
Result<Differences> ReadAndCompareEnded(Session& session);

}  // namespace kronika::mirror::control
