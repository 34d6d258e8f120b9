#include "broker/controller/controller_calls.h"

#include <map>
#include <memory>
#include <utility>

#include "broker/rpc/report_payload.h"
#include "metadata/identity/identity.h"
#include "metadata/image/format_version.h"
#include "proto/controller.pb.h"  // operations.h only declares the messages that Register() decodes

namespace kronika::broker {

ControllerCalls::ControllerCalls(ControllerService& service, Rng& rng, CheckReplacement check)
    : service_(service), rng_(rng), check_replacement_(std::move(check)) {
  std::apply([this]<class... Op>(Op...) { (this->Register<Op>(), ...); }, op::All{});
}

void ControllerCalls::Serve(raft::Calls& calls) {
  const auto handler = [this](BrokerId, const raft::Call& call, Callback<Slice> answer) {
    Handle(CallKind{call.kind}, call.payload, std::move(answer));
  };
  calls.SetHandler(std::to_underlying(CallKind::kForCaller), handler);
  for (const auto& [kind, operation] : operations_) {
    if (!operation.spec.needs_caller) calls.SetHandler(std::to_underlying(kind), handler);
  }
}

void ControllerCalls::Handle(CallKind kind, const Slice& payload, Callback<Slice> done) {
  if (kind != CallKind::kForCaller) return Route(Requester(), kind, payload, std::move(done));
  const auto call = DecodePayload<ForCaller>(payload.bytes());
  if (!call) return done(std::unexpected(call.error()));
  Route(Requester(call->caller), call->kind, call->payload, std::move(done));
}

void ControllerCalls::Route(const Requester& who, CallKind kind, const Slice& payload,
                            Callback<Slice> done) {
  const auto found = operations_.find(kind);
  if (found == operations_.end())
    return done(Fail(ErrorCode::kUnsupported,
                     "the controller does not support this request; check that all brokers run the "
                     "same release"));
  found->second.run(who, payload.bytes(), std::move(done));
}

template <CallKind Kind>
void ControllerCalls::Run(op::Statement<Kind>, const Requester&, metadata::Statement statement,
                          Callback<Slice> done) {
  if (statement.records.size() != 1)
    return done(Fail(ErrorCode::kCorruption,
                     "malformed request to the controller: expected exactly one metadata record"));
  if (auto* hello = std::get_if<metadata::BrokerRegistered>(&statement.records.front())) {
    if (lives_) hello->lives = lives_(*hello);
    service_.Heard(hello->broker);
    service_.Can(hello->broker, statement.abilities);
  }
  if (auto* replaced = std::get_if<metadata::BrokerReplaced>(&statement.records.front()))
    return Run(op::ReplaceLostBroker{}, Requester(), {replaced->broker, replaced->directory},
               std::move(done));
  auto decide = [record = statement.records.front(), known = statement.abilities.metadata_version](
                    const metadata::ControllerView& view) -> Result<metadata::Records> {
    if (auto* hello = std::get_if<metadata::BrokerRegistered>(&record)) {
      KRONIKA_TRY(metadata::CheckKnownVersion(view.image, hello->broker, known));
      return metadata::RegisterBroker(view.image, *hello);
    }
    if (auto* carried_out = std::get_if<metadata::MembershipDone>(&record)) {
      return metadata::ConfirmMembership(view.image, carried_out->group,
                                         carried_out->metadata_index);
    }
    return Fail(ErrorCode::kInvalidArgument,
                "the controller does not accept this type of metadata record from a broker");
  };
  service_.Submit(std::move(decide), RespondWhenApplied<op::Statement<Kind>>(std::move(done)));
}

void ControllerCalls::Run(op::AddBroker, const Requester& who, AdditionRequest request,
                          Callback<Slice> done) {
  add_broker_(who, request, std::move(done));
}

// What the metadata alone refuses is told without a look at the other brokers.
void ControllerCalls::Run(op::ReplaceLostBroker, const Requester& who, ReplacementRequest request,
                          Callback<Slice> done) {
  using Op = op::ReplaceLostBroker;
  auto look = [request](const metadata::ControllerView& view) -> Result<metadata::Records> {
    const auto records = Op::Decide(view, request);
    const bool repeated = !records && records.error().code == ErrorCode::kAlreadyExists;
    if (!records && !repeated) return std::unexpected(records.error());
    return metadata::Records{};
  };
  service_.Submit(who.Authorize(Op::kSpec.rights, look),
                  [this, who, request, done = std::move(done)](Result<Index> may) mutable {
                    if (!may) return done(std::unexpected(may.error()));
                    check_replacement_(request, [this, who, request,
                                                 done = std::move(done)](Status checked) mutable {
                      if (!checked) return done(std::unexpected(checked.error()));
                      SubmitOperation<Op>(service_, who, request, std::move(done));
                    });
                  });
}

// What is so already needs no look at the other brokers. Of two that are drained at the same moment
// each was looked at as if the other one stayed.
void ControllerCalls::Run(op::ChangeState, const Requester& who, StateRequest request,
                          Callback<Slice> done) {
  using Op = op::ChangeState;
  using States = std::map<BrokerId, metadata::BrokerState>;
  auto seen = std::make_shared<std::optional<States>>();
  auto look = [request, seen](const metadata::ControllerView& view) -> Result<metadata::Records> {
    KRONIKA_ASSIGN(const auto records, Op::Decide(view, request));
    if (!records.empty()) *seen = metadata::StatesOf(view.image);
    return metadata::Records{};
  };
  auto decide = [request, seen](const metadata::ControllerView& view) -> Result<metadata::Records> {
    if (metadata::StatesOf(view.image) != **seen) {
      return Fail(ErrorCode::kInvalidArgument,
                  "another broker's state changed at the same moment: run the command again");
    }
    return Op::Decide(view, request);
  };
  service_.Submit(who.Authorize(Op::kSpec.rights, look),
                  [this, request, decide = who.Authorize(Op::kSpec.rights, decide), seen,
                   done = RespondWhenApplied<Op>(std::move(done))](Result<Index> may) mutable {
                    if (!may || !*seen) return done(std::move(may));
                    check_state_(request,
                                 [this, decide, done = std::move(done)](Status checked) mutable {
                                   if (!checked) return done(std::unexpected(checked.error()));
                                   service_.Submit(decide, std::move(done));
                                 });
                  });
}

// It does not wait behind decisions: people ask it when those hang.
void ControllerCalls::Run(op::DescribeQuorum, const Requester& who, Nothing, Callback<Slice> done) {
  const auto quorum = service_.DescribeQuorum();
  if (!quorum) return done(std::unexpected(quorum.error()));
  const auto nothing = [](const metadata::ControllerView&) { return metadata::Records{}; };
  const auto allowed = who.Authorize(op::DescribeQuorum::kSpec.rights, nothing)(service_.View());
  if (!allowed) return done(std::unexpected(allowed.error()));
  done(Slice::CopyOf(EncodePayload(*quorum)));
}

void ControllerCalls::Run(op::DescribeBalance, const Requester& who, Nothing,
                          Callback<Slice> done) {
  const auto nothing = [](const metadata::ControllerView&) { return metadata::Records{}; };
  auto describe = [this, done = std::move(done)](const Result<Index>& allowed) mutable {
    if (!allowed) return done(std::unexpected(allowed.error()));
    describe_balance_([done = std::move(done)](const Result<api::BalancePlan>& plan) mutable {
      if (!plan) return done(std::unexpected(plan.error()));
      wire::BalanceText text;
      text.set_report(WritePayload(*plan));
      done(Slice::CopyOf(EncodePayload(text)));
    });
  };
  service_.Submit(who.Authorize(op::DescribeBalance::kSpec.rights, nothing), std::move(describe));
}

void ControllerCalls::Run(op::ConfirmedIndex, const Requester&, Nothing, Callback<Slice> done) {
  service_.ConfirmIndex(RespondWhenApplied<op::ConfirmedIndex>(std::move(done)));
}

}  // namespace kronika::broker
