// DescribeCluster (key 60), versions 0-2: the cluster's id, controller and brokers.
//
//   v1   says whether brokers or controllers are asked for; only brokers are answered here
//   v2   fenced brokers may be asked for: those that are registered and not live
#include "proto/kafka/describe_cluster.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeClusterRequest;
using kafka::DescribeClusterResponse;

constexpr std::int8_t kBrokerEndpoints = 1;
constexpr std::int8_t kControllerEndpoints = 2;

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
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeCluster, &broker::Answer)
