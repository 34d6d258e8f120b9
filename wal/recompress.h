// Writing a batch anew: with another codec, as the topic's `compression.type` asks, or with other
// records, as compaction leaves them.
//
// Pure; called from any thread. The records are compressed as they come, so memory follows the
// largest record and the result, however far the batch expands.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/buffer.h"
#include "base/result.h"
#include "wal/compression.h"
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

class BatchWriter {
 public:
  // Far above what any topic accepts.
  static constexpr std::size_t kBytesMax = std::size_t{256} << 20;

  explicit BatchWriter(const Compression& wanted, std::size_t bytes_max = kBytesMax)
      : codec_(wanted.codec),
        bytes_max_(bytes_max),
        compressor_(MakeCompressor(wanted.codec, wanted.level)) {}

  // kInvalidArgument from any of these: the batch would have more than `bytes_max`.
  Status Add(const RecordView& record, std::int64_t base_timestamp);
  // Any part of records that are encoded already.
  Status AddEncoded(Bytes records);
  // Length, codec and CRC are set here.
  Result<Slice> Finish(BatchHeader header);

 private:
  Status Write(Bytes records, bool is_last);

  const Codec codec_;
  const std::size_t bytes_max_;
  const std::unique_ptr<Compressor> compressor_;
  std::string pending_;  // not compressed yet
  std::string compressed_;
};

// Records, timestamps and the producer's numbers stay as they are. `batch` passed CheckBatch and
// CheckRecords, and `header` is its header. kInvalidArgument: as BatchWriter.
Result<Slice> Recompress(Bytes batch, const BatchHeader& header, const Compression& wanted,
                         std::size_t bytes_max = BatchWriter::kBytesMax);
// The same for a batch whose only fault is BatchVerdict::kOffsetDeltas: its records get the deltas
// 0, 1, 2, ... in their order.
Result<Slice> Renumber(Bytes batch, const BatchHeader& header, const Compression& wanted,
                       std::size_t bytes_max = BatchWriter::kBytesMax);

}  // namespace kronika::wal
