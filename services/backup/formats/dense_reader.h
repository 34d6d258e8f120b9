// DenseReader: a stored log as a partition takes it. Every offset from its start on is in a batch,
// and no transaction stays open.
//
// One thread at a time; blocks. Two readers of the same files give the same batches, so a restore
// can go on where another one ended.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "services/backup/formats/doubtful.h"
#include "services/backup/formats/sieve.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

class DenseReader {
 public:
  // `log` outlives the reader.
  explicit DenseReader(const StoredLog& log)
      : log_(log), reader_(log), sieve_(log.start), next_offset_(log.start) {}
  // None at the end. A gap comes as a batch without records, like those that compaction leaves.
  Result<std::optional<Batch>> Next();
  // At the end: where the transactions begin that the log left open, by producer id.
  const std::map<std::int64_t, std::int64_t>& aborted() const { return aborted_; }

 private:
  Status ReadAhead();

  const StoredLog& log_;
  LogReader reader_;
  Sieve sieve_;
  std::deque<Batch> ahead_;
  bool read_all_ = false;
  std::int64_t next_offset_;
  std::map<std::int64_t, std::int64_t> aborted_;
};

// Which records to count because the restored topic would delete them.
struct LossQuery {
  std::int64_t expired_before_ms = 0;  // since 1970
  bool counts_keyless = false;         // this decompresses every batch
  bool doubts_commits = false;         // every commit marker goes into LogFacts::doubts
};

// What a DenseReader gives of a log.
struct LogFacts {
  std::int64_t end = 0;  // behind the markers that abort what the log left open
  std::uint64_t bytes = 0;
  std::size_t batch_bytes_max = 0;
  std::uint32_t crc = 0;  // tells logs apart
  // The records of an adopted log are not read, so these are estimated from its offsets.
  std::int64_t records = 0;
  std::int64_t expired = 0;
  std::int64_t keyless = 0;
  bool has_gaps = false;
  LogDoubts doubts = {};  // its aborts are the transactions that the log left open

  // The first offset of those; INT64_MAX: there is none.
  std::int64_t FirstAborted() const;
};
// Reads all of it.
Result<LogFacts> CheckLog(const StoredLog& log, Watcher& watcher, LossQuery losses = {});

}  // namespace kronika::backup
