// DescribeCluster (key 60), versions 0-2: the cluster's id, controller and brokers.
//
//   v1   says whether brokers or controllers are asked for; only brokers are answered here
//   v2   fenced brokers may be asked for: those that are registered and not live
//
// Tagged fields of Kronika's own list this broker's client connections, a page at a time.
#include "proto/kafka/describe_cluster.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"
#include "metadata/image/losses.h"

namespace kronika::broker {
namespace {

using kafka::DescribeClusterRequest;
using kafka::DescribeClusterResponse;

constexpr std::int8_t kBrokerEndpoints = 1;
constexpr std::int8_t kControllerEndpoints = 2;

DescribeClusterResponse::Connection DescribeConnection(const ConnectionState& state, Instant now) {
  const ClientActivity activity = state.activity->With([](const ClientActivity& it) { return it; });
  const auto ms_since = [now](Instant then) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(now - then).count();
  };
  const auto rates = activity.RatesAt(now);
  DescribeClusterResponse::Connection out;
  out.principal = activity.identity().principal;
  out.client_id = activity.identity().client_id;
  out.software_name = state.software_name.substr(0, ClientActivity::kNameBytesMax);
  out.software_version = state.software_version.substr(0, ClientActivity::kNameBytesMax);
  out.host = activity.identity().host;
  out.address = activity.identity().address;
  out.listener = activity.identity().listener;
  out.connected_ms = ms_since(activity.first_request());
  out.idle_ms = ms_since(activity.last_request());
  out.requests = activity.totals().requests;
  out.errors = activity.totals().errors;
  out.request_rate = rates.requests;
  out.error_rate = rates.errors;
  out.bytes_in_rate = rates.bytes_in;
  out.bytes_out_rate = rates.bytes_out;
  out.last_error_api = std::to_underlying(activity.last_error().api);
  out.last_error_code = std::to_underlying(activity.last_error().code);
  return out;
}

void AddConnections(const ConnectionStates& all, std::int64_t from, Instant now,
                    DescribeClusterResponse& response) {
  constexpr std::size_t kConnectionsPerPage = 1000;
  response.next_connections_from = 0;
  for (auto at = all.lower_bound(static_cast<std::uint64_t>(from)); at != all.end(); ++at) {
    if (!at->second.activity) continue;
    if (response.connections.size() == kConnectionsPerPage) {
      response.next_connections_from = static_cast<std::int64_t>(at->first);
      return;
    }
    response.connections.push_back(DescribeConnection(at->second, now));
  }
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<DescribeClusterRequest> request, Reply<DescribeClusterResponse> reply) {
  if (request->endpoint_type != kBrokerEndpoints) {
    return reply(MakeErrorResponse(*request, request->endpoint_type == kControllerEndpoints
                                                 ? KafkaError::kMismatchedEndpointType
                                                 : KafkaError::kUnsupportedEndpointType));
  }
  const auto image = services.metadata->Image();
  DescribeClusterResponse response;
  response.endpoint_type = request->endpoint_type;
  response.cluster_id = image->cluster.ToString();
  response.controller_id = services.leadership->Controller().value;
  response.replicas_differing = static_cast<std::int32_t>(services.replicas_differing());
  response.replicas_damaged = static_cast<std::int32_t>(services.replicas_damaged());
  response.awaits_vote = metadata::AwaitsMetadataVote(*image, services.broker);
  if (request->include_cluster_authorized_operations) {
    response.cluster_authorized_operations = kClusterOperations;
  }
  image->brokers.ForEach([&](BrokerId id, const metadata::Broker& known) {
    const metadata::Listener* listener = FindListener(*image, id, context.listener);
    if (listener == nullptr) return;
    const bool is_fenced = !IsLive(services, id);
    if (is_fenced && !request->include_fenced_brokers) return;
    auto& broker = response.brokers.emplace_back();
    broker.broker_id = known.id.value;
    SetAddress(broker, known, *listener);
    broker.is_fenced = is_fenced;
    broker.is_held = known.state != metadata::BrokerState::kGone && services.is_held(id);
  });
  if (request->connections_from >= 0) {
    AddConnections(*context.all_connections, request->connections_from, services.loop->Now(),
                   response);
  }
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeCluster, &broker::Answer)
