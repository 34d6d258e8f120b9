// ClientTelemetry: a broker's side of client telemetry (decision 0078).
//
//   PushTelemetry ─▶ checks ─▶ response
//                       └─▶ queue ─▶ DecodePush, in the background ─▶ InstanceTable ─▶ scrape
//
// The broker's loop. Invariants:
// 1. A push is answered before it is decoded, so it never delays the requests behind it on its
//    connection. If decoding fails, the instance's next push gets the error.
// 2. One push is decoded at a time. Principals take turns, and pay for the time with their quota.
// 3. Waiting pushes take at most a quarter of the memory, and those of one principal half of that.
// Source: KIP-714.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/scope.h"
#include "broker/kafka/clients/instance_table.h"
#include "broker/kafka/clients/subscription_matcher.h"
#include "broker/kafka/quota/throttle.h"

namespace kronika::broker {

struct TelemetryPush {
  InstanceKey key;
  std::string client_id = {};
  std::int32_t subscription_id = 0;
  bool terminating = false;
  std::int8_t compression = 0;
  Slice payload = {};
  std::weak_ptr<Throttle> throttle = {};
};

class ClientTelemetry {
 public:
  ClientTelemetry(Loop& loop, std::size_t memory_bytes)
      : queue_bytes_max_(memory_bytes / 4), table_(memory_bytes - queue_bytes_max_), scope_(loop) {}

  SubscriptionMatcher& subscriptions() { return subscriptions_; }
  // Both return the error code of the response. `wanted` is what the client's subscriptions say.
  kafka::KafkaError Subscribe(const InstanceKey& key, const ClientSubscription& wanted);
  kafka::KafkaError Push(TelemetryPush push, const ClientSubscription& wanted);

  const InstanceTable& table() const { return table_; }
  // Why it has dropped metrics for lack of room within the last minute; empty if it has not.
  std::string_view RecentLoss() const;
  // The broker's own metrics about telemetry.
  void Collect(admin::MetricsText& out) const;

 private:
  struct Queue {
    std::deque<TelemetryPush> pushes;
    std::size_t bytes = 0;
  };

  TelemetrySession& SessionOf(const InstanceKey& key, const ClientSubscription& wanted);
  bool Enqueue(TelemetryPush push);
  void DecodeNext();
  void OnDecoded(const InstanceKey& key, Result<PushedMetrics> metrics);
  void ExpireLater();
  void NoteLoss(std::string_view cause);
  void NoteEvictions();

  const std::size_t queue_bytes_max_;
  SubscriptionMatcher subscriptions_;
  InstanceTable table_;
  std::map<std::string, Queue> queues_;  // by principal; none is empty
  std::string last_served_;
  std::size_t queued_bytes_ = 0;
  bool decoding_ = false;
  bool expiry_scheduled_ = false;
  std::uint64_t pushes_stored_ = 0;
  std::uint64_t pushes_invalid_ = 0;
  std::uint64_t pushes_shed_ = 0;
  std::uint64_t series_dropped_ = 0;
  std::uint64_t evictions_noted_ = 0;
  std::string_view loss_cause_;
  Instant loss_time_;
  Scope scope_;
};

// The text of a scrape. Any thread.
admin::MetricsText FormatClientMetrics(const std::vector<PushedMetricsPtr>& all);

}  // namespace kronika::broker
