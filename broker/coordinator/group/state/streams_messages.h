// Topologies and tasks, to and from Kafka's messages. Heartbeats, descriptions and records have
// types of their own with the same fields, hence the templates.
//
// Pure. A message that was written here may view the texts of the topology.
#pragma once

#include <algorithm>
#include <memory>

#include "broker/coordinator/group/state/assignor.h"
#include "broker/coordinator/group/state/streams_topology.h"

namespace kronika::broker {

TextPairs ReadTextPairs(const auto& pairs) {
  TextPairs out;
  for (const auto& [key, value] : pairs) out.emplace(key, value);
  return out;
}

void WriteTextPairs(const TextPairs& pairs, auto& out) {
  for (const auto& [key, value] : pairs) out.push_back({key, value});
}

std::shared_ptr<const StreamsTopology> ReadTopology(const auto& in) {
  const auto read_topics = [](const auto& topics) {
    std::vector<InternalTopic> out;
    for (const auto& topic : topics) {
      out.push_back({std::string(topic.name), topic.partitions, topic.replication_factor,
                     ReadTextPairs(topic.topic_configs)});
    }
    return out;
  };
  std::vector<Subtopology> all;
  for (const auto& each : in.subtopologies) {
    Subtopology& to = all.emplace_back();
    to.id = each.subtopology_id;
    for (const auto& name : each.source_topics) to.sources.emplace_back(name);
    for (const auto& name : each.repartition_sink_topics) to.repartition_sinks.emplace_back(name);
    to.repartition_sources = read_topics(each.repartition_source_topics);
    to.changelogs = read_topics(each.state_changelog_topics);
    for (const auto& group : each.copartition_groups)
      to.copartition_groups.push_back({group.source_topics, group.repartition_source_topics});
  }
  return std::make_shared<const StreamsTopology>(in.epoch, std::move(all));
}

void WriteSubtopologies(const StreamsTopology& topology, auto& out) {
  const auto write_topics = [](const std::vector<InternalTopic>& topics, auto& to) {
    for (const InternalTopic& topic : topics) {
      to.push_back({topic.name, topic.partitions, topic.replication_factor, {}});
      WriteTextPairs(topic.configs, to.back().topic_configs);
    }
  };
  for (const Subtopology& each : topology.subtopologies()) {
    auto& to = out.emplace_back();
    to.subtopology_id = each.id;
    to.source_topics.assign(each.sources.begin(), each.sources.end());
    to.repartition_sink_topics.assign(each.repartition_sinks.begin(), each.repartition_sinks.end());
    write_topics(each.repartition_sources, to.repartition_source_topics);
    write_topics(each.changelogs, to.state_changelog_topics);
    if constexpr (requires { to.copartition_groups; }) {
      for (const auto& group : each.copartition_groups)
        to.copartition_groups.push_back({group.sources, {}, group.repartition_sources});
    }
  }
}

void ReadTasks(const auto& list, TaskRole role, Assignment& out) {
  for (const auto& each : list) {
    if (each.partitions.empty()) continue;
    out[TaskSetOf(each.subtopology_id, role)].insert(each.partitions.begin(),
                                                     each.partitions.end());
  }
}

// Those of `tasks` that have the role, by subtopology.
template <class TaskIds>
void WriteTasks(const StreamsTopology& topology, const Assignment& tasks, TaskRole role,
                std::vector<TaskIds>& out) {
  for (const auto& [task_set, numbers] : tasks) {
    const Subtopology* subtopology = topology.Find(task_set);
    if (!subtopology || RoleOf(task_set) != role) continue;
    TaskIds& to = out.emplace_back();
    to.subtopology_id = subtopology->id;
    to.partitions.assign(numbers.begin(), numbers.end());
  }
  std::ranges::sort(out, {}, &TaskIds::subtopology_id);
}

}  // namespace kronika::broker
