// `kronika topic trim`: deletes the records of partitions below an offset or a time.
//
// Main thread. Exit code 1: some partition was not trimmed.
#include <algorithm>

#include "base/plural.h"
#include "base/text/time_text.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/admin/trim.h"
#include "client/net/clock.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using Offsets = std::map<std::int32_t, std::int64_t>;

// What was given for --before.
struct Limit {
  std::optional<std::int64_t> offset;
  std::optional<std::int64_t> time;  // neither: the end
};

Result<Limit> ReadLimit(const std::string& text) {
  if (text == "end") return Limit{};
  if (const auto offset = ParseWhole<std::int64_t>(text); offset && *offset >= 0)
    return Limit{.offset = offset, .time = {}};
  const auto time = ParseDateTime(text);
  if (time && *time > client::WallMilliseconds()) {
    return Fail(ErrorCode::kInvalidArgument,
                "'" + text +
                    "' is not in the past (times are UTC unless a zone is given); 'end' deletes "
                    "all records",
                "--before");
  }
  if (time) return Limit{.offset = {}, .time = *time};
  return Fail(ErrorCode::kInvalidArgument,
              "'" + text + "' is not an offset, a time like 2026-11-21T17:05, or 'end'",
              "--before");
}

// The first offset that stays, by partition.
Result<Offsets> FirstThatStay(Cluster& cluster, const TopicChoice& choice, const Limit& limit,
                              const Offsets& ends, client::Moment deadline) {
  Offsets found = ends;
  if (limit.time) {
    KRONIKA_ASSIGN(auto at, client::ListOffsets(cluster, choice.topic,
                                                std::max<std::int64_t>(*limit.time, 0), deadline));
    for (const auto& [partition, offset] : at) {
      if (offset >= 0) found[partition] = offset;
    }
  }
  Offsets out;
  for (const auto& [partition, offset] : found) {
    if (choice.Includes(partition)) out[partition] = limit.offset.value_or(offset);
  }
  for (const auto partition : choice.partitions) {
    if (out.contains(partition)) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "the topic has only " + Plural(ends.size(), "partition"),
                choice.topic + ":" + std::to_string(partition));
  }
  return out;
}

// One topic's partitions, before anything is deleted.
struct TrimPlan {
  std::string topic;
  Offsets starts;
  Offsets ends;
  Offsets stay;
};

Result<TrimPlan> PlanTrim(Cluster& cluster, const TopicChoice& choice, const Limit& limit) {
  const auto deadline = cluster.RequestDeadline();
  KRONIKA_ASSIGN(const auto topic, cluster.DescribeTopic(choice.topic));
  if (topic.internal)
    return Fail(ErrorCode::kInvalidArgument, "an internal topic cannot be trimmed", choice.topic);
  KRONIKA_ASSIGN(auto starts,
                 client::ListOffsets(cluster, choice.topic, client::kStartOfLog, deadline));
  KRONIKA_ASSIGN(auto ends,
                 client::ListOffsets(cluster, choice.topic, client::kEndOfLog, deadline));
  KRONIKA_ASSIGN(auto stay, FirstThatStay(cluster, choice, limit, ends, deadline));
  for (const auto& [partition, offset] : stay) {
    if (offset <= ends.at(partition)) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "the partition ends at " + std::to_string(ends.at(partition)),
                choice.topic + ":" + std::to_string(partition));
  }
  return TrimPlan{choice.topic, std::move(starts), std::move(ends), std::move(stay)};
}

// False: some partition was not trimmed.
bool Carry(Cluster& cluster, const TrimPlan& plan, bool dry_run, Table& table) {
  const auto deadline = cluster.RequestDeadline();
  const auto done = dry_run ? std::map<std::int32_t, client::Trimmed>{}
                            : client::TrimPartitions(cluster, plan.topic, plan.stay, deadline);
  const std::string expected = dry_run ? client::WhyNotTrimmable(cluster, plan.topic) : "";
  bool all = true;
  for (const auto& [partition, offset] : plan.stay) {
    const std::int64_t before = plan.starts.at(partition);
    const auto trimmed = done.find(partition);
    const std::string error = trimmed == done.end() ? expected : trimmed->second.error;
    const bool moves = offset > before;
    all = all && error.empty();
    table.Add({plan.topic, std::to_string(partition), std::to_string(before),
               std::to_string(error.empty() ? std::max(before, offset) : before),
               std::to_string(plan.ends.at(partition)),
               !error.empty() ? error
               : dry_run      ? "not changed"
               : moves        ? "trimmed"
                              : "began there already"});
  }
  return all;
}

int Trim(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto choices = ReadChoices(arguments, "PARTITION");
  if (!choices) return UsageError(choices.error());
  const auto limit = ReadLimit(arguments.Text("--before"));
  if (!limit) return UsageError(limit.error());
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"STARTED", "started", CellKind::kNumber},
               {"STARTS", "starts", CellKind::kNumber},
               {"END", "end", CellKind::kNumber},
               {"RESULT", "result"}});
  // What is wrong with one of them is found before the first one loses anything.
  std::vector<TrimPlan> plans;
  for (const auto& choice : *choices) {
    auto plan = PlanTrim(cluster, choice, *limit);
    if (!plan) return OperationError(plan.error());
    plans.push_back(std::move(*plan));
  }
  bool all = true;
  for (const auto& plan : plans)
    all = Carry(cluster, plan, arguments.Has("--dry-run"), table) && all;
  Print(format, table);
  return all ? kExitOk : kExitError;
}

}  // namespace

CommandList TopicTrimCommands() {
  return {{.noun = "topic",
           .verb = "trim",
           .help = "Permanently delete the oldest records of partitions",
           .options = WithClientOptions(
               {{.name = "PARTITION",
                 .help = "TOPIC:P,... or TOPIC for all of its partitions; repeatable",
                 .required = true,
                 .repeated = true},
                {.name = "--before",
                 .value = "WHERE",
                 .help = "Delete records before this offset or time, such as 2026-11-21T17:05 "
                         "(UTC); 'end' deletes all records",
                 .required = true},
                kDryRunOption}),
           .run = &WithCluster<Trim>}};
}

}  // namespace kronika::cmd
