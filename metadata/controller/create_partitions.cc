// CreatePartitions as a decision: a topic gets more partitions, with as many replicas as its first
// one has; see controller.h.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/plural.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/controller/candidates.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/group_ids.h"
#include "metadata/controller/moves.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/policy_rules.h"
#include "metadata/controller/refuse.h"
#include "metadata/controller/topic_rules.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

std::size_t FactorOf(const Topic& topic) {
  const GroupMembers& members = topic.partitions.front()->members;
  return members.wish ? members.wish->voters.size() : members.voters.size();
}

class PartitionPlanner {
 public:
  explicit PartitionPlanner(const ControllerView& view)
      : view_(view),
        candidates_(CandidatesFor(view)),
        load_(LoadOf(view.image)),
        group_ids_(view.image) {}

  TopicResult Plan(const TopicRequest& request, Records& records) {
    TopicResult result{.name = request.name, .id = {}};
    const TopicPtr topic = view_.image.FindTopic(request.name);
    if (!named_.insert(request.name).second) {
      result.refusal = Refuse(RefusalCode::kInvalidRequest, "Duplicate topic name.");
    } else if (!IsAllowed(view_.image, view_.caller, Operation::kAlter,
                          {ResourceType::kTopic, request.name})) {
      result.refusal = Denial(RefusalCode::kTopicDenied);
    } else if (!topic) {
      result.refusal = Refuse(RefusalCode::kUnknownTopic, "This server does not host this topic.");
    } else {
      result.refusal = Check(*topic, request);
    }
    if (result.refusal) return result;
    PartitionsAdded added = Add(*topic, request);
    group_ids_.Assign(request.name, added.partitions);
    group_ids_.Reserve(request.name, added.partitions);
    result.id = topic->id;
    result.partitions = request.partitions;
    result.replication_factor = static_cast<std::int32_t>(FactorOf(*topic));
    records.emplace_back(std::move(added));
    return result;
  }

 private:
  std::optional<Refusal> Check(const Topic& topic, const TopicRequest& request) {
    if (topic.internal()) {
      return Refuse(RefusalCode::kInvalidRequest,
                    "The partition count of an internal topic cannot change, because it determines "
                    "where each key is stored.");
    }
    if (HasRegistryMark(topic)) return RefuseChangeOfSchemasTopic("have more partitions");
    if (IsMirroring(topic) && view_.caller != TheCluster()) {
      return Refuse(
          RefusalCode::kInvalidRequest,
          "The topic is a mirror: add the partitions at its source, or promote it first.");
    }
    const auto now = static_cast<std::int32_t>(topic.partitions.size());
    if (request.partitions <= now) {
      return Refuse(RefusalCode::kInvalidPartitions,
                    fmt::format("The topic currently has {} partition(s); {} would not be an "
                                "increase.",
                                now, request.partitions));
    }
    if (request.partitions - now > kPartitionsPerRequestMax) {
      return Refuse(
          RefusalCode::kPolicyViolation,
          fmt::format("One request may add {} partitions at most.", kPartitionsPerRequestMax));
    }
    if (auto wrong =
            policies_.Check({.before = &topic, .after = topic, .partitions = request.partitions}))
      return wrong;
    return request.assignment.empty() ? CheckBrokers(topic)
                                      : CheckAssignment(topic, request, request.partitions - now);
  }

  std::optional<Refusal> CheckBrokers(const Topic& topic) const {
    const std::size_t factor = FactorOf(topic);
    const auto live = static_cast<std::size_t>(std::ranges::count_if(
        candidates_.brokers,
        [](const PlacementBroker& broker) { return broker.live && !broker.drained; }));
    if (candidates_.brokers.size() >= factor && live >= factor / 2 + 1) return std::nullopt;
    return Refuse(RefusalCode::kInvalidReplicationFactor,
                  fmt::format("The topic's replication factor is {}, but {} can take new replicas "
                              "({} alive and not drained){}.",
                              factor, Plural(candidates_.brokers.size(), "broker"), live,
                              candidates_.left_out));
  }

  std::optional<Refusal> CheckAssignment(const Topic& topic, const TopicRequest& request,
                                         std::int32_t added) const {
    const auto code = RefusalCode::kInvalidReplicaAssignment;
    if (std::cmp_not_equal(request.assignment.size(), added)) {
      return Refuse(
          code, fmt::format("The request adds {}, but specifies {}.", Plural(added, "partition"),
                            Plural(request.assignment.size(), "assignment")));
    }
    for (const auto& replicas : request.assignment) {
      const std::set<BrokerId> distinct(replicas.begin(), replicas.end());
      if (replicas.empty() || distinct.size() != replicas.size())
        return Refuse(code, "A partition has no replica, or two on one broker.");
      if (replicas.size() != FactorOf(topic)) {
        return Refuse(
            code,
            fmt::format("The topic's replication factor is {}, but one of the assignments has {}.",
                        FactorOf(topic), Plural(replicas.size(), "replica")));
      }
      if (auto wrong = CheckPlaces(view_.image, replicas)) return wrong;
    }
    return std::nullopt;
  }

  PartitionsAdded Add(const Topic& topic, const TopicRequest& request) {
    const auto added = request.partitions - static_cast<std::int32_t>(topic.partitions.size());
    const auto placed =
        request.assignment.empty()
            ? Place(candidates_.brokers, added, static_cast<std::int32_t>(FactorOf(topic)), load_)
            : request.assignment;
    return {.topic = topic.id, .partitions = PlacedOn(placed, !request.assignment.empty())};
  }

  const ControllerView& view_;
  const PolicyRules policies_{view_};
  const Candidates candidates_;
  PlacementLoad load_;
  GroupIdAllocator group_ids_;
  std::set<std::string> named_;
};

}  // namespace

TopicPlan CreatePartitions(const ControllerView& view, std::span<const TopicRequest> requests) {
  PartitionPlanner planner(view);
  TopicPlan plan;
  for (const auto& request : requests) plan.results.push_back(planner.Plan(request, plan.records));
  return plan;
}

}  // namespace kronika::metadata
