// See earlier_volume.h.
#include "cmd/kronika/image/earlier_volume.h"

#include <algorithm>

#include "config/parts.h"
#include "config/server_properties.h"

namespace kronika::cmd::container {
namespace {

// Parts of the names of settings that protect clusters, and that the image otherwise honours.
constexpr std::string_view kProtectiveNameParts[] = {
    // Who gets in.
    "ssl.", "tls.", "sasl.", "scram.", "password", "client.users", "authorizer.", "principal.",
    "delegation.token.",
    // What is kept.
    "retention.ms", "retention.minutes", "retention.hours", "retention.bytes", "expiration.ms",
    "cleanup.policy", "min.compaction.lag", "log.message.timestamp.", "min.insync.replicas",
    "default.replication.factor",
    // What a client may use.
    "max.connection", "connections.max.reauth", "message.max.bytes", "message.bytes",
    "request.max.bytes", "max.size", "transaction.max.timeout"};

bool RestrictsOrKeeps(const Settings& settings, const std::string& name) {
  const std::string value = config::InCapitals(settings.Get(name));
  if (value.empty()) return false;
  if (name == "delete.topic.enable" || name == "auto.create.topics.enable") return value != "TRUE";
  if (value == "1" && (name == "min.insync.replicas" || name == "default.replication.factor"))
    return false;
  if (name == "opts") return value.contains("JAVA.SECURITY.AUTH.LOGIN.CONFIG");
  if (name == "listeners" || name == "advertised.listeners") {
    return std::ranges::any_of(settings.Listeners(name), [](const KafkaListener& each) {
      return each.protocol != SecurityProtocol::kPlaintext;
    });
  }
  return std::ranges::any_of(kProtectiveNameParts, [&](auto part) { return name.contains(part); });
}

}  // namespace

std::vector<std::string> FindProtectiveVariables(const Settings& settings) {
  const auto lost = config::FromServerProperties(settings.properties).lost_protections;
  std::vector<std::string> out;
  for (const auto& [name, variable] : settings.origins) {
    if (lost.contains(name) || RestrictsOrKeeps(settings, name)) out.push_back(variable);
  }
  std::ranges::sort(out);
  return out;
}

}  // namespace kronika::cmd::container
