// See streams_layout.h.
#include "broker/coordinator/group/state/streams_layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

using StatusCode = StreamsStatus::Code;
using TopicNames = std::vector<std::string_view>;

std::string FirstOf(const auto& names) {
  constexpr std::size_t kShownMax = 3;
  const std::size_t shown = std::min(names.size(), kShownMax);
  const auto last = std::next(names.begin(), static_cast<std::ptrdiff_t>(shown));
  std::string out = fmt::to_string(fmt::join(names.begin(), last, ", "));
  if (shown < names.size()) out += fmt::format(" and {} additional topics", names.size() - shown);
  return out;
}

StreamsLayout Blocked(StatusCode code, std::string detail) {
  return {.obstacle = StreamsStatus{code, std::move(detail)}};
}

StreamsLayout Invalid(std::string detail) {
  StreamsLayout out = Blocked(StatusCode::kIncorrectlyPartitionedTopics, std::move(detail));
  out.invalid = true;
  return out;
}

// Each step returns the layout if it has found an obstacle.
class LayoutPlanner {
 public:
  using Found = std::optional<StreamsLayout>;

  LayoutPlanner(const StreamsTopology& topology, const metadata::Image& image)
      : topology_(topology), image_(image) {}

  StreamsLayout Run() {
    for (const auto step :
         {&LayoutPlanner::FindSources, &LayoutPlanner::DeriveCounts, &LayoutPlanner::Copartition,
          &LayoutPlanner::CountTasks, &LayoutPlanner::FindInternalTopics}) {
      if (Found found = (this->*step)()) return *std::move(found);
    }
    return std::move(ready_);
  }

 private:
  struct Input {
    std::int32_t partitions = 0;  // 0: not known yet
    bool fixed = false;           // by rule 1
  };

  std::int32_t Existing(std::string_view name) const {
    const auto topic = image_.FindTopic(name);
    return topic ? static_cast<std::int32_t>(topic->partitions.size()) : 0;
  }

  Found FindSources() {
    std::set<std::string_view> missing;
    for (const Subtopology& each : topology_.subtopologies()) {
      for (const std::string& name : each.sources) {
        const std::int32_t count = Existing(name);
        if (count == 0) missing.insert(name);
        inputs_[name] = {count, true};
      }
      for (const InternalTopic& topic : each.repartition_sources) {
        const std::int32_t count = topic.partitions > 0 ? topic.partitions : Existing(topic.name);
        inputs_[topic.name] = {count, count > 0};
      }
    }
    if (missing.empty()) return std::nullopt;
    return Blocked(StatusCode::kMissingSourceTopics,
                   fmt::format("Source topics {} are missing.", FirstOf(missing)));
  }

  // Counts flow downstream, the largest first, so each subtopology is visited once. Foreign-key
  // joins form cycles.
  Found DeriveCounts() {
    std::set<std::pair<std::int32_t, std::string_view>> known;
    for (const auto& [name, input] : inputs_) {
      if (input.fixed) known.emplace(input.partitions, name);
    }
    std::set<Uuid> visited;
    while (!known.empty()) {
      const auto [count, name] = known.extract(std::prev(known.end())).value();
      const Uuid& reader = topology_.readers().find(name)->second;
      if (!visited.insert(reader).second) continue;
      for (const std::string& sink : topology_.Find(reader)->repartition_sinks) {
        const auto input = inputs_.find(sink);
        if (input == inputs_.end() || input->second.partitions > 0) continue;
        input->second.partitions = count;
        known.emplace(count, sink);
      }
    }
    for (const auto& [name, input] : inputs_) {
      if (input.partitions > 0) continue;
      return Invalid(fmt::format(
          "The partition count of repartition topic {} can't be derived: no source topic leads to "
          "it. Set the count in the topology.",
          name));
    }
    return std::nullopt;
  }

  Found Copartition() {
    for (const Subtopology& each : topology_.subtopologies()) {
      for (const auto& group : each.copartition_groups) {
        TopicNames names;
        for (const std::int16_t at : group.sources)
          names.emplace_back(each.sources[static_cast<std::size_t>(at)]);
        for (const std::int16_t at : group.repartition_sources)
          names.emplace_back(each.repartition_sources[static_cast<std::size_t>(at)].name);
        if (Found found = Equalize(names)) return found;
      }
    }
    return std::nullopt;
  }

  Found Equalize(const TopicNames& names) {
    const auto weight = [this](std::string_view name) {
      return std::pair(inputs_.at(name).fixed, inputs_.at(name).partitions);
    };
    if (names.empty()) return std::nullopt;
    const std::string_view model = std::ranges::max(names, {}, weight);
    const std::int32_t count = inputs_.at(model).partitions;
    for (const std::string_view name : names) {
      Input& input = inputs_.at(name);
      if (input.fixed && input.partitions != count) {
        return Blocked(StatusCode::kIncorrectlyPartitionedTopics,
                       fmt::format("Topics that are joined must have the same number of "
                                   "partitions, but {} has {} and {} has {}.",
                                   model, count, name, input.partitions));
      }
      input = {count, true};
    }
    return std::nullopt;
  }

  Found CountTasks() {
    // An assignment can repeat a subtopology's id for each of its tasks and their standbys.
    constexpr std::int64_t kIdBytesMax = 100'000;
    std::int64_t total = 0;
    std::int64_t id_bytes = 0;
    for (const Subtopology& each : topology_.subtopologies()) {
      StreamsLayout::Tasks& tasks = ready_.tasks[TaskSetOf(each.id)];
      tasks.stateful = !each.changelogs.empty();
      for (const std::string_view name : each.Inputs()) {
        tasks.inputs.emplace_back(name, inputs_.at(name).partitions);
        tasks.count = std::max(tasks.count, inputs_.at(name).partitions);
      }
      total += tasks.count;
      id_bytes += tasks.count * std::ssize(each.id);
    }
    if (total <= kTasksMax && id_bytes <= kIdBytesMax) return std::nullopt;
    if (total <= kTasksMax)
      return Invalid("The subtopology ids are too long for so many tasks. Use shorter ids.");
    return Invalid(
        fmt::format("The topology has {} tasks, and a group can't have more than {}. "
                    "Use fewer partitions, or split the application.",
                    total, kTasksMax));
  }

  // Changelogs wait for the repartition topics, whose counts are final only when they exist.
  Found FindInternalTopics() {
    std::map<std::string_view, InternalTopic> missing;
    std::vector<InternalTopic> repartitions;
    Found wrong;
    const auto need = [&](InternalTopic topic, std::string_view name, std::int32_t count) {
      const std::int32_t found = Existing(name);
      topic.partitions = count;
      if (found == 0) missing.emplace(name, std::move(topic));
      if (found == 0 || found == count || wrong) return;
      wrong = Blocked(StatusCode::kIncorrectlyPartitionedTopics,
                      fmt::format("Existing topic {} has different number of partitions: expected "
                                  "{}, found {}. Reset the application with "
                                  "kafka-streams-application-reset.",
                                  name, count, found));
    };
    for (const Subtopology& each : topology_.subtopologies()) {
      for (const InternalTopic& topic : each.repartition_sources)
        need(topic, topic.name, inputs_.at(topic.name).partitions);
    }
    for (const auto& [name, topic] : missing) repartitions.push_back(topic);
    for (const Subtopology& each : topology_.subtopologies()) {
      const std::int32_t count = ready_.tasks.at(TaskSetOf(each.id)).count;
      for (const InternalTopic& topic : each.changelogs) {
        if (!inputs_.contains(topic.name)) need(topic, topic.name, count);
      }
    }
    if (wrong || missing.empty()) return wrong;
    TopicNames names;
    auto next = std::make_shared<std::vector<InternalTopic>>(repartitions);
    for (auto& [name, topic] : missing) {
      names.push_back(name);
      if (repartitions.empty()) next->push_back(std::move(topic));
    }
    StreamsLayout out = Blocked(StatusCode::kMissingInternalTopics,
                                "Internal topics are missing: " + FirstOf(names));
    out.missing_topics = std::move(next);
    return out;
  }

  const StreamsTopology& topology_;
  const metadata::Image& image_;
  std::map<std::string_view, Input> inputs_;  // every topic that the topology reads
  StreamsLayout ready_;
};

}  // namespace

StreamsLayout LayOut(const StreamsTopology& topology, const metadata::Image& image) {
  return LayoutPlanner(topology, image).Run();
}

}  // namespace kronika::broker
