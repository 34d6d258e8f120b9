// See console_relay.h.
#include "broker/console/console_relay.h"

#include <algorithm>

#include "broker/console/console_answers.h"
#include "broker/kafka/dispatcher.h"
#include "broker/kafka/login/freshness.h"
#include "broker/node/broker.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

bool Advertises(const std::vector<metadata::Listener>& listeners, const HostPort& address) {
  return std::ranges::count(listeners, address, &metadata::Listener::address) > 0;
}

}  // namespace

void RelayedRequest::Fields(PayloadWriter& out, const RelayedRequest& self) {
  out(self.caller.principal, self.caller.address, self.caller.super_user, self.listener,
      self.frame);
  if (!self.caller.groups.empty()) out(self.caller.groups);
}

void RelayedRequest::Fields(PayloadReader& in, RelayedRequest& self) {
  std::uint8_t super_user = 0;
  in(self.caller.principal, self.caller.address, super_user, self.listener, self.frame);
  self.caller.super_user = super_user == 1;
  if (in.left() != 0) in(self.caller.groups);
  in.IgnoreRest();
}

ConsoleRelay::ConsoleRelay(Broker& broker, Server& server, Filter allows)
    : broker_(broker),
      allows_(std::move(allows)),
      answers_(std::make_unique<ConsoleAnswers>(broker, server)) {}

ConsoleRelay::~ConsoleRelay() = default;

void ConsoleRelay::ListenToPeers() {
  rpc::Relay::Serve(broker_.groups().calls(), [this](BrokerId, auto request, auto answer) {
    AnswerHere(std::move(request), std::move(answer));
  });
}

void ConsoleRelay::Ask(const HostPort& address, RelayedRequest request, Duration timeout,
                       Callback<Slice> done) {
  if (!broker_.started() || Advertises(broker_.config().self.listeners, address))
    return AnswerHere(std::move(request), std::move(done));
  BrokerId to = kNoBroker;
  broker_.Image()->brokers.ForEach([&](BrokerId id, const metadata::Broker& other) {
    if (other.state != metadata::BrokerState::kGone && Advertises(other.listeners, address))
      to = id;
  });
  if (to == kNoBroker) return done(Fail(ErrorCode::kUnavailable, "no broker has this address"));
  rpc::Relay::Send(broker_.groups().calls(), to, request, timeout, std::move(done));
}

void ConsoleRelay::AnswerHere(RelayedRequest request, Callback<Slice> done) {
  if (dispatcher_ == nullptr)
    return done(Fail(ErrorCode::kUnavailable, "the broker is not serving clients"));
  if (!allows_(request.frame))
    return done(
        Fail(ErrorCode::kUnsupported, "this type of request cannot be relayed to this broker"));
  if (broker_.Image()->rights == metadata::RightsMode::kEnforce && !request.caller.super_user &&
      !IsFreshEnough(broker_.MetadataAge()))
    return done(Fail(ErrorCode::kUnavailable,
                     "the broker cannot authorize the request because its ACLs may be out of date; "
                     "check its connection to the controller"));
  if (IsConsoleQuery(request.frame)) return AnswerQuery(request, std::move(done));
  const auto peer = std::make_shared<const net::Peer>(net::Peer{.id = ++last_connection_,
                                                                .address = request.caller.address,
                                                                .host = request.caller.address,
                                                                .listener = request.listener});
  // Each request is a connection of its own, which ends with its answer or after this time.
  constexpr Duration kAnswerTimeMax = std::chrono::seconds(10);
  const auto close = [dispatcher = dispatcher_, peer] { dispatcher->OnClosed(*peer); };
  Loop& loop = broker_.loop();
  const TimerId timer = loop.RunAfter(kAnswerTimeMax, close);
  dispatcher_->HandleAs(
      std::make_shared<const metadata::Caller>(std::move(request.caller)), *peer,
      std::move(request.frame),
      [&loop, timer, close, done = std::move(done)](net::Outcome outcome) mutable {
        loop.Cancel(timer);
        loop.Post(close);
        if (outcome.kind == net::Outcome::Kind::kReply) return done(Flatten(outcome.bytes));
        done(Fail(ErrorCode::kUnavailable, std::move(outcome.reason)));
      });
}

void ConsoleRelay::AnswerQuery(const RelayedRequest& request, Callback<Slice> done) {
  const auto query = DecodeConsoleQuery(request.frame);
  if (!query) return done(std::unexpected(query.error()));
  answers_->Answer(*query, request.caller,
                   [done = std::move(done)](const Result<ConsoleRows>& rows) mutable {
                     if (!rows) return done(std::unexpected(rows.error()));
                     done(EncodeConsoleRows(*rows));
                   });
}

}  // namespace kronika::broker
