// What brokers ask the controller and each other, as bytes: the kinds of raft::Calls and their
// payloads.
//
// Pure; any thread. Little-endian; lists and texts are a u32 count and the items. Decoding trusts
// nothing (kCorruption). A payload is only ever read by a broker of a version that knows its kind.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "broker/model/partition_id.h"
#include "broker/model/quorum.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/moves.h"
#include "metadata/image/records.h"

namespace kronika::broker {

enum class CallKind : std::uint32_t {
  kRegister = 1,             // a statement: one BrokerRegistered → nothing
  kCreateTopics = 2,         // CreateTopicsPayload → TopicResults
  kDeleteTopics = 3,         // DeleteTopicsPayload → TopicResults
  kAllocateProducerIds = 4,  // broker id → first id, count
  kReplaceBroker = 5,        // records: one BrokerReplaced → nothing
  kReportMembership = 6,     // records: one MembershipDone → nothing
  // Term, broker ids; from the controller to everybody → what the broker can do; earlier programs
  // say less, or nothing. Any broker may ask with an empty payload.
  kLiveBrokers = 7,
  // 8 is not used again: no version asks it.
  kReplaceReplica = 9,  // group, damaged replica → nothing
  // Broker, directory → incarnation in the metadata group; any broker answers, from its image.
  kWhoAmI = 10,
  // Partitions → their high watermarks; any leader answers, -1 for what it does not lead.
  kHighWatermarks = 11,
  // Partitions → a TransferAnswer each; any leader begins to hand over to the preferred replica.
  kElectPreferred = 12,
  kStopping = 13,          // nothing; to everybody, from a broker that is about to stop
  kRaiseVersion = 14,      // RaiseVersionPayload → the index at which it is applied
  kMovePartitions = 15,    // MovePartitionsPayload → that index, a refusal or none each
  kAlterConfigs = 16,      // AlterConfigsPayload → the same
  kCreatePartitions = 17,  // CreateTopicsPayload → TopicResults
  // ReplacementRequest → nothing; the controller looks for itself whether the broker is gone.
  kReplaceLostBroker = 20,
  kTestify = 21,  // broker → Testimony; any broker answers
  // As kRegister, from a broker that the cluster does not know yet; a peer that takes its hello
  // passes it on.
  kIntroduce = 22,
  kAddBroker = 23,    // AdditionRequest → AdditionOutcome
  kChangeState = 24,  // StateRequest → the index at which it is applied
  // Brokers → the groups led there whose other voters are a live majority; any broker answers.
  kLedWithout = 25,
  kDescribeQuorum = 26,  // nothing → Quorum
  // From metadata version 3 on:
  kForCaller = 27,     // ForCaller → the answer to the call inside
  kChangeAccess = 28,  // AccessChanges → the index at which they are applied, an AccessResult each
  kConfirmedIndex = 29,  // nothing → an index that holds all that was committed before the call
  kConsoleRequest = 40,  // a Kafka request of the console's visitor; any broker answers
  // From metadata version 4 on; the payloads are in transaction/peer_payloads.h.
  kConfirmTransactions = 41,  // from a partition's leader to the transactions' coordinator
  kWriteMarkers = 42,         // from the coordinator to the partitions' leader
  // Any broker answers these; the payloads are in scrub/messages.h.
  kDigest = 43,        // DigestQuestion → DigestAnswer
  kFetchRange = 44,    // RangeQuestion → FetchedRange
  kCheck = 45,         // CheckQuestion → CheckReport
  kConfirmVoter = 46,  // group → nothing, or an error; see scrub/fence_check.h
};

// What a leader's broker says of handing a partition over.
enum class TransferAnswer : std::uint8_t {
  kStarted = 0,
  kBusy = 1,          // not now: it may be asked again
  kNotLeader = 2,     // it does not lead the partition
  kNotAvailable = 3,  // the preferred replica is not in sync, or its broker is down, stopping, or
                      // short of disk
};

// Without ids, which the controller draws.
struct CreateTopicsPayload {
  std::vector<metadata::TopicRequest> topics;
  bool validate_only = false;
};

// A result with the index at which it is applied (0: nothing was proposed).
struct TopicResults {
  Index applied;
  std::vector<metadata::TopicResult> results;
};

struct RaiseVersionPayload {
  std::uint32_t version = 0;
  bool validate_only = false;
};

struct MovePartitionsPayload {
  std::vector<metadata::MoveRequest> moves;
  bool factor_may_change = true;
};
struct AlterConfigsPayload {
  std::vector<metadata::AlterRequest> changes;
  bool validate_only = false;
};
using Refusals = std::vector<std::optional<metadata::Refusal>>;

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

struct ProducerIdBlock {
  std::int64_t first = 0;
  std::int32_t count = 0;
};

std::string EncodeCreateTopics(const CreateTopicsPayload& payload);
Result<CreateTopicsPayload> DecodeCreateTopics(Bytes bytes);
std::string EncodeDeleteTopics(const std::vector<metadata::DeleteRequest>& requests);
Result<std::vector<metadata::DeleteRequest>> DecodeDeleteTopics(Bytes bytes);
std::string EncodeTopicResults(const TopicResults& results);
Result<TopicResults> DecodeTopicResults(Bytes bytes);
std::string EncodeRaiseVersion(const RaiseVersionPayload& payload);
Result<RaiseVersionPayload> DecodeRaiseVersion(Bytes bytes);
std::string EncodeMovePartitions(const MovePartitionsPayload& payload);
Result<MovePartitionsPayload> DecodeMovePartitions(Bytes bytes);
std::string EncodeAlterConfigs(const AlterConfigsPayload& payload);
Result<AlterConfigsPayload> DecodeAlterConfigs(Bytes bytes);
std::string EncodeForCaller(const ForCaller& call);
Result<ForCaller> DecodeForCaller(Bytes bytes);
std::string EncodeAccessChanges(const std::vector<metadata::AccessChange>& changes);
Result<std::vector<metadata::AccessChange>> DecodeAccessChanges(Bytes bytes);
std::string EncodeAccessResults(const std::vector<metadata::AccessResult>& results);
Result<std::vector<metadata::AccessResult>> DecodeAccessResults(Bytes bytes);
std::string EncodeRefusals(const Refusals& refusals);
Result<Refusals> DecodeRefusals(Bytes bytes);
std::string EncodeAbilities(const metadata::BrokerAbilities& abilities);
metadata::BrokerAbilities DecodeAbilities(Bytes bytes);
std::string EncodeIndex(Index index);
Result<Index> DecodeIndex(Bytes bytes);
std::string EncodeLiveBrokers(const LiveBrokers& live);
Result<LiveBrokers> DecodeLiveBrokers(Bytes bytes);
std::string EncodeQuorum(const Quorum& quorum);
Result<Quorum> DecodeQuorum(Bytes bytes);
std::string EncodeBrokers(const std::vector<BrokerId>& brokers);
Result<std::vector<BrokerId>> DecodeBrokers(Bytes bytes);
std::string EncodeGroups(const std::vector<GroupId>& groups);
Result<std::vector<GroupId>> DecodeGroups(Bytes bytes);
std::string EncodePartitions(const std::vector<PartitionId>& partitions);
Result<std::vector<PartitionId>> DecodePartitions(Bytes bytes);
std::string EncodeWatermarks(const std::vector<std::int64_t>& watermarks);
Result<std::vector<std::int64_t>> DecodeWatermarks(Bytes bytes);
std::string EncodeTransferAnswers(const std::vector<TransferAnswer>& answers);
Result<std::vector<TransferAnswer>> DecodeTransferAnswers(Bytes bytes);
std::string EncodeProducerIdBlock(const ProducerIdBlock& block);
Result<ProducerIdBlock> DecodeProducerIdBlock(Bytes bytes);

}  // namespace kronika::broker
