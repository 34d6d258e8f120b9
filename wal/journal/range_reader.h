// Reads the entries of many groups in the order in which they lie in the journal. Groups share
// their blocks, so reading one group after the other would read the journal once for each.
//
// Called on the journal's loop.
#pragma once

#include <vector>

#include "wal/journal/journal_space.h"

namespace kronika::wal {

// Of each range a prefix is read, which may be empty. Together they take at most `memory_bytes`,
// counted as JournalOptions::kReplayedEntryBytes says, or are one entry. `done` never runs inside
// the call, and is dropped if `space` ends. kNotFound, kCorruption, kIo: the journal cannot give
// one of the entries.
void ReadInJournalOrder(JournalSpace& space, std::vector<GroupRange> ranges,
                        std::size_t memory_bytes, Done<RangeEntries> done);

}  // namespace kronika::wal
