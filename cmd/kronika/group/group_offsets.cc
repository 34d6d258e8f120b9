// Moving and deleting a group's offsets; see group_offsets.h.
#include "cmd/kronika/group/group_offsets.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <set>

#include "base/text/time_text.h"
#include "client/admin/admin.h"
#include "client/reset/offset_reset.h"
#include "client/share_groups.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::CommittedOffsets;
using client::Coordinator;
using client::GroupKind;
using client::TopicPartition;
using To = client::SeekTarget::To;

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

Result<client::SeekTarget> ReadSeekTarget(const Arguments& arguments) {
  std::optional<client::SeekTarget> target;
  for (const auto& [option, to] : kTargets) {
    if (!arguments.Has(option)) continue;
    if (target) {
      return Fail(ErrorCode::kInvalidArgument, "only one reset target may be specified",
                  std::string(option));
    }
    KRONIKA_ASSIGN(auto number, NumberOf(arguments, option));
    target = client::SeekTarget{.to = to, .number = number};
  }
  if (!target) {
    std::string all;
    for (const auto& [option, to] : kTargets) all += " " + std::string(option);
    return Fail(ErrorCode::kInvalidArgument, "a reset target is required. One of" + all);
  }
  return *target;
}

Column OffsetColumn(GroupKind kind) {
  if (kind == GroupKind::kShare) return {"START-OFFSET", "start_offset", CellKind::kNumber};
  return {"COMMITTED", "committed_offset", CellKind::kNumber};
}

// Prints what is done to each partition, and of what was refused the reason.
int PrintResults(Format format, GroupKind kind, const std::vector<client::OffsetMove>& moves,
                 const client::PartitionErrors& errors) {
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               OffsetColumn(kind),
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

Result<client::PartitionErrors> Execute(Coordinator& coordinator, GroupKind kind,
                                        const std::vector<client::OffsetMove>& moves,
                                        client::Moment deadline) {
  CommittedOffsets offsets;
  for (const auto& each : moves) offsets[each.where] = {.offset = each.to};
  return client::SetGroupOffsets(coordinator, kind, offsets, deadline);
}

struct Reset {
  client::SeekTarget target;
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

// A group that does not exist becomes what --share says.
Result<GroupKind> KindToReset(const Arguments& arguments, const client::GroupInfo& info) {
  if (!arguments.Has("--share")) return info.kind;
  if (info.state == "Dead" || info.kind == GroupKind::kShare) return GroupKind::kShare;
  return Fail(ErrorCode::kInvalidArgument, "not a share group: omit --share, or choose another id",
              client::NameOfGroup(info.kind, info.group));
}

// Those of the group's offsets that `choices` name. kNotFound: there are none.
Result<CommittedOffsets> ChosenOffsets(Coordinator& coordinator, GroupKind kind,
                                       const std::vector<TopicChoice>& choices,
                                       client::Moment deadline) {
  const auto is_chosen = [&](const auto& where) { return client::IsChosen(choices, where); };
  KRONIKA_ASSIGN(auto offsets, client::FetchGroupOffsets(coordinator, kind, deadline, is_chosen));
  // The answer leaves out the topics that the user may not see.
  for (const auto& choice : choices) {
    if (const auto topic = coordinator.cluster().DescribeTopic(choice.topic);
        client::IsDenied(topic))
      return std::unexpected(topic.error());
  }
  std::erase_if(offsets, [&](const auto& each) { return !is_chosen(each.first); });
  if (!offsets.empty()) return offsets;
  return Fail(ErrorCode::kNotFound,
              kind == GroupKind::kShare ? "the group has no start offset there"
                                        : "the group has no committed offset there",
              client::NameOfGroup(kind, coordinator.group()));
}

Status CheckShareDeletion(const client::GroupInfo& info, const std::vector<TopicChoice>& choices) {
  for (const auto& [topic, partitions] : choices) {
    if (partitions.empty()) continue;
    return Fail(
        ErrorCode::kInvalidArgument,
        "a share group's offsets can only be deleted for whole topics: specify --topic " + topic,
        client::NameOfGroup(info.kind, info.group));
  }
  return client::RequireNoMembers(info);
}

Result<client::PartitionErrors> DeleteChosen(Coordinator& coordinator, GroupKind kind,
                                             const CommittedOffsets& doomed,
                                             client::Moment deadline) {
  std::vector<TopicPartition> partitions;
  std::set<std::string> topics;
  for (const auto& [where, offset] : doomed) {
    partitions.push_back(where);
    topics.insert(where.topic);
  }
  if (kind != GroupKind::kShare) return client::DeleteOffsets(coordinator, partitions, deadline);
  KRONIKA_ASSIGN(const auto refused, client::DeleteShareOffsets(coordinator, topics, deadline));
  client::PartitionErrors out;
  for (const TopicPartition& where : partitions) {
    if (const auto found = refused.find(where.topic); found != refused.end())
      out[where] = client::KafkaErrorOf(found->second);
  }
  return out;
}

}  // namespace

int RunGroupReset(const Arguments& arguments, Cluster& cluster, Format format) {
  auto reset = ReadReset(arguments);
  if (!reset) return UsageError(reset.error());
  Coordinator coordinator(cluster, arguments.Text("GROUP"));
  const auto deadline = cluster.RequestDeadline();
  const bool dry_run = arguments.Has("--dry-run");
  const auto info = client::DescribeGroup(coordinator, deadline);
  if (!info) return OperationError(info.error());
  const auto kind = KindToReset(arguments, *info);
  if (!kind) return OperationError(kind.error());
  if (auto free = client::RequireNoMembers(*info); !free) {
    if (!dry_run) return OperationError(free.error());
    PrintMessage(free.error().Describe());
  }
  auto moves =
      client::PlanReset(coordinator, *kind, std::move(reset->choices), reset->target, deadline);
  if (!moves) return OperationError(moves.error());
  if (dry_run) {
    std::fputs("kronika: dry run: these offsets would be set\n", stderr);
    return PrintResults(format, *kind, *moves, {});
  }
  auto errors = Execute(coordinator, *kind, *moves, deadline);
  if (!errors) return OperationError(errors.error());
  return PrintResults(format, *kind, *moves, *errors);
}

int RunGroupDeleteOffsets(const Arguments& arguments, Cluster& cluster, Format format) {
  auto choices = ReadChoices(arguments, "--topic");
  if (!choices) return UsageError(choices.error());
  Coordinator coordinator(cluster, arguments.Text("GROUP"));
  const auto deadline = cluster.RequestDeadline();
  const auto share = client::DescribeShareGroup(coordinator, deadline);
  if (!share) return OperationError(share.error());
  const GroupKind kind = share->has_value() ? GroupKind::kShare : GroupKind::kConsumer;
  if (share->has_value()) {
    if (const Status can = CheckShareDeletion(**share, *choices); !can)
      return OperationError(can.error());
  }
  const auto doomed = ChosenOffsets(coordinator, kind, *choices, deadline);
  if (!doomed) return OperationError(doomed.error());
  client::PartitionErrors errors;
  if (arguments.Has("--dry-run")) {
    std::fputs("kronika: dry run: these offsets would be deleted\n", stderr);
  } else {
    auto deleted = DeleteChosen(coordinator, kind, *doomed, deadline);
    if (!deleted) return OperationError(deleted.error());
    errors = std::move(*deleted);
  }
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               OffsetColumn(kind),
               {"ERROR", "error"}});
  for (const auto& [each, old] : *doomed) {
    const auto error = errors.find(each);
    table.Add({each.topic, std::to_string(each.partition),
               old.offset < 0 ? "" : std::to_string(old.offset),
               error == errors.end() ? "" : std::string(kafka::Name(error->second))});
  }
  Print(format, table);
  return errors.empty() ? kExitOk : kExitError;
}

std::vector<Option> ResetOptions(const Option& group) {
  return {group,
          {.name = "--topic",
           .value = "TOPIC[:P,...]",
           .help = "A topic, or only these partitions of it; repeatable",
           .repeated = true},
          {.name = "--all-topics", .help = "All topics in which the group has an offset"},
          {.name = "--to-earliest", .help = "Reset to the start of the log"},
          {.name = "--to-latest", .help = "Reset to the end of the log"},
          {.name = "--to-current",
           .help = "Reset to the committed offset, or to the end if there is none"},
          {.name = "--to-offset", .value = "N", .help = "Reset to this offset"},
          {.name = "--shift-by",
           .value = "N",
           .help = "Shift the offset forward by N, or backward if N is negative"},
          {.name = "--to-datetime",
           .value = "TIME",
           .help = "Reset to the first record at or after this time, such as 2026-11-21T17:05:00Z"},
          {.name = "--by-duration",
           .value = "TIME",
           .help = "Reset to this long ago, such as 90s, 2h, 7d or P1DT2H"},
          {.name = "--share", .help = "Create the group as a share group if it does not exist"},
          kDryRunOption};
}

std::vector<Option> DeleteOffsetsOptions(const Option& group) {
  return {group,
          {.name = "--topic",
           .value = "TOPIC[:P,...]",
           .help = "A topic, or only these partitions of it; repeatable",
           .required = true,
           .repeated = true},
          kDryRunOption};
}

}  // namespace kronika::cmd
