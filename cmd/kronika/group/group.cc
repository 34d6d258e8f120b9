// `kronika group`: lists, describes and deletes consumer groups and share groups. Their offsets:
// group_offsets.cc.
//
// Main thread.
#include <fmt/format.h>
#include <strings.h>

#include <algorithm>

#include "client/consumer_groups.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/name_filter.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/group/group_offsets.h"
#include "cmd/kronika/group/group_report.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::Coordinator;

// Brokers ignore the case of a type, and match no group to one that they do not know.
void WarnOfUnknownTypes(const std::vector<std::string>& types) {
  constexpr const char* kKnown[] = {"classic", "consumer", "share", "streams"};
  for (const std::string& type : types) {
    const auto is_named = [&](const char* known) { return strcasecmp(type.c_str(), known) == 0; };
    if (std::ranges::any_of(kKnown, is_named)) continue;
    PrintMessage(fmt::format("warning: there is no group type {}; the types are {}", type,
                             fmt::join(kKnown, ", ")));
  }
}

int GroupList(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto named = ReadNameFilter(arguments, "GROUP");
  if (!named) return UsageError(named.error());
  const client::GroupFilter filter{.states = arguments.List("--state"),
                                   .types = arguments.List("--type")};
  WarnOfUnknownTypes(filter.types);
  auto groups = client::ListGroups(cluster, filter);
  if (!groups) return OperationError(groups.error());
  Table table({{"GROUP", "group"},
               {"STATE", "state"},
               {"TYPE", "type"},
               {"PROTOCOL-TYPE", "protocol_type"},
               {"COORDINATOR", "coordinator", CellKind::kNumber}});
  for (const auto& each : *groups) {
    if (!(*named)(each.group)) continue;
    table.Add(
        {each.group, each.state, each.type, each.protocol_type, std::to_string(each.coordinator)});
  }
  Print(format, table);
  return kExitOk;
}

int GroupDescribe(const Arguments& arguments, Cluster& cluster, Format format) {
  Coordinator coordinator(cluster, arguments.Text("GROUP"));
  auto report = ReportGroup(coordinator, cluster.RequestDeadline());
  if (!report) return OperationError(report.error());
  Print(format, *report);
  return kExitOk;
}

// What speaks against deleting the group, without deleting it.
Status WouldDelete(Coordinator& coordinator, client::Moment deadline) {
  KRONIKA_ASSIGN(auto info, client::DescribeGroup(coordinator, deadline));
  const std::string where = client::NameOfGroup(info.kind, info.group);
  if (info.state == "Dead") {
    return std::unexpected(client::FromKafka(kafka::KafkaError::kGroupIdNotFound, where));
  }
  if (info.members.empty()) return {};
  return std::unexpected(client::FromKafka(kafka::KafkaError::kNonEmptyGroup, where));
}

Result<std::vector<std::string>> GroupsToDelete(const Arguments& arguments, Cluster& cluster,
                                                const NameFilter& named) {
  if (!arguments.Has("--regex")) return arguments.List("GROUP");
  KRONIKA_ASSIGN(const auto groups, client::ListGroups(cluster, {}));
  std::vector<std::string> out;
  for (const auto& each : groups) {
    if (named(each.group)) out.push_back(each.group);
  }
  if (!out.empty()) return out;
  return Fail(ErrorCode::kNotFound,
              "no group matches (the pattern must match the whole id); see `kronika group list`");
}

int GroupDelete(const Arguments& arguments, Cluster& cluster, Format format) {
  const bool dry_run = arguments.Has("--dry-run");
  const auto named = ReadNameFilter(arguments, "GROUP");
  if (!named) return UsageError(named.error());
  const auto groups = GroupsToDelete(arguments, cluster, *named);
  if (!groups) return OperationError(groups.error());
  Table table({{"GROUP", "group"}, {"RESULT", "result"}});
  bool good = true;
  for (const auto& group : *groups) {
    Coordinator coordinator(cluster, group);
    const auto deadline = cluster.RequestDeadline();
    const Status done =
        dry_run ? WouldDelete(coordinator, deadline) : client::DeleteGroup(coordinator, deadline);
    good = good && done;
    table.Add({group, !done ? done.error().text : dry_run ? "would be deleted" : "deleted"});
  }
  Print(format, table);
  return good ? kExitOk : kExitError;
}

constexpr Option kGroup{.name = "GROUP", .help = "The group's id", .required = true};

}  // namespace

CommandList GroupCommands() {
  return {{.noun = "group",
           .verb = "list",
           .help = "List consumer, share and streams groups",
           .options = WithClientOptions(
               {{.name = "GROUP", .help = "Only these groups", .repeated = true},
                kRegexOption,
                {.name = "--state",
                 .value = "STATE",
                 .help = "Only groups in this state; repeatable",
                 .repeated = true},
                {.name = "--type",
                 .value = "TYPE",
                 .help = "Only classic, consumer, share or streams groups; repeatable",
                 .repeated = true},
                kWatchOption}),
           .run = &Watched<GroupList>},
          {.noun = "group",
           .verb = "describe",
           .help = "Show a group's state, its members, and the lag of each partition",
           .options = WithClientOptions({kGroup, kWatchOption}),
           .run = &Watched<GroupDescribe>},
          {.noun = "group",
           .verb = "reset-offsets",
           .help = "Reset the committed or start offsets of a group that has no active members",
           .options = WithClientOptions(ResetOptions(kGroup)),
           .run = &WithCluster<RunGroupReset>},
          {.noun = "group",
           .verb = "delete",
           .help = "Delete groups that have no members, and their offsets",
           .options = WithClientOptions(
               {{.name = "GROUP", .help = "The groups' ids", .required = true, .repeated = true},
                kRegexOption,
                kDryRunOption}),
           .run = &WithCluster<GroupDelete>},
          {.noun = "group",
           .verb = "delete-offsets",
           .help = "Delete a group's offsets for topics that it is not subscribed to",
           .options = WithClientOptions(DeleteOffsetsOptions(kGroup)),
           .run = &WithCluster<RunGroupDeleteOffsets>}};
}

}  // namespace kronika::cmd
