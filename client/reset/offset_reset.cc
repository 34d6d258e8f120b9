// See offset_reset.h.
#include "client/reset/offset_reset.h"

#include <algorithm>
#include <set>

#include "base/plural.h"
#include "client/admin/admin.h"
#include "client/share_groups.h"

namespace kronika::client {
namespace {

// Fails unless all partitions of the topics have a leader.
Result<std::set<TopicPartition>> PartitionsToReset(OffsetPlanner& planner,
                                                   const std::vector<TopicChoice>& choices) {
  std::set<TopicPartition> chosen;
  for (const auto& choice : choices) {
    const KnownOffsets& starts = planner.List(choice.topic, kStartOfLog);
    if (starts.error) return std::unexpected(*starts.error);
    const KnownOffsets& ends = planner.List(choice.topic, kEndOfLog);
    if (ends.error) return std::unexpected(*ends.error);
    for (const auto partition : choice.partitions) {
      if (starts.offsets.contains(partition) && ends.offsets.contains(partition)) continue;
      return Fail(ErrorCode::kInvalidArgument,
                  "the topic has only " + Plural(starts.offsets.size(), "partition"),
                  TopicPartition{choice.topic, partition}.Describe());
    }
    for (const auto& [partition, start] : starts.offsets) {
      if (ends.offsets.contains(partition) && choice.Includes(partition))
        chosen.insert({choice.topic, partition});
    }
  }
  return chosen;
}

// If none are named, the topics that the group has committed offsets of. A relative target takes
// only the partitions that have one.
Result<std::vector<TopicChoice>> Choices(std::vector<TopicChoice> named,
                                         const CommittedOffsets& committed, bool is_relative) {
  if (!named.empty()) return named;
  for (const auto& [where, offset] : committed) {
    if (named.empty() || named.back().topic != where.topic) {
      named.push_back({.topic = where.topic, .partitions = {}});
    }
    if (is_relative) named.back().partitions.push_back(where.partition);
  }
  if (!named.empty()) return named;
  return Fail(ErrorCode::kNotFound, "the group has no committed offsets; specify a --topic");
}

}  // namespace

bool IsChosen(const std::vector<TopicChoice>& choices, const TopicPartition& where) {
  return std::ranges::any_of(choices, [&](const TopicChoice& choice) {
    return choice.topic == where.topic && choice.Includes(where.partition);
  });
}

Status RequireNoMembers(const GroupInfo& info) {
  if (info.state == "Empty" || info.state == "Dead") return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the group is " + info.state + ": its " + Plural(info.members.size(), "member") +
                  " must stop first",
              NameOfGroup(info.kind, info.group));
}

Result<std::vector<OffsetMove>> PlanReset(Coordinator& coordinator, GroupKind kind,
                                          std::vector<TopicChoice> choices,
                                          const SeekTarget& target, Moment deadline) {
  const auto is_moved = [&](const TopicPartition& where) {
    return choices.empty() || IsChosen(choices, where);
  };
  KRONIKA_ASSIGN(auto committed, FetchGroupOffsets(coordinator, kind, deadline, is_moved));
  const bool is_relative =
      target.to == SeekTarget::To::kCurrent || target.to == SeekTarget::To::kShift;
  // A share group also lists the partitions that it has not begun. They would move to their ends.
  if (is_relative)
    std::erase_if(committed, [](const auto& each) { return each.second.offset < 0; });
  KRONIKA_ASSIGN(const auto chosen, Choices(std::move(choices), committed, is_relative));
  OffsetPlanner planner(coordinator.cluster(), deadline);
  KRONIKA_ASSIGN(const auto partitions, PartitionsToReset(planner, chosen));
  std::vector<OffsetMove> moves;
  for (const TopicPartition& where : partitions) {
    const std::int64_t from = committed[where].offset;
    KRONIKA_ASSIGN(const auto resolved, planner.Resolve(where, target, from));
    KRONIKA_ASSIGN(const auto to, planner.Clamp(where, resolved.offset));
    moves.push_back({where, from < 0 ? std::nullopt : std::optional(from), to});
  }
  return moves;
}

}  // namespace kronika::client
