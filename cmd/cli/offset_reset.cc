// See offset_reset.h.
#include "cmd/cli/offset_reset.h"

#include <algorithm>

#include "base/plural.h"
#include "cmd/client/admin/admin.h"
#include "cmd/client/share_groups.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::CommittedOffsets;
using client::Coordinator;
using client::TopicPartition;
using Offsets = std::map<std::int32_t, std::int64_t>;
using To = SeekTarget::To;

// The partitions that are meant, with the ends of their logs.
struct Logs {
  std::map<std::string, Offsets> starts;
  std::map<std::string, Offsets> ends;
  std::vector<TopicPartition> chosen;
};

Result<Logs> LogsOf(Cluster& cluster, const std::vector<TopicChoice>& choices,
                    client::Moment deadline) {
  Logs logs;
  for (const auto& choice : choices) {
    KRONIKA_ASSIGN(auto starts,
                   client::ListOffsets(cluster, choice.topic, client::kStartOfLog, deadline));
    KRONIKA_ASSIGN(auto ends,
                   client::ListOffsets(cluster, choice.topic, client::kEndOfLog, deadline));
    for (const auto partition : choice.partitions) {
      if (starts.contains(partition) && ends.contains(partition)) continue;
      return Fail(ErrorCode::kInvalidArgument,
                  "the topic has only " + Plural(starts.size(), "partition"),
                  TopicPartition{choice.topic, partition}.Describe());
    }
    for (const auto& [partition, start] : starts) {
      if (ends.contains(partition) && choice.Includes(partition))
        logs.chosen.push_back({choice.topic, partition});
    }
    logs.starts[choice.topic] = std::move(starts);
    logs.ends[choice.topic] = std::move(ends);
  }
  std::ranges::sort(logs.chosen);
  logs.chosen.erase(std::ranges::unique(logs.chosen).begin(), logs.chosen.end());
  return logs;
}

// Of partitions whose log has nothing at or after the time, the end is meant.
Result<Offsets> AtTime(Cluster& cluster, const std::string& topic, std::int64_t time,
                       const Offsets& ends, client::Moment deadline) {
  auto found = client::ListOffsets(cluster, topic, std::max<std::int64_t>(0, time), deadline);
  if (!found) return found;
  for (auto& [partition, offset] : *found) {
    const auto end = ends.find(partition);
    if (offset < 0 && end != ends.end()) offset = end->second;
  }
  return found;
}

Result<std::vector<OffsetMove>> PlanMoves(Cluster& cluster, const Logs& logs,
                                          const SeekTarget& target,
                                          const CommittedOffsets& committed,
                                          client::Moment deadline) {
  std::vector<OffsetMove> moves;
  std::map<std::string, Offsets> at_time;
  for (const auto& each : logs.chosen) {
    const std::int64_t start = logs.starts.at(each.topic).at(each.partition);
    const std::int64_t end = logs.ends.at(each.topic).at(each.partition);
    OffsetMove move{.where = each};
    if (const auto found = committed.find(each);
        found != committed.end() && found->second.offset >= 0) {
      move.from = found->second.offset;
    }
    if (target.to == To::kTime && !at_time.contains(each.topic)) {
      KRONIKA_ASSIGN(at_time[each.topic], AtTime(cluster, each.topic, target.number,
                                                 logs.ends.at(each.topic), deadline));
    }
    switch (target.to) {
      case To::kEarliest:
        move.to = start;
        break;
      case To::kLatest:
        move.to = end;
        break;
      case To::kCurrent:
        move.to = move.from.value_or(end);
        break;
      case To::kOffset:
        move.to = target.number;
        break;
      case To::kShift:
        if (!move.from) {
          return Fail(ErrorCode::kInvalidArgument, "there is no committed offset to shift",
                      each.Describe());
        }
        if (__builtin_add_overflow(*move.from, target.number, &move.to)) {
          move.to = target.number > 0 ? end : start;
        }
        break;
      case To::kTime:
        move.to = at_time[each.topic].contains(each.partition) ? at_time[each.topic][each.partition]
                                                               : end;
        break;
    }
    move.to = std::clamp(move.to, start, std::max(start, end));
    moves.push_back(std::move(move));
  }
  return moves;
}

// If none are named, those that the group has committed offsets of.
Result<std::vector<TopicChoice>> Choices(std::vector<TopicChoice> named,
                                         const CommittedOffsets& committed) {
  if (!named.empty()) return named;
  for (const auto& [where, offset] : committed) {
    if (named.empty() || named.back().topic != where.topic) {
      named.push_back({.topic = where.topic, .partitions = {}});
    }
    named.back().partitions.push_back(where.partition);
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

Status RequireNoMembers(const client::GroupInfo& info) {
  if (info.state == "Empty" || info.state == "Dead") return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the group is " + info.state + ": its " + Plural(info.members.size(), "member") +
                  " must stop first",
              client::NameOfGroup(info.kind, info.group));
}

Result<std::vector<OffsetMove>> PlanReset(Coordinator& coordinator, client::GroupKind kind,
                                          std::vector<TopicChoice> choices,
                                          const SeekTarget& target, client::Moment deadline) {
  const auto is_moved = [&](const TopicPartition& where) {
    return choices.empty() || IsChosen(choices, where);
  };
  KRONIKA_ASSIGN(auto committed, client::FetchGroupOffsets(coordinator, kind, deadline, is_moved));
  // A share group also lists the partitions that it has not begun. They would move to their ends.
  if (target.to == SeekTarget::To::kCurrent || target.to == SeekTarget::To::kShift)
    std::erase_if(committed, [](const auto& each) { return each.second.offset < 0; });
  KRONIKA_ASSIGN(const auto chosen, Choices(std::move(choices), committed));
  KRONIKA_ASSIGN(const auto logs, LogsOf(coordinator.cluster(), chosen, deadline));
  return PlanMoves(coordinator.cluster(), logs, target, committed, deadline);
}

}  // namespace kronika::cmd
