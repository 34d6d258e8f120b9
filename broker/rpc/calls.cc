// The released layouts of payloads whose types cannot list their own fields (payload_fields.h).
#include "broker/rpc/calls.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "broker/rpc/operations.h"

namespace kronika::broker {

// These are in no anonymous namespace, where argument-dependent lookup would miss them.
static void Fields(auto& io, MaybeConst<metadata::Refusal> auto& refusal) {
  io(refusal.code, refusal.text);
  io.Require(refusal.code <= metadata::RefusalCode::kGroupDenied,
             "malformed inter-broker message: an unknown refusal");
}

static void Fields(auto& io,
                   MaybeConst<std::pair<std::string, std::optional<std::string>>> auto& config) {
  io(config.first, config.second);
}

static void Fields(auto& io, MaybeConst<metadata::TopicRequest> auto& topic) {
  io(topic.name, topic.partitions, topic.replication_factor, topic.assignment, topic.configs);
}

static void Fields(auto& io, MaybeConst<op::CreateTopics::Request> auto& request) {
  io(request.validate_only, request.topics);
}

static void Fields(auto& io, MaybeConst<metadata::TopicResult> auto& result) {
  io(result.name, result.id, result.partitions, result.replication_factor, result.refusal);
}

static void Fields(auto& io, MaybeConst<metadata::DeleteRequest> auto& topic) {
  io(topic.name, topic.id, topic.highest_leader_epoch);
}

static void Intents(auto& io, MaybeConst<op::DeleteTopics::Request> auto& request) {
  for (auto& topic : request) {
    io(topic.intent);
    io.Require(topic.intent <= metadata::DeleteIntent::kRename,
               "malformed inter-broker message: an unknown intent");
    if (metadata::Renames(topic.intent)) io(topic.new_name);
  }
}

// The intents follow only if one of them is not kDelete.
static void Fields(PayloadWriter& out, const op::DeleteTopics::Request& request) {
  Fields<metadata::DeleteRequest>(out, request);
  const auto is_plain = [](const auto& topic) {
    return topic.intent == metadata::DeleteIntent::kDelete;
  };
  if (!std::ranges::all_of(request, is_plain)) Intents(out, request);
}
static void Fields(PayloadReader& in, op::DeleteTopics::Request& request) {
  Fields<metadata::DeleteRequest>(in, request);
  if (in.left() != 0) Intents(in, request);
}

static void Fields(auto& io, MaybeConst<metadata::MoveRequest> auto& move) {
  io(move.topic, move.partition, move.replicas);
}

static void Fields(auto& io, MaybeConst<op::MovePartitions::Request> auto& request) {
  io(request.factor_may_change, request.moves);
}

constexpr std::string_view kUnknownConfigChange =
    "malformed inter-broker message: an unknown change of configs";

static void Fields(auto& io, MaybeConst<metadata::ConfigChange> auto& change) {
  io(change.operation, change.name, change.value);
  io.Require(change.operation <= metadata::ConfigOperation::kSubtract, kUnknownConfigChange);
}

static void Fields(auto& io, MaybeConst<metadata::AlterRequest> auto& resource) {
  io(resource.scope, resource.subject, resource.replaces_all, resource.changes);
  io.Require(resource.scope <= metadata::ConfigScope::kClientMetrics, kUnknownConfigChange);
}

static void Fields(auto& io, MaybeConst<op::AlterConfigs::Request> auto& request) {
  io(request.validate_only, request.changes);
}

static void Fields(auto& io, MaybeConst<metadata::AclFilter> auto& filter) {
  io(filter.type, filter.pattern, filter.operation, filter.permission, filter.name,
     filter.principal, filter.host);
}

// A change of users or ACLs travels as the record that it would become, or as a filter.
constexpr std::uint8_t kRecord = 0;
constexpr std::uint8_t kFilter = 1;

static void PutChange(PayloadWriter& out, const metadata::Record& record) {
  out(kRecord, metadata::EncodeRecords({record}));
}
static void PutChange(PayloadWriter& out, const metadata::AclFilter& filter) {
  out(kFilter, filter);
}

static std::optional<metadata::AccessChange> GetChange(PayloadReader& in) {
  const auto form = in.Int<std::uint8_t>();
  if (form == kFilter) {
    metadata::AclFilter filter;
    in(filter);
    return filter;
  }
  const auto records = metadata::DecodeRecords(in.Blob());
  if (form != kRecord || !records || records->size() != 1) return std::nullopt;
  const metadata::Record* record = &records->front();
  if (const auto* change = std::get_if<metadata::AclAdded>(record)) return *change;
  if (const auto* change = std::get_if<metadata::VerifierSet>(record)) return *change;
  if (const auto* change = std::get_if<metadata::VerifierRemoved>(record)) return *change;
  return std::nullopt;
}

static void Fields(PayloadWriter& out, const metadata::AccessChange& change) {
  std::visit([&](const auto& one) { PutChange(out, one); }, change);
}
static void Fields(PayloadReader& in, metadata::AccessChange& change) {
  auto read = GetChange(in);
  in.Require(read.has_value(), "malformed inter-broker message: a change of users or ACLs");
  if (read) change = std::move(*read);
}

static void Fields(PayloadWriter& out, const metadata::Acl& acl) {
  out(metadata::EncodeAcl(acl));
}
static void Fields(PayloadReader& in, metadata::Acl& acl) {
  in.Assign(acl, metadata::DecodeAcl(in.Blob()));
}

constexpr std::string_view kMalformedRefusals = "malformed inter-broker message: refusals";

// All refusals come first, as one text, and then each change's list of removed ACLs.
static void Fields(PayloadWriter& out, const op::ChangeAccess::Response& results) {
  op::Refusals refusals;
  for (const auto& result : results) refusals.push_back(result.refusal);
  out(WritePayload(refusals));
  for (const auto& result : results) out(result.removed);
}
static void Fields(PayloadReader& in, op::ChangeAccess::Response& results) {
  op::Refusals refusals;
  in.Assign(refusals, ReadPayload<op::Refusals>(in.Blob(), kMalformedRefusals));
  for (auto& refusal : refusals) {
    results.push_back({.refusal = std::move(refusal)});
    in(results.back().removed);
  }
}

static void Fields(auto& io, MaybeConst<op::RaiseVersion::Request> auto& request) {
  io(request.version, request.validate_only);
}

static void Fields(auto& io, MaybeConst<QuorumMember> auto& member) {
  io(member.broker, member.voter, member.heard, member.last, member.behind_ms);
}

static void Fields(auto& io, MaybeConst<Quorum> auto& quorum) {
  io(quorum.leader, quorum.term, quorum.commit, quorum.members);
}

static void Fields(auto& io, MaybeConst<AdditionRequest> auto& request) {
  io(request.broker, request.directory);
}

static void Fields(auto& io, MaybeConst<AdditionOutcome> auto& outcome) {
  io(outcome.directory, outcome.was_there);
}

static void Fields(auto& io, MaybeConst<ReplacementRequest> auto& request) {
  io(request.broker, request.directory, request.losses_accepted);
}

constexpr std::string_view kMalformedState =
    "malformed inter-broker message: a broker state change";

static void Fields(auto& io, MaybeConst<StateRequest> auto& request) {
  io(request.broker, request.change, request.offline_accepted);
  io.Require(request.change <= metadata::StateChange::kDecommission, kMalformedState);
}

static void Fields(auto& io, MaybeConst<op::AllocateProducerIds::Response> auto& block) {
  io(block.first, block.count);
}

static void Fields(auto& io, MaybeConst<op::ReplaceReplica::Request> auto& request) {
  io(request.group, request.damaged.broker, request.damaged.incarnation);
}

static void Fields(PayloadWriter& out, const metadata::Statement& statement) {
  out.Raw(AsBytes(metadata::EncodeStatement(statement)));
}
static void Fields(PayloadReader& in, metadata::Statement& statement) {
  in.Assign(statement, metadata::DecodeStatement(in.Take(in.left())));
}

// Bytes that a later version may send in its place are ignored.
static void Fields(PayloadWriter& /*out*/, const Nothing& /*nothing*/) {}
static void Fields(PayloadReader& in, Nothing& /*nothing*/) {
  in.IgnoreRest();
}

static void Fields(PayloadWriter& out, const ForCaller& call) {
  out(call.caller.principal, call.caller.address, call.caller.super_user, call.kind, call.payload);
  if (!call.caller.groups.empty()) out(call.caller.groups);
}
static void Fields(PayloadReader& in, ForCaller& call) {
  std::uint8_t super_user = 0;
  in(call.caller.principal, call.caller.address, super_user, call.kind, call.payload);
  call.caller.super_user = super_user == 1;
  if (in.left() != 0) in(call.caller.groups);
}

static void Fields(auto& io, MaybeConst<LiveBrokers> auto& live) {
  io(live.term, live.brokers);
}

constexpr std::string_view kMalformedTransfers = "malformed inter-broker message: transfers";

static void Fields(PayloadReader& in, TransferAnswer& answer) {
  answer = TransferAnswer{in.Int<std::uint8_t>()};
  in.Require(answer <= TransferAnswer::kNotAvailable, kMalformedTransfers);
}

// The error's text for a payload of too few or too many bytes.
template <class T>
constexpr std::string_view kMalformedPayload = {};

template <class T>
std::string ReleasedLayout<T>::Encode(const T& value) {
  return WritePayload(value);
}

template <class T>
Result<T> ReleasedLayout<T>::Decode(Bytes bytes) {
  return ReadPayload<T>(bytes, kMalformedPayload<T>);
}

// NOLINTBEGIN(bugprone-macro-parentheses): a type cannot stand in parentheses
#define KRONIKA_PAYLOAD(Type, malformed)                          \
  template <>                                                     \
  constexpr std::string_view kMalformedPayload<Type> = malformed; \
  template struct ReleasedLayout<Type>
// NOLINTEND(bugprone-macro-parentheses)

// The types that are whole payloads. The first two take any number of bytes.
KRONIKA_PAYLOAD(Nothing, "");
KRONIKA_PAYLOAD(metadata::Statement, "");
KRONIKA_PAYLOAD(Index, "malformed inter-broker message: an index");
KRONIKA_PAYLOAD(Incarnation, "malformed inter-broker message: an incarnation");
KRONIKA_PAYLOAD(GroupId, "malformed inter-broker message: a Raft group id");
KRONIKA_PAYLOAD(BrokerId, "malformed inter-broker message: a broker id");
KRONIKA_PAYLOAD(ForCaller, "malformed inter-broker message: its caller");
KRONIKA_PAYLOAD(op::CreateTopics::Request, "malformed inter-broker message: create topics");
KRONIKA_PAYLOAD(op::DeleteTopics::Request, "malformed inter-broker message: delete topics");
KRONIKA_PAYLOAD(op::TopicResults, "malformed inter-broker message: topic results");
KRONIKA_PAYLOAD(op::MovePartitions::Request, "malformed inter-broker message: move partitions");
KRONIKA_PAYLOAD(op::AlterConfigs::Request, "malformed inter-broker message: alter configs");
KRONIKA_PAYLOAD(op::Refusals, kMalformedRefusals);
KRONIKA_PAYLOAD(op::ChangeAccess::Request,
                "malformed inter-broker message: changes of users or ACLs");
KRONIKA_PAYLOAD(op::ChangeAccess::Response,
                "malformed inter-broker message: results of changes of users or ACLs");
KRONIKA_PAYLOAD(op::RaiseVersion::Request, "malformed inter-broker message: raise version");
KRONIKA_PAYLOAD(op::AllocateProducerIds::Response, "malformed inter-broker message: producer ids");
KRONIKA_PAYLOAD(op::ReplaceReplica::Request,
                "malformed inter-broker message: a replica replacement");
KRONIKA_PAYLOAD(Quorum, "malformed inter-broker message: a quorum");
KRONIKA_PAYLOAD(AdditionRequest, "malformed inter-broker message: a request to add a broker");
KRONIKA_PAYLOAD(AdditionOutcome, "malformed inter-broker message: the result of adding a broker");
KRONIKA_PAYLOAD(ReplacementRequest, "malformed inter-broker message: a broker replacement");
KRONIKA_PAYLOAD(StateRequest, kMalformedState);
KRONIKA_PAYLOAD(LiveBrokers, "malformed inter-broker message: live brokers");
KRONIKA_PAYLOAD(std::vector<BrokerId>, "malformed inter-broker message: brokers");
KRONIKA_PAYLOAD(std::vector<GroupId>, "malformed inter-broker message: groups");
KRONIKA_PAYLOAD(std::vector<PartitionId>, "malformed inter-broker message: partitions");
KRONIKA_PAYLOAD(std::vector<std::int64_t>, "malformed inter-broker message: high watermarks");
KRONIKA_PAYLOAD(std::vector<TransferAnswer>, kMalformedTransfers);

std::string EncodeAbilities(const metadata::BrokerAbilities& abilities) {
  LeWriter out;
  return out.Int(abilities.metadata_version).Int(abilities.batch_bytes_max).Take();
}

metadata::BrokerAbilities DecodeAbilities(Bytes bytes) {
  LeReader in(bytes);
  metadata::BrokerAbilities out;
  if (const auto version = in.Int<std::uint32_t>(); in.ok()) out.metadata_version = version;
  if (const auto most = in.Int<std::uint64_t>(); in.ok()) out.batch_bytes_max = most;
  return out;
}

}  // namespace kronika::broker
