// What brokers ask the controller and each other, as bytes: the kinds of raft::Calls and their
// payloads.
//
// Pure; any thread. A payload is a protobuf message, or has a released layout: little-endian, with
// lists and texts as a u32 count and the items. Decoding trusts nothing (kCorruption). A payload is
// only ever read by a broker of a version that knows its kind.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/result.h"
#include "broker/model/partition_id.h"
#include "broker/rpc/payload_fields.h"
#include "metadata/acl/caller.h"
#include "metadata/image/broker_abilities.h"

namespace kronika::broker {

// Those of the controller's operations (operations.h). The other kinds are in peer_calls.h.
enum class CallKind : std::uint32_t {
  kRegister = 1,
  kCreateTopics = 2,
  kDeleteTopics = 3,
  kAllocateProducerIds = 4,
  kReplaceBroker = 5,
  kReportMembership = 6,
  kReplaceReplica = 9,
  kRaiseVersion = 14,
  kMovePartitions = 15,
  kAlterConfigs = 16,
  kCreatePartitions = 17,
  kReplaceLostBroker = 20,
  kAddBroker = 23,
  kChangeState = 24,
  kDescribeQuorum = 26,
  kForCaller = 27,  // ForCaller → the response to the call inside
  kChangeAccess = 28,
  kConfirmedIndex = 29,
  // From this number on, an operation's declaration alone names its kind.
  kFirstProtobufOperation = 100,
};

// What a leader's broker says of handing a partition over.
enum class TransferAnswer : std::uint8_t {
  kStarted = 0,
  kBusy = 1,          // not now: it may be asked again
  kNotLeader = 2,     // it does not lead the partition
  kNotAvailable = 3,  // the preferred replica is not in sync, or its broker is down, stopping, or
                      // unfit
};

// A call that a broker makes for one of its clients.
struct ForCaller {
  metadata::Caller caller;
  CallKind kind = CallKind::kForCaller;  // as it came: the receiver checks it
  Slice payload;
};

struct LiveBrokers {
  Term term;
  std::vector<BrokerId> brokers;
};

// The payload of a request or response that has no content.
struct Nothing {};

template <class T>
concept ProtobufMessage = requires(const T& message) { message.SerializeAsString(); };

// It is defined for the types that calls.cc lists.
template <class T>
struct ReleasedLayout {
  static std::string Encode(const T& value);
  static Result<T> Decode(Bytes bytes);
};

template <class T>
std::string EncodePayload(const T& value) {
  if constexpr (ProtobufMessage<T>) {
    return value.SerializeAsString();
  } else if constexpr (ListsItsFields<T>) {
    return WritePayload(value);
  } else {
    return ReleasedLayout<T>::Encode(value);
  }
}

template <class T>
Result<T> DecodePayload(Bytes bytes) {
  if constexpr (ProtobufMessage<T>) {
    T message;
    if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
    return Fail(ErrorCode::kCorruption,
                "malformed inter-broker message: " + std::string(message.GetTypeName()));
  } else if constexpr (ListsItsFields<T>) {
    return ReadPayload<T>(bytes, "malformed inter-broker message: unexpected length");
  } else {
    return ReleasedLayout<T>::Decode(bytes);
  }
}

std::string EncodeAbilities(const metadata::BrokerAbilities& abilities);
metadata::BrokerAbilities DecodeAbilities(Bytes bytes);

}  // namespace kronika::broker
