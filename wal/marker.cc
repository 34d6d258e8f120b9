// See marker.h.
#include "wal/marker.h"

#include <utility>

#include "base/bytes.h"
#include "wal/record_reader.h"

namespace kronika::wal {
namespace {

// Key and value begin with a version. Later versions may only add fields.
constexpr std::size_t kVersionBytes = 2;
constexpr std::int16_t kAbort = 0;
constexpr std::int16_t kCommit = 1;

std::unexpected<Error> NoMarker() {
  return Fail(ErrorCode::kCorruption, "it is not a transaction marker", "record batch");
}

}  // namespace

Result<MarkerRecord> ParseMarker(Bytes batch, const BatchHeader& header) {
  if (!header.control() || !header.has_producer_id() || !header.has_known_codec())
    return NoMarker();
  RecordReader reader(batch, header);
  KRONIKA_ASSIGN(auto record, reader.Next());
  if (record == nullptr) return NoMarker();
  const Bytes key = record->key.value_or(Bytes{});
  const Bytes value = record->value.value_or(Bytes{});
  if (key.size() < kVersionBytes + sizeof(std::int16_t)) return NoMarker();
  if (value.size() < kVersionBytes + sizeof(std::int32_t)) return NoMarker();
  const auto type = LoadBe<std::int16_t>(key.data() + kVersionBytes);
  if (type != kAbort && type != kCommit) return NoMarker();
  return MarkerRecord{type == kCommit, LoadBe<std::int32_t>(value.data() + kVersionBytes)};
}

}  // namespace kronika::wal
