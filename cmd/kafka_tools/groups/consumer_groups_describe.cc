// kafka-consumer-groups.sh --describe: offsets, members or state.
//
// A classic group has "-" in the columns of epochs and targets, as in Kafka.
#include <fmt/format.h>
#include <algorithm>
#include <map>
#include "client/admin/admin.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/groups/group_tools.h"
#include "cmd/kafka_tools/java_text.h"

namespace kronika::cmd {
namespace {

using client::GroupInfo;
using LogEnds =
    std::map<std::string, std::map<std::int32_t, std::int64_t>>;  // by topic and partition

std::string EpochOrDash(std::optional<std::int32_t> epoch) {
  return epoch ? std::to_string(*epoch) : "-";
}

// -1: the partition has no leader that answers. Each topic is asked for once.
std::int64_t LogEnd(client::Cluster& cluster, LogEnds& known, const client::TopicPartition& where) {
  const auto [topic, is_new] = known.try_emplace(where.topic);
  if (is_new) {
    const client::Moment deadline = client::Now() + cluster.options().metadata_timeout;
    topic->second =
        client::ListKnownOffsets(cluster, where.topic, client::kEndOfLog, deadline).offsets;
  }
  const auto found = topic->second.find(where.partition);
  return found == topic->second.end() ? -1 : found->second;
}

Status PrintOffsets(client::Cluster& cluster, const GroupInfo& group, bool verbose) {
  client::Coordinator coordinator(cluster, group.group);
  KRONIKA_ASSIGN(auto committed,
                 client::FetchCommitted(coordinator, {}, cluster.RequestDeadline()));
  // Members with the most partitions come first, and partitions without a member last.
  std::multimap<std::size_t, client::GroupMemberInfo, std::greater<>> readers;
  client::CommittedOffsets unassigned = committed;
  for (const auto& member : group.members) {
    readers.emplace(member.assigned.size(), member);
    for (const auto& where : member.assigned) unassigned.erase(where);
  }
  client::GroupMemberInfo nobody{.member_id = "-", .client_id = "-", .host = "-"};
  for (const auto& [where, offset] : unassigned) nobody.assigned.push_back(where);
  readers.emplace(0, nobody);
  LogEnds ends;
  PaddedRows rows;
  for (const auto& [count, member] : readers) {
    for (const auto& where : member.assigned) {
      const client::CommittedOffset& at = committed[where];
      const std::int64_t end = LogEnd(cluster, ends, where);
      rows.push_back({group.group, where.topic, std::to_string(where.partition),
                      NumberOrDash(at.leader_epoch), NumberOrDash(at.offset), NumberOrDash(end),
                      at.offset < 0 || end < 0 ? "-" : std::to_string(end - at.offset),
                      member.member_id, member.host, member.client_id});
    }
  }
  if (rows.empty()) return {};
  PrintLine("");
  PrintPadded({{"GROUP", 15, true},
               {"TOPIC", 15, true},
               {"PARTITION", 10},
               {.title = "LEADER-EPOCH", .width = 15, .shown = verbose},
               {"CURRENT-OFFSET", 15},
               {"LOG-END-OFFSET", 15},
               {"LAG", 15},
               {"CONSUMER-ID", 15, true},
               {"HOST", 15, true},
               {"CLIENT-ID"}},
              rows);
  return {};
}

void PrintMembers(const GroupInfo& group, bool verbose) {
  PaddedRows rows;
  bool any_static = false;
  const auto has = [&](bool upgraded) {
    return std::ranges::any_of(group.members,
                               [&](const auto& each) { return each.upgraded == upgraded; });
  };
  for (const auto& member : group.members) {
    any_static = any_static || member.instance_id;
    rows.push_back({group.group, member.member_id, member.instance_id.value_or(""), member.host,
                    member.client_id, std::to_string(member.assigned.size()),
                    EpochOrDash(member.epoch), AssignmentText(member.assigned),
                    EpochOrDash(group.target_epoch), AssignmentText(member.target),
                    member.upgraded ? fmt::to_string(*member.upgraded) : "-"});
  }
  PrintLine("");
  PrintPadded({{"GROUP", 15, true},
               {"CONSUMER-ID", 15, true},
               {.title = "GROUP-INSTANCE-ID", .grows = true, .shown = any_static},
               {"HOST", 15, true},
               {"CLIENT-ID", 15, true},
               {"#PARTITIONS", 15},
               {.title = "CURRENT-EPOCH", .width = 15, .shown = verbose},
               {.title = "CURRENT-ASSIGNMENT", .width = 20, .grows = true, .shown = verbose},
               {.title = "TARGET-EPOCH", .width = 15, .shown = verbose},
               {.title = "TARGET-ASSIGNMENT", .width = 20, .grows = true, .shown = verbose},
               {.title = "UPGRADED", .shown = verbose && has(true) && has(false)}},
              rows, " ", verbose ? "\n" : " \n");
}

void PrintState(const client::Cluster& cluster, const GroupInfo& group, bool verbose) {
  PrintLine("");
  PrintPadded(
      {{"GROUP", 15, true},
       {"COORDINATOR (ID)", 25, true},
       {"ASSIGNMENT-STRATEGY", 20},
       {"STATE", 20},
       {.title = "GROUP-EPOCH", .width = 15, .shown = verbose},
       {.title = "TARGET-ASSIGNMENT-EPOCH", .width = 25, .shown = verbose},
       {"#MEMBERS"}},
      {{group.group, CoordinatorText(cluster, group), group.protocol.empty() ? "-" : group.protocol,
        group.state, EpochOrDash(group.epoch), EpochOrDash(group.target_epoch),
        std::to_string(group.members.size())}});
}

}  // namespace

Status DescribeConsumerGroups(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto groups, DescribeChosenGroups(cluster, arguments, GroupKind::kConsumer));
  const bool verbose = arguments.Has("--verbose");
  for (const GroupInfo& group : groups) {
    if (group.state == "Empty") {
      PrintErrorLine(
          fmt::format("\nConsumer group '{}' has no active members.", Printable(group.group)));
    } else if (group.state != "Stable") {
      PrintErrorLine(
          fmt::format("\nWarning: Consumer group '{}' is rebalancing.", Printable(group.group)));
    }
    if (arguments.Has("--members")) {
      PrintMembers(group, verbose);
    } else if (arguments.Has("--state")) {
      PrintState(cluster, group, verbose);
    } else {
      KRONIKA_TRY(PrintOffsets(cluster, group, verbose));
    }
  }
  return {};
}

}  // namespace kronika::cmd
