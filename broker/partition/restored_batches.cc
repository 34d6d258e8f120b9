// See restored_batches.h.
#include "broker/partition/restored_batches.h"

#include <fmt/core.h>

#include <optional>

#include "base/planted.h"
#include "wal/marker.h"
#include "wal/record_reader.h"

namespace kronika::broker {
namespace {

Status CheckContent(Bytes batch, const wal::BatchHeader& header) {
  if (header.control() && !header.transactional())
    return Fail(ErrorCode::kCorruption, "a control batch is no marker of a transaction");
  if (header.transactional() && (header.producer_id < 0 || header.producer_epoch < 0))
    return Fail(ErrorCode::kCorruption, "a transaction has no producer");
  if (header.control() && !KRONIKA_PLANTED("restored-marker-unchecked"))
    KRONIKA_TRY(wal::ParseMarker(batch, header));
  wal::RecordReader reader(batch, header);
  for (std::int32_t last = -1;;) {
    const auto record = reader.Next();
    if (!record) return std::unexpected(record.error());
    if (*record == nullptr) return {};
    const std::int32_t delta = (*record)->offset_delta;
    if (delta <= last || delta > header.last_offset_delta)
      return Fail(ErrorCode::kCorruption, "the offsets of its records are out of order");
    last = delta;
  }
}

std::unexpected<AppendResult> InvalidRestore(KafkaError error, std::string text) {
  return std::unexpected(AppendResult{.error = error, .text = std::move(text)});
}

}  // namespace

std::expected<Slices, AppendResult> CheckRestoredBatches(const RestoreRequest& request,
                                                         std::size_t bytes_max) {
  if (request.log_start < 0 || request.log_end < request.log_start)
    return InvalidRestore(KafkaError::kInvalidRequest, "the log's start and end are impossible");
  Slices out;
  std::optional<std::int64_t> next;
  for (std::size_t at = 0; at < request.batches.size(); at += out.back().size()) {
    const auto header = wal::ParseCheckedBatch(request.batches.bytes().subspan(at));
    if (!header) return InvalidRestore(KafkaError::kInvalidRecord, header.error().Describe());
    const auto refuse = [&](KafkaError error, std::string_view why) {
      return InvalidRestore(error,
                            fmt::format("the batch at offset {}: {}", header->base_offset, why));
    };
    if (header->base_offset != next.value_or(header->base_offset) ||
        header->base_offset < request.log_start || header->next_offset() > request.log_end)
      return refuse(KafkaError::kInvalidRecord, "it is out of its place");
    if (header->total_bytes > bytes_max)
      return refuse(KafkaError::kMessageTooLarge, "it is larger than max.message.bytes");
    out.push_back(request.batches.Sub(at, header->total_bytes));
    if (const Status sound = CheckContent(out.back().bytes(), *header); !sound)
      return refuse(KafkaError::kInvalidRecord, sound.error().text);
    next = header->next_offset();
  }
  return out;
}

}  // namespace kronika::broker
