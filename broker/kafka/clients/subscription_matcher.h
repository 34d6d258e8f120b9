// SubscriptionMatcher: what the telemetry subscriptions of an image ask of one client.
//
// The broker's loop. It compiles a subscription's patterns once for each change of it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "metadata/configs/telemetry_subscription.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// The sum of all subscriptions that match a client.
struct ClientSubscription {
  std::vector<std::string> metric_prefixes = {};  // sorted; empty: the client pushes nothing
  std::int32_t interval_ms = metadata::kPushIntervalMsDefault;
  std::int32_t id = 0;  // a hash of the above, and so the same on all brokers
};

class SubscriptionMatcher {
 public:
  ClientSubscription Match(const metadata::Image& image, const metadata::ClientTraits& client);

 private:
  void Update(const metadata::NamedConfigs& newest);

  metadata::NamedConfigs configs_;
  std::map<std::string, metadata::TelemetrySubscription> compiled_;
};

}  // namespace kronika::broker
