// See console_relay.h.
#include "broker/node/console_relay.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "broker/kafka/dispatcher.h"
#include "broker/kafka/login/freshness.h"
#include "broker/node/broker.h"
#include "broker/node/console_answers.h"
#include "broker/rpc/calls.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {
namespace {

using kafka::ApiKey;

constexpr auto kCall = std::to_underlying(CallKind::kConsoleRequest);
constexpr std::array kRelayed = {
    ApiKey::kApiVersions, ApiKey::kMetadata, ApiKey::kDescribeCluster, ApiKey::kDescribeConfigs,
    ApiKey::kDescribeLogDirs, ApiKey::kListPartitionReassignments, ApiKey::kListOffsets,
    ApiKey::kFetch, ApiKey::kFindCoordinator, ApiKey::kListGroups, ApiKey::kDescribeGroups,
    ApiKey::kOffsetFetch, ApiKey::kConsumerGroupDescribe, ApiKey::kListTransactions,
    ApiKey::kDescribeTransactions, ApiKey::kDescribeAcls, ApiKey::kDescribeUserScramCredentials,
    ApiKey::kShareGroupDescribe, ApiKey::kDescribeShareGroupOffsets,
    // These change the cluster. DeleteTopics also lists the deleted ones.
    ApiKey::kCreateTopics, ApiKey::kCreatePartitions, ApiKey::kIncrementalAlterConfigs,
    ApiKey::kDeleteTopics, ApiKey::kProduce, ApiKey::kOffsetCommit,
    ApiKey::kAlterShareGroupOffsets};

bool IsRelayed(const Slice& frame) {
  return frame.size() >= sizeof(std::int16_t) &&
         std::ranges::count(kRelayed, ApiKey{LoadBe<std::int16_t>(frame.data())}) > 0;
}

Slice Encode(const RelayedRequest& request) {
  LeWriter out;
  out.Blob(request.caller.principal)
      .Blob(request.caller.address)
      .Int(static_cast<std::uint8_t>(request.caller.super_user))
      .Blob(request.listener)
      .Blob(request.frame.text());
  return Slice::CopyOf(out.Take());
}

Result<RelayedRequest> Decode(Bytes bytes) {
  LeReader in(bytes);
  RelayedRequest out;
  out.caller.principal = AsText(in.Blob());
  out.caller.address = AsText(in.Blob());
  out.caller.super_user = in.Int<std::uint8_t>() == 1;
  out.listener = AsText(in.Blob());
  out.frame = Slice::CopyOf(in.Blob());
  if (!in.ok())
    return Fail(ErrorCode::kCorruption, "another broker forwarded a malformed console request");
  return out;
}

bool Advertises(const std::vector<metadata::Listener>& listeners, const HostPort& address) {
  return std::ranges::count(listeners, address, &metadata::Listener::address) > 0;
}

}  // namespace

ConsoleRelay::ConsoleRelay(Broker& broker, Server& server)
    : broker_(broker), answers_(std::make_unique<ConsoleAnswers>(broker, server)) {}

ConsoleRelay::~ConsoleRelay() = default;

void ConsoleRelay::ListenToPeers() {
  broker_.groups().calls().SetHandler(
      kCall, [this](BrokerId, const raft::Call& call, Done<Slice> answer) {
        auto request = Decode(call.payload.bytes());
        if (!request) return answer(std::unexpected(std::move(request).error()));
        AnswerHere(std::move(*request), std::move(answer));
      });
}

void ConsoleRelay::Ask(const HostPort& address, RelayedRequest request, Duration timeout,
                       Done<Slice> done) {
  if (!broker_.started() || Advertises(broker_.config().self.listeners, address))
    return AnswerHere(std::move(request), std::move(done));
  BrokerId to = kNoBroker;
  broker_.Image()->brokers.ForEach([&](BrokerId id, const metadata::Broker& other) {
    if (other.state != metadata::BrokerState::kGone && Advertises(other.listeners, address))
      to = id;
  });
  if (to == kNoBroker) return done(Fail(ErrorCode::kUnavailable, "no broker has this address"));
  broker_.groups().calls().Start(to, kCall, Encode(request), timeout, std::move(done));
}

void ConsoleRelay::AnswerHere(RelayedRequest request, Done<Slice> done) {
  if (dispatcher_ == nullptr)
    return done(Fail(ErrorCode::kUnavailable, "the broker is not serving clients"));
  if (!IsRelayed(request.frame) && !IsConsoleQuery(request.frame))
    return done(Fail(ErrorCode::kUnsupported, "the console may not send this request"));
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

void ConsoleRelay::AnswerQuery(const RelayedRequest& request, Done<Slice> done) {
  const auto query = DecodeConsoleQuery(request.frame);
  if (!query) return done(std::unexpected(query.error()));
  answers_->Answer(*query, request.caller,
                   [done = std::move(done)](const Result<ConsoleRows>& rows) mutable {
                     if (!rows) return done(std::unexpected(rows.error()));
                     done(EncodeConsoleRows(*rows));
                   });
}

}  // namespace kronika::broker
