// TransactionConfirmer: how a partition's leader asks a transaction's coordinator, on whichever
// broker, whether the partition is part of the transaction.
//
// On the main loop; a shard has it as a Remote. Source: KIP-890.
#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"
#include "broker/model/transactional.h"

namespace kronika::broker {

struct ConfirmRequest {
  std::string transactional_id;
  ProducerAndEpoch producer = {};
  Uuid topic = {};
  std::int32_t partition = 0;
  bool add = false;  // the second version: the coordinator adds the partition if it is missing
};

class TransactionConfirmer {
 public:
  virtual ~TransactionConfirmer() = default;
  // `done` runs once, within seconds and never inside the call. Requests of one turn travel
  // together. kNone: the partition will get the transaction's marker.
  // Final errors: kInvalidProducerIdMapping; kInvalidProducerEpoch (fenced); kTransactionAbortable
  // (the producer did not add the partition); kPolicyViolation (too many partitions).
  // Worth a retry: kConcurrentTransactions, kCoordinatorNotAvailable.
  virtual void Confirm(ConfirmRequest request, ConfirmationDone done) = 0;
};

}  // namespace kronika::broker
