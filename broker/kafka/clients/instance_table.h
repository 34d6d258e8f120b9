// InstanceTable: the client instances that use telemetry with this broker, and their last metrics.
//
// The broker's loop. Invariants:
// 1. An instance is known by its principal and its id. Another principal that names the same id
//    gets an instance of its own.
// 2. At most kInstancesMax instances take at most `bytes_max`. Beyond that, the principal that has
//    the most loses its least recently used instance, so a flood displaces only its own.
// 3. A principal has at most kSeriesPerUserMax series, in half of `bytes_max`.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/loop.h"
#include "broker/kafka/clients/pushed_metrics.h"
#include "proto/kafka/errors.h"

namespace kronika::broker {

struct InstanceKey {
  std::string principal;
  Uuid id;
};

// Where an instance is in the protocol.
struct TelemetrySession {
  std::optional<std::int32_t> subscription_id = {};
  std::optional<Instant> last_accepted = {};  // request of either kind
  bool has_pushed = false;                    // since it last asked for its subscription
  bool must_ask_again = false;                // it was told so, and is not throttled for it
  bool terminated = false;
  kafka::KafkaError decoding_error = kafka::KafkaError::kNone;  // of its last push
};

using PushedMetricsPtr = std::shared_ptr<const PushedMetrics>;

class InstanceTable {
 public:
  static constexpr std::size_t kInstancesMax = 16'384;
  static constexpr std::size_t kSeriesPerInstanceMax = 10'000;
  static constexpr std::size_t kSeriesPerUserMax = 200'000;

  struct Totals {
    std::size_t instances = 0;
    std::size_t series = 0;
    std::size_t bytes = 0;
  };

  explicit InstanceTable(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Adds the instance if it is new, and keeps it until `expires`. The reference and the pointer are
  // valid until the next call of a function that is not const.
  TelemetrySession& Use(const InstanceKey& key, Instant expires);
  TelemetrySession* Find(const InstanceKey& key);
  // What the instance may hold in place of its present metrics.
  SeriesLimits RoomFor(const InstanceKey& key) const;
  PushedMetricsPtr MetricsOf(const InstanceKey& key) const;  // null: it has none
  // Null removes them. Nothing happens if the instance is gone.
  void SetMetrics(const InstanceKey& key, PushedMetricsPtr metrics);
  void RemoveExpired(Instant now);

  std::vector<PushedMetricsPtr> AllMetrics() const;
  const Totals& totals() const { return totals_; }
  std::uint64_t evictions() const { return evictions_; }
  // Those of them in which metrics were lost.
  std::uint64_t evictions_with_metrics() const { return evictions_with_metrics_; }

 private:
  struct Instance {
    TelemetrySession session;
    PushedMetricsPtr metrics;
    Instant expires;
    std::uint64_t last_use = 0;
  };
  struct User {
    std::map<Uuid, Instance> instances;
    std::map<std::uint64_t, Uuid> by_last_use;
    Totals totals;
  };
  using Ranking = std::set<std::pair<std::size_t, std::string>>;

  const Instance* FindInstance(const InstanceKey& key) const;
  // Adds the instance to the totals and rankings, or takes it out of them.
  void Account(const std::string& principal, const Instance& instance, bool add);
  void Remove(const InstanceKey& key);
  void EvictOne(const Ranking& ranking);

  const std::size_t bytes_max_;
  std::map<std::string, User> users_;
  Ranking by_instances_;
  Ranking by_bytes_;
  Totals totals_;
  std::uint64_t uses_ = 0;
  std::uint64_t evictions_ = 0;
  std::uint64_t evictions_with_metrics_ = 0;
};

}  // namespace kronika::broker
