// See cleanup_forecast.h.
#include "services/backup/cleanup_forecast.h"

#include <fmt/format.h>

#include <utility>

#include "base/text/parse_number.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::backup {
namespace {

std::int64_t EstimateRecordsBeyond(std::int64_t bytes_max, const LogFacts& log) {
  if (bytes_max < 0 || std::cmp_less_equal(log.bytes, bytes_max)) return 0;
  const double kept = static_cast<double>(bytes_max) / static_cast<double>(log.bytes);
  return log.records - static_cast<std::int64_t>(kept * static_cast<double>(log.records));
}

}  // namespace

CleanupForecast::CleanupForecast(const StoredTopic& topic, const ConfigMap& defaults)
    : topic_(topic.name),
      policy_(Find("cleanup.policy", topic, defaults)),
      retention_ms_(Find("retention.ms", topic, defaults)),
      retention_bytes_(Find("retention.bytes", topic, defaults)),
      compacts_(policy_.value.contains("compact") &&
                topic.InForce(metadata::kDeliveryHeadersConfig) != "true" &&
                topic.InForce(metadata::kTakesDeadLettersConfig) != "true") {}

CleanupForecast::Config CleanupForecast::Find(std::string_view name, const StoredTopic& topic,
                                              const ConfigMap& defaults) {
  if (std::string own = topic.InForce(name); !own.empty()) return {.value = std::move(own)};
  const auto found = defaults.find(metadata::FindTopicConfig(name)->synonym);
  return {.value = found == defaults.end() ? "" : found->second, .is_default = true};
}

std::int64_t CleanupForecast::Limit(const Config& retention) const {
  return policy_.value == "compact" ? -1 : ParseWhole<std::int64_t>(retention.value).value_or(-1);
}

LossQuery CleanupForecast::Query(std::int64_t now_ms) const {
  const std::int64_t ms = Limit(retention_ms_);
  return {.expired_before_ms = ms < 0 ? 0 : now_ms - ms, .counts_keyless = compacts_};
}

std::vector<ForecastLoss> CleanupForecast::Losses(std::span<const LogFacts> logs,
                                                  const ConfigMap& given) const {
  LogFacts all;
  std::int64_t oversize = 0;
  for (const LogFacts& log : logs) {
    all.records += log.records;
    all.expired += log.expired;
    all.keyless += log.keyless;
    oversize += EstimateRecordsBeyond(Limit(retention_bytes_), log);
  }
  std::vector<ForecastLoss> out;
  const auto add_expiry = [&](std::int64_t records, std::string_view name, const Config& limit) {
    if (records == 0) return;
    out.push_back(
        {fmt::format("topic {0}: about {1} of {2} records will expire immediately because of {3} "
                     "{4}={5}; --config {4}=-1 keeps them",
                     topic_, records, all.records,
                     limit.is_default ? "this cluster's default" : "its", name, limit.value),
         given.contains(name)});
  };
  add_expiry(all.expired, "retention.ms", retention_ms_);
  add_expiry(oversize, "retention.bytes", retention_bytes_);
  if (compacts_ && policy_.is_default && all.records > 0) {
    out.push_back({fmt::format(
        "topic {}: this cluster's default cleanup.policy={} keeps only the last of its {} records "
        "for each key; choose a policy with --config cleanup.policy=...",
        topic_, policy_.value, all.records)});
  }
  // Whoever asks for compaction means old values, and may not know of records without a key.
  if (all.keyless > 0) {
    out.push_back({fmt::format("topic {}: {} of {} records have no key, and compaction will delete "
                               "them; --config cleanup.policy=delete keeps them",
                               topic_, all.keyless, all.records),
                   !policy_.is_default && !given.contains("cleanup.policy")});
  }
  return out;
}

}  // namespace kronika::backup
