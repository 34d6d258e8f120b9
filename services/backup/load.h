// Sends a stored log to the leader of a partition that is being restored.
//
// One thread at a time; blocks. It goes on where the partition ends, so it may be run again.
#pragma once

#include <string>

#include "services/backup/formats/dense_reader.h"
#include "services/backup/leaders.h"

namespace kronika::backup {

struct LoadTask {
  std::int32_t partition = 0;
  const StoredLog& log;
  const LogFacts& facts;
  const std::string& mark;  // the topic's metadata::kRestoreConfig
};

Status LoadPartition(Leaders& leaders, const LoadTask& task);

}  // namespace kronika::backup
