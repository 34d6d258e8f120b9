// Copies one partition from its leader into segment files.
//
// One thread at a time; blocks. The copy is the partition as it was at one moment, not before the
// survey. It goes on beyond the survey's end for two reasons:
// 1. A transaction is open there. It may be decided already, and its offsets may be in the survey.
//    What is still open when the copy ends is aborted in the copy.
// 2. Compaction has thinned out what is read. The record that replaced a missing one may lie beyond
//    that end, and its key would be missing.
// If retention overtakes the copy, it begins anew at the log's new start: it never has a hole.
#pragma once

#include <functional>

#include "cmd/services/backup/formats/log_writer.h"
#include "cmd/services/backup/leaders.h"

namespace kronika::backup {

struct CopyTask {
  const StoredTopic& topic;  // as surveyed
  std::int32_t partition = 0;
  client::Moment transactions_until;  // how long one that was open at the survey is waited for
  // What each batch becomes on its way into the files; may be empty.
  std::function<Batch(const Batch&)> change = nullptr;
};

// kNotFound: the topic was deleted.
Result<StoredLog> CopyPartition(Leaders& leaders, const CopyTask& task, LogSink& writer);

}  // namespace kronika::backup
