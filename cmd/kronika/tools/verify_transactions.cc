// See verify_transactions.h.
#include "cmd/kronika/tools/verify_transactions.h"

#include <fmt/core.h>

#include <cstdio>
#include <filesystem>

#include "base/plural.h"
#include "client/crew.h"
#include "client/transactions.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/verify/committed_reader.h"
#include "cmd/verify/transformer.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using verify::Outcome;
using verify::Role;

constexpr client::Milliseconds kSamplePause{250};
constexpr char kNothingCommitted[] = "no transaction was committed, so nothing is verified";

struct TransactionNumbers {
  std::int64_t partitions = 0;
  std::int64_t rate = 0;
  std::int64_t seconds = 0;
  std::int64_t abort_percent = 0;
  std::int64_t timeout_ms = 0;
};

Result<TransactionNumbers> ReadTransactionNumbers(const Arguments& arguments) {
  TransactionNumbers out;
  KRONIKA_ASSIGN(out.partitions, ReadNumber(arguments, "--partitions", {1, 100}));
  KRONIKA_ASSIGN(out.rate, ReadNumber(arguments, "--rate", {0, 1'000'000}));
  KRONIKA_ASSIGN(out.seconds, ReadNumber(arguments, "--seconds", {1, 1'000'000'000}));
  KRONIKA_ASSIGN(out.abort_percent, ReadNumber(arguments, "--abort-percent", {0, 99}));
  KRONIKA_ASSIGN(out.timeout_ms, ReadNumber(arguments, "--transaction-timeout-ms", {1, INT32_MAX}));
  return out;
}

// Short times, so that compaction and retention are at work within a run.
std::vector<std::pair<std::string, std::string>> ConfigsOf(Role role) {
  if (role == Role::kCompacted) {
    return {{"cleanup.policy", "compact"},
            {"segment.ms", "2000"},
            {"min.cleanable.dirty.ratio", "0.01"},
            {"delete.retention.ms", "10000"}};
  }
  if (role == Role::kExpiring)
    return {{"cleanup.policy", "delete"}, {"segment.ms", "2000"}, {"retention.ms", "5000"}};
  return {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
}

// The topics as they are, or new ones. Where each partition ends now is where the run starts.
Result<verify::TransactionRun> PrepareTopics(Cluster& cluster, const std::string& name,
                                             std::int32_t partitions) {
  verify::TransactionRun run{.number = client::WallMicroseconds(), .name = name};
  for (const Role role : verify::kRoles) {
    const std::string topic = run.TopicOf(role);
    if (const auto found = cluster.DescribeTopic(topic);
        !found && found.error().code == ErrorCode::kNotFound) {
      const client::NewTopic wanted{
          .name = topic, .partitions = partitions, .configs = ConfigsOf(role)};
      KRONIKA_TRY(client::CreateTopic(cluster, wanted));
    }
    KRONIKA_ASSIGN(const auto ends,
                   client::ListOffsets(cluster, topic, client::kEndOfLog,
                                       client::Now() + PatienceOf(cluster.options())));
    if (std::ssize(ends) != partitions) {
      return Fail(
          ErrorCode::kAlreadyExists,
          fmt::format(
              "the topic's partition count is {0}; specify --partitions {0} or another --name",
              ends.size()),
          "topic " + topic);
    }
    for (const auto& [partition, end] : ends) run.starts[{role, partition}] = end;
  }
  return run;
}

// Sets `run` to that of the history.
Result<std::unique_ptr<verify::HistoryFile>> OpenHistory(const Arguments& arguments,
                                                         Cluster& cluster, std::int64_t partitions,
                                                         verify::TransactionRun& run) {
  const std::string& path = arguments.Text("--history");
  if (arguments.Has("--resume")) {
    KRONIKA_ASSIGN(const auto history, verify::ReadTransactionHistoryFile(path));
    run = history.run;
    return verify::HistoryFile::Resume(path);
  }
  KRONIKA_ASSIGN(
      run, PrepareTopics(cluster, arguments.Text("--name"), static_cast<std::int32_t>(partitions)));
  if (std::error_code ignored; std::filesystem::exists(path, ignored))
    std::fprintf(stderr, "kronika: overwriting the history file %s\n", path.c_str());
  return verify::HistoryFile::Create(path, HeadLines(run));
}

// Transactions may fail while brokers are killed on purpose. A run in which all did proves nothing.
Status RunLoad(Cluster& cluster, const verify::TransformOptions& options,
               verify::HistoryFile& history, verify::TransformCounters& counters) {
  std::vector<Status> ends(static_cast<std::size_t>(options.run.partitions()));
  {
    const client::Crew crew(ends.size(), [&](std::size_t i) {
      ends[i] = verify::Transform(options, static_cast<std::int32_t>(i), history, counters);
    });
    Progress progress;
    while (client::Now() < options.end && !counters.denied && !history.failed()) {
      verify::SampleReplicas(cluster, options.run, history);
      client::Pause(kSamplePause);
      if (!progress.due()) continue;
      progress.ShowUntil({{"committed", std::to_string(counters.committed)},
                          {"aborted", std::to_string(counters.aborted)},
                          {"failed", std::to_string(counters.failed)}},
                         options.end);
    }
    progress.Finish();
  }
  if (history.failed())
    return Fail(ErrorCode::kIo,
                "the history file could not be written completely; check the disk of --history");
  std::string why;
  for (const Status& end : ends) {
    if (client::IsDenied(end)) return end;
    if (!end) why = ": " + end.error().Describe();
  }
  if (counters.committed == 0) return Fail(ErrorCode::kUnavailable, kNothingCommitted + why);
  if (!why.empty())
    std::fprintf(stderr, "kronika: note: a transaction failed with%s\n", why.c_str());
  return {};
}

}  // namespace

int RunTransactions(const Arguments& arguments, const ClientSetup& setup) {
  const auto numbers = ReadTransactionNumbers(arguments);
  if (!numbers) return UsageError(numbers.error());
  verify::TransformOptions options{
      .client = setup.options,
      .rate = numbers->rate,
      .abort_percent = numbers->abort_percent,
      .transaction_timeout = client::Milliseconds(numbers->timeout_ms)};
  options.client.missing_patience = PatienceOf(setup.options);  // topics may have to be made
  Cluster cluster(options.client);
  const auto version = client::TransactionVersion(cluster);
  if (!version) return OperationError(version.error());
  options.has_second_version = *version == 2;
  const auto history = OpenHistory(arguments, cluster, numbers->partitions, options.run);
  if (!history) return OperationError(history.error());
  options.end = client::Now() + std::chrono::seconds(numbers->seconds);
  verify::TransformCounters counters;
  if (const Status ran = RunLoad(cluster, options, **history, counters); !ran)
    return OperationError(ran.error());
  return kExitOk;
}

Result<Verdict> CheckTransactionHistory(Cluster& cluster, const std::string& path,
                                        const verify::ScanOptions& options) {
  KRONIKA_ASSIGN(auto history, verify::ReadTransactionHistoryFile(path));
  KRONIKA_ASSIGN(auto state, verify::ReadFinalState(cluster, options, history));
  verify::CheckTransactions(history, state.offsets, state.findings);
  std::map<Outcome, std::size_t> outcomes;
  for (const auto& [number, each] : history.transactions) ++outcomes[each.outcome];
  if (state.findings.empty() && outcomes[Outcome::kCommitted] == 0)
    return Fail(ErrorCode::kInvalidArgument, kNothingCommitted, path);
  std::size_t records = 0;
  for (const auto& reading : history.readings) records += reading.records.size();
  return Verdict{.findings = std::move(state.findings),
                 .counts = fmt::format(
                     "transactions of {}: {}, {}, {} unfinished, {} unanswered, {} cut off between "
                     "their markers, {} read",
                     history.run.name, Plural(outcomes[Outcome::kCommitted], "commit"),
                     Plural(outcomes[Outcome::kAborted], "abort"), outcomes[Outcome::kUnfinished],
                     outcomes[Outcome::kCommitAsked], state.cut_off, Plural(records, "record"))};
}

std::vector<Option> TransactionOptionList() {
  return {
      {.name = "--name",
       .value = "NAME",
       .help = "Name prefix for the four topics, the group and the transactional ids",
       .default_value = "verify"},
      {.name = "--partitions",
       .value = "N",
       .help = "Number of partitions per topic; also the number of producers",
       .default_value = "5"},
      {.name = "--rate",
       .value = "N",
       .help = "Total transactions per second; 0 is unlimited",
       .default_value = "50"},
      {.name = "--seconds", .value = "N", .help = "How long to run", .default_value = "10"},
      {.name = "--abort-percent",
       .value = "N",
       .help = "Percentage of transactions to abort deliberately",
       .default_value = "10"},
      {.name = "--transaction-timeout-ms",
       .value = "MS",
       .help = "Transaction timeout, after which the cluster aborts an open transaction",
       .default_value = "10000"},
      {.name = "--history",
       .value = "FILE",
       .help = "History file that records operations and reads",
       .default_value = "kronika-verify.history"},
      {.name = "--resume", .help = "Resume an interrupted run with its history file and topics"}};
}

}  // namespace kronika::cmd
