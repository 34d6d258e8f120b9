// See batch_validation.h.
#include "broker/partition/batch_validation.h"

#include <fmt/core.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/partition/schemas/schema_check.h"
#include "wal/marker.h"
#include "wal/record_reader.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kFirstVersionWithZstd = 7;

KafkaError ToKafka(wal::BatchVerdict verdict) {
  switch (verdict) {
    case wal::BatchVerdict::kOk:
    case wal::BatchVerdict::kOffsetDeltas:
      return KafkaError::kNone;
    case wal::BatchVerdict::kNotOneBatch:
    case wal::BatchVerdict::kMagic:
    case wal::BatchVerdict::kBaseOffset:
    case wal::BatchVerdict::kCount:
    case wal::BatchVerdict::kControl:
    case wal::BatchVerdict::kSequence:
    case wal::BatchVerdict::kRecords:
    case wal::BatchVerdict::kExpansion:
    case wal::BatchVerdict::kKeyMissing:
    case wal::BatchVerdict::kDeliveryHeader:
      return KafkaError::kInvalidRecord;
    case wal::BatchVerdict::kTooLarge:
      return KafkaError::kMessageTooLarge;
    case wal::BatchVerdict::kCrc:
      return KafkaError::kCorruptMessage;
    case wal::BatchVerdict::kCodec:
      return KafkaError::kUnsupportedCompressionType;
    case wal::BatchVerdict::kLargerThanSegment:
      return KafkaError::kRecordListTooLarge;
    case wal::BatchVerdict::kLogAppendTime:
    case wal::BatchVerdict::kTimestamp:
      return KafkaError::kInvalidTimestamp;
  }
  std::unreachable();
}

std::unexpected<AppendResult> InvalidBatch(KafkaError error, std::string_view text) {
  return std::unexpected(AppendResult{.error = error, .text = std::string(text)});
}

wal::RecordRules RecordRulesOf(const metadata::TopicSettings& settings, std::int64_t now_ms) {
  wal::RecordRules out{.key_required = settings.compacts};
  if (settings.delivery_headers) {
    out.delivery = {.now_ms = now_ms,
                    .retention_ms = settings.deletes ? settings.retention_ms : -1,
                    .ages_by_own_time = !settings.log_append_time};
  }
  if (settings.log_append_time) return out;
  if (settings.timestamp_before_max_ms < now_ms)
    out.timestamp_min = now_ms - settings.timestamp_before_max_ms;
  if (settings.timestamp_after_max_ms < INT64_MAX - now_ms)
    out.timestamp_max = now_ms + settings.timestamp_after_max_ms;
  return out;
}

Status CheckContent(Bytes batch, const wal::BatchHeader& header,
                    const wal::DecompressionLimits& limits) {
  if (header.control() && !header.transactional())
    return Fail(ErrorCode::kCorruption, "a control batch is not a transaction marker");
  if (header.transactional() && (header.producer_id < 0 || header.producer_epoch < 0))
    return Fail(ErrorCode::kCorruption, "a transactional batch has no producer id or epoch");
  if (header.control()) KRONIKA_TRY(wal::ParseMarker(batch, header));
  wal::RecordReader reader(batch, header, limits);
  for (std::int32_t last = -1;;) {
    KRONIKA_ASSIGN(const auto record, reader.Next());
    if (record == nullptr) return {};
    const std::int32_t delta = record->offset_delta;
    if (delta <= last || delta > header.last_offset_delta)
      return Fail(ErrorCode::kCorruption, "the record offsets in the batch are out of order");
    last = delta;
  }
}

}  // namespace

BatchRules RulesOf(const AppendRequest& request, const metadata::TopicSettings& settings,
                   std::int64_t now_ms) {
  return {.limits = {.message_bytes_max = static_cast<std::size_t>(settings.message_bytes_max),
                     .segment_bytes = static_cast<std::size_t>(settings.segment_bytes),
                     .sequence_required = !request.without_sequence},
          .records = RecordRulesOf(settings, now_ms),
          .decompression = {.record_bytes_max =
                                static_cast<std::size_t>(settings.decompressed_record_bytes_max)},
          .zstd_allowed = request.produce_version >= kFirstVersionWithZstd,
          .validation = request.from_client ? settings.validation : nullptr};
}

BatchOrRefusal CheckProducedBatch(Slice bytes, const BatchRules& rules) {
  const Bytes batch = bytes.bytes();
  const auto verdict = wal::CheckBatch(batch, rules.limits);
  if (verdict != wal::BatchVerdict::kOk) return InvalidBatch(ToKafka(verdict), wal::Name(verdict));
  wal::BatchHeader header = *wal::ParseBatchHeader(batch);
  if (header.codec() == wal::Codec::kZstd && !rules.zstd_allowed) {
    return InvalidBatch(KafkaError::kUnsupportedCompressionType, "zstd needs Produce version 7");
  }
  if (wal::HasLinkedBlocks(batch, header)) {
    return InvalidBatch(
        KafkaError::kInvalidRecord,
        "the blocks of the lz4 frame depend on each other, which Java's clients cannot "
        "read: compress with independent blocks");
  }
  wal::RecordRules record_rules = rules.records;
  std::optional<KnownIdsCheck> ids;
  if (rules.validation && rules.schemas && NeedsOnlyIds(*rules.validation))
    record_rules.observer = &ids.emplace(*rules.validation, *rules.schemas);
  const auto records = wal::CheckRecords(batch, header, record_rules, rules.decompression);
  if (records.gave_up) {
    return ProducedBatch{.bytes = Detached(std::move(bytes)),
                         .header = header,
                         .unchecked = std::make_shared<const BatchRules>(rules)};
  }
  if (ToKafka(records.verdict) == KafkaError::kNone) {
    // The records' own, whatever the producer's header claims: searches by time go by it.
    header.max_timestamp = records.max_timestamp;
    // Now it is in the cache, and from here on it may be kept for long.
    return ProducedBatch{.bytes = Detached(std::move(bytes)),
                         .header = header,
                         .misnumbered = records.verdict == wal::BatchVerdict::kOffsetDeltas,
                         .validation = rules.validation,
                         .schemas_valid = ids && ids->all_known()};
  }
  auto out = InvalidBatch(ToKafka(records.verdict), wal::Name(records.verdict));
  for (auto index : records.bad_records)
    out.error().records.push_back({index, std::string(wal::Name(records.verdict))});
  return out;
}

std::expected<Slices, AppendResult> CheckRestoredBatches(const RestoreRequest& request,
                                                         std::size_t bytes_max) {
  if (request.log_start < 0 || request.log_end < request.log_start)
    return InvalidBatch(KafkaError::kInvalidRequest,
                        "the restore request has an invalid log start or end offset");
  Slices out;
  std::optional<std::int64_t> next;
  for (std::size_t at = 0; at < request.batches.size(); at += out.back().size()) {
    const auto header = wal::ParseCheckedBatch(request.batches.bytes().subspan(at));
    if (!header) return InvalidBatch(KafkaError::kInvalidRecord, header.error().Describe());
    const auto refuse = [&](KafkaError error, std::string_view why) {
      return InvalidBatch(error,
                          fmt::format("the batch at offset {}: {}", header->base_offset, why));
    };
    if (header->base_offset != next.value_or(header->base_offset) ||
        header->base_offset < request.log_start || header->next_offset() > request.log_end)
      return refuse(KafkaError::kInvalidRecord,
                    "its offsets are out of order or outside the range being restored");
    if (header->total_bytes > bytes_max)
      return refuse(KafkaError::kMessageTooLarge, "it is larger than max.message.bytes");
    out.push_back(request.batches.Sub(at, header->total_bytes));
    next = header->next_offset();
  }
  return out;
}

Status CheckRestoredRecords(const Slices& batches, const wal::DecompressionLimits& limits) {
  for (const Slice& batch : batches) {
    const wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
    const Status sound = CheckContent(batch.bytes(), header, limits);
    if (sound) continue;
    return Fail(sound.error().code,
                fmt::format("the batch at offset {}: {}", header.base_offset, sound.error().text));
  }
  return {};
}

}  // namespace kronika::broker
