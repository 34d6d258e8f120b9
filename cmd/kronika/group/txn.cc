// `kronika txn`: lists, describes and aborts transactions.
//
// Main thread. An abort is the coordinator's decision: a marker in one partition would tear a
// transaction that commits in the others. Only one that no coordinator knows gets a marker from
// here.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <strings.h>

#include <algorithm>

#include "base/text/time_text.h"
#include "client/hanging.h"
#include "cmd/cli/name_filter.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/watch.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::Coordinator;
using client::TransactionInfo;

constexpr const char* kStates[] = {"Empty",        "Ongoing",        "PrepareCommit",
                                   "PrepareAbort", "CompleteCommit", "CompleteAbort"};

// -1: it is not open.
std::int64_t OpenMilliseconds(const TransactionInfo& info) {
  if (!info.open_since_ms) return -1;
  return std::max<std::int64_t>(0, client::WallMilliseconds() - *info.open_since_ms);
}

Table TableOf(const std::vector<TransactionInfo>& transactions) {
  Table table({{"ID", "transactional_id"},
               {"STATE", "state"},
               {"OPEN-MS", "open_ms", CellKind::kNumber},
               {"TIMEOUT-MS", "timeout_ms", CellKind::kNumber},
               {"PARTITIONS", "partition_count", CellKind::kNumber},
               {"PRODUCER", "producer_id", CellKind::kNumber},
               {"EPOCH", "producer_epoch", CellKind::kNumber},
               {"COORDINATOR", "coordinator", CellKind::kNumber}});
  for (const auto& each : transactions) {
    table.Add({each.id, each.state,
               each.open_since_ms ? std::to_string(OpenMilliseconds(each)) : "",
               std::to_string(each.timeout.count()), std::to_string(each.partitions.size()),
               std::to_string(each.producer.id), std::to_string(each.producer.epoch),
               std::to_string(each.coordinator)});
  }
  return table;
}

Result<std::vector<std::string>> ReadStates(const Arguments& arguments) {
  std::vector<std::string> out;
  for (const std::string& given : arguments.List("--state")) {
    const auto* found = std::ranges::find_if(
        kStates, [&](const char* state) { return ::strcasecmp(state, given.c_str()) == 0; });
    if (found == std::end(kStates)) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("'{}' is not one of {}", given, fmt::join(kStates, ", ")), "--state");
    }
    out.emplace_back(*found);
  }
  return out;
}

int TxnList(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto named = ReadNameFilter(arguments, "ID");
  if (!named) return UsageError(named.error());
  const auto states = ReadStates(arguments);
  if (!states) return UsageError(states.error());
  const auto age =
      arguments.Has("--older-than") ? ParseDuration(arguments.Text("--older-than")) : -1;
  if (!age) return UsageError({age.error().code, age.error().text, "--older-than"});
  if (const auto version = client::TransactionVersion(cluster); !version)
    return OperationError(version.error());
  if (arguments.Has("--topic")) {
    const auto topic = cluster.DescribeTopic(arguments.Text("--topic"));
    if (!topic) return OperationError(topic.error());
  }
  auto listed = client::ListTransactions(cluster, *states);
  if (!listed) return OperationError(listed.error());
  std::erase_if(*listed, [&](const TransactionInfo& each) {
    if (!(*named)(each.id) || OpenMilliseconds(each) < *age) return true;
    return arguments.Has("--topic") &&
           std::ranges::count(each.partitions, arguments.Text("--topic"),
                              &client::TopicPartition::topic) == 0;
  });
  Print(format, TableOf(*listed));
  return kExitOk;
}

Result<Coordinator> CoordinatorOfId(const Arguments& arguments, Cluster& cluster) {
  const std::string& id = arguments.Text("ID");
  if (id.empty() || id.size() > INT16_MAX)
    return Fail(ErrorCode::kInvalidArgument, "must be 1 to 32767 bytes long", "ID");
  return Coordinator(cluster, id, client::CoordinatorOf::kTransactionalId);
}

Result<TransactionInfo> Find(Coordinator& coordinator) {
  KRONIKA_TRY(client::TransactionVersion(coordinator.cluster()));
  return client::DescribeTransaction(coordinator, coordinator.cluster().RequestDeadline());
}

int TxnDescribe(const Arguments& arguments, Cluster& cluster, Format format) {
  auto coordinator = CoordinatorOfId(arguments, cluster);
  if (!coordinator) return UsageError(coordinator.error());
  const auto info = Find(*coordinator);
  if (!info) return OperationError(info.error());
  const auto firsts = client::FirstOffsets(cluster, *info);
  Table partitions({{"TOPIC", "topic"},
                    {"PARTITION", "partition", CellKind::kNumber},
                    {"FIRST-OFFSET", "first_offset", CellKind::kNumber}});
  for (const auto& where : info->partitions) {
    partitions.Add({where.topic, std::to_string(where.partition),
                    firsts.contains(where) ? std::to_string(firsts.at(where)) : ""});
  }
  if (ForPeople(format)) {
    Print(format, TableOf({*info}));
    if (partitions.empty()) return kExitOk;
    PrintLine("");
    Print(format, partitions);
    return kExitOk;
  }
  kafka::JsonText json;
  json.BeginObject();
  TableOf({*info}).AddFields(json, 0);
  AddField(json, "partitions", partitions);
  json.EndObject();
  PrintDocument(format, json.Take());
  return kExitOk;
}

int Abort(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  setup->options.waits = WaitNotice();
  Cluster cluster(setup->options);
  auto coordinator = CoordinatorOfId(arguments, cluster);
  if (!coordinator) return UsageError(coordinator.error());
  const auto info = Find(*coordinator);
  if (!info) return OperationError(info.error());
  if (info->state != "Ongoing") {
    const char* why = info->state.starts_with("Prepare")
                          ? "the transaction is already committing or aborting, and completes when "
                            "all its partitions have leaders and enough replicas in sync; `kronika "
                            "txn describe` lists them"
                          : "there is no open transaction";
    return OperationError({ErrorCode::kInvalidArgument,
                           fmt::format("nothing was done in the state {}: {}", info->state, why),
                           coordinator->Describe()});
  }
  const bool dry_run = arguments.Has("--dry-run");
  if (!dry_run) {
    // The shortest timeout is within every broker's limit; the next producer brings its own.
    auto taken = client::TakeTransactionalId(*coordinator, client::Milliseconds(1),
                                             cluster.RequestDeadline());
    if (!taken && !client::IsDenied(taken))
      taken.error().text += "; `kronika txn describe` shows whether the abort has begun";
    if (!taken) return OperationError(taken.error());
  }
  Table table({{"ID", "transactional_id"},
               {"PRODUCER", "producer_id", CellKind::kNumber},
               {"FENCED", "fenced", CellKind::kYesOrNo}});
  table.Add({info->id, std::to_string(info->producer.id), dry_run ? "no" : "yes"});
  // The producer's commit may have come first, and no answer tells.
  PrintOutcome(setup->format,
               fmt::format("{0}: producer {1} {2} fenced, and its open transaction {2} aborted",
                           coordinator->Describe(), info->producer.id, dry_run ? "would be" : "is"),
               table);
  return kExitOk;
}

int Hanging(const Arguments& arguments, Cluster& cluster, Format format) {
  if (const auto version = client::TransactionVersion(cluster); !version)
    return OperationError(version.error());
  const auto hanging = client::FindHanging(cluster, arguments.List("--topic"));
  if (!hanging) return OperationError(hanging.error());
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"FIRST-OFFSET", "first_offset", CellKind::kNumber},
               {"PRODUCER", "producer_id", CellKind::kNumber},
               {"ABORTED", "aborted", CellKind::kYesOrNo}});
  int exit_code = kExitOk;
  for (const auto& each : *hanging) {
    const Status done = arguments.Has("--abort") ? AbortInPartition(cluster, each) : Status();
    if (!done) exit_code = OperationError(done.error());
    table.Add({each.where.topic, std::to_string(each.where.partition),
               std::to_string(each.first_offset), std::to_string(each.producer_id),
               done && arguments.Has("--abort") ? "yes" : "no"});
  }
  if (table.empty() && ForPeople(format)) {
    PrintLine("no hanging transactions");
  } else {
    Print(format, table);
  }
  return exit_code;
}

constexpr Option kId{.name = "ID", .help = "The transactional id", .required = true};

}  // namespace

CommandList TxnCommands() {
  return {
      {.noun = "txn",
       .verb = "list",
       .help = "List transactional ids, and how long their transactions have been open",
       .options = WithClientOptions(
           {{.name = "ID", .help = "Only these ids", .repeated = true},
            kRegexOption,
            {.name = "--state",
             .value = "STATE",
             .help = "Only in this state, such as Ongoing; repeatable",
             .repeated = true},
            {.name = "--topic",
             .value = "TOPIC",
             .help = "Only transactions that are open in this topic"},
            {.name = "--older-than",
             .value = "DURATION",
             .help = "Only transactions open for at least this long, such as 90s"},
            kWatchOption}),
       .run = &Watched<TxnList>},
      {.noun = "txn",
       .verb = "describe",
       .help = "Show a transaction's state and where it begins in each partition",
       .options = WithClientOptions({kId, kWatchOption}),
       .run = &Watched<TxnDescribe>},
      {.noun = "txn",
       .verb = "abort",
       .help = "Abort an open transaction in all its partitions, and fence its producer",
       .options = WithClientOptions({kId, kDryRunOption}),
       .run = &Abort},
      {.noun = "txn",
       .verb = "hanging",
       .help = "Find hanging transactions: open in a partition but unknown to any coordinator, for "
               "example after a recovery",
       .options = WithClientOptions(
           {{.name = "--topic", .value = "TOPIC", .help = "Only in this topic", .repeated = true},
            {.name = "--abort",
             .help = "Abort the hanging transactions, even if other partitions have committed"}}),
       .run = &WithCluster<Hanging>}};
}

}  // namespace kronika::cmd
