// Early removal: frees the room of deleted segments on a disk that is too full for the manifest
// which would let them go (safety rule A21). It needs no write.
//
// Used from the partition's loop.
// 1. Only the .log is removed, so a checkpoint that waits for room can still end. The other files
//    go as always (replaced_segments.h).
// 2. A start reads only the last segment of the stored manifest, and the journal refers to no
//    other. So the file stays while it is the last one of a manifest that may be the stored one,
//    or the active one. A hole is punched in it instead: a start needs only its size and the
//    batches that were written ahead beyond the stored manifest's end.
// 3. After a crash the manifest may name removed files or holes, and have an earlier log start.
//    They count as damage if somebody reads them before their segment is deleted again.
#pragma once

#include <cstdint>

#include "wal/log/partition_log.h"

namespace kronika::wal {

// Begins to remove the segments that lie below both `offset` and the log's start, and returns their
// bytes.
std::uint64_t RemoveSegmentsEarly(const std::shared_ptr<LogCore>& core, std::int64_t offset);

}  // namespace kronika::wal
