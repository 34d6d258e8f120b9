// See replay_plan.h.
#include "client/share/replay_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "base/crc32c.h"
#include "base/text/parse_number.h"
#include "base/text/time_text.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/share_groups.h"
#include "metadata/configs/share_settings.h"

namespace kronika::client {
namespace {

// `selection` has one of LetterChoice::words on each line.
Result<LetterChoice> ParseSelection(std::string_view selection) {
  LetterChoice out;
  for (const auto line : std::views::split(selection, '\n')) {
    const std::string_view word(line.begin(), line.end());
    const auto* option = std::ranges::find_if(
        kSelectingOptions, [&](std::string_view each) { return word.starts_with(each); });
    if (option == std::end(kSelectingOptions))
      return Fail(ErrorCode::kInvalidArgument, "not a selection");
    KRONIKA_TRY(out.Add(*option, word.substr(option->size())));
  }
  return out;
}

// Each choice has its own position, since it passes over the letters of the others.
std::string ReplayProgressGroup(const std::string& group, const std::set<std::string>& words) {
  if (words.empty()) return group + ".replay";
  const std::string choice = fmt::format("{}", fmt::join(words, " "));
  return fmt::format("{}.replay.{:08x}", group, crc32c::Value(AsBytes(choice)));
}

Result<std::set<std::string>> TopicsOfShareGroup(const std::string& group, Cluster& cluster) {
  Coordinator coordinator(cluster, group);
  KRONIKA_ASSIGN(const auto positions,
                 DescribeShareOffsets(coordinator, cluster.RequestDeadline()));
  std::set<std::string> out;
  for (const auto& [where, position] : positions) out.insert(where.topic);
  return out;
}

// A position without a selection is that of all letters only if its group has no suffix.
Result<std::vector<EarlierReplay>> FindEarlierReplays(const std::string& group,
                                                      const ReplayOptions& own, Cluster& cluster) {
  const std::string of_all = ReplayProgressGroup(group, {});
  KRONIKA_ASSIGN(const auto groups, ListGroups(cluster, {}));
  std::vector<EarlierReplay> out;
  std::optional<std::set<std::string>> consumed;
  for (const ListedGroup& each : groups) {
    if (each.group == own.progress_group) continue;
    if (each.group != of_all && !each.group.starts_with(of_all + ".")) continue;
    Coordinator coordinator(cluster, each.group);
    KRONIKA_ASSIGN(const auto committed,
                   FetchCommitted(coordinator, {}, cluster.RequestDeadline()));
    EarlierReplay replay;
    std::string selection;
    for (const auto& [where, position] : committed) {
      if (where.topic != own.dead_letter_topic) continue;
      replay.positions[where.partition] = position.offset;
      if (!position.metadata.empty()) selection = position.metadata;
    }
    const auto choice = ParseSelection(selection);
    if (!choice || selection.empty() != (each.group == of_all)) continue;
    if (choice->topics.empty() && !consumed) {
      KRONIKA_ASSIGN(consumed, TopicsOfShareGroup(group, cluster));
    }
    replay.was_chosen = [choice = *choice, consumed](const DeadLetter& letter) {
      return choice.Includes(letter) &&
             (!choice.topics.empty() || consumed->contains(letter.source.topic));
    };
    out.push_back(std::move(replay));
  }
  return out;
}

Result<std::string> FindDeadLetterTopic(const ReplayRequest& request, Cluster& cluster) {
  if (request.from) return *request.from;
  const auto owner = ConfigOwner::Group(request.group);
  KRONIKA_ASSIGN(const auto configs, DescribeConfigs(cluster, owner));
  const auto found =
      std::ranges::find(configs, metadata::kDeadLetterTopicConfig, &ConfigInfo::name);
  if (found != configs.end() && !found->value.empty()) return found->value;
  return Fail(
      ErrorCode::kNotFound,
      "no dead-letter topic is configured; check the group's id, or specify one with --from",
      owner.Name());
}

// Whoever may write to the dead-letter topic could otherwise aim the replay at any topic.
Result<std::set<std::string>> FindReplayTargets(const std::string& group,
                                                const LetterChoice& choice, Cluster& cluster) {
  std::set<std::string> out;
  for (const TopicChoice& each : choice.topics) {
    KRONIKA_ASSIGN(const auto topic, cluster.DescribeTopic(each.topic));
    for (const std::int32_t partition : each.partitions) {
      if (topic.Find(partition) != nullptr) continue;
      return Fail(ErrorCode::kNotFound, "the partition does not exist",
                  fmt::format("{}:{}", each.topic, partition));
    }
    out.insert(each.topic);
  }
  if (!out.empty()) return out;
  return TopicsOfShareGroup(group, cluster);
}

Result<std::string> DescribeReplayLoss(const std::set<std::string>& topics, Cluster& cluster) {
  if (topics.empty()) return "";
  const auto policies =
      DescribeOneConfig(cluster, {topics.begin(), topics.end()}, "cleanup.policy");
  if (IsDenied(policies)) {
    return fmt::format(
        "without DESCRIBE_CONFIGS on {}, it is unknown whether that is compacted, where a "
        "replayed record would replace any newer value of its key",
        policies.error().where);
  }
  KRONIKA_TRY(policies);
  std::vector<std::string> compacted;
  for (const auto& [topic, policy] : *policies) {
    if (policy.contains("compact")) compacted.push_back(topic);
  }
  if (compacted.empty()) return "";
  return fmt::format(
      "{} {} compacted, so a replayed record would replace any newer value of its key",
      fmt::join(compacted, ", "), compacted.size() == 1 ? "is" : "are");
}

}  // namespace

bool LetterChoice::Includes(const DeadLetter& letter) const {
  const auto has_partition = [&](const TopicChoice& each) {
    return each.topic == letter.source.topic && each.Includes(letter.source.partition);
  };
  const auto has_offset = [&](const Range& each) {
    return each.first <= letter.source_offset && letter.source_offset <= each.last;
  };
  return (topics.empty() || std::ranges::any_of(topics, has_partition)) &&
         (offsets.empty() || std::ranges::any_of(offsets, has_offset)) &&
         times.first <= letter.content.timestamp && letter.content.timestamp <= times.last;
}

Status LetterChoice::Add(std::string_view option, std::string_view value) {
  if (option == "--topic") {
    KRONIKA_ASSIGN(topics.emplace_back(), ParseTopicChoice(value, option));
  } else if (option == "--offset") {
    const std::size_t dash = value.find('-');
    const auto first = ParseWhole<std::int64_t>(value.substr(0, dash));
    const auto last = dash == value.npos ? first : ParseWhole<std::int64_t>(value.substr(dash + 1));
    if (!first || !last || *last < *first) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("'{}' is neither an offset nor a range such as 10-19", value),
                  "--offset");
    }
    offsets.push_back({*first, *last});
  } else {
    KRONIKA_ASSIGN(const auto time, ParseDateTime(value));
    (option == "--since" ? times.first : times.last) = time;
    if (times.last < times.first)
      return Fail(ErrorCode::kInvalidArgument, "must not be earlier than --since", "--until");
  }
  words.insert(fmt::format("{}{}", option, value));
  return {};
}

Result<ReplayPlan> PlanReplay(const ReplayRequest& request, Cluster& cluster,
                              OnSkippedTopic on_skipped) {
  KRONIKA_ASSIGN(const auto from, FindDeadLetterTopic(request, cluster));
  const LetterChoice& choice = request.choice;
  const std::string& group = request.group;
  KRONIKA_ASSIGN(const auto targets, FindReplayTargets(group, choice, cluster));
  auto is_chosen = [group, choice, targets,
                    on_skipped = std::move(on_skipped)](const DeadLetter& letter) {
    if (letter.group != group || !choice.Includes(letter)) return false;
    if (targets.contains(letter.source.topic)) return true;
    on_skipped(letter.source.topic);
    return false;
  };
  ReplayPlan out{.options = {.dead_letter_topic = from,
                             .progress_group = ReplayProgressGroup(group, choice.words),
                             .is_chosen = std::move(is_chosen),
                             .selection = fmt::format("{}", fmt::join(choice.words, "\n")),
                             .from_beginning = request.again,
                             .trusts_copies = request.accepts_loss}};
  if (!out.options.from_beginning) {
    KRONIKA_ASSIGN(out.options.earlier, FindEarlierReplays(group, out.options, cluster));
  }
  if (!request.accepts_loss) {
    KRONIKA_ASSIGN(out.loss, DescribeReplayLoss(targets, cluster));
  }
  return out;
}

}  // namespace kronika::client
