// The records of __transaction_state: all that is stored of a transactional id, and its bytes.
//
// Pure; any thread. The format is Kafka's TransactionLogKey and TransactionLogValue (version 1),
// with four tagged fields of our own (docs/internals/formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/result.h"
#include "broker/model/partition_id.h"
#include "broker/model/transactional.h"

namespace kronika::broker {

// The numbers and names are Kafka's.
enum class TransactionState : std::int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
};
std::string_view Name(TransactionState state);
// Kafka has two more states, which are never stored; their names count here.
bool IsTransactionStateName(std::string_view name);

// Topics go by id: a topic that is created again under its name is not part of the transaction.
struct TransactionPartitions {
  struct Topic {
    std::string name;
    std::set<std::int32_t> partitions;
    bool operator==(const Topic&) const = default;
  };
  std::map<Uuid, Topic> topics = {};
  // All these topics were created at or before this index of the metadata log.
  Index metadata_index = {};
  bool operator==(const TransactionPartitions&) const = default;

  void Add(PartitionId partition, std::string_view topic_name, Index topic_created_at);
  void Add(const TransactionPartitions& others);
  bool Contains(PartitionId partition) const;
  std::set<PartitionId> Ids() const;
  // At least what they take in a record.
  std::size_t RecordBytes() const;
};

struct StoredTransaction {
  ProducerAndEpoch producer = {};          // the id is -1 for a transactional id that is not known
  std::int64_t previous_producer_id = -1;  // of the record before
  std::int64_t next_producer_id = -1;  // once this transaction is complete, if the epochs ran out
  // A producer that shows this epoch has missed the last raise, and is not fenced by it.
  std::int16_t last_epoch = -1;
  std::int32_t timeout_ms = 0;
  TransactionState state = TransactionState::kEmpty;
  TransactionPartitions partitions = {};
  std::int64_t updated_ms = -1;
  std::int64_t started_ms = -1;
  bool second_version = false;  // from the decision on: it raised the epoch
  // The number of link events when the id was last used here, or copied by a promotion.
  std::int32_t link_events = 0;
  bool operator==(const StoredTransaction&) const = default;

  bool known() const { return producer.id >= 0; }
  bool ongoing() const { return state == TransactionState::kOngoing; }
  // Its markers may be missing.
  bool decided() const {
    return state == TransactionState::kPrepareCommit || state == TransactionState::kPrepareAbort;
  }
  bool open() const { return ongoing() || decided(); }
};

std::string EncodeTransactionKey(std::string_view transactional_id);
std::string EncodeTransaction(const StoredTransaction& transaction);
// kCorruption, kUnsupported.
Result<std::string> DecodeTransactionKey(Bytes key);
Result<StoredTransaction> DecodeTransaction(Bytes value);

}  // namespace kronika::broker
