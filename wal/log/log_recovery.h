// Recovery of a partition's folder, before the first write of this run: what the manifest names
// stays, cut to its lengths; everything else goes (SAFETY A9). It comes again from the journal.
//
//   file                                     what is done
//   of a base offset not in the manifest     removed
//   of a compaction, its segment is named    gets Kafka's name and the replaced segment's place
//   of any other compaction                  removed
//   last .log or .sums, longer than named    cut; the .log behind the `ahead_bytes` that follow
//   last .log or .sums, shorter              kCorruption: the owner fences the replica
//   last indexes, as the manifest has them   cut
//   last indexes, otherwise                  made again from the segment: no sync while it grows
//   of earlier segments                      not touched: they were complete and synced when the
//                                            manifest was written
#pragma once

#include "wal/log/replaced_segments.h"

namespace kronika::wal {

// On the partition's loop, while nothing is written. `replaced` lives as long as the log.
void RecoverFolder(std::shared_ptr<LocalLog> log, const ReplacedSegments& replaced,
                   std::uint32_t ahead_bytes, Done<void> done);

}  // namespace kronika::wal
