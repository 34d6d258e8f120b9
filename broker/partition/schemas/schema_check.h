// Checks the records of a batch against the schema registry, as their topic's configs ask.
//
// A key or value names its schema in the header __key_schema_id or __value_schema_id, or else in
// its first bytes: 0 and a big-endian id of 4 bytes, or 1 and a GUID of 16. Tombstones and null
// keys are always valid.
//
// Pure; any thread. Source: Confluent's documentation of the wire format.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "broker/model/schema_source.h"
#include "metadata/configs/validation_settings.h"
#include "wal/record_reader.h"

namespace kronika::broker {

enum class SchemaFault : std::uint8_t { kNoSchemaId, kUnknownSchema, kInvalidPayload };
// Label values of a metric, in the order of SchemaFault.
inline constexpr std::array<std::string_view, 3> kSchemaFaultNames = {
    "no_schema_id", "unknown_schema", "invalid_payload"};

// Whether the check needs no parsed schema, and so is quick enough for the loop.
bool NeedsOnlyIds(const metadata::ValidationSettings& settings);

// Finds out whether all records are valid, during the pass that checks the batch anyway. Only for
// settings with NeedsOnlyIds().
class KnownIdsCheck final : public wal::RecordObserver {
 public:
  // Both outlive the check.
  KnownIdsCheck(const metadata::ValidationSettings& settings, const SchemaTable& table)
      : settings_(settings), table_(table) {}

  void OnRecord(std::int32_t index, const wal::RecordView& record) override;
  bool all_known() const { return all_known_; }

 private:
  bool IsKnown(const wal::RecordView& record, bool is_key);

  const metadata::ValidationSettings& settings_;
  const SchemaTable& table_;
  // The bytes that named the schema of the last value, and of the last key.
  std::array<std::string, 2> last_known_;
  bool all_known_ = true;
};

struct InvalidRecord {
  std::int32_t index = 0;  // within the batch
  std::string text;
  // Replaces `text` for a producer who may not read every schema. Empty: `text` reveals nothing.
  std::string discreet_text = {};
};

struct SchemaVerdict {
  std::array<std::int32_t, kSchemaFaultNames.size()> invalid = {};  // records, by SchemaFault
  std::vector<InvalidRecord> records = {};  // the first wal::kNamedRecordsMax of them
  bool timed_out = false;                   // not all records were checked

  // If so, a newer table may give another verdict.
  bool has_unknown_schema() const {
    return invalid[std::to_underlying(SchemaFault::kUnknownSchema)] > 0;
  }
};

// For a batch that passed CheckProducedBatch(). A null `table` knows no schema. Not on the loop.
SchemaVerdict CheckSchemas(Bytes batch, const wal::BatchHeader& header,
                           const metadata::ValidationSettings& settings, const SchemaTable* table,
                           Duration time_max = std::chrono::seconds(10));

}  // namespace kronika::broker
