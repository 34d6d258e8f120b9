#include "broker/rpc/controller_link.h"

#include <algorithm>
#include <utility>

#include "broker/rpc/operations.h"

namespace kronika::broker {
namespace {

constexpr Duration kLinkPause = std::chrono::milliseconds(50);

}  // namespace

struct ControllerLink::Question {
  ControllerCall call;
  Done<Slice> done;
  std::uint64_t attempts = 0;  // what an earlier one brings counts no more
};

void ControllerLink::Send(ControllerCall call, Callback<Slice> done) {
  Try(std::make_shared<Question>(Question{std::move(call), std::move(done)}));
}

void ControllerLink::Ask(CallKind kind, Slice payload, Instant deadline, Callback<Slice> done) {
  Send({op::SpecOf(kind), std::move(payload), deadline}, std::move(done));
}

void ControllerLink::Try(const std::shared_ptr<Question>& question) {
  const Attempt attempt{environment_.controller(question->call.spec.kind), ++question->attempts};
  auto answered = scope_.Guard([this, question, number = attempt.number](Result<Slice> answer) {
    if (question->attempts == number) OnAnswer(question, std::move(answer));
  });
  CallKind kind = question->call.spec.kind;
  Slice payload = question->call.payload;
  if (question->call.caller) {
    payload = Slice::CopyOf(EncodePayload(ForCaller{*question->call.caller, kind, payload}));
    kind = CallKind::kForCaller;
  }
  if (attempt.controller == environment_.self) return environment_.local(kind, payload, answered);
  if (attempt.controller == kNoBroker || !environment_.connected(attempt.controller)) {
    return TryLater(question,
                    {ErrorCode::kNotLeader,
                     "no controller can be reached: the metadata quorum has no leader, or "
                     "this broker is not connected to it"});
  }
  Duration left = std::max(question->call.deadline - environment_.loop.Now(),
                           Duration(std::chrono::milliseconds(1)));
  environment_.calls.Start(attempt.controller, std::to_underlying(kind), payload, left, answered);
  if (question->call.spec.repeatable) Watch(question, attempt);
}

void ControllerLink::OnAnswer(const std::shared_ptr<Question>& question, Result<Slice> answer) {
  ++question->attempts;
  const bool lost = !answer && answer.error().code == ErrorCode::kUnavailable;
  const bool refused = !answer && answer.error().code == ErrorCode::kNotLeader;
  if (refused || (lost && question->call.spec.repeatable))
    return TryLater(question, answer.error());
  question->done(std::move(answer));
}

void ControllerLink::Watch(const std::shared_ptr<Question>& question, Attempt attempt) {
  scope_.RunAfter(kLinkPause, [this, question, attempt] {
    if (question->attempts != attempt.number) return;
    const BrokerId now = environment_.controller(question->call.spec.kind);
    const bool moved = now != attempt.controller && now != kNoBroker;
    if (moved) return Try(question);
    Watch(question, attempt);
  });
}

void ControllerLink::TryLater(const std::shared_ptr<Question>& question, const Error& error) {
  if (environment_.loop.Now() + kLinkPause > question->call.deadline) {
    return environment_.loop.Post(
        [question, error] { question->done(Fail(ErrorCode::kTimedOut, error.text)); });
  }
  scope_.RunAfter(kLinkPause, [this, question] { Try(question); });
}

}  // namespace kronika::broker
