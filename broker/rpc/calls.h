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
#include "metadata/acl/caller.h"
#include "metadata/image/broker_abilities.h"

namespace kronika::broker {

enum class CallKind : std::uint32_t {
  // These are operations of the controller, and operations.h has their payloads.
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
  kChangeAccess = 28,    // from metadata version 3 on
  kConfirmedIndex = 29,  // the same
  // From this number on, an operation's declaration alone names its kind.
  kFirstProtobufOperation = 100,

  // Term, broker ids; from the controller to everybody → what the broker can do; earlier programs
  // say less, or nothing. Any broker may ask with an empty payload.
  kLiveBrokers = 7,
  // 8 is not used again: no version asks it.
  // Broker, directory → incarnation in the metadata group; any broker answers, from its image.
  kWhoAmI = 10,
  // Partitions → their high watermarks; any leader answers, -1 for what it does not lead.
  kHighWatermarks = 11,
  // Partitions → a TransferAnswer each; any leader begins to hand over to the preferred replica.
  kElectPreferred = 12,
  kStopping = 13,  // nothing; to everybody, from a broker that is about to stop
  kTestify = 21,   // broker → Testimony; any broker answers
  // As kRegister, from a broker that the cluster does not know yet; a peer that takes its hello
  // passes it on.
  kIntroduce = 22,
  // Brokers → the groups led there whose other voters are a live majority; any broker answers.
  kLedWithout = 25,
  // From metadata version 3 on:
  kForCaller = 27,       // ForCaller → the answer to the call inside
  kConsoleRequest = 40,  // a Kafka request of the console's visitor; any broker answers
  // From metadata version 4 on; the payloads are in transaction/peer_payloads.h.
  kConfirmTransactions = 41,  // from a partition's leader to the transactions' coordinator
  kWriteMarkers = 42,         // from the coordinator to the partitions' leader
  // Any broker answers these; the payloads are in scrub/messages.h.
  kDigest = 43,        // DigestQuestion → DigestAnswer
  kFetchRange = 44,    // RangeQuestion → FetchedRange
  kCheck = 45,         // CheckQuestion → CheckReport
  kConfirmVoter = 46,  // group → nothing, or an error; see scrub/fence_check.h
  // From metadata version 11 on; the payloads are in coordinator/share/.
  kOpenShare = 50,         // from a partition's leader to the share group's coordinator
  kChangeShares = 51,      // resets and deletions, from the coordinator to the partitions' leader
  kDescribeShares = 52,    // the same way
  kWriteDeadLetters = 53,  // from a partition's leader to that of the dead-letter topic
  kFitness = 59,           // FitnessReport of controller.proto → the same; any broker answers
  kLoadReport = 60,        // nothing → LoadReport of controller.proto; any broker answers
  kStorageReport = 61,     // nothing → StorageReport of controller.proto; the same
  kClockDoubt = 70,        // nothing → i64 milliseconds; see replicas/clock_watch.h
  kOfferCatalog = 71,      // from a follower to its leader; see tiering/catalog_repair.h
  kStateDigest = 72,       // group, index → index, digest; see scrub/state_comparison.h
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
  } else {
    return ReleasedLayout<T>::Encode(value);
  }
}

template <class T>
Result<T> DecodePayload(Bytes bytes) {
  if constexpr (ProtobufMessage<T>) {
    T message;
    if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
    return Fail(ErrorCode::kCorruption, "a malformed call: " + std::string(message.GetTypeName()));
  } else {
    return ReleasedLayout<T>::Decode(bytes);
  }
}

std::string EncodeAbilities(const metadata::BrokerAbilities& abilities);
metadata::BrokerAbilities DecodeAbilities(Bytes bytes);

}  // namespace kronika::broker
