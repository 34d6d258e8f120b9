// The configs by which Kafka's tool limits moves; see reassign.h. Source: KIP-73.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include "client/admin/configs.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/reassign.h"

namespace kronika::cmd {
namespace {

using client::ConfigOwner;
using Brokers = std::vector<std::int32_t>;

constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
constexpr const char* kFollowerRate = "follower.replication.throttled.rate";
constexpr const char* kLeaderReplicas = "leader.replication.throttled.replicas";
constexpr const char* kFollowerReplicas = "follower.replication.throttled.replicas";

struct Route {
  Brokers from;
  Brokers to;
};

// "PARTITION:BROKER" of one topic.
struct ThrottledReplicas {
  std::set<std::string> leaders;
  std::set<std::string> followers;
};

Brokers Without(Brokers all, const Brokers& some) {
  for (const std::int32_t broker : some) std::erase(all, broker);
  return all;
}

}  // namespace

Status SetThrottles(client::Cluster& cluster, const ReplicaPlan& current, const ReplicaPlan& plan,
                    const MovesUnderWay& under_way, std::int64_t rate) {
  std::map<client::PartitionName, Route> routes;
  for (const auto& [name, each] : current) routes[name].from = each.replicas;
  for (const auto& [name, move] : under_way)
    routes[name] = {.from = Without(move.replicas, move.adding), .to = move.adding};
  for (const auto& [name, each] : plan) routes[name].to = Without(each.replicas, routes[name].from);
  std::map<std::string, ThrottledReplicas> topics;
  std::set<std::int32_t> brokers;
  for (const auto& [name, route] : routes) {
    const auto& [topic, partition] = name;
    for (const std::int32_t id : route.from)
      topics[topic].leaders.insert(fmt::format("{}:{}", partition, id));
    for (const std::int32_t id : route.to)
      topics[topic].followers.insert(fmt::format("{}:{}", partition, id));
    brokers.insert(route.from.begin(), route.from.end());
    brokers.insert(route.to.begin(), route.to.end());
  }
  for (const auto& [topic, replicas] : topics) {
    const std::vector<client::ConfigEdit> lists = {
        {kLeaderReplicas, fmt::format("{}", fmt::join(replicas.leaders, ","))},
        {kFollowerReplicas, fmt::format("{}", fmt::join(replicas.followers, ","))}};
    KRONIKA_TRY(client::AlterConfigs(cluster, ConfigOwner::Topic(topic), lists, false));
  }
  const std::vector<client::ConfigEdit> rates = {{kLeaderRate, std::to_string(rate)},
                                                 {kFollowerRate, std::to_string(rate)}};
  for (const std::int32_t id : brokers)
    KRONIKA_TRY(client::AlterConfigs(cluster, ConfigOwner::Broker(id), rates, false));
  PrintLine(fmt::format("The inter-broker throttle limit was set to {} B/s", rate));
  return {};
}

Status SetDirThrottles(client::Cluster& cluster, const DirMovesByBroker& moves, std::int64_t rate) {
  const std::vector<client::ConfigEdit> edits = {
      {client::kDirMoveRateConfig, std::to_string(rate)}};
  for (const auto& [id, of_broker] : moves)
    KRONIKA_TRY(client::AlterConfigs(cluster, ConfigOwner::Broker(id), edits, false));
  PrintLine(fmt::format("The replica-alter-dir throttle limit was set to {} B/s", rate));
  return {};
}

Status ClearThrottles(client::Cluster& cluster, const ReplicaPlan& plan) {
  std::set<std::int32_t> brokers;
  for (const auto& [id, broker] : cluster.brokers()) brokers.insert(id);
  for (const auto& [name, each] : plan) brokers.insert(each.replicas.begin(), each.replicas.end());
  PrintLine(fmt::format("Clearing broker-level throttles on broker{} {}",
                        PluralEnding(brokers.size()), fmt::join(brokers, ",")));
  const std::vector<client::ConfigEdit> rates = {
      {.name = kLeaderRate}, {.name = kFollowerRate}, {.name = client::kDirMoveRateConfig}};
  for (const std::int32_t id : brokers)
    KRONIKA_TRY(client::AlterConfigs(cluster, ConfigOwner::Broker(id), rates, false));
  const auto topics = InJavaOrder(TopicsOfPlan(plan));
  PrintLine(fmt::format("Clearing topic-level throttles on topic{} {}", PluralEnding(topics.size()),
                        fmt::join(topics, ",")));
  const std::vector<client::ConfigEdit> lists = {{.name = kLeaderReplicas},
                                                 {.name = kFollowerReplicas}};
  for (const std::string& topic : topics)
    KRONIKA_TRY(client::AlterConfigs(cluster, ConfigOwner::Topic(topic), lists, false));
  return {};
}

}  // namespace kronika::cmd
