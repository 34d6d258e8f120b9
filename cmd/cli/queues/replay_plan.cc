// See replay_plan.h.
#include "cmd/cli/queues/replay_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "base/crc32c.h"
#include "base/text/parse_number.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/share_groups.h"
#include "cmd/cli/terminal/time_text.h"
#include "metadata/configs/share_settings.h"

namespace kronika::cmd {
namespace {

constexpr std::string_view kSelectingOptions[] = {"--topic", "--offset", "--since", "--until"};

// Each is an option with its value.
std::set<std::string> SelectingWords(const Arguments& arguments) {
  std::set<std::string> out;
  for (const std::string_view option : kSelectingOptions) {
    for (const std::string& value : arguments.List(option)) out.insert(std::string(option) + value);
  }
  return out;
}

// `selection` has one of those words on each line.
Result<LetterChoice> ParseSelection(std::string_view selection) {
  Arguments arguments;
  for (const auto line : std::views::split(selection, '\n')) {
    const std::string_view word(line.begin(), line.end());
    const auto* option = std::ranges::find_if(
        kSelectingOptions, [&](std::string_view each) { return word.starts_with(each); });
    if (option == std::end(kSelectingOptions))
      return Fail(ErrorCode::kInvalidArgument, "not a selection");
    arguments.Add(*option, std::string(word.substr(option->size())));
  }
  return ReadLetterChoice(arguments);
}

// Each choice has its own position, since it passes over the letters of the others.
std::string ReplayProgressGroup(const std::string& group, const std::set<std::string>& words) {
  if (words.empty()) return group + ".replay";
  const std::string choice = fmt::format("{}", fmt::join(words, " "));
  return fmt::format("{}.replay.{:08x}", group, crc32c::Value(AsBytes(choice)));
}

Result<std::set<std::string>> TopicsOfShareGroup(const std::string& group,
                                                 client::Cluster& cluster) {
  client::Coordinator coordinator(cluster, group);
  KRONIKA_ASSIGN(const auto positions,
                 client::DescribeShareOffsets(coordinator, cluster.RequestDeadline()));
  std::set<std::string> out;
  for (const auto& [where, position] : positions) out.insert(where.topic);
  return out;
}

// A position without a selection is that of all letters only if its group has no suffix.
Result<std::vector<client::EarlierReplay>> FindEarlierReplays(const std::string& group,
                                                              const client::ReplayOptions& own,
                                                              client::Cluster& cluster) {
  const std::string of_all = ReplayProgressGroup(group, {});
  KRONIKA_ASSIGN(const auto groups, client::ListGroups(cluster, {}));
  std::vector<client::EarlierReplay> out;
  std::optional<std::set<std::string>> consumed;
  for (const client::ListedGroup& each : groups) {
    if (each.group == own.progress_group) continue;
    if (each.group != of_all && !each.group.starts_with(of_all + ".")) continue;
    client::Coordinator coordinator(cluster, each.group);
    KRONIKA_ASSIGN(const auto committed,
                   client::FetchCommitted(coordinator, {}, cluster.RequestDeadline()));
    client::EarlierReplay replay;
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
    replay.was_chosen = [choice = *choice, consumed](const client::DeadLetter& letter) {
      return choice.Includes(letter) &&
             (!choice.topics.empty() || consumed->contains(letter.source.topic));
    };
    out.push_back(std::move(replay));
  }
  return out;
}

Result<std::string> FindDeadLetterTopic(const Arguments& arguments, client::Cluster& cluster) {
  if (arguments.Has("--from")) return arguments.Text("--from");
  const auto owner = client::ConfigOwner::Group(arguments.Text("GROUP"));
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, owner));
  const auto found =
      std::ranges::find(configs, metadata::kDeadLetterTopicConfig, &client::ConfigInfo::name);
  if (found != configs.end() && !found->value.empty()) return found->value;
  return Fail(
      ErrorCode::kNotFound,
      "no dead-letter topic is configured; check the group's id, or specify one with --from",
      owner.Name());
}

// Whoever may write to the dead-letter topic could otherwise aim the replay at any topic.
Result<std::set<std::string>> FindReplayTargets(const std::string& group,
                                                const LetterChoice& choice,
                                                client::Cluster& cluster) {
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

Result<std::string> DescribeReplayLoss(const std::set<std::string>& topics,
                                       client::Cluster& cluster) {
  if (topics.empty()) return "";
  const auto policies =
      client::DescribeOneConfig(cluster, {topics.begin(), topics.end()}, "cleanup.policy");
  if (client::IsDenied(policies)) {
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

bool LetterChoice::Includes(const client::DeadLetter& letter) const {
  const auto has_partition = [&](const TopicChoice& each) {
    return each.topic == letter.source.topic && each.Includes(letter.source.partition);
  };
  const auto has_offset = [&](const NumberRange& each) {
    return each.first <= letter.source_offset && letter.source_offset <= each.last;
  };
  return (topics.empty() || std::ranges::any_of(topics, has_partition)) &&
         (offsets.empty() || std::ranges::any_of(offsets, has_offset)) &&
         times.first <= letter.content.timestamp && letter.content.timestamp <= times.last;
}

Result<LetterChoice> ReadLetterChoice(const Arguments& arguments) {
  LetterChoice out;
  KRONIKA_ASSIGN(out.topics, ReadChoices(arguments, "--topic"));
  for (const std::string& text : arguments.List("--offset")) {
    const std::size_t dash = text.find('-');
    const auto first = ParseWhole<std::int64_t>(text.substr(0, dash));
    const auto last = dash == text.npos ? first : ParseWhole<std::int64_t>(text.substr(dash + 1));
    if (!first || !last || *last < *first) {
      return Fail(ErrorCode::kInvalidArgument,
                  "'" + text + "' is neither an offset nor a range such as 10-19", "--offset");
    }
    out.offsets.push_back({*first, *last});
  }
  if (arguments.Has("--since")) {
    KRONIKA_ASSIGN(out.times.first, ParseDateTime(arguments.Text("--since")));
  }
  if (arguments.Has("--until")) {
    KRONIKA_ASSIGN(out.times.last, ParseDateTime(arguments.Text("--until")));
  }
  if (out.times.last < out.times.first)
    return Fail(ErrorCode::kInvalidArgument, "must not be earlier than --since", "--until");
  return out;
}

Result<ReplayPlan> PlanReplay(const Arguments& arguments, const LetterChoice& choice,
                              client::Cluster& cluster, OnSkippedTopic on_skipped) {
  KRONIKA_ASSIGN(const auto from, FindDeadLetterTopic(arguments, cluster));
  const std::string& group = arguments.Text("GROUP");
  KRONIKA_ASSIGN(const auto targets, FindReplayTargets(group, choice, cluster));
  auto is_chosen = [group, choice, targets,
                    on_skipped = std::move(on_skipped)](const client::DeadLetter& letter) {
    if (letter.group != group || !choice.Includes(letter)) return false;
    if (targets.contains(letter.source.topic)) return true;
    on_skipped(letter.source.topic);
    return false;
  };
  const std::set<std::string> words = SelectingWords(arguments);
  ReplayPlan out{.options = {.dead_letter_topic = from,
                             .progress_group = ReplayProgressGroup(group, words),
                             .is_chosen = std::move(is_chosen),
                             .selection = fmt::format("{}", fmt::join(words, "\n")),
                             .from_beginning = arguments.Has("--again"),
                             .trusts_copies = arguments.Has("--accept-loss")}};
  if (!out.options.from_beginning) {
    KRONIKA_ASSIGN(out.options.earlier, FindEarlierReplays(group, out.options, cluster));
  }
  if (!arguments.Has("--accept-loss")) {
    KRONIKA_ASSIGN(out.loss, DescribeReplayLoss(targets, cluster));
  }
  return out;
}

}  // namespace kronika::cmd
