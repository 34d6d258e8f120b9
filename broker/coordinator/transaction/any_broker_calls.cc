#include "broker/coordinator/transaction/any_broker_calls.h"

#include <utility>

namespace kronika::broker {

AnyBrokerCalls::AnyBrokerCalls(Loop& loop, raft::Calls& peers, BrokerId self)
    : loop_(loop),
      peers_(peers),
      self_(self),
      here_(loop, 1, [this](BrokerId, auto call, auto answer) {
        return SendHere(std::move(call), std::move(answer));
      }) {}

bool AnyBrokerCalls::SendHere(std::optional<raft::Call> call,
                              std::optional<raft::CallAnswer> answer) {
  if (call) here_.OnCall(self_, *call);
  if (answer) {
    scope_.Post([this, answer = std::move(*answer)]() mutable {
      here_.OnAnswer(self_, std::move(answer));
    });
  }
  return true;
}

void AnyBrokerCalls::SetHandler(std::uint32_t kind, raft::Calls::Handler handler) {
  const auto guarded = [owner = scope_.watch(), handler = std::move(handler)](
                           BrokerId from, const raft::Call& call, Callback<Slice> answer) {
    if (owner.ended()) return answer(Fail(ErrorCode::kShutdown, "the broker is stopping"));
    handler(from, call, std::move(answer));
  };
  peers_.SetHandler(kind, guarded);
  here_.SetHandler(kind, guarded);
}

void AnyBrokerCalls::Start(BrokerId to, std::uint32_t kind, Slice payload, Duration timeout,
                           Done<Slice> done) {
  if (scope_.ended()) return;
  raft::Calls& calls = to == self_ ? here_ : peers_;
  calls.Start(to, kind, std::move(payload), timeout, scope_.Guard(std::move(done)));
}

}  // namespace kronika::broker
