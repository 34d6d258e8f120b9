// Puts a copy of a peer's batches in the place of a closed segment, as a compaction would put its
// own result there (replaced_segments.h). Private to wal/log; on the partition's loop.
#pragma once

#include <memory>

#include "wal/log/log_core.h"
#include "wal/log/scrub/repair.h"

namespace kronika::wal {

// Errors as Repair().
void CopySegment(std::shared_ptr<LogCore> core, std::shared_ptr<Segment> damaged,
                 RepairSources sources, Callback<void> done);

}  // namespace kronika::wal
