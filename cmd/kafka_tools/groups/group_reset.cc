// --reset-offsets of kafka-consumer-groups.sh and kafka-share-groups.sh.
//
// The new offsets of all groups are worked out before the first is committed.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <array>
#include <set>
#include "base/plural.h"
#include "base/text/time_text.h"
#include "client/admin/admin.h"
#include "client/offsets_csv_field.h"
#include "client/reset/offset_planner.h"
#include "client/share_groups.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/groups/group_tools.h"
#include "cmd/kafka_tools/groups/offsets_csv.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/java_text.h"

namespace kronika::cmd {
namespace {

using client::CommittedOffsets;
using client::TopicPartition;
using kafka::KafkaError;

constexpr auto kScenarios = std::to_array<std::string_view>(
    {"--to-offset", "--to-datetime", "--by-duration", "--to-earliest", "--to-latest",
     "--to-current", "--shift-by", "--from-file"});

// Where the offsets go.
struct Scenario {
  client::SeekTarget target;
  std::optional<OffsetsByGroup> file = {};  // has each partition's target, with --from-file
};

Result<client::SeekTarget> ReadScenarioTarget(const Arguments& arguments, std::string_view option) {
  using enum client::SeekTarget::To;
  if (option == "--to-earliest") return client::SeekTarget{kEarliest};
  if (option == "--to-latest") return client::SeekTarget{kLatest};
  if (option == "--to-current") return client::SeekTarget{kCurrent};
  if (option == "--to-offset" || option == "--shift-by") {
    KRONIKA_ASSIGN(const auto number, OptionalNumber(arguments, option, 0));
    return client::SeekTarget{option == "--to-offset" ? kOffset : kShift, number};
  }
  const bool ago = option == "--by-duration";
  KRONIKA_ASSIGN(const auto ms, ago ? ParseDuration(arguments.Text(option))
                                    : ParseDateTime(arguments.Text(option)));
  return client::SeekTarget{kTime, ago ? client::WallMilliseconds() - ms : ms};
}

Result<Scenario> ReadScenario(const Arguments& arguments) {
  const auto given =
      std::ranges::find_if(kScenarios, [&](std::string_view each) { return arguments.Has(each); });
  if (given == kScenarios.end())
    return BadInput(
        fmt::format("Option '[reset-offsets]' requires one of the following scenarios: {}",
                    fmt::join(kScenarios, ", ")));
  if (*given == "--from-file") {
    const auto& groups = arguments.List("--group");
    KRONIKA_ASSIGN(
        const auto file,
        ReadOffsetsCsv(arguments.Text(*given),
                       groups.size() == 1 ? std::optional(groups.front()) : std::nullopt));
    return Scenario{.target = {client::SeekTarget::To::kOffset}, .file = file};
  }
  KRONIKA_ASSIGN(const auto target, ReadScenarioTarget(arguments, *given));
  return Scenario{target};
}

std::vector<TopicPartition> PartitionsInJavaOrder(const CommittedOffsets& offsets) {
  std::vector<TopicPartition> out;
  for (const auto& [where, offset] : offsets) out.push_back(where);
  ArrangeAsJava(out, kJavaCapacity,
                [](const auto& each) { return JavaHashOf(each.topic, each.partition); });
  return out;
}

Status CheckExistence(client::Cluster& cluster, const CommittedOffsets& offsets) {
  std::set<std::string> names;
  for (const auto& [where, offset] : offsets) names.insert(where.topic);
  KRONIKA_ASSIGN(const auto info, cluster.Describe(std::vector(names.begin(), names.end())));
  std::vector<std::string> missing;
  for (const auto& [where, offset] : offsets) {
    if (where.partition < 0)
      return std::unexpected(
          client::FromKafka(KafkaError::kUnknownTopicOrPartition, "topic " + where.topic));
    const auto topic = std::ranges::find(info.topics, where.topic, &client::TopicInfo::name);
    if (topic == info.topics.end() || topic->Find(where.partition) == nullptr)
      missing.push_back(where.Describe());
  }
  if (missing.empty()) return {};
  return std::unexpected(client::FromKafka(
      KafkaError::kUnknownTopicOrPartition, "the reset",
      fmt::format("The partitions \"{}\" do not exist", fmt::join(missing, ","))));
}

// Chooses a group's partitions, and prints the errors and warnings of Kafka's tool.
class GroupReset {
 public:
  GroupReset(client::Cluster& cluster, const Arguments& arguments, GroupKind kind,
             Scenario scenario)
      : cluster_(cluster), arguments_(arguments), kind_(kind), scenario_(std::move(scenario)) {}

  // The new offsets of `group`; none, and a printed reason, for one that cannot be reset.
  Result<CommittedOffsets> Plan(const std::string& group) {
    client::Coordinator coordinator(cluster_, group);
    KRONIKA_ASSIGN(const auto info, client::DescribeGroup(coordinator, cluster_.RequestDeadline()));
    if (info.state != "Dead" && info.kind != kind_) {
      return std::unexpected(
          client::FromKafka(KafkaError::kGroupIdNotFound, NameOfGroup(kind_, group),
                            fmt::format("Group {} is not a {} group.", group, NameOf(kind_))));
    }
    if (info.state != "Empty" && info.state != "Dead") {
      if (kind_ == GroupKind::kShare)
        return std::unexpected(
            client::FromKafka(KafkaError::kNonEmptyGroup, NameOfGroup(kind_, group)));
      PrintLine(
          fmt::format("\nError: Assignments can only be reset if the group '{}' is inactive, but "
                      "the current state is {}.",
                      Printable(group), info.state));
      return {};
    }
    auto offsets = Scope(coordinator);
    if (!offsets) return offsets;
    KRONIKA_TRY(CheckExistence(cluster_, *offsets));
    for (const TopicPartition& where : PartitionsInJavaOrder(*offsets)) {
      KRONIKA_ASSIGN(const auto offset, NewOffset(where, (*offsets)[where].offset));
      (*offsets)[where] = {.offset = offset};
    }
    return offsets;
  }

 private:
  // The partitions to reset, each with the file's offset, the committed one, or -1.
  Result<CommittedOffsets> Scope(client::Coordinator& coordinator) {
    if (scenario_.file) {
      const CommittedOffsets& listed = (*scenario_.file)[coordinator.group()];
      if (listed.empty())
        PrintLine(fmt::format("\nError: No reset plan for group {} found.",
                              Printable(coordinator.group())));
      return listed;
    }
    auto committed = client::FetchGroupOffsets(coordinator, kind_, cluster_.RequestDeadline());
    if (!committed || arguments_.Has("--all-topics")) return committed;
    KRONIKA_ASSIGN(const auto chosen, ChosenPartitions(cluster_, arguments_));
    CommittedOffsets out;
    for (const TopicPartition& where : chosen) out[where] = (*committed)[where];
    return out;
  }

  Result<std::int64_t> NewOffset(const TopicPartition& where, std::int64_t old) {
    using enum client::SeekTarget::To;
    const client::SeekTarget target =
        scenario_.file ? client::SeekTarget{kOffset, old} : scenario_.target;
    if (target.to == kShift && old < 0) {
      return BadInput(fmt::format(
          "Cannot shift offset for partition {} since there is no current committed offset",
          where.Describe()));
    }
    KRONIKA_ASSIGN(const auto resolved, planner_.Resolve(where, target, old));
    if (resolved.fell_back_to_end) {
      PrintLine(fmt::format(
          "\nWarn: Partition {} from topic {} is empty. Falling back to latest known offset.",
          where.partition, where.topic));
    }
    // Kafka's tool keeps a current offset even if it lies outside the log.
    if (target.to != kOffset && target.to != kShift) return resolved.offset;
    return WithinLog(where, resolved.offset);
  }

  Result<std::int64_t> WithinLog(const TopicPartition& where, std::int64_t wanted) {
    KRONIKA_ASSIGN(const auto offset, planner_.Clamp(where, wanted));
    if (offset != wanted) {
      PrintToolWarning(fmt::format(
          "New offset ({}) is {} offset for topic partition {}. Value will be set to {}", wanted,
          wanted > offset ? "higher than latest" : "lower than earliest", where.Describe(),
          offset));
    }
    return offset;
  }

  client::Cluster& cluster_;
  const Arguments& arguments_;
  GroupKind kind_;
  Scenario scenario_;
  client::OffsetPlanner planner_{cluster_};
};

Status Commit(client::Cluster& cluster, GroupKind kind, const OffsetsByGroup& plans) {
  for (const auto& [group, offsets] : plans) {
    if (offsets.empty()) continue;
    client::Coordinator coordinator(cluster, group);
    KRONIKA_ASSIGN(const auto refused,
                   client::SetGroupOffsets(coordinator, kind, offsets, cluster.RequestDeadline()));
    if (refused.empty()) continue;
    const auto& [where, error] = *refused.begin();
    return std::unexpected(
        client::FromKafka(error, NameOfGroup(kind, group) + ", " + where.Describe()));
  }
  return {};
}

void ReportUnusedRows(const OffsetsByGroup& file, const OffsetsByGroup& plans) {
  for (const auto& [group, offsets] : file) {
    if (plans.contains(group)) continue;
    PrintToolWarning(fmt::format("the file has {} for the group '{}', which is not selected",
                                 Plural(offsets.size(), "unused row"), Printable(group)));
  }
}

void PrintNewOffsets(const Arguments& arguments, const PaddedRows& rows) {
  if (!arguments.Has("--export")) {
    PrintLine("");
    PrintPadded({{"GROUP", 15, true}, {"TOPIC", 15, true}, {"PARTITION", 10}, {"NEW-OFFSET"}},
                rows);
    return;
  }
  const bool one_group = arguments.List("--group").size() == 1;
  for (const auto& row : rows)
    PrintData(fmt::format("{}{},{},{}\n", one_group ? "" : client::OffsetsCsvField(row[0]) + ",",
                          client::OffsetsCsvField(row[1]), row[2], row[3]));
  PrintLine("");
}

}  // namespace

UseCheck CheckOneScenario(const Arguments& arguments) {
  if (arguments.Has("--dry-run") && arguments.Has("--execute"))
    return Misuse("Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  for (auto each = kScenarios.begin(); each != kScenarios.end(); ++each)
    KRONIKA_TRY(Exclude(arguments, *each, std::vector(each + 1, kScenarios.end())));
  return {};
}

Status ResetChosenGroups(client::Cluster& cluster, const Arguments& arguments, GroupKind kind) {
  KRONIKA_ASSIGN(const auto scenario, ReadScenario(arguments));
  KRONIKA_ASSIGN(const auto groups, ChosenGroups(cluster, arguments, kind));
  GroupReset reset(cluster, arguments, kind, scenario);
  OffsetsByGroup plans;
  PaddedRows rows;
  for (const std::string& group : InJavaOrder(groups)) {
    KRONIKA_ASSIGN(auto plan, reset.Plan(group));
    for (const TopicPartition& where : PartitionsInJavaOrder(plan))
      rows.push_back({group, where.topic, std::to_string(where.partition),
                      std::to_string(plan[where].offset)});
    plans[group] = std::move(plan);
  }
  if (scenario.file) ReportUnusedRows(*scenario.file, plans);
  if (arguments.Has("--execute")) KRONIKA_TRY(Commit(cluster, kind, plans));
  PrintNewOffsets(arguments, rows);
  return {};
}

}  // namespace kronika::cmd
