// See health_view.h.
#include "services/health/health_view.h"

#include <algorithm>
#include <utility>

#include "client/admin/admin.h"
#include "client/admin/moves.h"
#include "metadata/configs/topic_configs.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/metadata.h"

namespace kronika::health {
namespace {

// What a partition on its way to other brokers is yet to get is not missing. A broker that it
// waits for and that is not there is: one that a recovery gave up, say.
void ForgetAdded(client::Cluster& cluster, HealthView& view) {
  const auto moves = client::ListMoves(cluster);
  if (!moves) return;  // not told: they count as missing
  for (auto& topic : view.info.topics) {
    for (auto& partition : topic.partitions) {
      const auto move = moves->find({topic.name, partition.index});
      if (move == moves->end()) continue;
      for (const std::int32_t broker : move->second.adding) {
        if (std::ranges::count(view.info.brokers, broker, &client::BrokerInfo::id) == 0)
          view.away.insert(broker);
      }
      // During a move of the balancer, Metadata has only the old or only the new replicas.
      if (partition.replicas.size() < move->second.replicas.size()) continue;
      std::erase_if(partition.replicas, [&](std::int32_t replica) {
        return std::ranges::find(move->second.adding, replica) != move->second.adding.end();
      });
    }
  }
}

// Kafka's brokers report none.
void AddCatchUpsAndWarnings(const kafka::DescribeLogDirsResponse& answer, HealthView& view) {
  for (const auto& each : answer.catch_ups)
    view.catch_ups.push_back({each.broker_id, each.partitions, each.bytes_left, each.seconds_left});
  for (const auto& each : answer.warnings) {
    const bool is_fault = each.kind == "objects_lost" || each.condition == "stops_writes";
    auto& lines = is_fault ? view.faults : view.warnings;
    if (!std::ranges::contains(lines, each.text)) lines.push_back(each.text);
    if (each.condition == "disk_shortage") view.shortages.emplace(each.broker_id, each.text);
    if (each.condition == "disk_hangs") view.hanging.emplace(each.broker_id, each.text);
  }
}

Result<kafka::DescribeLogDirsResponse> AskBriefly(client::Cluster& cluster, std::int32_t broker,
                                                  const kafka::DescribeLogDirsRequest& request) {
  KRONIKA_ASSIGN(auto connection, cluster.To(broker));
  auto answer = connection->Call(request, client::Now() + kAnswerMax);
  if (!answer) cluster.Drop(broker);  // a late answer would be taken for the next request's
  return answer;
}

// The directories of `broker`, with its replicas of `topics`.
Result<client::DataDirs> AskForDirs(client::Cluster& cluster, std::int32_t broker,
                                    const std::vector<client::TopicInfo>& topics) {
  kafka::DescribeLogDirsRequest request;
  auto& asked = request.topics.emplace();
  for (const auto& topic : topics) {
    for (const auto& each : topic.partitions) {
      if (!std::ranges::contains(each.replicas, broker)) continue;
      if (asked.empty() || asked.back().topic != topic.name)
        asked.emplace_back().topic = topic.name;
      asked.back().partitions.push_back(each.index);
    }
  }
  KRONIKA_ASSIGN(const auto answer, AskBriefly(cluster, broker, request));
  return client::DataDirsOf(answer);
}

// Only a broker whose directories are in different states is asked for its replicas.
Status AddDisksAndWarnings(client::Cluster& cluster, std::int32_t broker, HealthView& view) {
  KRONIKA_ASSIGN(const auto dirs, AskForDirs(cluster, broker, {}));
  const auto online = std::ranges::count_if(dirs, &client::DataDir::is_online);
  const auto low = std::ranges::count_if(dirs, &client::DataDir::is_low);
  if (low > 0 && low == online) view.short_of_disk.insert(broker);
  if (online < std::ssize(dirs) || (low > 0 && low < online)) {
    const auto listed = AskForDirs(cluster, broker, view.info.topics);
    if (!listed) view.without_lists.insert(broker);
    view.impaired[broker] = listed.value_or(dirs);
  }
  // In a request of its own, because it waits for all of the broker's shards.
  kafka::DescribeLogDirsRequest request;
  request.topics.emplace();  // of no topic
  request.include_catch_ups = true;
  request.include_warnings = true;
  KRONIKA_ASSIGN(const auto answer, AskBriefly(cluster, broker, request));
  AddCatchUpsAndWarnings(answer, view);
  return {};
}

// None from Kafka's brokers, which do not note it.
std::set<std::string> WithDefaultReplicas(client::Cluster& cluster,
                                          const std::vector<std::string>& topics) {
  if (topics.empty()) return {};
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_default_replicas = true;
  request.topics.emplace();
  for (const auto& topic : topics) request.topics->emplace_back().name = topic;
  const auto answer = cluster.CallAny(request);
  if (!answer) return {};
  std::set<std::string> out;
  for (const auto& topic : answer->topics) {
    if (topic.default_replicas && topic.name) out.emplace(*topic.name);
  }
  return out;
}

void AddFindings(client::Cluster& cluster, std::int32_t broker, HealthView& view) {
  const auto found = client::AskFindings(cluster, broker, client::Now() + kAnswerMax);
  view.held.insert(found.held.begin(), found.held.end());
  if (found.awaits_vote) view.awaiting_vote.insert(broker);
  if (found.replicas_differing > 0)
    view.differing[broker] = static_cast<std::size_t>(found.replicas_differing);
  if (found.replicas_damaged > 0)
    view.damaged[broker] = static_cast<std::size_t>(found.replicas_damaged);
}

}  // namespace

std::vector<std::string> LookForWarnings(client::Cluster& cluster,
                                         const client::ClusterInfo& info) {
  constexpr std::size_t kTopicsPerRequest = 1000;  // a broker answers each in one turn of its loop
  WarningView view{.info = info,
                   .default_replicas = WithDefaultReplicas(cluster, TopicsWithFewReplicas(info))};
  std::vector<std::string> names;
  for (const auto& topic : info.topics) {
    names.push_back(topic.name);
    if (names.size() < kTopicsPerRequest && &topic != &info.topics.back()) continue;
    auto told = client::DescribeMinInSync(cluster, names);
    auto restores = client::DescribeOneConfig(cluster, names, metadata::kRestoreConfig);
    if (!told || !restores) break;
    view.min_in_sync.merge(*told);
    view.restores.merge(*restores);
    names.clear();
  }
  return Warnings(view);
}

HealthView LookAt(client::Cluster& cluster, client::ClusterInfo info,
                  std::size_t brokers_expected) {
  HealthView view{.info = std::move(info), .brokers_expected = brokers_expected};
  const client::AbsentBrokers absent = client::ListAbsentBrokers(cluster);
  view.away = {absent.fenced.begin(), absent.fenced.end()};
  view.held = {absent.held.begin(), absent.held.end()};
  for (const auto& broker : view.info.brokers) {
    if (const auto connection = cluster.To(broker.id); !connection) {
      view.silent.insert(broker.id);
      if (client::IsDenied(connection)) view.denied = connection.error();
      continue;
    }
    AddFindings(cluster, broker.id, view);
    const Status added = AddDisksAndWarnings(cluster, broker.id, view);
    if (client::IsDenied(added)) view.denied = added.error();
  }
  auto topics = TopicsInDoubt(view);
  if (topics.empty()) return view;
  ForgetAdded(cluster, view);
  topics = TopicsInDoubt(view);
  if (topics.empty()) return view;
  // Not told: the rest of the judgement stands.
  if (auto told = client::DescribeMinInSync(cluster, topics)) view.min_in_sync = std::move(*told);
  return view;
}

}  // namespace kronika::health
