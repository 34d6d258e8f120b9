// The released layouts of payloads; see calls.h. One Fields() function lists the fields of a type
// in their order on the wire, and serves both to write and to read it.
#include "broker/rpc/calls.h"

#include <algorithm>
#include <concepts>
#include <type_traits>
#include <utility>

#include "base/bytes.h"
#include "broker/rpc/operations.h"

namespace kronika::broker {
namespace {

struct PayloadWriter : LeWriter {
  void operator()(const auto&... fields) { (Fields(*this, fields), ...); }
  static void Require(bool /*holds*/, std::string_view /*text*/) {}
};

struct PayloadReader : LeReader {
  using LeReader::LeReader;
  void operator()(auto&... fields) { (Fields(*this, fields), ...); }
  void Require(bool holds, std::string_view text) {
    if (!holds && !error) error = Error{ErrorCode::kCorruption, std::string(text)};
  }
  // For a part that has a decoder of its own.
  template <class T>
  void Assign(T& field, Result<T> decoded) {
    if (decoded) field = std::move(*decoded);
    if (!decoded && !error) error = std::move(decoded).error();
  }

  std::optional<Error> error;  // the first one
};

template <class T>
std::string WritePayload(const T& value) {
  PayloadWriter out;
  out(value);
  return out.Take();
}

template <class T>
Result<T> ReadPayload(Bytes bytes, std::string_view malformed) {
  PayloadReader in(bytes);
  T value{};
  in(value);
  in.Require(in.ok() && in.left() == 0, malformed);
  if (in.error) return std::unexpected(std::move(*in.error));
  return value;
}

// T is const for the writer.
template <class T, class Type>
concept MaybeConst = std::same_as<std::remove_const_t<T>, Type>;

template <std::integral T>
void Fields(PayloadWriter& out, const T& number) {
  out.Int(number);
}
template <std::integral T>
void Fields(PayloadReader& in, T& number) {
  number = in.Int<T>();
}

void Fields(PayloadWriter& out, const bool& flag) {
  out.Int(static_cast<std::uint8_t>(flag));
}
void Fields(PayloadReader& in, bool& flag) {
  flag = in.Int<std::uint8_t>() != 0;
}

template <class T>
  requires std::is_enum_v<T>
void Fields(PayloadWriter& out, const T& code) {
  out.Int(std::to_underlying(code));
}
template <class T>
  requires std::is_enum_v<T>
void Fields(PayloadReader& in, T& code) {
  code = static_cast<T>(in.Int<std::underlying_type_t<T>>());
}

// Ids, indexes and terms.
template <class Io, class T>
  requires std::integral<decltype(T::value)>
void Fields(Io& io, T& id) {
  io(id.value);
}

void Fields(auto& io, MaybeConst<Uuid> auto& id) {
  for (auto& byte : id.bytes) io(byte);
}

void Fields(PayloadWriter& out, const std::string& text) {
  out.Blob(text);
}
void Fields(PayloadReader& in, std::string& text) {
  text = AsText(in.Blob());
}

template <class T>
void Fields(PayloadWriter& out, const std::vector<T>& items) {
  out.Int(static_cast<std::uint32_t>(items.size()));
  for (const T& item : items) out(item);
}
// The count allocates nothing: the list grows only as long as there are bytes for its items.
template <class T>
void Fields(PayloadReader& in, std::vector<T>& items) {
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok() && !in.error; --left)
    in(items.emplace_back());
}

template <class T>
void Fields(PayloadWriter& out, const std::optional<T>& value) {
  out(value.has_value());
  if (value) out(*value);
}
template <class T>
void Fields(PayloadReader& in, std::optional<T>& value) {
  if (in.Int<std::uint8_t>() != 0) in(value.emplace());
}

// An absent text still has its length, unlike other absent values.
void Fields(PayloadWriter& out, const std::optional<std::string>& text) {
  out(text.has_value(), text.value_or(""));
}
void Fields(PayloadReader& in, std::optional<std::string>& text) {
  bool present = false;
  in(present, text.emplace());
  if (!present) text.reset();
}

void Fields(auto& io, MaybeConst<metadata::Refusal> auto& refusal) {
  io(refusal.code, refusal.text);
  io.Require(refusal.code <= metadata::RefusalCode::kGroupDenied,
             "a malformed call: an unknown refusal");
}

void Fields(auto& io, MaybeConst<std::pair<std::string, std::optional<std::string>>> auto& config) {
  io(config.first, config.second);
}

void Fields(auto& io, MaybeConst<metadata::TopicRequest> auto& topic) {
  io(topic.name, topic.partitions, topic.replication_factor, topic.assignment, topic.configs);
}

void Fields(auto& io, MaybeConst<op::CreateTopics::Request> auto& request) {
  io(request.validate_only, request.topics);
}

void Fields(auto& io, MaybeConst<metadata::TopicResult> auto& result) {
  io(result.name, result.id, result.partitions, result.replication_factor, result.refusal);
}

void Fields(auto& io, MaybeConst<metadata::DeleteRequest> auto& topic) {
  io(topic.name, topic.id, topic.highest_leader_epoch);
}

void Intents(auto& io, MaybeConst<op::DeleteTopics::Request> auto& request) {
  for (auto& topic : request) {
    io(topic.intent);
    io.Require(topic.intent <= metadata::DeleteIntent::kUndoAs,
               "a malformed call: an unknown intent");
    if (topic.intent == metadata::DeleteIntent::kUndoAs) io(topic.new_name);
  }
}

// Programs before metadata version 5 know no intents, and refuse a call that has any.
void Fields(PayloadWriter& out, const op::DeleteTopics::Request& request) {
  Fields<metadata::DeleteRequest>(out, request);
  const auto is_plain = [](const auto& topic) {
    return topic.intent == metadata::DeleteIntent::kDelete;
  };
  if (!std::ranges::all_of(request, is_plain)) Intents(out, request);
}
void Fields(PayloadReader& in, op::DeleteTopics::Request& request) {
  Fields<metadata::DeleteRequest>(in, request);
  if (in.left() != 0) Intents(in, request);
}

void Fields(auto& io, MaybeConst<metadata::MoveRequest> auto& move) {
  io(move.topic, move.partition, move.replicas);
}

void Fields(auto& io, MaybeConst<op::MovePartitions::Request> auto& request) {
  io(request.factor_may_change, request.moves);
}

constexpr std::string_view kUnknownConfigChange = "a malformed call: an unknown change of configs";

void Fields(auto& io, MaybeConst<metadata::ConfigChange> auto& change) {
  io(change.operation, change.name, change.value);
  io.Require(change.operation <= metadata::ConfigOperation::kSubtract, kUnknownConfigChange);
}

void Fields(auto& io, MaybeConst<metadata::AlterRequest> auto& resource) {
  io(resource.scope, resource.subject, resource.replaces_all, resource.changes);
  io.Require(resource.scope <= metadata::ConfigScope::kGroup, kUnknownConfigChange);
}

void Fields(auto& io, MaybeConst<op::AlterConfigs::Request> auto& request) {
  io(request.validate_only, request.changes);
}

void Fields(auto& io, MaybeConst<metadata::AclFilter> auto& filter) {
  io(filter.type, filter.pattern, filter.operation, filter.permission, filter.name,
     filter.principal, filter.host);
}

// A change of users or ACLs travels as the record that it would become, or as a filter.
constexpr std::uint8_t kRecord = 0;
constexpr std::uint8_t kFilter = 1;

void PutChange(PayloadWriter& out, const metadata::Record& record) {
  out(kRecord, metadata::EncodeRecords({record}));
}
void PutChange(PayloadWriter& out, const metadata::AclFilter& filter) {
  out(kFilter, filter);
}

std::optional<metadata::AccessChange> GetChange(PayloadReader& in) {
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

void Fields(PayloadWriter& out, const metadata::AccessChange& change) {
  std::visit([&](const auto& one) { PutChange(out, one); }, change);
}
void Fields(PayloadReader& in, metadata::AccessChange& change) {
  auto read = GetChange(in);
  in.Require(read.has_value(), "a malformed call: a change of users or ACLs");
  if (read) change = std::move(*read);
}

void Fields(PayloadWriter& out, const metadata::Acl& acl) {
  out(metadata::EncodeAcl(acl));
}
void Fields(PayloadReader& in, metadata::Acl& acl) {
  in.Assign(acl, metadata::DecodeAcl(in.Blob()));
}

constexpr std::string_view kMalformedRefusals = "a malformed call: refusals";

// All refusals come first, as one text, and then each change's list of removed ACLs.
void Fields(PayloadWriter& out, const op::ChangeAccess::Response& results) {
  op::Refusals refusals;
  for (const auto& result : results) refusals.push_back(result.refusal);
  out(WritePayload(refusals));
  for (const auto& result : results) out(result.removed);
}
void Fields(PayloadReader& in, op::ChangeAccess::Response& results) {
  op::Refusals refusals;
  in.Assign(refusals, ReadPayload<op::Refusals>(in.Blob(), kMalformedRefusals));
  for (auto& refusal : refusals) {
    results.push_back({.refusal = std::move(refusal)});
    in(results.back().removed);
  }
}

void Fields(auto& io, MaybeConst<op::RaiseVersion::Request> auto& request) {
  io(request.version, request.validate_only);
}

void Fields(auto& io, MaybeConst<QuorumMember> auto& member) {
  io(member.broker, member.voter, member.heard, member.last, member.behind_ms);
}

void Fields(auto& io, MaybeConst<Quorum> auto& quorum) {
  io(quorum.leader, quorum.term, quorum.commit, quorum.members);
}

void Fields(auto& io, MaybeConst<AdditionRequest> auto& request) {
  io(request.broker, request.directory);
}

void Fields(auto& io, MaybeConst<AdditionOutcome> auto& outcome) {
  io(outcome.directory, outcome.was_there);
}

void Fields(auto& io, MaybeConst<ReplacementRequest> auto& request) {
  io(request.broker, request.directory, request.losses_accepted);
}

constexpr std::string_view kMalformedState = "a broker, a change and a number are expected";

void Fields(auto& io, MaybeConst<StateRequest> auto& request) {
  io(request.broker, request.change, request.offline_accepted);
  io.Require(request.change <= metadata::StateChange::kDecommission, kMalformedState);
}

void Fields(auto& io, MaybeConst<op::AllocateProducerIds::Response> auto& block) {
  io(block.first, block.count);
}

void Fields(auto& io, MaybeConst<op::ReplaceReplica::Request> auto& request) {
  io(request.group, request.damaged.broker, request.damaged.incarnation);
}

void Fields(PayloadWriter& out, const metadata::Statement& statement) {
  out.Raw(AsBytes(metadata::EncodeStatement(statement)));
}
void Fields(PayloadReader& in, metadata::Statement& statement) {
  in.Assign(statement, metadata::DecodeStatement(in.Take(in.left())));
}

// Bytes that a later version may send in its place are ignored.
void Fields(PayloadWriter& /*out*/, const Nothing& /*nothing*/) {}
void Fields(PayloadReader& in, Nothing& /*nothing*/) {
  in.Take(in.left());
}

void Fields(PayloadWriter& out, const ForCaller& call) {
  out(call.caller.principal, call.caller.address, call.caller.super_user, call.kind);
  out.Blob(call.payload.text());
}
void Fields(PayloadReader& in, ForCaller& call) {
  std::uint8_t super_user = 0;
  in(call.caller.principal, call.caller.address, super_user, call.kind);
  call.caller.super_user = super_user == 1;
  call.payload = Slice::CopyOf(AsText(in.Blob()));
}

void Fields(auto& io, MaybeConst<LiveBrokers> auto& live) {
  io(live.term, live.brokers);
}

void Fields(auto& io, MaybeConst<PartitionId> auto& partition) {
  io(partition.topic, partition.number);
}

constexpr std::string_view kMalformedTransfers = "a malformed call: transfers";

void Fields(PayloadReader& in, TransferAnswer& answer) {
  answer = TransferAnswer{in.Int<std::uint8_t>()};
  in.Require(answer <= TransferAnswer::kNotAvailable, kMalformedTransfers);
}

}  // namespace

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
KRONIKA_PAYLOAD(Index, "a malformed call: an index");
KRONIKA_PAYLOAD(BrokerId, "a broker id is expected");
KRONIKA_PAYLOAD(ForCaller, "a malformed call: its caller");
KRONIKA_PAYLOAD(op::CreateTopics::Request, "a malformed call: create topics");
KRONIKA_PAYLOAD(op::DeleteTopics::Request, "a malformed call: delete topics");
KRONIKA_PAYLOAD(op::TopicResults, "a malformed call: topic results");
KRONIKA_PAYLOAD(op::MovePartitions::Request, "a malformed call: move partitions");
KRONIKA_PAYLOAD(op::AlterConfigs::Request, "a malformed call: alter configs");
KRONIKA_PAYLOAD(op::Refusals, kMalformedRefusals);
KRONIKA_PAYLOAD(op::ChangeAccess::Request, "a malformed call: changes of users or ACLs");
KRONIKA_PAYLOAD(op::ChangeAccess::Response,
                "a malformed call: results of changes of users or ACLs");
KRONIKA_PAYLOAD(op::RaiseVersion::Request, "a malformed call: raise version");
KRONIKA_PAYLOAD(op::AllocateProducerIds::Response, "a malformed call: producer ids");
KRONIKA_PAYLOAD(op::ReplaceReplica::Request, "a group and a replica are expected");
KRONIKA_PAYLOAD(Quorum, "a malformed call: a quorum");
KRONIKA_PAYLOAD(AdditionRequest, "a broker and its directory are expected");
KRONIKA_PAYLOAD(AdditionOutcome, "a directory and a flag are expected");
KRONIKA_PAYLOAD(ReplacementRequest, "a broker, its new directory and a number are expected");
KRONIKA_PAYLOAD(StateRequest, kMalformedState);
KRONIKA_PAYLOAD(LiveBrokers, "a malformed call: live brokers");
KRONIKA_PAYLOAD(std::vector<BrokerId>, "a malformed call: brokers");
KRONIKA_PAYLOAD(std::vector<GroupId>, "a malformed call: groups");
KRONIKA_PAYLOAD(std::vector<PartitionId>, "a malformed call: partitions");
KRONIKA_PAYLOAD(std::vector<std::int64_t>, "a malformed call: high watermarks");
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
