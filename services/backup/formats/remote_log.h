// RemoteLog: what a StoredLog has in place of files when it lies in a bucket. Immutable.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "services/backup/formats/dense_reader.h"

namespace kronika::backup {

struct RemoteLog {
  std::function<SegmentReader(std::size_t segment)> open = nullptr;
  std::optional<LogFacts> facts = std::nullopt;  // none: it is not checked yet
  // Of a log that its new leader adopts, and that has facts in place of segments: its wal::Catalog,
  // and the markers that abort what that leaves unended.
  Slice catalog = {};
  std::deque<Batch> markers = {};
};

inline bool IsAdopted(const StoredLog& log) {
  return log.remote && !log.remote->catalog.empty();
}

}  // namespace kronika::backup
