// A producer's batch with its records compressed as the topic's `compression.type` asks.
//
// Pure; called from any thread. Records, timestamps and the producer's numbers stay as they are;
// length, codec and CRC are new.
#pragma once

#include <optional>
#include <string>

#include "base/buffer.h"
#include "base/result.h"
#include "wal/record_batch.h"
#include "wal/record_reader.h"

namespace kronika::wal {

struct Compression {
  Codec codec = Codec::kNone;
  std::optional<int> level = std::nullopt;  // none: the codec's own default
  bool operator==(const Compression&) const = default;
};

// Appends the record as it stands in a batch whose times count from `base_timestamp`.
void AppendRecord(std::string& out, const RecordView& record, std::int64_t base_timestamp);

// `header` with these records behind it; length and CRC are set here.
Slice MakeBatch(BatchHeader header, Bytes records);

// `batch` passed CheckBatch and CheckRecords, and `header` is its header. kInvalidArgument,
// kCorruption: as its Decompressor.
Result<Slice> Recompress(Bytes batch, BatchHeader header, const Compression& wanted);
// The same for a batch whose only fault is BatchVerdict::kOffsetDeltas: its records get the deltas
// 0, 1, 2, ... in their order.
Result<Slice> Renumber(Bytes batch, const BatchHeader& header, const Compression& wanted);

}  // namespace kronika::wal
