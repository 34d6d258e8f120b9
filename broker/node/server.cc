// Opening, stopping and counting; see server.h.
#include "broker/node/server.h"

#include <algorithm>

#include "base/crypto/crypto_pool.h"
#include "base/precise_clock.h"
#include "broker/admin/metrics/login_metrics.h"
#include "broker/admin/metrics/process_metrics.h"
#include "broker/admin/metrics/quota_metrics.h"
#include "broker/admin/metrics/request_metrics.h"
#include "broker/admin/metrics/tls_metrics.h"
#include "broker/admin/metrics/topic_metrics.h"
#include "broker/kafka/login/logins.h"
#include "broker/model/audit_log.h"
#include "broker/node/network_ports.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kOpen{"kronika_connections", MetricType::kGauge, "Open client connections."};
constexpr MetricFamily kAccepted{"kronika_connections_accepted_total", MetricType::kCounter,
                                 "Client connections accepted."};
constexpr MetricFamily kRefused{"kronika_connections_refused_total", MetricType::kCounter,
                                "Client connections rejected by a connection count or rate limit."};
constexpr MetricFamily kClosed{
    "kronika_connections_closed_total", MetricType::kCounter,
    "Client connections closed by the broker, such as for idleness or an invalid request."};
constexpr MetricFamily kBytesIn{"kronika_client_bytes_received_total", MetricType::kCounter,
                                "Bytes received from clients."};
constexpr MetricFamily kBytesOut{"kronika_client_bytes_sent_total", MetricType::kCounter,
                                 "Bytes sent to clients."};
constexpr MetricFamily kNetworkConnections{"kronika_network_thread_connections", MetricType::kGauge,
                                           "Client connections that a network thread serves now."};
constexpr MetricFamily kNetworkMoves{
    "kronika_network_thread_moves_total", MetricType::kCounter,
    "Times that a client connection moved to a network thread for a Produce or Fetch request."};
constexpr MetricFamily kMemory{
    "kronika_request_memory_bytes", MetricType::kGauge,
    "Memory used by client requests; limited by queued.max.request.bytes."};
constexpr MetricFamily kMemoryWaiting{"kronika_request_memory_waiting", MetricType::kGauge,
                                      "Client connections waiting for request memory."};
constexpr MetricFamily kMemoryWaits{"kronika_request_memory_waits_total", MetricType::kCounter,
                                    "Times that a client connection had to wait for memory."};
constexpr MetricFamily kMemoryClosed{"kronika_request_memory_closed_total", MetricType::kCounter,
                                     "Client connections closed because they stalled in "
                                     "mid-request while others were waiting for memory."};
constexpr MetricFamily kDeferred{
    "kronika_requests_deferred_total", MetricType::kCounter,
    "Requests delayed because their principal had used its fair share of processing time."};
constexpr MetricFamily kRequests{"kronika_requests_total", MetricType::kCounter,
                                 "Client requests handled, by API."};
constexpr MetricFamily kFetchSessions{"kronika_fetch_sessions", MetricType::kGauge,
                                      "Open incremental fetch sessions."};
constexpr MetricFamily kFetchSessionPartitions{
    "kronika_fetch_session_partitions", MetricType::kGauge,
    "Partitions cached in all fetch sessions; the limit is 1,000,000."};
constexpr MetricFamily kUnsupported{"kronika_requests_unsupported_total", MetricType::kCounter,
                                    "Requests with an unsupported API key or version."};
constexpr MetricFamily kMalformed{"kronika_requests_malformed_total", MetricType::kCounter,
                                  "Requests that could not be decoded."};
constexpr MetricFamily kHandshakes{"kronika_tls_handshakes_total", MetricType::kCounter,
                                   "TLS handshakes of clients, by listener and result."};
constexpr MetricFamily kNewcomers{
    "kronika_connections_before_login", MetricType::kGauge,
    "Client connections that have not completed the TLS handshake and authentication."};
constexpr MetricFamily kNewcomersClosed{
    "kronika_connections_closed_before_login_total", MetricType::kCounter,
    "Unauthenticated connections closed by a timeout or a connection limit."};
constexpr MetricFamily kCryptoWaiting{
    "kronika_crypto_jobs_waiting", MetricType::kGauge,
    "TLS handshake and authentication steps waiting for a worker thread."};
constexpr MetricFamily kCryptoRefused{
    "kronika_crypto_jobs_refused_total", MetricType::kCounter,
    "TLS handshakes and authentications rejected because the worker queue was full."};

void CollectFetchMemory(admin::MetricsText& out, const net::FetchMemoryStats& stats) {
  out.Gauge("kronika_fetch_memory_bytes", stats.bytes,
            "Memory used by records that are being read or sent for fetch requests.");
  out.Gauge("kronika_fetch_memory_waiting", stats.waiting, "Fetch requests waiting for memory.");
  out.Counter("kronika_fetch_memory_closed_total", stats.closed,
              "Connections closed for not reading a response while other fetches needed memory.");
}

}  // namespace

Server::Server(Place place, ServerOptions options)
    : place_(place),
      options_(std::move(options)),
      started_ms_(place.loop->WallNowMs()),
      times_(&PreciseNow),
      scheduler_(*place.loop, options_.produce_delay_max),
      newcomers_(place.loop, options_.newcomers) {
  if (place.tls != nullptr) ReportOn(*place.tls);
}

Server::~Server() {
  Stop();
}

Result<std::unique_ptr<Server>> Server::Open(Place place, ServerOptions options) {
  std::unique_ptr<Server> server(new Server(place, std::move(options)));
  KRONIKA_ASSIGN(server->http_,
                 admin::HttpServer::Open({.io = &place.loop->context(),
                                          .loop = place.loop,
                                          .crypto = place.crypto,
                                          .tls = place.tls,
                                          .handshake_failed = place.admin_handshake_failed},
                                         server->options_.admin, place.answer_admin));
  server->memory_ =
      std::make_shared<net::RequestMemory>(place.loop, place.log, server->options_.memory);
  const auto descriptors = std::make_shared<net::ClientDescriptors>();
  descriptors->connections_max = server->options_.connections_max;
  // No client is accepted before Serve() has made the dispatcher.
  const auto login_failed = [self = server.get()](const net::Peer& peer, const std::string& why) {
    self->dispatcher_->services().audit->Write(AuditEvent::kLoginFailed,
                                               {{"address", peer.host},
                                                {"listener", peer.listener},
                                                {"mechanism", "certificate"},
                                                {"reason", why}});
  };
  for (const auto& options : server->options_.listeners) {
    KRONIKA_ASSIGN(auto listener,
                   net::Listener::Open({.io = &place.loop->context(),
                                        .loop = place.loop,
                                        .workers = place.workers,
                                        .log = place.log,
                                        .memory = server->memory_,
                                        .descriptors = descriptors,
                                        .times = &server->times_,
                                        .scheduler = &server->scheduler_,
                                        .newcomers = &server->newcomers_,
                                        .crypto = place.crypto,
                                        .tls = place.tls,
                                        .login_failed = login_failed,
                                        .network_loops = &server->moved_connections_},
                                       options));
    server->listeners_.push_back(std::move(listener));
  }
  return server;
}

Status Server::Serve(const Services& services, NetworkLoops& network) {
  if (!dispatcher_) {
    dispatcher_ = std::make_unique<Dispatcher>(services);
    logins_ = std::make_unique<Logins>(Realm{.services = dispatcher_->services(),
                                             .threads = place_.crypto,
                                             .key_source = place_.oauth_keys,
                                             .kerberos = place_.kerberos,
                                             .mechanisms = options_.sasl_mechanisms,
                                             .plain_without_tls = options_.plain_without_tls,
                                             .super_users = options_.super_users},
                                       *dispatcher_, &network);
    network.Serve(services);
    if (network.size() > 0) {
      network_ports_ = std::make_unique<NetworkPorts>(
          NetworkPorts::Environment{*place_.loop, *place_.log, network, place_.network_loop,
                                    options_.memory, *memory_, scheduler_, times_, *dispatcher_});
      moved_connections_ = network_ports_->connections();
    }
  }
  serving_ = true;
  return FollowSwitch(services.metadata->Image()->site_switch);
}

Status Server::FollowSwitch(const metadata::SiteSwitch& state) {
  if (!serving_) return {};
  for (std::size_t i = 0; i < listeners_.size(); ++i) {
    net::Listener& listener = *listeners_[i];
    const std::string& name = options_.listeners[i].name;
    if (!state.closes_listeners() || !std::ranges::contains(state.listeners, name)) {
      if (!listener.serving()) KRONIKA_TRY(listener.Serve(*logins_));
    } else if (listener.serving()) {
      listener.Suspend();
    }
  }
  return {};
}

void Server::StopServing() {
  serving_ = false;
  for (auto& listener : listeners_) listener->Stop();
}

void Server::Stop() {
  StopServing();
  if (http_ != nullptr) http_->Stop();
}

void Server::CollectSecurity(admin::MetricsText& out) const {
  CollectCertificates(out, certificates_);
  out.Family(kHandshakes);
  for (std::size_t i = 0; i < listeners_.size(); ++i) {
    const net::ListenerOptions& listener = options_.listeners[i];
    if (!UsesTls(listener.protocol)) continue;
    const net::ListenerStats stats = listeners_[i]->stats();
    out.Sample({{"listener", listener.name}, {"result", "ok"}},
               static_cast<double>(stats.handshakes));
    out.Sample({{"listener", listener.name}, {"result", "failed"}},
               static_cast<double>(stats.handshakes_failed));
  }
  const net::NewcomerStats& newcomers = newcomers_.stats();
  out.Single(kNewcomers, static_cast<double>(newcomers.open));
  out.Family(kNewcomersClosed);
  out.Sample({{"reason", "timeout"}}, static_cast<double>(newcomers.timed_out));
  out.Sample({{"reason", "displaced"}}, static_cast<double>(newcomers.displaced));
  if (place_.crypto == nullptr) return;
  out.Single(kCryptoWaiting, static_cast<double>(place_.crypto->waiting()));
  out.Single(kCryptoRefused, static_cast<double>(place_.crypto->refused()));
}

void Server::GatherCounts(Thunk done) {
  network_ports_ ? network_ports_->Gather(std::move(done)) : done();
}

void Server::CollectConnections(admin::MetricsText& out) const {
  ClientLoad load{
      .request_memory = memory_->stats(),
      .fetch_memory = dispatcher_ ? dispatcher_->fetch_memory() : net::FetchMemoryStats(),
      .deferred = scheduler_.waits()};
  out.Family(kNetworkConnections);
  for (std::size_t i = 0; i < moved_connections_.size(); ++i) {
    const ClientLoad& of_loop = network_ports_->loads()[i];
    out.Sample({{"thread", std::to_string(i + 1)}}, static_cast<double>(of_loop.moved.streams));
    load.Add(of_loop);
  }
  out.Single(kNetworkMoves, static_cast<double>(load.moved.moves));
  net::ListenerStats sum{.bytes_in = load.moved.bytes_in, .bytes_out = load.moved.bytes_out};
  for (const auto& listener : listeners_) {
    const net::ListenerStats stats = listener->stats();
    sum.open += stats.open;
    sum.accepted += stats.accepted;
    sum.refused += stats.refused;
    sum.closed_by_us += stats.closed_by_us;
    sum.bytes_in += stats.bytes_in;
    sum.bytes_out += stats.bytes_out;
  }
  out.Single(kOpen, static_cast<double>(sum.open));
  out.Single(kAccepted, static_cast<double>(sum.accepted));
  out.Single(kRefused, static_cast<double>(sum.refused));
  out.Single(kClosed, static_cast<double>(sum.closed_by_us));
  out.Single(kBytesIn, static_cast<double>(sum.bytes_in));
  out.Single(kBytesOut, static_cast<double>(sum.bytes_out));
  const net::RequestMemoryStats& memory = load.request_memory;
  out.Single(kMemory, static_cast<double>(memory.charged));
  out.Single(kMemoryWaiting, static_cast<double>(memory.waiting));
  out.Single(kMemoryWaits, static_cast<double>(memory.waits));
  out.Single(kMemoryClosed, static_cast<double>(memory.closed));
  out.Single(kDeferred, static_cast<double>(load.deferred));
  CollectFetchMemory(out, load.fetch_memory);
}

void Server::Collect(admin::MetricsText& out) const {
  CollectConnections(out);
  const DispatcherStats stats = dispatcher_ != nullptr ? dispatcher_->stats() : DispatcherStats{};
  out.Family(kRequests);
  for (const auto& api : kafka::ApiTable()) {
    const auto count = stats.requests[static_cast<std::size_t>(api.key)];
    if (count > 0) out.Sample({{"api", api.name}}, static_cast<double>(count));
  }
  const FetchSessionTotals none;
  const FetchSessionTotals& sessions =
      dispatcher_ != nullptr ? dispatcher_->fetch_sessions() : none;
  out.Single(kFetchSessions, static_cast<double>(sessions.sessions));
  out.Single(kFetchSessionPartitions, static_cast<double>(sessions.partitions));
  out.Single(kUnsupported, static_cast<double>(stats.refused));
  out.Single(kMalformed, static_cast<double>(stats.malformed));
  CollectSecurity(out);
  for (const auto& collect : collectors_) collect(out);
  CollectProcess(out, started_ms_);
  CollectTurns(out, place_.loop->turns());
  if (dispatcher_ == nullptr) return;
  CollectLogins(out, logins_->realm());
  CollectQuotas(out, dispatcher_->quotas());
  dispatcher_->telemetry().Collect(out);
  CollectRequestTimes(out, times_);
  CollectRequestErrors(out, dispatcher_->errors());
  CollectTopicTraffic(out, dispatcher_->traffic(), *dispatcher_->services().metadata->Image());
}

}  // namespace kronika::broker
