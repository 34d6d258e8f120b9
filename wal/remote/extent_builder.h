// ExtentBuilder: makes the object of the next extent from what a log's reads give.
//
// Pure. It keeps the slices, and looks only at the headers of large batches.
#pragma once

#include <cstdint>
#include <map>

#include "wal/remote/trailer.h"
#include "wal/tail.h"

namespace kronika::wal {

class ExtentBuilder {
 public:
  // `extent` has its folder, chain, kind, nonce and generation. It begins where `before` ends, or
  // at the log's start if it begins a chain.
  ExtentBuilder(const Catalog& before, Extent extent);

  // As far as it is built.
  const Extent& extent() const { return trailer_.extent; }
  bool IsFull(std::uint64_t bytes_max) const;
  // What a read at the extent's end gave, below the last stable offset. `aborted` is the log's, as
  // of that read.
  void Add(const BatchRange& range, const AbortedIndex& aborted);

  struct LogFacts {
    std::int64_t last_append_time_ms = 0;  // 0: unknown
    std::int64_t compacted_to = 0;
  };
  // Gives the whole object. extent() is complete then.
  Slices Finish(const LogFacts& log);

 private:
  void AddRun(const Slice& run);
  void NoteTransaction(const BatchHeader& header);

  Trailer trailer_;
  Slices body_;
  std::map<std::int64_t, UnendedTransaction> unended_;  // by producer id
  std::map<std::int64_t, AbortedTransaction> aborted_;  // by the offsets of their markers
};

}  // namespace kronika::wal
