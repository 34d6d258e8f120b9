// Reads the marker that ends a transaction: a control batch with one record. record_builder.h
// makes them. Pure.
//
// Source: https://kafka.apache.org/documentation/#controlbatch
#pragma once

#include <cstdint>

#include "base/buffer.h"
#include "base/result.h"
#include "wal/record_batch.h"

namespace kronika::wal {

// The producer and its epoch are in the batch's header.
struct MarkerRecord {
  bool commit = false;  // false: abort
  std::int32_t coordinator_epoch = -1;
  bool operator==(const MarkerRecord&) const = default;
};

// `batch` is one whole batch. kCorruption: it is no marker, or has no record.
Result<MarkerRecord> ParseMarker(Bytes batch, const BatchHeader& header);

}  // namespace kronika::wal
