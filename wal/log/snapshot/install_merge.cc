// See install_merge.h.
#include "wal/log/snapshot/install_merge.h"

#include <algorithm>
#include <utility>

namespace kronika::wal {

Manifest StateBehind(const Manifest& front, Manifest rest) {
  rest.cleaned_to = std::min(front.cleaned_to, front.end_offset);
  rest.removal_horizon = std::max(rest.removal_horizon, front.removal_horizon);
  rest.compactions = std::max(rest.compactions, front.compactions);
  AbortedIndex aborted = front.aborted;
  aborted.KeepMarkersIn(0, front.end_offset);
  for (const auto& later : rest.aborted.Overlapping(front.end_offset, rest.end_offset))
    aborted.Add(later);
  rest.aborted = std::move(aborted);
  return rest;
}

Manifest JoinSegments(const Manifest& own, Manifest staged) {
  std::vector<SegmentManifest> segments = own.segments;
  // A segment reaches to where the next one begins.
  if (!segments.empty() && !staged.segments.empty() &&
      staged.segments.front().base_offset > own.end_offset)
    segments.back().sparse = true;
  segments.insert(segments.end(), staged.segments.begin(), staged.segments.end());
  staged.segments = std::move(segments);
  staged.log_start_offset = std::max(staged.log_start_offset, own.log_start_offset);
  return staged;
}

}  // namespace kronika::wal
