// What a transaction coordinator is asked about one id, and what it gives out. Values.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "broker/coordinator/ticket.h"
#include "broker/coordinator/transaction/records.h"

namespace kronika::broker {

// What the coordinator's broker adds to each call from its metadata (mirror_guards.h).
struct LinkFacts {
  // To be stored with the id. None: the call does not show that its producer runs here.
  std::optional<std::int32_t> events = {};
  bool unused_since_creation = false;  // of a link, so the id may have moved to its source
  bool in_doubt = false;               // the producer may have an open transaction at a source
};

struct InitProducerCall {
  std::int32_t timeout_ms = 0;
  // A producer that recovers from an error says who it was (KIP-360); a new one does not.
  std::optional<ProducerAndEpoch> was = {};
  // A mirror's promotion: the id takes `was` as its producer, which had this state at the source.
  std::optional<TransactionState> mirrored = {};
  LinkFacts links = {};
};

struct PartitionsCall {
  enum class Kind : std::uint8_t {
    kAddByClient = 0,  // the first version
    kVerify = 1,       // the first version: a leader asks whether the client added them
    kAddByLeader = 2,  // the second version
  };
  Kind kind = Kind::kAddByClient;
  ProducerAndEpoch producer = {};
  TransactionPartitions partitions = {};
  LinkFacts links = {};
};

struct EndTransactionCall {
  ProducerAndEpoch producer = {};
  bool commit = false;
  bool second_version = false;
  LinkFacts links = {};
};

using TransactionCall = std::variant<InitProducerCall, PartitionsCall, EndTransactionCall>;

struct TransactionAnswer {
  Ticket ticket = 0;
  KafkaError error = KafkaError::kNone;
  ProducerAndEpoch producer = {};      // what the producer goes on with
  std::set<PartitionId> missing = {};  // of kVerify: those that the client did not add
  // It rests on a record that was proposed after the call and is committed. Otherwise a quorum has
  // to confirm this leader before the answer leaves (safety rule C1).
  bool committed = false;
};

// The next states of one id, to be written as one batch. A state that is not known() removes it.
struct TransactionProposal {
  std::uint64_t id = 0;
  std::string transactional_id;
  std::vector<StoredTransaction> states = {};
  bool ends_transaction = false;  // it decides or completes one
};

// A committed decision whose marker these partitions need.
struct MarkerOrder {
  std::string transactional_id;
  TransactionMarker marker = {};
  TransactionPartitions partitions = {};
};

// An order on its way. It ends with its coordinator: `marked` is not called after that.
struct MarkerJob {
  MarkerOrder order;
  std::weak_ptr<const void> coordinator;
  std::function<void(const std::vector<PartitionId>&)> marked;
};

struct TransactionOutput {
  std::vector<TransactionProposal> proposals;
  std::vector<TransactionAnswer> answers;
  std::vector<MarkerOrder> markers;
  std::vector<std::string> need_producer_id;  // transactional ids
  std::vector<std::string> timed_out;         // the same, for the log
};

}  // namespace kronika::broker
