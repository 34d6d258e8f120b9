// Sieve: which batches of a log are worth keeping, and which transactions they leave open.
//
// Pure; one thread at a time. What passes is unchanged, with one exception: a batch in which the
// log starts loses its deleted records. Batches without records do not pass: they only remember a
// producer, and a copy of a log has none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "services/backup/formats/segment_reader.h"

namespace kronika::backup {

class Sieve {
 public:
  explicit Sieve(std::int64_t log_start) : log_start_(log_start) {}

  // The log's batches, checked and in order. None: it is left out. kCorruption.
  Result<std::optional<Batch>> Pass(Batch batch);
  // Where the oldest open transaction begins; INT64_MAX: none is open.
  std::int64_t FirstOpen() const;
  // Where each open transaction begins, by producer id.
  std::map<std::int64_t, std::int64_t> OpenOffsets() const;
  bool HasOpenBelow(std::int64_t offset) const { return FirstOpen() < offset; }
  // A marker that aborts each open transaction, at the offsets from `end` on.
  std::vector<Batch> AbortOpen(std::int64_t end);

 private:
  struct Open {
    std::int64_t first_offset = 0;
    std::int16_t epoch = 0;
    std::int64_t timestamp = 0;  // of its last batch
  };
  std::int64_t log_start_;
  std::map<std::int64_t, Open> open_;  // by producer id
};

// Whether it is a marker that commits a transaction.
bool IsCommitMarker(const Batch& batch);

// `header` with these records behind it; length and CRC are set here.
Batch BatchOf(const wal::BatchHeader& header, Bytes records);

}  // namespace kronika::backup
