// See layout.h.
#include "cmd/kronika/image/layout.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/net/host_port.h"
#include "base/text/parse_number.h"
#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

constexpr const char* kVotersProperty = "controller.quorum.voters";
constexpr std::string_view kUseVoters =
    "give each broker KAFKA_PROCESS_ROLES=broker,controller, a listener CONTROLLER://:9093 and "
    "the same KAFKA_CONTROLLER_QUORUM_VOTERS=ID@HOST:9093,... that lists all brokers";

void WriteListeners(Settings& settings, const std::string& property,
                    const std::vector<KafkaListener>& listeners) {
  std::string text;
  for (const KafkaListener& each : listeners)
    text += fmt::format("{}{}://{}:{}", text.empty() ? "" : ",", each.name, each.host, each.port);
  if (!text.empty()) settings.properties[property] = text;
}

std::string VariableOr(const Surroundings& surroundings, const std::string& variable,
                       std::string otherwise) {
  const auto found = surroundings.environment.find(variable);
  return found == surroundings.environment.end() ? std::move(otherwise) : found->second;
}

// A broker cannot see the others that use its ZooKeeper. Ids are unique, so if only broker 1 may
// start, no second cluster can form.
void CheckZooKeeperLayout(Settings& settings, const std::string& id) {
  if (settings.Get("zookeeper.connect").empty()) return;
  const auto replicated = [](const auto& entry) {
    return entry.first.ends_with("replication.factor") &&
           ParseWhole<int>(entry.second).value_or(1) > 1;
  };
  // Kafka's default is 3, and Bitnami's 1.
  const bool replicated_by_default =
      !settings.for_bitnami && settings.Get("offsets.topic.replication.factor").empty();
  if (id == "1" && !replicated_by_default &&
      std::ranges::none_of(settings.properties, replicated)) {
    settings.notes.emplace_back("ZooKeeper is not used; this broker is a cluster of its own");
    return;
  }
  settings.Refuse("zookeeper.connect",
                  fmt::format("Kronika's brokers cannot find each other through ZooKeeper. If this "
                              "is the only broker, remove this setting. Otherwise {}",
                              kUseVoters));
}

void CheckBootstrapServers(Settings& settings, const Surroundings& surroundings) {
  const std::string property = "controller.quorum.bootstrap.servers";
  const std::string servers = settings.Get(property);
  if (servers.empty()) return;
  if (const auto address = HostPort::Parse(servers); address && !servers.contains(',')) {
    const bool own_host = address->loopback() || address->host == surroundings.host_name ||
                          std::ranges::count(settings.Listeners("advertised.listeners"),
                                             address->host, &KafkaListener::host) > 0;
    if (own_host && std::ranges::count(settings.Listeners(), std::to_string(address->port),
                                       &KafkaListener::port) > 0)
      return;
  }
  settings.Refuse(property, fmt::format("a new cluster needs the ids of its brokers. If this is "
                                        "the only broker, remove this setting. Otherwise {}",
                                        kUseVoters));
}

// Bitnami's ID@HOST:PORT:DIRECTORY,...
void TakeInitialControllers(Settings& settings) {
  const std::string controllers = settings.Take("initial.controllers");
  std::string voters;
  for (const std::string_view each : config::PartsOf(controllers))
    voters.append(voters.empty() ? "" : ",").append(each.substr(0, each.rfind(':')));
  settings.SetDefault(kVotersProperty, voters);
}

// No other broker connects, so the inter-broker port stays on loopback and needs no protection.
void ConfigureSingleBroker(Settings& settings, const Surroundings& surroundings) {
  auto listeners = settings.Listeners();
  const auto controller = std::ranges::find_if(listeners, &KafkaListener::for_controllers);
  settings.SetDefault("kronika.peer_listener", controller == listeners.end()
                                                   ? surroundings.peer_listener
                                                   : "127.0.0.1:" + controller->port);
  std::erase_if(listeners, [](const auto& each) { return each.for_controllers; });
  WriteListeners(settings, "listeners", listeners);
  settings.Take(kVotersProperty);
  settings.SetDefault("node.id", "1");
  // After the loss of its volume, it would form a second cluster beside brokers that were added.
  const auto peer = HostPort::Parse(VariableOr(surroundings, "KRONIKA_PEER_LISTENER", ""));
  if (peer && !peer->loopback())
    settings.Refuse("KRONIKA_PEER_LISTENER",
                    fmt::format("no other broker is configured; remove it, or {}", kUseVoters));
}

void CheckPeerProtection(Settings& settings, const Surroundings& surroundings) {
  if (VariableOr(surroundings, "KRONIKA_PEER_TLS", settings.Get("kronika.peer_tls")) == "require")
    return;
  std::string replication = settings.Get("inter.broker.listener.name");
  if (replication.empty()) replication = settings.Get("security.inter.broker.protocol");
  if (replication.empty() && settings.for_bitnami) replication = "INTERNAL";
  for (const KafkaListener& each : settings.Listeners()) {
    if (each.protocol == SecurityProtocol::kPlaintext ||
        (!each.for_controllers && each.name != config::InCapitals(replication)))
      continue;
    settings.Refuse("listeners",
                    fmt::format("{} protects traffic between brokers with {}, for which Kronika "
                                "needs its own certificates; set KRONIKA_PEER_TLS=require "
                                "(docs/secure/security.md), or use PLAINTEXT between brokers",
                                each.name, Name(each.protocol)));
  }
}

}  // namespace

void CompleteListeners(Settings& settings, const Surroundings& surroundings) {
  settings.SetDefault("controller.listener.names", "CONTROLLER");
  if (settings.Get("listeners").empty()) {
    settings.SetDefault("advertised.host.name", "127.0.0.1");
    settings.SetDefault("advertised.listeners",
                        fmt::format("PLAINTEXT://{}:9092", settings.Take("advertised.host.name")));
    auto listeners = settings.Listeners("advertised.listeners");
    for (KafkaListener& each : listeners) each.host.clear();
    WriteListeners(settings, "listeners", listeners);
  }
  const bool derived = settings.Get("advertised.listeners").empty();
  auto advertised = settings.Listeners(derived ? "listeners" : "advertised.listeners");
  for (KafkaListener& each : advertised) {
    if (each.host.empty() || (derived && each.host == "0.0.0.0"))
      each.host = surroundings.host_name;
  }
  WriteListeners(settings, "advertised.listeners", advertised);
}

void ResolveLayout(Settings& settings, const Surroundings& surroundings) {
  if (const std::string id = settings.Take("broker.id"); id != "-1")
    settings.SetDefault("node.id", id);
  TakeInitialControllers(settings);
  const std::string listed =
      VariableOr(surroundings, "KRONIKA_CLUSTER_PEERS", settings.Get(kVotersProperty));
  const std::string id = VariableOr(surroundings, "KRONIKA_NODE_ID", settings.Get("node.id"));
  const auto voters = config::PartsOf(listed);
  const auto is_own = [&](std::string_view voter) { return voter.starts_with(id + "@"); };
  // KRONIKA_NODE_ID may rename a broker that is its own only voter.
  const bool alone =
      voters.empty() ||
      (voters.size() == 1 && (is_own(listed) || listed.starts_with(settings.Get("node.id") + "@")));
  const bool joins = !alone && surroundings.environment.contains("KRONIKA_PEER_LISTENER");
  const std::string roles = settings.Take("process.roles");
  if (roles == "controller" || (roles == "broker" && !joins)) {
    settings.Refuse("process.roles", fmt::format("Kronika has no dedicated controllers; remove "
                                                 "their containers, and {}",
                                                 kUseVoters));
  } else if (!alone && !joins && std::ranges::none_of(voters, is_own)) {
    settings.Refuse(kVotersProperty,
                    fmt::format("KAFKA_NODE_ID is not among the voters; {}", kUseVoters));
  } else if (voters.empty()) {
    CheckZooKeeperLayout(settings, id);
    CheckBootstrapServers(settings, surroundings);
  }
  if (alone) return ConfigureSingleBroker(settings, surroundings);
  CheckPeerProtection(settings, surroundings);
  // Under Kafka's name, the broker would advise how to create the cluster.
  settings.SetDefault("kronika.cluster_peers", settings.Take(kVotersProperty));
}

}  // namespace kronika::cmd::container
