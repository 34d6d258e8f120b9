#include "broker/controller/controller_calls.h"

#include <map>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/planted.h"
#include "metadata/identity/identity.h"
#include "metadata/image/format_version.h"
#include "metadata/store/codec.h"

namespace kronika::broker {
namespace {

constexpr metadata::Operation kAlter = metadata::Operation::kAlter;

void Refuse(Done<Slice> done, const Error& error) {
  done(std::unexpected(error));
}

Done<Index> NothingBack(Done<Slice> done) {
  return [done = std::move(done)](Result<Index> index) mutable {
    if (!index) return done(std::unexpected(index.error()));
    done(Slice());
  };
}

Done<Index> IndexBack(Done<Slice> done) {
  return [done = std::move(done)](Result<Index> index) mutable {
    if (!index) return done(std::unexpected(index.error()));
    done(Slice::CopyOf(EncodeIndex(*index)));
  };
}

// The index, and what was refused.
Done<Index> RefusalsBack(const std::shared_ptr<Refusals>& refusals, Done<Slice> done) {
  return [refusals, done = std::move(done)](Result<Index> index) mutable {
    if (!index) return done(std::unexpected(index.error()));
    done(Slice::CopyOf(EncodeIndex(*index) + EncodeRefusals(*refusals)));
  };
}

// Decides on topics and answers with their results, refused ones included.
void Plan(ControllerService& service, const Requester& who,
          std::function<metadata::TopicPlan(const metadata::ControllerView&)> plan, bool propose,
          Done<Slice> done) {
  auto results = std::make_shared<std::vector<metadata::TopicResult>>();
  auto decide = [plan = std::move(plan), results,
                 propose](const metadata::ControllerView& view) -> Result<metadata::Records> {
    auto planned = plan(view);
    *results = std::move(planned.results);
    return propose ? std::move(planned.records) : metadata::Records{};
  };
  service.Submit(who.Asks(std::move(decide)),
                 [results, done = std::move(done)](Result<Index> index) mutable {
                   if (!index) return done(std::unexpected(index.error()));
                   done(Slice::CopyOf(EncodeTopicResults({*index, std::move(*results)})));
                 });
}

}  // namespace

void ControllerCalls::Serve(raft::Calls& calls) {
  for (CallKind kind :
       {CallKind::kRegister, CallKind::kCreateTopics, CallKind::kDeleteTopics,
        CallKind::kAllocateProducerIds, CallKind::kReplaceBroker, CallKind::kReportMembership,
        CallKind::kReplaceReplica, CallKind::kRaiseVersion, CallKind::kMovePartitions,
        CallKind::kAlterConfigs, CallKind::kReplaceLostBroker, CallKind::kChangeState,
        CallKind::kCreatePartitions, CallKind::kDescribeQuorum, CallKind::kAddBroker,
        CallKind::kForCaller, CallKind::kConfirmedIndex}) {
    calls.SetHandler(std::to_underlying(kind),
                     [this, kind](BrokerId, const raft::Call& call, Done<Slice> answer) {
                       Handle(kind, call.payload, std::move(answer));
                     });
  }
}

void ControllerCalls::Handle(CallKind kind, const Slice& payload, Done<Slice> done) {
  if (kind != CallKind::kForCaller) return Route(Requester(), kind, payload, std::move(done));
  const auto call = DecodeForCaller(payload.bytes());
  if (!call) return Refuse(std::move(done), call.error());
  Route(Requester(call->caller), call->kind, call->payload, std::move(done));
}

void ControllerCalls::Route(const Requester& who, CallKind kind, const Slice& payload,
                            Done<Slice> done) {
  switch (kind) {
    case CallKind::kRegister:
    case CallKind::kReplaceBroker:
    case CallKind::kReportMembership:
      return TakeRecord(payload, std::move(done));
    case CallKind::kCreateTopics:
      return CreateTopics(who, payload, std::move(done));
    case CallKind::kCreatePartitions:
      return CreatePartitions(who, payload, std::move(done));
    case CallKind::kDeleteTopics:
      return DeleteTopics(who, payload, std::move(done));
    case CallKind::kAllocateProducerIds:
      return AllocateProducerIds(payload, std::move(done));
    case CallKind::kReplaceReplica:
      return ReplaceReplica(payload, std::move(done));
    case CallKind::kRaiseVersion:
      return RaiseVersion(who, payload, std::move(done));
    case CallKind::kMovePartitions:
      return MovePartitions(who, payload, std::move(done));
    case CallKind::kAlterConfigs:
      return AlterConfigs(who, payload, std::move(done));
    case CallKind::kReplaceLostBroker: {
      const auto request = DecodeReplacement(payload.bytes());
      if (!request) return Refuse(std::move(done), request.error());
      return ReplaceBroker(who, *request, std::move(done));
    }
    case CallKind::kChangeState: {
      const auto request = DecodeStateRequest(payload.bytes());
      if (!request) return Refuse(std::move(done), request.error());
      return ChangeState(who, *request, std::move(done));
    }
    case CallKind::kDescribeQuorum:
      return DescribeQuorum(who, std::move(done));
    case CallKind::kAddBroker:
      return add_broker_(who, payload, std::move(done));
    case CallKind::kChangeAccess:
      return ChangeAccess(who, payload, std::move(done));
    case CallKind::kConfirmedIndex:
      return service_.ConfirmIndex(IndexBack(std::move(done)));
    case CallKind::kLedWithout:
    case CallKind::kTestify:
    case CallKind::kIntroduce:
    case CallKind::kForCaller:
    case CallKind::kConsoleRequest:
    case CallKind::kConfirmTransactions:
    case CallKind::kWriteMarkers:
    case CallKind::kDigest:
    case CallKind::kFetchRange:
    case CallKind::kCheck:
    case CallKind::kConfirmVoter:
    case CallKind::kLiveBrokers:
    case CallKind::kWhoAmI:
    case CallKind::kHighWatermarks:
    case CallKind::kElectPreferred:
    case CallKind::kStopping:
      break;
  }
  done(Fail(ErrorCode::kUnsupported, "not a question for the controller"));
}

// A broker's own statement, as the record that it would become.
void ControllerCalls::TakeRecord(const Slice& payload, Done<Slice> done) {
  auto statement = metadata::DecodeStatement(payload.bytes());
  if (!statement) return Refuse(std::move(done), statement.error());
  if (statement->records.size() != 1)
    return done(Fail(ErrorCode::kCorruption, "one statement is expected"));
  if (auto* hello = std::get_if<metadata::BrokerRegistered>(&statement->records.front())) {
    if (lives_) hello->lives = lives_(*hello);
    service_.Heard(hello->broker);
    service_.Can(hello->broker, statement->abilities);
  }
  if (auto* replaced = std::get_if<metadata::BrokerReplaced>(&statement->records.front()))
    return ReplaceBroker(Requester(), {replaced->broker, replaced->directory}, std::move(done));
  auto decide = [record = statement->records.front(),
                 known = statement->abilities.metadata_version](
                    const metadata::ControllerView& view) -> Result<metadata::Records> {
    if (auto* hello = std::get_if<metadata::BrokerRegistered>(&record)) {
      KRONIKA_TRY(metadata::CheckKnownVersion(view.image, hello->broker, known));
      return metadata::RegisterBroker(view.image, *hello);
    }
    if (auto* carried_out = std::get_if<metadata::MembershipDone>(&record)) {
      return metadata::ConfirmMembership(view.image, carried_out->group,
                                         carried_out->metadata_index);
    }
    return Fail(ErrorCode::kInvalidArgument, "not a statement that a broker may make");
  };
  service_.Submit(std::move(decide), NothingBack(std::move(done)));
}

// A topic's id is drawn with each decision: a question that comes twice must not bring back the id
// of a topic that was deleted in between (SAFETY A4).
void ControllerCalls::CreateTopics(const Requester& who, const Slice& payload, Done<Slice> done) {
  auto asked = DecodeCreateTopics(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  bool propose = !asked->validate_only;
  for (auto& topic : asked->topics) {
    topic.id = KRONIKA_PLANTED("topic-id-comes-back") ? Uuid{{1}} : metadata::DrawUuid(rng_);
  }
  auto plan = [topics = std::move(asked->topics)](const metadata::ControllerView& view) {
    return metadata::CreateTopics(view, topics);
  };
  Plan(service_, who, std::move(plan), propose, std::move(done));
}

void ControllerCalls::CreatePartitions(const Requester& who, const Slice& payload,
                                       Done<Slice> done) {
  auto asked = DecodeCreateTopics(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  auto plan = [topics = std::move(asked->topics)](const metadata::ControllerView& view) {
    return metadata::CreatePartitions(view, topics);
  };
  Plan(service_, who, std::move(plan), !asked->validate_only, std::move(done));
}

void ControllerCalls::DeleteTopics(const Requester& who, const Slice& payload, Done<Slice> done) {
  auto asked = DecodeDeleteTopics(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  auto plan = [requests = std::move(*asked)](const metadata::ControllerView& view) {
    return metadata::DeleteTopics(view, requests);
  };
  Plan(service_, who, std::move(plan), true, std::move(done));
}

void ControllerCalls::AllocateProducerIds(const Slice& payload, Done<Slice> done) {
  LeReader in(payload.bytes());
  BrokerId broker{in.Int<std::int32_t>()};
  if (!in.ok() || in.left() != 0)
    return done(Fail(ErrorCode::kCorruption, "a broker id is expected"));
  auto block = std::make_shared<ProducerIdBlock>();
  auto decide = [broker, block](const metadata::ControllerView& view) -> Result<metadata::Records> {
    auto records = metadata::AllocateProducerIds(view.image, broker);
    if (auto* allocated = std::get_if<metadata::ProducerIdsAllocated>(&records.front())) {
      *block = {allocated->first, allocated->count};
    }
    return records;
  };
  service_.Submit(std::move(decide), [block, done = std::move(done)](Result<Index> index) mutable {
    if (!index) return done(std::unexpected(index.error()));
    done(Slice::CopyOf(EncodeProducerIdBlock(*block)));
  });
}

// What the metadata alone refuses is told without a look at the other brokers.
void ControllerCalls::ReplaceBroker(const Requester& who, const ReplacementRequest& request,
                                    Done<Slice> done) {
  auto decide = who.Needs(kAlter, [request](const metadata::ControllerView& view) {
    return metadata::ReplaceBroker(view.image, request.broker, request.directory);
  });
  auto look = [decide](const metadata::ControllerView& view) -> Result<metadata::Records> {
    const auto records = decide(view);
    const bool repeated = !records && records.error().code == ErrorCode::kAlreadyExists;
    if (!records && !repeated) return std::unexpected(records.error());
    return metadata::Records{};
  };
  service_.Submit(look, [this, request, decide, done = std::move(done)](Result<Index> may) mutable {
    if (!may) return Refuse(std::move(done), may.error());
    check_replacement_(request, [this, decide, done = std::move(done)](Status checked) mutable {
      if (!checked) return Refuse(std::move(done), checked.error());
      service_.Submit(decide, NothingBack(std::move(done)));
    });
  });
}

// What is so already needs no look at the other brokers. Of two that are drained at the same moment
// each was looked at as if the other one stayed.
void ControllerCalls::ChangeState(const Requester& who, const StateRequest& request,
                                  Done<Slice> done) {
  using States = std::map<BrokerId, metadata::BrokerState>;
  auto seen = std::make_shared<std::optional<States>>();
  auto look = [request, seen](const metadata::ControllerView& view) -> Result<metadata::Records> {
    const auto records = metadata::ChangeBrokerState(view, request.broker, request.change);
    if (!records) return std::unexpected(records.error());
    if (!records->empty()) *seen = metadata::StatesOf(view.image);
    return metadata::Records{};
  };
  auto decide = [request, seen](const metadata::ControllerView& view) -> Result<metadata::Records> {
    if (metadata::StatesOf(view.image) != **seen && !KRONIKA_PLANTED("drained-side-by-side")) {
      return Fail(ErrorCode::kInvalidArgument,
                  "another broker's state changed at the same moment: run the command again");
    }
    return metadata::ChangeBrokerState(view, request.broker, request.change);
  };
  service_.Submit(
      who.Needs(kAlter, look), [this, request, decide = who.Needs(kAlter, decide), seen,
                                done = IndexBack(std::move(done))](Result<Index> may) mutable {
        if (!may || !*seen) return done(std::move(may));
        check_state_(request, [this, decide, done = std::move(done)](Status checked) mutable {
          if (!checked) return done(std::unexpected(checked.error()));
          service_.Submit(decide, std::move(done));
        });
      });
}

void ControllerCalls::ReplaceReplica(const Slice& payload, Done<Slice> done) {
  LeReader in(payload.bytes());
  GroupId group{in.Int<std::uint32_t>()};
  BrokerId broker{in.Int<std::int32_t>()};
  raft::ReplicaId damaged{broker, Incarnation{in.Int<std::uint64_t>()}};
  if (!in.ok() || in.left() != 0)
    return done(Fail(ErrorCode::kCorruption, "a group and a replica are expected"));
  auto decide = [group, damaged](const metadata::ControllerView& view) {
    return metadata::ReplaceReplica(view.image, group, damaged);
  };
  service_.Submit(std::move(decide), NothingBack(std::move(done)));
}

void ControllerCalls::RaiseVersion(const Requester& who, const Slice& payload, Done<Slice> done) {
  auto asked = DecodeRaiseVersion(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  auto decide = [asked = *asked](const metadata::ControllerView& view) {
    auto records = metadata::RaiseFormatVersion(view, asked.version);
    if (records && asked.validate_only) records->clear();
    return records;
  };
  service_.Submit(who.Needs(kAlter, decide), IndexBack(std::move(done)));
}

void ControllerCalls::MovePartitions(const Requester& who, const Slice& payload, Done<Slice> done) {
  auto asked = DecodeMovePartitions(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  auto refusals = std::make_shared<Refusals>();
  auto decide = [asked = std::move(*asked),
                 refusals](const metadata::ControllerView& view) -> Result<metadata::Records> {
    auto plan = metadata::MovePartitions(view, asked.moves, asked.factor_may_change);
    *refusals = std::move(plan.refusals);
    return std::move(plan.records);
  };
  service_.Submit(who.Needs(kAlter, std::move(decide)), RefusalsBack(refusals, std::move(done)));
}

void ControllerCalls::AlterConfigs(const Requester& who, const Slice& payload, Done<Slice> done) {
  auto asked = DecodeAlterConfigs(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  auto refusals = std::make_shared<Refusals>();
  auto decide = [asked = std::move(*asked),
                 refusals](const metadata::ControllerView& view) -> Result<metadata::Records> {
    auto plan = metadata::AlterConfigs(view, asked.changes);
    *refusals = std::move(plan.refusals);
    return asked.validate_only ? metadata::Records{} : std::move(plan.records);
  };
  service_.Submit(who.Asks(std::move(decide)), RefusalsBack(refusals, std::move(done)));
}

void ControllerCalls::ChangeAccess(const Requester& who, const Slice& payload, Done<Slice> done) {
  auto asked = DecodeAccessChanges(payload.bytes());
  if (!asked) return Refuse(std::move(done), asked.error());
  auto results = std::make_shared<std::string>();
  auto decide = [asked = std::move(*asked),
                 results](const metadata::ControllerView& view) -> Result<metadata::Records> {
    auto plan = metadata::ChangeAccess(view, asked);
    if (!plan) return std::unexpected(plan.error());
    *results = EncodeAccessResults(plan->results);
    return std::move(plan->records);
  };
  service_.Submit(who.Needs(kAlter, std::move(decide)),
                  [results, done = std::move(done)](Result<Index> index) mutable {
                    if (!index) return done(std::unexpected(index.error()));
                    done(Slice::CopyOf(EncodeIndex(*index) + *results));
                  });
}

// It does not wait behind decisions: people ask it when those hang.
void ControllerCalls::DescribeQuorum(const Requester& who, Done<Slice> done) {
  const auto quorum = service_.DescribeQuorum();
  if (!quorum) return Refuse(std::move(done), quorum.error());
  const auto nothing = [](const metadata::ControllerView&) { return metadata::Records{}; };
  const auto allowed = who.Needs(metadata::Operation::kDescribe, nothing)(service_.View());
  if (!allowed) return Refuse(std::move(done), allowed.error());
  done(Slice::CopyOf(EncodeQuorum(*quorum)));
}

}  // namespace kronika::broker
