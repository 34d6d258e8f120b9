// Which state a log has when it goes on with another replica's batches (SAFETY A10, C7, T2).
//
// Pure. Replicas compact by themselves, so what a manifest says of compaction holds for its own
// segments only:
//
//   compacted to            the front's: older values of the rest's keys may still lie in it
//   aborted transactions    the front's for markers below its end, the rest's from there on
//   removal horizon,
//   number of compactions   the higher one
#pragma once

#include "wal/log/segment/manifest.h"

namespace kronika::wal {

// The state of `rest` for a log that has what `front` describes up to that one's end. The segments
// are those of `rest`.
Manifest StateBehind(const Manifest& front, Manifest rest);

// `staged` has the state behind `own`, and the segments from the end of `own` on.
Manifest JoinSegments(const Manifest& own, Manifest staged);

}  // namespace kronika::wal
