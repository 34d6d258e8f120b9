// From frame to handler; see dispatcher.h.
#include "broker/kafka/dispatcher.h"

#include <algorithm>
#include <concepts>
#include <functional>
#include <utility>

#include "base/plural.h"
#include "broker/kafka/api/handlers.h"
#include "broker/kafka/quota/mutation_quota.h"
#include "metadata/acl/caller.h"
#include "proto/kafka/advertised.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/wire.h"

namespace kronika::broker {
namespace {

template <class Given>
using Serve = Status (*)(const Given&, const RequestContext&, Slice body, ReplyPath& path);

// By API key, the handlers that take `Given`. An advertised API without a handler does not compile.
template <class Given>
consteval auto MakeTable() {
  kafka::RequireHandlers(kafka::AdvertisedRequests{});
  std::array<Serve<Given>, DispatcherStats::kKeys> table = {};
  kafka::ForEachRequest(kafka::AdvertisedRequests{}, [&table]<class Request>() {
    using Handler = kafka::Handler<Request>;
    if constexpr (std::same_as<typename Handler::Given, Given>)
      table.at(static_cast<std::size_t>(Handler::kKey)) = &Handler::Serve;
  });
  return table;
}

template <class Given>
Serve<Given> FindServe(std::int16_t key) {
  static constexpr auto kTable = MakeTable<Given>();
  const auto at = static_cast<std::size_t>(static_cast<std::uint16_t>(key));
  return at < kTable.size() ? kTable[at] : nullptr;
}

// The quota that a request waits for beside that of its time, or else that one.
metadata::QuotaType QuotaOf(kafka::ApiKey api, std::int16_t version) {
  using enum metadata::QuotaType;
  if (api == kafka::ApiKey::kProduce) return kProduce;
  if (api == kafka::ApiKey::kFetch || api == kafka::ApiKey::kShareFetch) return kFetch;
  return IsPermissiveMutation(api, version) ? kMutation : kRequest;
}

bool ExpectsAnswer(kafka::ApiKey api, std::int16_t version, const Slice& body) {
  if (api != kafka::ApiKey::kProduce) return true;
  const auto produce = kafka::ProduceRequest::Decode(body, version);
  return !produce || produce->acks != 0;
}

// Cut short, since anybody chooses it, also before a login.
std::string SoftwareOf(const ConnectionState& state) {
  if (state.software_name.empty()) return "unknown software";
  return (state.software_name + " " + state.software_version).substr(0, 200);
}

// Charges the whole answer to its lease. A fetch charges its records by itself.
net::Completion HoldingAnswer(net::Completion done) {
  return [done = std::move(done)](net::Outcome outcome) mutable {
    if (outcome.lease) outcome.lease->Hold(outcome.bytes);
    done(std::move(outcome));
  };
}

}  // namespace

bool IsRecordApi(std::int16_t api_key) {
  return FindServe<RecordServices>(api_key) != nullptr;
}

void Dispatcher::Handle(const net::Peer& peer, Slice frame, net::Completion done) {
  if (UsesSasl(peer.protocol))
    return done(net::Outcome::Close("the client sent a request without authenticating"));
  auto& caller = connections_[peer.id].caller;
  if (caller == nullptr) {
    caller = std::make_shared<const metadata::Caller>(
        metadata::Caller{.address = metadata::NormalAddress(peer.host)});
  }
  HandleAs(caller, peer, std::move(frame), std::move(done));
}

void Dispatcher::HandleAs(std::shared_ptr<const metadata::Caller> caller, const net::Peer& peer,
                          Slice frame, net::Completion done) {
  auto request = ReadHeader(std::move(caller), peer, std::move(frame), std::move(done));
  if (!request) return;
  // The console's requests come through no connection.
  if (!peer.set_paused) return Run(peer, *request);
  ConnectionState& state = *request->context.connection;
  CountActivity(peer, *request);
  if (request->api == kafka::ApiKey::kEndTxn) stalled_offsets_.OnEndTransaction(peer.id);
  if (request->api == kafka::ApiKey::kAddOffsetsToTxn &&
      UsesLibrdkafka(state.software_name, state.software_version)) {
    request->path.done = stalled_offsets_.OnAddOffsets(
        peer, request->context.version, request->body, std::move(request->path.done));
  }
  if (!std::exchange(state.principal_told, true))
    peer.set_principal(request->context.caller->principal);
  if (state.throttle == nullptr) {
    if (quotas_.image()->quotas.empty()) return Run(peer, *request);
    state.throttle = std::make_shared<Throttle>(quotas_, peer, services_.precise_now);
  }
  RunWithinQuotas(peer, *request);
}

void Dispatcher::HandleBeforeLogin(const net::Peer& peer, Slice frame, net::Completion done) {
  auto request = ReadHeader(std::make_shared<const metadata::Caller>(), peer, std::move(frame),
                            std::move(done));
  if (request) Run(peer, *request);
}

const SharedActivity& Dispatcher::ActivityOf(ConnectionState& state, const net::Peer& peer,
                                             const metadata::Caller& caller) const {
  if (!state.activity) {
    state.activity = std::make_shared<Locked<ClientActivity>>(
        ClientActivity(peer, caller.principal, services_.loop->Now()));
  }
  return state.activity;
}

void Dispatcher::CountActivity(const net::Peer& peer, Accepted& request) const {
  const RequestContext& context = request.context;
  request.path.activity = ActivityOf(*context.connection, peer, *context.caller);
  request.path.activity->With([&](ClientActivity& activity) {
    activity.CountRequest(context.client_id, context.request_bytes, services_.loop->Now());
  });
}

ClientIdentity Dispatcher::Identify(const net::Peer& peer, const metadata::Caller& caller) {
  ConnectionState& state = connections_[peer.id];
  return {state.software_name, state.software_version, ActivityOf(state, peer, caller)};
}

void Dispatcher::Adopt(std::uint64_t connection, ClientIdentity client) {
  ConnectionState& state = connections_[connection];
  state.software_name = std::move(client.software_name);
  state.software_version = std::move(client.software_version);
  state.activity = std::move(client.activity);
}

bool Dispatcher::HasGivenUp(std::uint64_t connection) const {
  const auto found = connections_.find(connection);
  return found != connections_.end() && found->second.throttle &&
         found->second.throttle->client_gave_up();
}

DispatcherCounts Dispatcher::TakeCounts() {
  return {std::exchange(stats_, {}), std::exchange(*errors_, {}), traffic_.TakeTopics()};
}

void Dispatcher::AddCounts(const DispatcherCounts& counts) {
  std::ranges::transform(stats_.requests, counts.stats.requests, stats_.requests.begin(),
                         std::plus());
  stats_.refused += counts.stats.refused;
  stats_.malformed += counts.stats.malformed;
  for (const auto& [error, count] : counts.errors) (*errors_)[error] += count;
  for (const auto& [topic, traffic] : counts.traffic) traffic_.Add(topic, traffic);
}

void Dispatcher::RunWithinQuotas(const net::Peer& peer, Accepted& request) {
  RequestContext& context = request.context;
  const std::shared_ptr<Throttle>& throttle = context.connection->throttle;
  context.throttle = throttle;
  request.path.throttle = throttle;
  throttle->Identify(context.caller->principal, context.client_id);
  const metadata::QuotaType type = QuotaOf(request.api, context.version);
  if (!throttle->MustWait(type)) return Run(peer, request);
  if (const auto times = quota_waits_told_.Next(services_.loop->Now())) {
    services_.log->Info(
        "throttling a new connection of {} from {} because its quota is exceeded ({} since last "
        "logged); see `kronika quota list`",
        context.caller->principal, peer.address, Plural(*times, "time"));
  }
  throttle->Hold([this, &peer, type, held = std::move(request)]() mutable {
    if (!held.context.connection->throttle->MustClose(type)) return Run(peer, held);
    held.path.done(net::Outcome::Close(
        "the client would have to be throttled for more than ten minutes for exceeding its " +
        std::string(NameOf(type))));
  });
}

void Dispatcher::Run(const net::Peer& peer, Accepted& request) {
  const auto throttle = request.context.throttle.lock();
  const bool given_up = throttle && throttle->client_gave_up();
  if (given_up && ExpectsAnswer(request.api, request.context.version, request.body))
    return request.path.done(net::Outcome::NoReply());
  const TimedWork work(request.context.throttle);
  const bool lists_tokens = request.api == kafka::ApiKey::kDescribeDelegationToken;
  if (lists_tokens) request.path.done = HoldingAnswer(std::move(request.path.done));
  if (lists_tokens || request.api == kafka::ApiKey::kFetch ||
      request.api == kafka::ApiKey::kShareFetch) {
    auto& reader = request.context.connection->fetch_reader;
    if (!reader) reader = std::make_shared<net::FetchReader>(net::FetchReader{.close = peer.close});
    request.context.lease = std::make_shared<net::FetchLease>(fetch_memory_, reader);
    request.path.lease = request.context.lease;
  }
  const std::int16_t key = std::to_underlying(request.api);
  const auto run = [&]<class Given>(const Given& given) {
    return FindServe<Given>(key)(given, request.context, std::move(request.body), request.path);
  };
  const Status served = IsRecordApi(key) ? run(services_) : run(services());
  if (!served) CloseMalformed(peer, served.error().Describe(), request.path);
}

std::optional<Dispatcher::Accepted> Dispatcher::ReadHeader(
    std::shared_ptr<const metadata::Caller> caller, const net::Peer& peer, Slice frame,
    net::Completion done) {
  // The front of the header is the same in all versions; the rest may only be read in one that is
  // known.
  kafka::Reader front(frame);
  const auto key = front.Int<std::int16_t>();
  const auto version = front.Int<std::int16_t>();
  ReplyPath path{.done = std::move(done),
                 .version = version,
                 .correlation_id = front.Int<std::int32_t>(),
                 .errors = errors_};
  if (!front.ok()) {
    CloseMalformed(peer, "the request header is truncated", path);
    return std::nullopt;
  }
  const kafka::ApiInfo* api = kafka::FindApi(key);
  const bool has_handler =
      IsRecordApi(key) || (of_main_loop_ && FindServe<Services>(key) != nullptr);
  if (api == nullptr || !has_handler || !api->serve.Contains(version)) {
    Refuse(peer, key, std::move(path));
    return std::nullopt;
  }
  services_.loop->NameTurn(api->name);
  const std::size_t frame_bytes = frame.size();
  auto request = kafka::SplitRequest(std::move(frame));
  if (!request) {
    CloseMalformed(peer, request.error().Describe(), path);
    return std::nullopt;
  }
  ++stats_.requests[static_cast<std::size_t>(key)];
  RequestContext context{
      .client_host = peer.host,
      .listener = peer.listener,
      .client_id = std::string(request->header.client_id.value_or(std::string_view{})),
      .version = version,
      .correlation_id = path.correlation_id,
      .request_bytes = frame_bytes,
      .connection_id = peer.id,
      .connection = &connections_[peer.id],
      .traffic = &traffic_,
      .telemetry = &telemetry_,
      .all_connections = &connections_,
      .caller = std::move(caller),
      .encrypted = UsesTls(peer.protocol)};
  return Accepted{api->key, std::move(context), std::move(request->body), std::move(path)};
}

void Dispatcher::OnClosed(const net::Peer& peer) {
  connections_.erase(peer.id);
  stalled_offsets_.OnClosed(peer.id);
}

void Dispatcher::OnHurry(const net::Peer& peer) {
  const auto found = connections_.find(peer.id);
  if (found == connections_.end()) return;
  if (found->second.throttle != nullptr) found->second.throttle->Hurry();
  found->second.waiting.NotifyAppended(0);
}

void Dispatcher::CloseMalformed(const net::Peer& peer, const std::string& why, ReplyPath& path) {
  ++stats_.malformed;
  if (const auto times = malformed_told_.Next(services_.loop->Now())) {
    services_.log->Info(
        "closed the connection from {} ({}) after a malformed request ({} since last logged): {}",
        peer.address, SoftwareOf(connections_[peer.id]), Plural(*times, "time"), why);
  }
  path.done(net::Outcome::Close(why));
}

void Dispatcher::Refuse(const net::Peer& peer, std::int16_t key, ReplyPath path) {
  ++stats_.refused;
  const std::int16_t version = path.version;
  const std::string client = SoftwareOf(connections_[peer.id]);
  if (refusals_logged_.size() < kRefusalsLoggedMax &&
      refusals_logged_.emplace(client, key, version).second) {
    services_.log->Info("API key {} version {} is not supported; requested by {} ({})", key,
                        version, peer.address, client);
  }
  if (key == static_cast<std::int16_t>(kafka::ApiKey::kApiVersions)) {
    return AnswerUnknownApiVersions(std::move(path));
  }
  path.done(net::Outcome::Close("API key " + std::to_string(key) + " version " +
                                std::to_string(version) + " is not supported"));
}

}  // namespace kronika::broker
