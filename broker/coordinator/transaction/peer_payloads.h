// What brokers ask each other about one transaction, as bytes.
//
//   ConfirmTransactions   ConfirmPayload → an error for each partition, in the order of their ids
//   WriteMarkers          MarkersPayload → an error for each target
//
// Pure; any thread. The layout follows rpc/calls.h. Decoding trusts nothing (kCorruption).
#pragma once

#include <string>
#include <vector>

#include "broker/coordinator/transaction/calls.h"
#include "broker/rpc/calls.h"

namespace kronika::broker {

struct ConfirmPayload {
  std::string transactional_id;
  PartitionsCall call = {};

  static void Fields(PayloadWriter& out, const ConfirmPayload& self);
  static void Fields(PayloadReader& in, ConfirmPayload& self);
};

struct MarkersPayload {
  struct Target {
    PartitionId partition;
    std::int32_t leader_epoch = -1;  // as the sender knows it
    static void Fields(auto& io, auto& self) { io(self.partition, self.leader_epoch); }
  };
  std::uint64_t process_nonce = 0;  // of the sender
  std::uint64_t number = 0;         // grows with every call of that process
  TransactionMarker marker;
  std::vector<Target> targets;
  static void Fields(auto& io, auto& self) {
    io(self.process_nonce, self.number, self.marker.producer_id, self.marker.producer_epoch,
       self.marker.coordinator_epoch, self.marker.commit, self.marker.second_version, self.targets);
  }
};

Slice EncodeErrors(const std::vector<KafkaError>& errors);
// Always `count` errors: all are `otherwise` if the call failed or its answer cannot be read.
std::vector<KafkaError> DecodeErrors(const Result<Slice>& answer, std::size_t count,
                                     KafkaError otherwise);

}  // namespace kronika::broker
