// The table; see refused_configs.h.
#include "metadata/configs/refused_configs.h"

#include <algorithm>

namespace kronika::metadata {
namespace {

constexpr std::string_view kListeners =
    "set listeners and advertised_listeners in the node configuration file, and restart the broker";
constexpr std::string_view kThreads = "Kronika has no such thread pool";
constexpr std::string_view kWorkers = "set shards or workers in the node configuration file";
constexpr std::string_view kBuffer =
    "compaction has no such buffer: log.cleaner.dedupe.buffer.size "
    "bounds its memory";

constexpr RefusedConfig kRefusedConfigs[] = {
    {"advertised.listeners", kListeners},
    {"background.threads", kThreads},
    {"listener.security.protocol.map", "set listener_protocols in the node configuration file"},
    {"listeners", kListeners},
    {"log.cleaner.io.buffer.load.factor", kBuffer},
    {"log.cleaner.io.buffer.size", kBuffer},
    {"log.cleaner.threads", kThreads},
    {"log.retention.hours", "set log.retention.ms"},
    {"log.retention.minutes", "set log.retention.ms"},
    {"log.roll.hours", "set log.roll.ms"},
    {"max.connections.per.ip.overrides",
     "max.connections.per.ip applies to all addresses, without overrides"},
    {"max.incremental.fetch.session.cache.slots",
     "every client connection may have a fetch session; none is evicted"},
    {"metric.reporters", "metrics are read from /metrics at the admin port"},
    {"num.io.threads", kWorkers},
    {"num.network.threads", kWorkers},
    {"num.recovery.threads.per.data.dir", kThreads},
    {"num.replica.fetchers", kThreads},
    {"principal.builder.class", "set tls_principal_rules in the node configuration file"},
    {"remote.*",
     "tiered storage needs no plug-in: set storage_url in the node configuration file "
     "(docs/operate/tiered-storage.md)"},
    {"sasl.*", "configure authentication in the node configuration file (docs/secure/login.md)"},
    {"ssl.*", "configure TLS in the node configuration file (docs/secure/security.md)"},
    {"transaction.partition.verification.enable",
     "leaders always verify a new transaction with the coordinator"},
};

bool Means(std::string_view pattern, std::string_view name) {
  if (!pattern.ends_with('*')) return pattern == name;
  pattern.remove_suffix(1);
  return name.starts_with(pattern);
}

}  // namespace

std::span<const RefusedConfig> RefusedConfigs() {
  return kRefusedConfigs;
}

const RefusedConfig* FindRefusedConfig(std::string_view name) {
  const auto* found =
      std::ranges::find_if(kRefusedConfigs, [&](const auto& row) { return Means(row.name, name); });
  return found == std::end(kRefusedConfigs) ? nullptr : found;
}

}  // namespace kronika::metadata
