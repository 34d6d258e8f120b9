// Moving and deleting a consumer group's offsets; see group_offsets.h.
#include "cmd/kronika/group/group_offsets.h"

#include <algorithm>
#include <array>
#include <cstdio>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/offset_reset.h"
#include "cmd/cli/terminal/time_text.h"
#include "cmd/client/admin/admin.h"
#include "cmd/client/consumer_groups.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::CommittedOffsets;
using client::Coordinator;
using client::TopicPartition;
using To = SeekTarget::To;

constexpr std::array<std::pair<std::string_view, To>, 7> kTargets = {{
    {"--to-earliest", To::kEarliest},
    {"--to-latest", To::kLatest},
    {"--to-current", To::kCurrent},
    {"--to-offset", To::kOffset},
    {"--shift-by", To::kShift},
    {"--to-datetime", To::kTime},
    {"--by-duration", To::kTime},
}};

Result<std::int64_t> NumberOf(const Arguments& arguments, std::string_view option) {
  if (option == "--to-offset") return ReadNumber(arguments, option, {});
  if (option == "--shift-by") return ReadNumber(arguments, option, {.first = INT64_MIN});
  if (option == "--to-datetime") return ParseDateTime(arguments.Text(option));
  if (option == "--by-duration") {
    auto duration = ParseDuration(arguments.Text(option));
    if (duration) *duration = client::WallMilliseconds() - *duration;
    return duration;
  }
  return 0;
}

Result<SeekTarget> ReadSeekTarget(const Arguments& arguments) {
  std::optional<SeekTarget> target;
  for (const auto& [option, to] : kTargets) {
    if (!arguments.Has(option)) continue;
    if (target) {
      return Fail(ErrorCode::kInvalidArgument, "there is more than one place to reset to",
                  std::string(option));
    }
    KRONIKA_ASSIGN(auto number, NumberOf(arguments, option));
    target = SeekTarget{.to = to, .number = number};
  }
  if (!target) {
    std::string all;
    for (const auto& [option, to] : kTargets) all += " " + std::string(option);
    return Fail(ErrorCode::kInvalidArgument, "where to? One of" + all);
  }
  return *target;
}

// Prints what is done to each partition, and of what was refused the reason.
int PrintResults(Format format, const std::vector<OffsetMove>& moves,
                 const client::PartitionErrors& errors) {
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"COMMITTED", "committed_offset", CellKind::kNumber},
               {"NEW", "new_offset", CellKind::kNumber},
               {"ERROR", "error"}});
  for (const auto& each : moves) {
    const auto error = errors.find(each.where);
    table.Add({each.where.topic, std::to_string(each.where.partition),
               each.from ? std::to_string(*each.from) : "", std::to_string(each.to),
               error == errors.end() ? "" : std::string(kafka::Name(error->second))});
  }
  Print(format, table);
  return errors.empty() ? kExitOk : kExitError;
}

Result<client::PartitionErrors> Execute(Coordinator& coordinator,
                                        const std::vector<OffsetMove>& moves,
                                        client::Moment deadline) {
  CommittedOffsets offsets;
  for (const auto& each : moves) offsets[each.where] = {.offset = each.to};
  return client::CommitOffsets(coordinator, {}, offsets, deadline);
}

struct Reset {
  SeekTarget target;
  std::vector<TopicChoice> choices;
};

Result<Reset> ReadReset(const Arguments& arguments) {
  KRONIKA_ASSIGN(auto target, ReadSeekTarget(arguments));
  KRONIKA_ASSIGN(auto choices, ReadChoices(arguments, "--topic"));
  if (choices.empty() != arguments.Has("--all-topics")) {
    return Fail(ErrorCode::kInvalidArgument, "either --topic or --all-topics is needed");
  }
  return Reset{.target = target, .choices = std::move(choices)};
}

}  // namespace

int RunGroupReset(const Arguments& arguments, Cluster& cluster, Format format) {
  auto reset = ReadReset(arguments);
  if (!reset) return UsageError(reset.error());
  Coordinator coordinator(cluster, arguments.Text("GROUP"));
  const auto deadline = cluster.RequestDeadline();
  const bool dry_run = arguments.Has("--dry-run");
  if (auto free = RequireNoMembers(coordinator, deadline); !free) {
    if (!dry_run || free.error().code != ErrorCode::kInvalidArgument) {
      return OperationError(free.error());
    }
    PrintMessage(free.error().Describe());
  }
  auto moves = PlanReset(coordinator, std::move(reset->choices), reset->target, deadline);
  if (!moves) return OperationError(moves.error());
  if (dry_run) {
    std::fputs("kronika: a dry run: these offsets would be set\n", stderr);
    return PrintResults(format, *moves, {});
  }
  auto errors = Execute(coordinator, *moves, deadline);
  if (!errors) return OperationError(errors.error());
  return PrintResults(format, *moves, *errors);
}

int RunGroupDeleteOffsets(const Arguments& arguments, Cluster& cluster, Format format) {
  auto choices = ReadChoices(arguments, "--topic");
  if (!choices) return UsageError(choices.error());
  Coordinator coordinator(cluster, arguments.Text("GROUP"));
  const auto deadline = cluster.RequestDeadline();
  auto committed = client::FetchCommitted(coordinator, {}, deadline);
  if (!committed) return OperationError(committed.error());
  // The answer leaves out the topics that the user may not see.
  for (const auto& choice : *choices) {
    if (const auto topic = cluster.DescribeTopic(choice.topic); client::IsDenied(topic))
      return OperationError(topic.error());
  }
  std::vector<TopicPartition> doomed;
  for (const auto& [where, offset] : *committed) {
    for (const auto& choice : *choices) {
      if (choice.topic == where.topic && choice.Includes(where.partition)) {
        doomed.push_back(where);
        break;
      }
    }
  }
  if (doomed.empty()) {
    return OperationError({ErrorCode::kNotFound, "it has no committed offset there",
                           "consumer group " + coordinator.group()});
  }
  client::PartitionErrors errors;
  if (arguments.Has("--dry-run")) {
    std::fputs("kronika: a dry run: these offsets would be deleted\n", stderr);
  } else {
    auto deleted = client::DeleteOffsets(coordinator, doomed, deadline);
    if (!deleted) return OperationError(deleted.error());
    errors = std::move(*deleted);
  }
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"COMMITTED", "committed_offset", CellKind::kNumber},
               {"ERROR", "error"}});
  for (const auto& each : doomed) {
    const auto error = errors.find(each);
    table.Add({each.topic, std::to_string(each.partition),
               std::to_string(committed->at(each).offset),
               error == errors.end() ? "" : std::string(kafka::Name(error->second))});
  }
  Print(format, table);
  return errors.empty() ? kExitOk : kExitError;
}

std::vector<Option> ResetOptions(const Option& group) {
  return {group,
          {.name = "--topic",
           .value = "TOPIC[:P,...]",
           .help = "A topic, or only these partitions of it; may be given again",
           .repeated = true},
          {.name = "--all-topics", .help = "Every partition with a committed offset"},
          {.name = "--to-earliest", .help = "To the start of the log"},
          {.name = "--to-latest", .help = "To the end of the log"},
          {.name = "--to-current", .help = "To the committed offset; to the end without one"},
          {.name = "--to-offset", .value = "N", .help = "To this offset"},
          {.name = "--shift-by", .value = "N", .help = "N records on, or back if negative"},
          {.name = "--to-datetime",
           .value = "TIME",
           .help = "To the first record from then on: 2026-11-21T17:05:00Z"},
          {.name = "--by-duration",
           .value = "TIME",
           .help = "To the first record of the last 90s, 2h, 7d, P1DT2H"},
          kDryRunOption};
}

std::vector<Option> DeleteOffsetsOptions(const Option& group) {
  return {group,
          {.name = "--topic",
           .value = "TOPIC[:P,...]",
           .help = "A topic, or only these partitions of it; may be given again",
           .required = true,
           .repeated = true},
          kDryRunOption};
}

}  // namespace kronika::cmd
