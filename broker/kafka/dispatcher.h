// Dispatcher: from a frame to a handler and back: request header, API table, decoding, answers that
// need no handler.
//
// frame ──> header ──> API table ──decode──> broker/kafka/api/NN_name.cc ──> Reply ──encode──>
// frame
//
// The main loop has one, and so has each network loop. Real codecs on both sides, no sockets.
// 1. An unknown key, a version that is not served, or a body that does not decode closes the
//    connection, as Kafka does; ApiVersions in an unknown version is answered in version 0 with
//    error 35 and its own row (KIP-511).
// 2. Each (client software, key, version) that was refused is logged once, at most
//    kRefusalsLoggedMax of them; all are counted. Malformed requests get a line a minute.
// 3. Quotas apply to a client's connection from its login on (quota/throttle.h). Requests that the
//    client gave up during a pause are dropped, as it may have sent them again. Produce with acks=0
//    is never given up, so such a connection is still read to its end.
// Source: Kafka protocol guide; KIP-482, KIP-511.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include "base/rarely.h"
#include "broker/kafka/clients/client_telemetry.h"
#include "broker/kafka/clients/stalled_offsets.h"
#include "broker/kafka/request/request.h"
#include "broker/kafka/request/services.h"
#include "broker/model/topic_traffic.h"
#include "broker/net/request_sink.h"

namespace kronika::broker {

struct DispatcherStats {
  static constexpr std::size_t kKeys = 128;
  std::array<std::uint64_t, kKeys> requests = {};  // by API key
  std::uint64_t refused = 0;                       // unknown key or version
  std::uint64_t malformed = 0;
};

// What a network loop's dispatcher has counted since it was last asked.
struct DispatcherCounts {
  DispatcherStats stats;
  ErrorCounts errors;
  std::map<Uuid, TopicTraffic::Counts> traffic;
};

// What the main loop knows of a client, for the network loop that serves it, too.
struct ClientIdentity {
  std::string software_name;
  std::string software_version;
  SharedActivity activity;
};

// Whether its handler takes only RecordServices, so that a network loop can serve it.
bool IsRecordApi(std::int16_t api_key);

class Dispatcher final : public net::RequestSink {
 public:
  static constexpr std::size_t kRefusalsLoggedMax = 1000;

  explicit Dispatcher(const Services& services)
      : services_(static_cast<const RecordServices&>(services)),
        of_main_loop_(std::make_unique<const Services>(services)) {}
  // Of a network loop. It refuses all but Produce and Fetch.
  explicit Dispatcher(RecordServices services) : services_(std::move(services)) {}

  // As User:ANONYMOUS, for the simulator. Listeners go through login/logins.h.
  void Handle(const net::Peer& peer, Slice frame, net::Completion done) override;
  // `caller` is never null; whoever passes it has checked it.
  void HandleAs(std::shared_ptr<const metadata::Caller> caller, const net::Peer& peer, Slice frame,
                net::Completion done);
  // As User:ANONYMOUS, but without using up its quotas and shares.
  void HandleBeforeLogin(const net::Peer& peer, Slice frame, net::Completion done);
  void OnClosed(const net::Peer& peer) override;
  void OnHurry(const net::Peer& peer) override;
  Duration ThrottleNewConnection(std::string_view host) override {
    return quotas_.ThrottleNewConnection(host);
  }

  // The first on the main loop, and the second on the network loop to which the connection moves.
  ClientIdentity Identify(const net::Peer& peer, const metadata::Caller& caller);
  void Adopt(std::uint64_t connection, ClientIdentity client);
  // By invariant 3. Such a connection stays on this loop, which drops its requests.
  bool HasGivenUp(std::uint64_t connection) const;
  // The first on a network loop, and the second on the main loop.
  DispatcherCounts TakeCounts();
  void AddCounts(const DispatcherCounts& counts);

  // For SASL's requests, which are answered in front of the dispatcher.
  void CountRequest(kafka::ApiKey api) { ++stats_.requests.at(static_cast<std::size_t>(api)); }
  void CountError(kafka::ApiKey api, kafka::KafkaError error) { ++(*errors_)[{api, error}]; }

  const DispatcherStats& stats() const { return stats_; }
  const FetchSessionTotals& fetch_sessions() const { return *services_.fetch_sessions; }
  net::FetchMemoryStats fetch_memory() const { return fetch_memory_->stats(); }
  const ErrorCounts& errors() const { return *errors_; }
  const ClientQuotas& quotas() const { return quotas_; }
  const ClientTelemetry& telemetry() const { return telemetry_; }
  TopicTraffic& traffic() { return traffic_; }
  // Only on the main loop.
  const Services& services() const { return *of_main_loop_; }

 private:
  struct Accepted {
    kafka::ApiKey api;
    RequestContext context;
    Slice body;
    ReplyPath path;
  };

  // Returns nothing if it has answered the request, or closed the connection.
  std::optional<Accepted> ReadHeader(std::shared_ptr<const metadata::Caller> caller,
                                     const net::Peer& peer, Slice frame, net::Completion done);
  void RunWithinQuotas(const net::Peer& peer, Accepted& request);
  const SharedActivity& ActivityOf(ConnectionState& state, const net::Peer& peer,
                                   const metadata::Caller& caller) const;
  void CountActivity(const net::Peer& peer, Accepted& request) const;
  void Run(const net::Peer& peer, Accepted& request);
  void Refuse(const net::Peer& peer, std::int16_t key, ReplyPath path);
  void CloseMalformed(const net::Peer& peer, const std::string& why, ReplyPath& path);

  const RecordServices services_;
  const std::unique_ptr<const Services> of_main_loop_;  // null on a network loop
  ClientQuotas quotas_{*services_.loop, *services_.metadata, services_.quota_budgets};
  const std::shared_ptr<net::FetchMemory> fetch_memory_ =
      std::make_shared<net::FetchMemory>(*services_.loop, services_.fetch_memory);
  ConnectionStates connections_;
  std::set<std::tuple<std::string, std::int16_t, std::int16_t>> refusals_logged_;
  Rarely malformed_told_;
  Rarely quota_waits_told_;
  DispatcherStats stats_;
  const std::shared_ptr<ErrorCounts> errors_ = std::make_shared<ErrorCounts>();
  TopicTraffic traffic_;
  ClientTelemetry telemetry_{*services_.loop,
                             of_main_loop_ ? of_main_loop_->telemetry_memory_bytes : 0};
  StalledOffsetsWatch stalled_offsets_{*services_.loop};
};

}  // namespace kronika::broker
