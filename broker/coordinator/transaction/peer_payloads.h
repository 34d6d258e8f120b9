// What brokers ask each other about one transaction, as bytes.
//
//   kConfirmTransactions   ConfirmPayload → an error for each partition, in the order of their ids
//   kWriteMarkers          MarkersPayload → an error for each target
//
// Pure; any thread. The layout follows rpc/calls.h. Decoding trusts nothing (kCorruption).
#pragma once

#include <string>
#include <vector>

#include "broker/coordinator/transaction/calls.h"

namespace kronika::broker {

struct ConfirmPayload {
  std::string transactional_id;
  PartitionsCall call = {};
};

struct MarkersPayload {
  struct Target {
    PartitionId partition;
    std::int32_t leader_epoch = -1;  // as the sender knows it
  };
  std::uint64_t process_nonce = 0;  // of the sender
  std::uint64_t number = 0;         // grows with every call of that process
  TransactionMarker marker;
  std::vector<Target> targets;
};

Slice EncodeConfirm(const ConfirmPayload& payload);
Result<ConfirmPayload> DecodeConfirm(Bytes bytes);
Slice EncodeMarkers(const MarkersPayload& payload);
Result<MarkersPayload> DecodeMarkers(Bytes bytes);
Slice EncodeErrors(const std::vector<KafkaError>& errors);
// Always `count` errors: all are `otherwise` if the call failed or its answer cannot be read.
std::vector<KafkaError> DecodeErrors(const Result<Slice>& answer, std::size_t count,
                                     KafkaError otherwise);

}  // namespace kronika::broker
