// See export_retention.h.
#include "services/backup/rollback/export_retention.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/parse_number.h"
#include "metadata/configs/protection.h"

namespace kronika::backup {
namespace {

// The higher such a limit is, the more a topic keeps. A negative one is no limit.
constexpr const char* kKeepingLimits[] = {"delete.retention.ms", "min.compaction.lag.ms",
                                          "retention.bytes", "retention.ms"};

bool LimitKeepsAsMuch(std::optional<std::int64_t> kafka, std::int64_t source) {
  if (source == 0) return true;
  return kafka && (*kafka < 0 || (source > 0 && *kafka >= source));
}

// `policy` is the one that Kafka's topic will have.
ConfigMap MissingLimits(const StoredTopic& source, const StoredTopic& kafka,
                        std::string_view policy) {
  const std::string source_policy = source.InForce("cleanup.policy");
  // An empty policy keeps every record.
  const auto applies = [](std::string_view limit, std::string_view under) {
    return !under.empty() && metadata::IsPinnedByProtection(limit, under);
  };
  ConfigMap out;
  for (const char* name : kKeepingLimits) {
    if (!applies(name, policy)) continue;
    const std::int64_t needed = applies(name, source_policy)
                                    ? ParseWhole<std::int64_t>(source.InForce(name)).value_or(-1)
                                    : -1;
    if (!LimitKeepsAsMuch(ParseWhole<std::int64_t>(kafka.InForce(name)), needed))
      out[name] = std::to_string(needed);
  }
  return out;
}

}  // namespace

ConfigMap MissingRetentionConfigs(StoredTopic source, const ConfigMap& kafka) {
  source.Reconfigure({});
  const StoredTopic target{.configs = kafka};
  const std::string name = "cleanup.policy";
  const std::string wanted = source.InForce(name);
  const std::string policy = target.InForce(name);
  if (kafka.contains(name) && (wanted.contains("compact") || !policy.contains("compact"))) {
    // A topic that never expires is better mended by its policy than by lifting the limits.
    ConfigMap limits = MissingLimits(source, target, policy);
    if (limits.empty() || wanted != "compact" || policy == wanted) return limits;
  }
  const std::string new_policy = wanted.empty() ? "delete" : wanted;
  ConfigMap out = MissingLimits(source, target, new_policy);
  out[name] = new_policy;
  return out;
}

std::string MissingRetentionText(const std::string& topic, const ConfigMap& missing) {
  std::vector<std::string> configs;
  for (const auto& [name, value] : missing)
    configs.push_back(name + "=" + (value.contains(',') ? "[" + value + "]" : value));
  return fmt::format(
      "topic {0}: Kafka may delete records that this cluster keeps; start Kafka, run "
      "`kafka-configs.sh --bootstrap-server HOST:PORT --alter --topic {0} --add-config '{1}'`, and "
      "stop it again",
      topic, fmt::join(configs, ","));
}

}  // namespace kronika::backup
