// Reads the payloads that entries of the journal refer to from their segments.
//
// Called on the journal's loop.
#pragma once

#include <vector>

#include "base/disk/files.h"
#include "base/lifetime.h"
#include "wal/journal/records.h"

namespace kronika::wal {

// Gives the entries back, each with its payload; inside the call if none has a reference.
// kCorruption: a segment is gone or has other bytes there; kIo: it cannot be read. Once `owner` has
// ended, `segments` is not touched, and `done` is dropped.
void ReadPayloads(Files& segments, Lifetime::Watch owner, std::vector<JournalEntry> entries,
                  Callback<std::vector<JournalEntry>> done);

}  // namespace kronika::wal
