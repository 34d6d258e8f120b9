// kafka-share-groups.sh --describe: offsets, members or state.
#include <fmt/format.h>
#include "client/share_groups.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/groups/group_tools.h"
#include "cmd/kafka_tools/java_text.h"

namespace kronika::cmd {
namespace {

using client::GroupInfo;

Status PrintShareOffsets(client::Cluster& cluster, const GroupInfo& group, bool verbose) {
  client::Coordinator coordinator(cluster, group.group);
  KRONIKA_ASSIGN(const auto positions,
                 client::DescribeShareOffsets(coordinator, cluster.RequestDeadline()));
  PaddedRows rows;
  for (const auto& [where, at] : positions) {
    if (at.error != kafka::KafkaError::kNone) {
      PrintToolWarning(fmt::format("Partition {} is left out: {}", Printable(where.Describe()),
                                   kafka::Name(at.error)));
      continue;
    }
    rows.push_back({group.group, where.topic, std::to_string(where.partition),
                    NumberOrDash(at.leader_epoch), NumberOrDash(at.start_offset),
                    NumberOrDash(at.lag)});
  }
  PrintLine("");
  if (rows.empty()) {
    PrintLine(fmt::format("Share group '{}' has no offset information.", Printable(group.group)));
    return {};
  }
  PrintPadded({{"GROUP", 15, true},
               {"TOPIC", 15, true},
               {"PARTITION", 10},
               {.title = "LEADER-EPOCH", .width = 13, .shown = verbose},
               {"START-OFFSET", 13},
               {"LAG"}},
              rows);
  return {};
}

void PrintShareMembers(const GroupInfo& group, bool verbose) {
  if (group.members.empty()) return;
  PaddedRows rows;
  for (const auto& member : group.members) {
    rows.push_back({group.group, member.member_id, member.host, member.client_id,
                    std::to_string(member.assigned.size()), NumberOrDash(member.epoch.value_or(-1)),
                    member.assigned.empty() ? "" : AssignmentText(member.assigned)});
  }
  PrintLine("");
  PrintPadded({{"GROUP", 15, true},
               {"CONSUMER-ID", 15, true},
               {"HOST", 15, true},
               {"CLIENT-ID", 15, true},
               {"#PARTITIONS", 12},
               {.title = "MEMBER-EPOCH", .width = 13, .shown = verbose},
               {"ASSIGNMENT"}},
              rows);
}

void PrintShareState(const client::Cluster& cluster, const GroupInfo& group, bool verbose) {
  PrintLine("");
  PrintPadded(
      {{"GROUP", 15, true},
       {"COORDINATOR (ID)", 25, true},
       {"STATE", 15},
       {.title = "GROUP-EPOCH", .width = 12, .shown = verbose},
       {.title = "ASSIGNMENT-EPOCH", .width = 17, .shown = verbose},
       {"#MEMBERS"}},
      {{group.group, CoordinatorText(cluster, group), group.state,
        NumberOrDash(group.epoch.value_or(-1)), NumberOrDash(group.target_epoch.value_or(-1)),
        std::to_string(group.members.size())}});
}

}  // namespace

Status DescribeShareGroups(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto groups, DescribeChosenGroups(cluster, arguments, GroupKind::kShare));
  const bool verbose = arguments.Has("--verbose");
  for (const GroupInfo& group : groups) {
    if (!arguments.Has("--members") && !arguments.Has("--state")) {
      KRONIKA_TRY(PrintShareOffsets(cluster, group, verbose));
      continue;
    }
    if (group.state == "Empty")
      PrintErrorLine(
          fmt::format("\nShare group '{}' has no active members.", Printable(group.group)));
    if (arguments.Has("--members")) {
      PrintShareMembers(group, verbose);
    } else {
      PrintShareState(cluster, group, verbose);
    }
  }
  return {};
}

}  // namespace kronika::cmd
