// ControllerCalls: serves the operations (rpc/operations.h) that brokers ask of the controller, by
// ControllerService. On the worker's loop.
#pragma once

#include <concepts>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/rng.h"
#include "broker/api/balance.h"
#include "broker/controller/controller_service.h"
#include "broker/controller/requester.h"
#include "broker/rpc/operations.h"
#include "raft/calls.h"

namespace kronika::broker {

// Answers with `response` as it is when the decision is applied.
template <class Op>
Done<Index> RespondWhenApplied(Done<Slice> done, std::shared_ptr<typename Op::Response> response =
                                                     std::make_shared<typename Op::Response>()) {
  return [response, done = std::move(done)](Result<Index> index) mutable {
    if (!index) return done(std::unexpected(index.error()));
    const std::string head = Op::kSpec.waits_until_applied ? EncodePayload(*index) : "";
    done(Slice::CopyOf(head + EncodePayload(*response)));
  };
}

// Checks the rights, decides, proposes the records and answers.
template <class Op>
void SubmitOperation(ControllerService& service, const Requester& who, typename Op::Request request,
                     Done<Slice> done) {
  auto response = std::make_shared<typename Op::Response>();
  auto decide = [request = std::move(request),
                 response](const metadata::ControllerView& view) -> Result<metadata::Records> {
    if constexpr (std::same_as<typename Op::Response, Nothing>) {
      return Op::Decide(view, request);
    } else {
      KRONIKA_ASSIGN(auto plan, Op::Decide(view, request));
      *response = std::move(plan.response);
      return std::move(plan.records);
    }
  };
  service.Submit(who.Authorize(Op::kSpec.rights, std::move(decide)),
                 RespondWhenApplied<Op>(std::move(done), response));
}

class ControllerCalls {
 public:
  // Fails with one line for people if the broker may not be replaced.
  using CheckReplacement = std::function<void(const ReplacementRequest&, Callback<void>)>;

  // It registers op::All. `rng` draws the ids of topics.
  ControllerCalls(ControllerService& service, Rng& rng, CheckReplacement check);
  ControllerCalls(const ControllerCalls&) = delete;
  ControllerCalls& operator=(const ControllerCalls&) = delete;

  template <class Op>
  void Register();
  // What a broker that registers said of its directory in its hello; unset: nobody knows.
  void SetLives(std::function<raft::Lives(const metadata::BrokerRegistered&)> asked) {
    lives_ = std::move(asked);
  }
  // Fails with one line for people if a broker may not be drained or taken out.
  using CheckState = std::function<void(const StateRequest&, Callback<void>)>;
  void SetStateCheck(CheckState check) { check_state_ = std::move(check); }
  // Who answers op::AddBroker.
  using AddBroker = std::function<void(const Requester&, const AdditionRequest&, Callback<Slice>)>;
  void SetAdditions(AddBroker add) { add_broker_ = std::move(add); }
  // Who answers op::DescribeBalance.
  void SetBalancer(std::function<void(Callback<api::BalancePlan>)> describe) {
    describe_balance_ = std::move(describe);
  }
  // Lets other brokers ask for the operations that are registered.
  void Serve(raft::Calls& calls);
  // `done` once, perhaps inside the call. kNotLeader: nothing was done; kUnavailable: the outcome
  // is unknown.
  void Handle(CallKind kind, const Slice& payload, Callback<Slice> done);

 private:
  struct Registered {
    OperationSpec spec;
    std::function<void(const Requester&, Bytes payload, Callback<Slice>)> run;
  };
  void Route(const Requester& who, CallKind kind, const Slice& payload, Callback<Slice> done);

  template <HasDecide Op>
  void Run(Op /*operation*/, const Requester& who, typename Op::Request request,
           Callback<Slice> done) {
    if constexpr (HasDrawIds<Op>) Op::DrawIds(rng_, request);
    SubmitOperation<Op>(service_, who, std::move(request), std::move(done));
  }
  // These operations are more or less than one decision.
  template <CallKind Kind>
  void Run(op::Statement<Kind>, const Requester& who, metadata::Statement statement,
           Callback<Slice> done);
  void Run(op::AddBroker, const Requester& who, AdditionRequest request, Callback<Slice> done);
  void Run(op::ReplaceLostBroker, const Requester& who, ReplacementRequest request,
           Callback<Slice> done);
  void Run(op::ChangeState, const Requester& who, StateRequest request, Callback<Slice> done);
  void Run(op::DescribeQuorum, const Requester& who, Nothing, Callback<Slice> done);
  void Run(op::DescribeBalance, const Requester& who, Nothing, Callback<Slice> done);
  void Run(op::ConfirmedIndex, const Requester& who, Nothing, Callback<Slice> done);

  ControllerService& service_;
  Rng& rng_;
  CheckReplacement check_replacement_;
  CheckState check_state_;
  AddBroker add_broker_;
  std::function<void(Callback<api::BalancePlan>)> describe_balance_;
  std::function<raft::Lives(const metadata::BrokerRegistered&)> lives_;
  std::map<CallKind, Registered> operations_;
};

template <class Op>
void ControllerCalls::Register() {
  static_assert(
      !ProtobufMessage<typename Op::Request> || Op::kSpec.kind >= CallKind::kFirstProtobufOperation,
      "lower kinds belong to other calls between brokers");
  auto run = [this](const Requester& who, Bytes payload, Callback<Slice> done) {
    auto request = DecodePayload<typename Op::Request>(payload);
    if (!request) return done(std::unexpected(std::move(request).error()));
    Run(Op{}, who, std::move(*request), std::move(done));
  };
  operations_[Op::kSpec.kind] = {Op::kSpec, run};
}

}  // namespace kronika::broker
