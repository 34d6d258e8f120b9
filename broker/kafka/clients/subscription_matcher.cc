// See subscription_matcher.h.
#include "broker/kafka/clients/subscription_matcher.h"

#include <algorithm>
#include <set>

#include "base/crc32c.h"

namespace kronika::broker {

void SubscriptionMatcher::Update(const metadata::NamedConfigs& newest) {
  metadata::NamedConfigs::Diff(
      configs_, newest, [&](const std::string& name, const auto*, const auto* configs) {
        compiled_.erase(name);
        if (configs == nullptr) return;
        // The controller has parsed it. One that another version of RE2 refuses matches nobody.
        if (auto parsed = metadata::TelemetrySubscription::Parse(**configs))
          compiled_.emplace(name, std::move(*parsed));
      });
  configs_ = newest;
}

ClientSubscription SubscriptionMatcher::Match(const metadata::Image& image,
                                              const metadata::ClientTraits& client) {
  Update(image.telemetry_subscriptions);
  ClientSubscription out;
  std::set<std::string_view> prefixes;
  for (const auto& [name, subscription] : compiled_) {
    if (!subscription.Matches(client)) continue;
    prefixes.insert(subscription.metric_prefixes().begin(), subscription.metric_prefixes().end());
    // As in Kafka, no client waits longer than the default.
    out.interval_ms = std::min(out.interval_ms, subscription.interval_ms());
  }
  if (prefixes.contains(metadata::kAllClientMetrics)) prefixes = {metadata::kAllClientMetrics};
  std::string hashed = std::to_string(out.interval_ms);
  for (const std::string_view prefix : prefixes) {
    out.metric_prefixes.emplace_back(prefix);
    hashed.append(",").append(prefix);
  }
  out.id = static_cast<std::int32_t>(crc32c::Value(AsBytes(hashed)));
  return out;
}

}  // namespace kronika::broker
