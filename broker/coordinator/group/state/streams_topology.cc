// See streams_topology.h.
#include "broker/coordinator/group/state/streams_topology.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/crypto/siphash.h"
#include "broker/controller/topic_creator.h"

namespace kronika::broker {
namespace {

// What an entry of a topology's lists takes beside its text, at most.
constexpr std::size_t kTopologyEntryBytes = 16;

std::string FaultOfSubtopology(const Subtopology& each) {
  if (each.id.size() > kSubtopologyIdBytesMax)
    return fmt::format("A subtopology id can't have more than {} bytes.", kSubtopologyIdBytesMax);
  if (each.sources.empty() && each.repartition_sources.empty())
    return fmt::format("Subtopology {} has no source topics.", each.id);
  for (const InternalTopic& topic : each.changelogs) {
    if (topic.partitions == 0) continue;
    return fmt::format(
        "Changelog topic {} must have an undefined partition count, but it is set to {}.",
        topic.name, topic.partitions);
  }
  for (const InternalTopic& topic : each.repartition_sources) {
    if (topic.partitions < 0)
      return fmt::format("Repartition topic {} has a negative partition count.", topic.name);
  }
  const auto within = [](const std::vector<std::int16_t>& indexes, std::ptrdiff_t size) {
    return std::ranges::all_of(indexes, [&](std::int16_t at) { return at >= 0 && at < size; });
  };
  for (const auto& group : each.copartition_groups) {
    if (!within(group.sources, std::ssize(each.sources)) ||
        !within(group.repartition_sources, std::ssize(each.repartition_sources)))
      return fmt::format("A copartition group of subtopology {} has an invalid index.", each.id);
  }
  return {};
}

}  // namespace

// Records name subtopologies by text, and each record is read without the others, so the id is a
// hash and not a position in the topology.
Uuid TaskSetOf(std::string_view subtopology, TaskRole role) {
  const Hash128 hash = SipHash128({}, AsBytes(subtopology));
  Uuid out;
  for (std::size_t i = 0; i < 8; ++i) {
    out.bytes[i] = static_cast<std::uint8_t>(hash.low >> (8 * i));
    out.bytes[8 + i] = static_cast<std::uint8_t>(hash.high >> (8 * i));
  }
  return WithRole(out, role);
}

TaskRole RoleOf(const Uuid& task_set) {
  return static_cast<TaskRole>(task_set.bytes.back());
}

Uuid WithRole(Uuid task_set, TaskRole role) {
  task_set.bytes.back() = std::to_underlying(role);
  return task_set;
}

std::vector<std::string_view> Subtopology::Inputs() const {
  std::vector<std::string_view> out(sources.begin(), sources.end());
  for (const InternalTopic& topic : repartition_sources) out.emplace_back(topic.name);
  return out;
}

StreamsTopology::StreamsTopology(std::int32_t epoch, std::vector<Subtopology> subtopologies)
    : epoch_(epoch), subtopologies_(std::move(subtopologies)) {
  std::ranges::sort(subtopologies_, {}, &Subtopology::id);
  for (std::size_t i = 0; i < subtopologies_.size(); ++i) {
    const Subtopology& each = subtopologies_[i];
    const Uuid tasks = TaskSetOf(each.id);
    positions_.emplace(tasks, i);
    for (const std::string_view name : each.Inputs()) {
      readers_.emplace(name, tasks);
      topics_.emplace(name);
    }
    topics_.insert(each.repartition_sinks.begin(), each.repartition_sinks.end());
    for (const InternalTopic& topic : each.changelogs) topics_.insert(topic.name);
  }
}

const Subtopology* StreamsTopology::Find(const Uuid& task_set) const {
  const auto found = positions_.find(WithRole(task_set, TaskRole::kActive));
  return found == positions_.end() ? nullptr : &subtopologies_[found->second];
}

std::string StreamsTopology::Fault() const {
  if (epoch_ < 0) return "The topology epoch can't be negative.";
  if (subtopologies_.size() > kSubtopologiesMax) {
    return fmt::format("A topology can't have more than {} subtopologies. Split the application.",
                       kSubtopologiesMax);
  }
  if (topics_.size() > kTopologyTopicsMax) {
    return fmt::format("A topology can't have more than {} topics. Split the application.",
                       kTopologyTopicsMax);
  }
  if (positions_.size() != subtopologies_.size()) return "Two subtopologies have the same id.";
  for (const std::string& name : topics_) {
    if (kafka::IsInternalTopic(name))
      return fmt::format("A topology can't use the cluster's internal topic {}.", name);
    if (!IsValidTopicName(name)) return fmt::format("'{}' is not a valid topic name.", name);
  }
  std::set<std::string_view> read;
  for (const Subtopology& each : subtopologies_) {
    if (std::string fault = FaultOfSubtopology(each); !fault.empty()) return fault;
    for (const std::string_view name : each.Inputs()) {
      if (!read.insert(name).second) return fmt::format("Topic {} is read twice.", name);
    }
  }
  return {};
}

std::size_t StreamsTopology::RecordBytes() const {
  std::size_t out = 0;
  const auto add = [&](std::string_view text) { out += kTopologyEntryBytes + text.size(); };
  const auto add_internal = [&](const InternalTopic& topic) {
    add(topic.name);
    for (const auto& [key, value] : topic.configs) out += 8 + key.size() + value.size();
  };
  for (const Subtopology& each : subtopologies_) {
    add(each.id);
    std::ranges::for_each(each.sources, add);
    std::ranges::for_each(each.repartition_sinks, add);
    std::ranges::for_each(each.repartition_sources, add_internal);
    std::ranges::for_each(each.changelogs, add_internal);
    for (const auto& group : each.copartition_groups)
      out += kTopologyEntryBytes + 2 * (group.sources.size() + group.repartition_sources.size());
  }
  return out;
}

}  // namespace kronika::broker
