// The batches of a partition as a data directory's journal has them: the newest ones, which may be
// in no segment yet.
//
// Main thread. It only reads, so the directory of a held broker stays as it is.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "wal/journal/recovery/describe.h"

namespace kronika::cmd {

// kNotFound; kIo: it does not fit into memory.
Result<std::vector<wal::NamedJournalFile>> ReadJournalFiles(const std::filesystem::path& folder);

// Of the partition whose folder is `data`/topics/`name`, in order. The last ones may not have been
// committed; those that only a segment holds are left out. kNotFound: the directory's metadata
// knows no such partition.
Result<Slices> ReadJournalBatches(const std::filesystem::path& data, const std::string& name);

}  // namespace kronika::cmd
