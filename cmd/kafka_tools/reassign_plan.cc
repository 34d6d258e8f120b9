// Reading, printing and proposing plans; see reassign.h.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <set>
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/log_dirs.h"
#include "cmd/kafka_tools/reassign.h"
#include "cmd/kafka_tools/tool.h"
#include "metadata/controller/placement.h"
#include "proto/kafka/json.h"
#include "proto/kafka/list_partition_reassignments.h"

namespace kronika::cmd {
namespace {

template <class Item>
std::set<Item> Repeated(const std::vector<Item>& items) {
  std::set<Item> seen, out;
  for (const Item& item : items) {
    if (!seen.insert(item).second) out.insert(item);
  }
  return out;
}

void NoteLogDir(ReplicaPlan& plan, std::int32_t broker,
                const kafka::DescribeLogDirsResponse::Directory& directory) {
  for (const auto& topic : directory.topics) {
    for (const auto& partition : topic.partitions) {
      const auto found = plan.find({topic.name, partition.partition_index});
      if (found == plan.end() || partition.is_future_key) continue;
      PlannedReplicas& each = found->second;
      for (std::size_t i = 0; i < each.replicas.size(); ++i) {
        if (each.replicas[i] == broker) each.log_dirs[i] = directory.log_dir;
      }
    }
  }
}

Result<std::vector<metadata::PlacementBroker>> ChosenBrokers(const client::Cluster& cluster,
                                                             const Arguments& arguments) {
  const auto ids = ParseNumbers(arguments.Text("--broker-list"));
  if (!ids) return BadInput("--broker-list: " + ids.error().text);
  if (const auto twice = Repeated(*ids); !twice.empty())
    return BadInput(
        fmt::format("Broker list contains duplicate entries: [{}]", fmt::join(twice, ", ")));
  std::vector<metadata::PlacementBroker> out;
  std::size_t in_racks = 0;
  for (const std::int32_t id : *ids) {
    const auto known = cluster.brokers().find(id);
    if (known == cluster.brokers().end()) {
      PrintToolWarning(fmt::format("broker {} is skipped: the cluster does not list it", id));
      continue;
    }
    out.push_back({.id = BrokerId{id},
                   .rack = arguments.Has("--disable-rack-aware") ? "" : known->second.rack,
                   .live = true});
    if (!out.back().rack.empty()) ++in_racks;
  }
  if (in_racks == 0 || in_racks == out.size()) return out;
  return BadInput(
      "Not all brokers have rack information. Add --disable-rack-aware in command line to make "
      "replica assignment without rack information.");
}

}  // namespace

Result<ReplicaPlan> ReadPlanOption(const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto listed, ReadReplicaPlan(arguments.Text("--reassignment-json-file")));
  ReplicaPlan out;
  for (const PlannedReplicas& each : listed) {
    const client::PartitionName name{each.topic, each.partition};
    if (!out.emplace(name, each).second)
      return BadInput("Partition reassignment contains duplicate topic partitions: " +
                      DashedName(name));
    if (const auto twice = Repeated(each.replicas); !twice.empty()) {
      return BadInput(
          fmt::format("Partition replica lists may not contain duplicate entries: {} contains "
                      "multiple entries for {}",
                      DashedName(name), fmt::join(twice, ",")));
    }
  }
  return out;
}

std::vector<std::string> TopicsOfPlan(const ReplicaPlan& plan) {
  std::vector<std::string> out;
  for (const auto& [name, each] : plan) {
    if (out.empty() || out.back() != each.topic) out.push_back(each.topic);
  }
  return out;
}

Result<ReplicaPlan> CurrentReplicas(client::Cluster& cluster,
                                    const std::vector<std::string>& topics, bool must_exist) {
  KRONIKA_ASSIGN(const auto info, cluster.Describe(topics));
  ReplicaPlan out;
  for (const client::TopicInfo& topic : info.topics) {
    if (topic.partitions.empty() && must_exist)
      return std::unexpected(client::FromKafka(topic.error, topic.name,
                                               fmt::format("Topic {} not found.", topic.name)));
    for (const auto& each : topic.partitions) {
      out[{topic.name, each.index}] = {
          .topic = topic.name,
          .partition = each.index,
          .replicas = each.replicas,
          .log_dirs = std::vector(each.replicas.size(), std::string(kAnyLogDir))};
    }
  }
  return out;
}

void FillLogDirs(client::Cluster& cluster, ReplicaPlan& plan) {
  std::set<std::int32_t> brokers;
  for (auto& [name, each] : plan) {
    brokers.insert(each.replicas.begin(), each.replicas.end());
    std::ranges::fill(each.log_dirs, std::string(kAnyLogDir));
  }
  for (const std::int32_t broker : brokers) {
    const auto directories = AskForLogDirs(cluster, broker);
    if (!directories) {
      cluster.Drop(broker);
      continue;
    }
    for (const auto& directory : *directories) NoteLogDir(plan, broker, directory);
  }
}

std::string PlanAsJson(const ReplicaPlan& plan) {
  kafka::JsonText json;
  json.BeginArray();
  for (const auto& [name, each] : plan) {
    json.BeginObject();
    AddField(json, "topic", each.topic);
    AddField(json, "partition", each.partition);
    AddList(json, "replicas", each.replicas);
    AddList(json, "log_dirs", each.log_dirs);
    json.EndObject();
  }
  json.EndArray();
  return fmt::format(R"({{"version":1,"partitions":{}}})", json.Take());
}

Status ProposePlan(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto brokers, ChosenBrokers(cluster, arguments));
  KRONIKA_ASSIGN(const auto topics, ReadTopicList(arguments.Text("--topics-to-move-json-file")));
  if (const auto twice = Repeated(topics); !twice.empty())
    return BadInput(fmt::format("List of topics to reassign contains duplicate entries: [{}]",
                                fmt::join(twice, ", ")));
  KRONIKA_ASSIGN(auto current, CurrentReplicas(cluster, topics, true));
  ReplicaPlan proposed = current;
  metadata::PlacementLoad load;
  for (const std::string& topic : TopicsOfPlan(proposed)) {
    auto next = proposed.lower_bound({topic, INT32_MIN});
    const auto count = std::distance(next, proposed.upper_bound({topic, INT32_MAX}));
    const std::size_t factor = std::max<std::size_t>(1, next->second.replicas.size());
    if (factor > brokers.size()) {
      return BadInput(
          fmt::format("The target replication factor of {} cannot be reached because only {} "
                      "broker(s) are registered.",
                      factor, brokers.size()));
    }
    for (const auto& placed : metadata::Place(brokers, static_cast<std::int32_t>(count),
                                              static_cast<std::int32_t>(factor), load)) {
      PlannedReplicas& each = (next++)->second;
      each.replicas.clear();
      for (const BrokerId broker : placed) each.replicas.push_back(broker.value);
      each.log_dirs.assign(factor, std::string(kAnyLogDir));
    }
  }
  FillLogDirs(cluster, current);
  PrintLine(fmt::format("Current partition replica assignment\n{}\n", PlanAsJson(current)));
  PrintLine("Proposed partition reassignment configuration\n" + PlanAsJson(proposed));
  return {};
}

Result<MovesUnderWay> ListReassignments(client::Cluster& cluster) {
  kafka::ListPartitionReassignmentsRequest request;
  request.timeout_ms = client::PatienceOfBroker(cluster);
  KRONIKA_ASSIGN(auto answer, cluster.CallAny(request));
  KRONIKA_TRY(client::CheckPart(answer, "partition reassignments"));
  MovesUnderWay out;
  for (const auto& topic : answer.topics) {
    for (const auto& each : topic.partitions)
      out[{topic.name, each.partition_index}] = {each.replicas, each.adding_replicas,
                                                 each.removing_replicas};
  }
  return out;
}

}  // namespace kronika::cmd
