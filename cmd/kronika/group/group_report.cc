// A group's report: gathered and printed; see group_report.h.
#include "cmd/kronika/group/group_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "base/plural.h"
#include "broker/model/consumer_lag.h"
#include "client/admin/admin.h"
#include "client/share_groups.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"

namespace kronika::cmd {
namespace {

using client::GroupInfo;
using client::GroupKind;
using client::GroupMemberInfo;
using client::TopicPartition;

// How long a partition without a leader may hold up the report.
constexpr client::Milliseconds kOffsetsWait{500};

std::string Text(const std::optional<std::int64_t>& number) {
  return number ? std::to_string(*number) : "";
}

std::optional<std::int64_t> Known(const client::KnownOffsets& known, std::int32_t partition) {
  const auto found = known.offsets.find(partition);
  return found == known.offsets.end() ? std::nullopt : std::optional(found->second);
}

void AddEnds(client::Cluster& cluster, std::vector<PartitionReport>& partitions) {
  std::set<std::string> topics;
  for (const auto& each : partitions) topics.insert(each.where.topic);
  for (const auto& topic : topics) {
    const auto deadline = client::Now() + kOffsetsWait;
    const auto starts = client::ListKnownOffsets(cluster, topic, client::kStartOfLog, deadline);
    const auto ends = client::ListKnownOffsets(cluster, topic, client::kEndOfLog, deadline);
    for (auto& each : partitions) {
      if (each.where.topic != topic) continue;
      each.start = Known(starts, each.where.partition);
      each.end = Known(ends, each.where.partition);
    }
  }
}

Table SharePartitionTable(const GroupReport& report) {
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"START-OFFSET", "start_offset", CellKind::kNumber},
               {"LOG-START", "log_start_offset", CellKind::kNumber},
               {"END", "end_offset", CellKind::kNumber},
               {"LAG", "lag", CellKind::kNumber},
               {"MEMBERS", "member_count", CellKind::kNumber},
               {"AVAILABLE", "available", CellKind::kNumber},
               {"LOCKED", "locked", CellKind::kNumber},
               {"DELAYED", "delayed", CellKind::kNumber},
               {"DLQ-PENDING", "dead_letters_pending", CellKind::kNumber},
               {"OLDEST-SECONDS", "oldest_age_seconds", CellKind::kNumber}});
  for (const auto& each : report.partitions) {
    table.Add({each.where.topic, std::to_string(each.where.partition), Text(each.committed),
               Text(each.start), Text(each.end), Text(each.lag), std::to_string(each.readers),
               Text(each.parts.available), Text(each.parts.locked), Text(each.parts.delayed),
               Text(each.parts.dead_letters_due),
               each.parts.oldest_age_ms ? Text(*each.parts.oldest_age_ms / 1000) : ""});
  }
  return table;
}

Table PartitionTable(const GroupReport& report) {
  if (report.info.kind == GroupKind::kShare) return SharePartitionTable(report);
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"COMMITTED", "committed_offset", CellKind::kNumber},
               {"LOG-START", "log_start_offset", CellKind::kNumber},
               {"END", "end_offset", CellKind::kNumber},
               {"LAG", "lag", CellKind::kNumber},
               {"MEMBER", "member"},
               {"CLIENT", "client"},
               {"HOST", "host"}});
  for (const auto& each : report.partitions) {
    const GroupMemberInfo nobody;
    const auto& member = each.member == nullptr ? nobody : *each.member;
    table.Add({each.where.topic, std::to_string(each.where.partition), Text(each.committed),
               Text(each.start), Text(each.end), Text(each.lag), member.member_id, member.client_id,
               member.host});
  }
  return table;
}

std::string Joined(const std::vector<TopicPartition>& partitions) {
  std::string out;
  for (const auto& each : partitions) out += (out.empty() ? "" : ",") + each.Describe();
  return out;
}

Table StreamsMemberTable(const GroupInfo& info) {
  Table table({{"MEMBER", "member"},
               {"INSTANCE", "instance"},
               {"CLIENT", "client"},
               {"HOST", "host"},
               {"PARTITIONS", "partitions", CellKind::kNumber},
               {"ASSIGNED", "assigned", CellKind::kText, ShownIn::kWide},
               {"TARGET", "target", CellKind::kText, ShownIn::kWide},
               {"EPOCH", "epoch", CellKind::kNumber},
               {"TYPE", "type", CellKind::kText, ShownIn::kWide},
               {"PROCESS", "process", CellKind::kText, ShownIn::kWide},
               {"ENDPOINT", "endpoint"},
               {"ACTIVE-TASKS", "active_tasks"},
               {"STANDBY-TASKS", "standby_tasks"}});
  for (const auto& each : info.members) {
    table.Add({each.member_id, each.instance_id.value_or(""), each.client_id, each.host,
               std::to_string(each.assigned.size()), Joined(each.assigned), Joined(each.target),
               Text(each.epoch), info.type(), each.process, each.endpoint,
               fmt::to_string(fmt::join(each.active_tasks, ",")),
               fmt::to_string(fmt::join(each.standby_tasks, ","))});
  }
  return table;
}

Table MemberTable(const GroupInfo& info) {
  if (info.is_streams()) return StreamsMemberTable(info);
  const auto shown = [](bool in_table) { return in_table ? ShownIn::kAll : ShownIn::kWide; };
  const bool has_targets = info.type() == "consumer";
  Table table({{"MEMBER", "member"},
               {"INSTANCE", "instance", CellKind::kText, shown(info.kind != GroupKind::kShare)},
               {"CLIENT", "client"},
               {"HOST", "host"},
               {"PARTITIONS", "partitions", CellKind::kNumber},
               {"ASSIGNED", "assigned"},
               {"TARGET", "target", CellKind::kText, shown(has_targets)},
               {"EPOCH", "epoch", CellKind::kNumber, shown(info.epoch.has_value())},
               {"TYPE", "type", CellKind::kText, shown(has_targets)}});
  for (const auto& each : info.members) {
    table.Add({each.member_id, each.instance_id.value_or(""), each.client_id, each.host,
               std::to_string(each.assigned.size()), Joined(each.assigned), Joined(each.target),
               Text(each.epoch), each.upgraded.value_or(true) ? info.type() : "classic"});
  }
  return table;
}

void PrintText(const GroupReport& report) {
  const GroupInfo& info = report.info;
  const std::string protocol =
      Printable(info.protocol_type + (info.protocol.empty() ? "" : "/" + info.protocol));
  const auto uncommitted = std::ranges::count_if(
      report.partitions, [](const PartitionReport& each) { return !each.committed; });
  const std::string lacking = info.kind == GroupKind::kShare ? ", no start offset is known for "
                                                             : ", no committed offset for ";
  const std::string name = info.is_streams() ? "streams group " + info.group
                                             : client::NameOfGroup(info.kind, info.group);
  PrintLine(Printable(name) + " is " + info.state +
            (protocol.empty() ? "" : ", protocol " + protocol) + ", coordinated by broker " +
            std::to_string(info.coordinator) + ": " + Plural(info.members.size(), "member") +
            ", lag " + std::to_string(report.Lag()) +
            (uncommitted == 0 ? "" : lacking + Plural(uncommitted, "partition")));
  if (!info.not_ready_reason.empty()) PrintLine(Printable(info.not_ready_reason));
  if (info.epoch) {
    PrintLine("type " + info.type() + ", group epoch " + Text(info.epoch) +
              ", target assignment of epoch " + Text(info.target_epoch));
  }
  if (!report.partitions.empty()) {
    PrintLine("");
    std::fputs(PartitionTable(report).ToText().c_str(), stdout);
  }
  if (!info.members.empty()) {
    PrintLine("");
    std::fputs(MemberTable(info).ToText().c_str(), stdout);
  }
}

void PrintForPrograms(Format format, const GroupReport& report) {
  const GroupInfo& info = report.info;
  kafka::JsonText json;
  json.BeginObject();
  for (const auto& [key, value] :
       {std::pair<std::string_view, const std::string&>{"group", info.group},
        {"state", info.state},
        {"protocol_type", info.protocol_type},
        {"protocol", info.protocol}}) {
    AddField(json, key, value);
  }
  Table type(
      {{"", "type"}, {"", "epoch", CellKind::kNumber}, {"", "target_epoch", CellKind::kNumber}});
  type.Add({info.type(), Text(info.epoch), Text(info.target_epoch)});
  type.AddFields(json, 0);
  if (info.is_streams()) AddField(json, "not_ready_reason", info.not_ready_reason);
  AddField(json, "coordinator", info.coordinator);
  AddField(json, "lag", report.Lag());
  AddField(json, "partitions", PartitionTable(report));
  AddField(json, "members", MemberTable(info));
  json.EndObject();
  PrintDocument(format, json.Take());
}

using PartitionReports = std::map<TopicPartition, PartitionReport>;

Result<PartitionReports> ReadOffsets(client::Coordinator& coordinator, GroupKind kind,
                                     client::Moment deadline) {
  PartitionReports out;
  if (kind != GroupKind::kShare) {
    KRONIKA_ASSIGN(const auto committed, client::FetchCommitted(coordinator, {}, deadline));
    for (const auto& [where, each] : committed) out[where].committed = each.offset;
    return out;
  }
  KRONIKA_ASSIGN(const auto positions,
                 client::DescribeShareOffsets(coordinator, deadline, client::LagDetail::kParts));
  for (const auto& [where, each] : positions) {
    PartitionReport& partition = out[where];
    if (each.start_offset >= 0) partition.committed = each.start_offset;
    if (each.lag >= 0) partition.lag = each.lag;
    partition.parts = each.parts;
  }
  return out;
}

}  // namespace

std::int64_t GroupReport::Lag() const {
  std::int64_t total = 0;
  for (const auto& each : partitions) total += each.lag.value_or(0);
  return total;
}

Result<GroupReport> ReportGroup(client::Coordinator& coordinator, client::Moment deadline) {
  KRONIKA_ASSIGN(auto info, client::DescribeGroup(coordinator, deadline));
  KRONIKA_ASSIGN(auto all, ReadOffsets(coordinator, info.kind, deadline));
  // A group of another kind than the one that is described here may still have offsets.
  if (info.state == "Dead" && all.empty()) {
    return Fail(ErrorCode::kNotFound, "there is no such group; `kronika group list` lists them",
                "consumer group " + coordinator.group());
  }
  GroupReport report{.info = std::move(info)};
  for (const auto& member : report.info.members) {
    for (const auto& each : member.assigned) {
      all[each].member = &member;
      ++all[each].readers;
    }
  }
  for (auto& [where, partition] : all) {
    partition.where = where;
    report.partitions.push_back(std::move(partition));
  }
  AddEnds(coordinator.cluster(), report.partitions);
  for (auto& each : report.partitions) {
    if (report.info.kind == GroupKind::kShare || !each.committed || !each.end) continue;
    const broker::ConsumerPosition position{.committed = *each.committed,
                                            .log_start = each.start.value_or(0),
                                            .high_watermark = *each.end};
    each.lag = position.lag();
  }
  return report;
}

void Print(Format format, const GroupReport& report) {
  if (!ForPeople(format)) return PrintForPrograms(format, report);
  PrintText(report);
}

}  // namespace kronika::cmd
