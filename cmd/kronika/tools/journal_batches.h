// The batches of a partition as a data directory's journal has them: the newest ones, which may be
// in no segment yet.
//
// Main thread. It only reads, so the directory of a held broker stays as it is.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "wal/journal/recovery/describe.h"

namespace kronika::cmd {

// kNotFound; kIo: it does not fit into memory.
Result<std::vector<wal::NamedJournalFile>> ReadJournalFiles(const std::filesystem::path& folder);

struct JournalBatches {
  Slices batches;  // in order; the last ones may not have been committed
  // To the last batch above the checkpoint that only a segment holds; null: there is none.
  std::shared_ptr<const wal::PayloadReference> last_reference;
};

// The partition folder `name` in the data directory that holds it; `data` is the broker's first.
Result<std::filesystem::path> LocatePartitionFolder(const std::filesystem::path& data,
                                                    const std::string& name);

// The folders of the journals that the broker with the first data directory `data` uses.
Result<std::vector<std::filesystem::path>> JournalFoldersInUse(const std::filesystem::path& data);

// Of the partition whose folder is `name`. kNotFound: the metadata in `data` knows no such
// partition, or its journal is missing.
Result<JournalBatches> ReadJournalBatches(const std::filesystem::path& data,
                                          const std::string& name);

}  // namespace kronika::cmd
