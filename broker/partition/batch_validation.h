// Whether a batch may enter a topic's log: its bytes and its records.
//
// Pure; any thread. One CRC and one pass over the records. What a producer sent before is
// producer_state.h's business.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>

#include "base/buffer.h"
#include "broker/partition/partition.h"
#include "metadata/configs/topic_configs.h"
#include "wal/record_batch.h"
#include "wal/record_reader.h"

namespace kronika::broker {

class SchemaTable;

// What a batch is held to, as of its arrival.
struct BatchRules {
  wal::BatchLimits limits;
  wal::RecordRules records;
  wal::DecompressionLimits decompression = {};
  bool zstd_allowed = false;
  std::shared_ptr<const metadata::ValidationSettings> validation = nullptr;
  std::shared_ptr<const SchemaTable> schemas = nullptr;  // null: none is known
};
// `now_ms` is the wall clock that most brokers agree on.
BatchRules RulesOf(const AppendRequest& request, const metadata::TopicSettings& settings,
                   std::int64_t now_ms);

struct ProducedBatch {
  Slice bytes;               // copied if they were a small part of their block
  wal::BatchHeader header;   // with the largest timestamp that its records really have
  bool misnumbered = false;  // its records' offset deltas have to be assigned anew, as Kafka does
  // Of the rules. Unless `schemas_valid`, the schema validator still has to judge the batch.
  std::shared_ptr<const metadata::ValidationSettings> validation = nullptr;
  bool schemas_valid = false;
  // Not null: the batch is heavy, and its records still have to be checked against these rules.
  std::shared_ptr<const BatchRules> unchecked = nullptr;
  bool passed_heavy_checks = false;  // nothing of its partition is ahead of it there
};
using BatchOrRefusal = std::expected<ProducedBatch, AppendResult>;

// Checks in Kafka's order.
BatchOrRefusal CheckProducedBatch(Slice bytes, const BatchRules& rules);

// The request's batches, a slice each; or the refusal of all. `bytes_max` is max.message.bytes.
// They were in a log before, so they may be what no producer sends: markers, batches that
// compaction has thinned out or emptied, and records of any size.
std::expected<Slices, AppendResult> CheckRestoredBatches(const RestoreRequest& request,
                                                         std::size_t bytes_max);
// Every replica can apply, read and compact what passes this, too. kBusy: as RecordReader.
Status CheckRestoredRecords(const Slices& batches, const wal::DecompressionLimits& limits);

}  // namespace kronika::broker
