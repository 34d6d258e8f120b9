// GetTelemetrySubscriptions (key 71) and PushTelemetry (key 72), version 0: a client learns which
// metrics the operator wants of it, and pushes them. clients/client_telemetry.h has the rules.
//
// Both are answered also while they are not advertised: a client may have seen them before the last
// subscription was deleted.
// Source: KIP-714.
#include "broker/kafka/api/serve.h"
#include "broker/kafka/clients/client_telemetry.h"
#include "broker/model/random_id.h"
#include "proto/kafka/get_telemetry_subscriptions.h"
#include "proto/kafka/push_telemetry.h"

namespace kronika::broker {
namespace {

using kafka::GetTelemetrySubscriptionsRequest;
using kafka::GetTelemetrySubscriptionsResponse;
using kafka::PushTelemetryRequest;
using kafka::PushTelemetryResponse;

// librdkafka 2.5.0 aborts if it is asked for metrics but has none of them. Its wrappers give their
// own name, and append its version to theirs.
bool AbortsOnSubscriptions(const ConnectionState& connection) {
  return connection.software_name == "librdkafka"
             ? connection.software_version == "2.5.0"
             : connection.software_version.ends_with("rdkafka-2.5.0");
}

ClientSubscription SubscriptionOf(const Services& services, const RequestContext& context,
                                  const Uuid& instance) {
  const ConnectionState& connection = *context.connection;
  if (AbortsOnSubscriptions(connection)) return {};
  const std::string id = instance.ToString();
  const auto address_of = [](const ClientActivity& it) { return it.identity().address; };
  const std::string address = connection.activity ? connection.activity->With(address_of) : "";
  return context.telemetry->subscriptions().Match(
      *services.metadata->Image(),
      {id, context.client_id, connection.software_name, connection.software_version,
       context.client_host, std::string_view(address).substr(address.rfind(':') + 1)});
}

void AnswerSubscriptions(const Services& services, const RequestContext& context,
                         Allowed<GetTelemetrySubscriptionsRequest> request,
                         Reply<GetTelemetrySubscriptionsResponse> reply) {
  const Uuid id =
      request->client_instance_id.IsZero() ? UnpredictableId() : request->client_instance_id;
  ClientSubscription wanted = SubscriptionOf(services, context, id);
  const KafkaError error = context.telemetry->Subscribe({context.caller->principal, id}, wanted);
  if (error != KafkaError::kNone) return reply(MakeErrorResponse(*request, error));
  GetTelemetrySubscriptionsResponse response;
  response.client_instance_id = id;
  response.subscription_id = wanted.id;
  using enum wal::Codec;
  for (const wal::Codec codec : {kZstd, kLz4, kGzip, kSnappy})
    response.accepted_compression_types.push_back(static_cast<std::int8_t>(codec));
  response.push_interval_ms = wanted.interval_ms;
  response.telemetry_max_bytes = static_cast<std::int32_t>(kPushBytesMax);
  response.delta_temporality = false;  // a client may send its next push to another broker
  response.requested_metrics = std::move(wanted.metric_prefixes);
  // franz-go takes "*" for an ordinary prefix, and would push nothing.
  if (context.connection->software_name == "kgo") {
    std::ranges::replace(response.requested_metrics, metadata::kAllClientMetrics, "");
  }
  reply(response);
}

void AnswerPush(const Services& services, const RequestContext& context,
                Allowed<PushTelemetryRequest> request, Reply<PushTelemetryResponse> reply) {
  const Uuid& id = request->client_instance_id;
  if (id.IsZero()) return reply(MakeErrorResponse(*request, KafkaError::kInvalidRequest));
  PushTelemetryResponse response;
  response.error_code = context.telemetry->Push({.key = {context.caller->principal, id},
                                                 .client_id = context.client_id,
                                                 .subscription_id = request->subscription_id,
                                                 .terminating = request->terminating,
                                                 .compression = request->compression_type,
                                                 .payload = request->metrics,
                                                 .throttle = context.throttle},
                                                SubscriptionOf(services, context, id));
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(GetTelemetrySubscriptions, &broker::AnswerSubscriptions)
KRONIKA_SERVE_WITH(PushTelemetry, &broker::AnswerPush)
