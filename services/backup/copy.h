// Copies one partition from its leader into segment files.
//
// One thread at a time; blocks. The copy is the partition as it was at one moment, not before the
// survey. It goes on beyond the survey's end for two reasons:
// 1. Compaction has thinned out what is read. The record that replaced a missing one may lie beyond
//    that end, and its key would be missing.
// 2. Commits were not paused for the survey, and a transaction is open there. It may be decided
//    already, and its offsets may be in the survey.
// What is still open when the copy ends is aborted in the copy. If retention overtakes the copy, it
// begins anew at the log's new start: it never has a hole.
#pragma once

#include <functional>
#include <optional>

#include "services/backup/formats/doubtful.h"
#include "services/backup/formats/log_writer.h"
#include "services/backup/formats/sieve.h"
#include "services/backup/leaders.h"
#include "services/backup/survey.h"

namespace kronika::backup {

struct CopyTask {
  const StoredTopic& topic;  // as surveyed
  std::int32_t partition = 0;
  const CutFacts& cut;
  // Without a pause: how long a transaction that was open at the survey is waited for.
  client::Moment transactions_until;
  // What each batch becomes on its way into the files; may be empty.
  std::function<Batch(const Batch&)> change = nullptr;
};

class PartitionCopy {
 public:
  // `writer` outlives it.
  explicit PartitionCopy(LogSink& writer) : writer_(writer) {}

  // Copies up to the task's end. It may be called again with a later survey of the same topic.
  // kNotFound: the topic was deleted.
  Status Extend(Leaders& leaders, const CopyTask& task);
  Result<StoredLog> Finish();

  // The transactions that other partitions may have in another state, if they end at the same cut.
  const LogDoubts& doubts() const { return doubts_; }

 private:
  class Pass;

  LogSink& writer_;
  std::function<Batch(const Batch&)> change_;
  Sieve sieve_{0};
  std::optional<client::Moment> began_;
  std::int64_t start_ = 0;
  std::int64_t position_ = 0;
  std::int64_t end_ = 0;  // the copy reaches at least so far
  LogDoubts doubts_;
};

// Why a copy of this cut has doubtful transactions, for DoubtfulTransactions::Report().
std::string_view CauseOfDoubts(const CutFacts& cut);

}  // namespace kronika::backup
