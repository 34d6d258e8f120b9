// See telemetry_clients.h.
#include "tests/sim/mixed/telemetry_clients.h"

#include <fmt/format.h>

#include <array>

#include "proto/kafka/get_telemetry_subscriptions.h"
#include "proto/kafka/push_telemetry.h"
#include "tests/support/cpp/otlp.h"

namespace kronika::sim {

void TelemetryClients::Start() {
  ChangeSubscription();
  for (std::uint8_t i = 1; i <= 3; ++i)
    Subscribe(clients_.emplace_back(world_, fmt::format("telemetry-{}", i)), Uuid{{i}});
}

void TelemetryClients::ChangeSubscription() {
  if (stopped_) return;
  constexpr std::array<std::string_view, 3> kMetrics = {"*", "a.,b.", ""};
  const std::string_view metrics = kMetrics.at(world_.rng.Below(kMetrics.size()));
  mixed_.load.SetConfigs(ConfigOwner::kSubscription, "all",
                         {{"metrics", metrics}, {"interval.ms", metrics.empty() ? "" : "200"}},
                         [this] { world_.After(1000, 4000, [this] { ChangeSubscription(); }); });
}

void TelemetryClients::Subscribe(SimCaller& client, Uuid instance) {
  if (stopped_) return;
  using Request = kafka::GetTelemetrySubscriptionsRequest;
  const auto answered = [this, &client, instance](Outcome outcome, const Request::Response& told) {
    const std::int32_t id = told.subscription_id;
    if (outcome.ok() &&
        ids_.try_emplace({told.requested_metrics, told.push_interval_ms}, id).first->second != id)
      world_.Violation("two brokers gave one telemetry subscription different ids");
    const bool pushes = outcome.ok() && !told.requested_metrics.empty();
    world_.After(200, 400, [this, &client, instance, id, pushes] {
      pushes ? Push(client, instance, id) : Subscribe(client, instance);
    });
  };
  client.Send<Request>({{}, Request{.client_instance_id = instance}, 0}, answered);
}

void TelemetryClients::Push(SimCaller& client, Uuid instance, std::int32_t subscription_id) {
  if (stopped_) return;
  kafka::PushTelemetryRequest request;
  request.client_instance_id = instance;
  request.subscription_id = subscription_id;
  request.metrics = Slice::CopyOf(otlp_test::Gauge("a.value", otlp_test::Point(1)));
  const auto answered = [this, &client, instance, subscription_id](
                            Outcome outcome, const kafka::PushTelemetryResponse&) {
    if (outcome.error == kafka::KafkaError::kUnknownSubscriptionId)
      return Subscribe(client, instance);
    if (outcome.ok()) {
      world_.Count("telemetry pushes");
    } else if (!kafka::IsRetriable(outcome.error)) {
      world_.Violation(fmt::format("a valid telemetry push got {}", kafka::Name(outcome.error)));
    }
    world_.After(200, 400, [this, &client, instance, subscription_id] {
      Push(client, instance, subscription_id);
    });
  };
  client.Send<kafka::PushTelemetryRequest>({{}, request, 0}, answered);
}

}  // namespace kronika::sim
