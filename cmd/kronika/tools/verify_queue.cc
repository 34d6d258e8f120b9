// See verify_queue.h.
#include "cmd/kronika/tools/verify_queue.h"

#include <fmt/core.h>

#include <filesystem>

#include "base/plural.h"
#include "client/crew.h"
#include "client/transactions.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/verify/queue_checker.h"
#include "cmd/verify/queue_load.h"
#include "cmd/verify/queue_reader.h"

namespace kronika::cmd {
namespace {

// One for each version of the transaction protocol.
constexpr std::size_t kQueueProducers = 2;
constexpr client::Milliseconds kPositionPause{250};

struct QueueNumbers {
  std::int64_t partitions = 0;
  std::int64_t workers = 0;
  std::int64_t rate = 0;
  std::int64_t seconds = 0;
  std::int64_t abort_percent = 0;
  std::int64_t tolerance_ms = 0;
};

Result<QueueNumbers> ReadQueueNumbers(const Arguments& arguments) {
  QueueNumbers out;
  KRONIKA_ASSIGN(out.partitions, ReadNumber(arguments, "--partitions", {1, 100}));
  KRONIKA_ASSIGN(out.workers, ReadNumber(arguments, "--workers", {2, 64}));
  KRONIKA_ASSIGN(out.rate, ReadNumber(arguments, "--rate", {2, 1'000'000}));
  KRONIKA_ASSIGN(out.seconds, ReadNumber(arguments, "--seconds", {1, 1'000'000'000}));
  KRONIKA_ASSIGN(out.abort_percent, ReadNumber(arguments, "--abort-percent", {0, 99}));
  KRONIKA_ASSIGN(out.tolerance_ms, ReadNumber(arguments, "--clock-tolerance-ms", {0, 60'000}));
  return out;
}

Status RunQueueLoad(client::Cluster& cluster, verify::QueueLoad& load, std::size_t workers) {
  KRONIKA_ASSIGN(const auto version, client::TransactionVersion(cluster));
  std::vector<Status> ends(kQueueProducers + workers);
  {
    const client::Crew crew(ends.size(), [&](std::size_t i) {
      if (i < kQueueProducers) {
        ends[i] =
            verify::ProduceToQueue(load, static_cast<std::int32_t>(i), version == 2 && i == 0);
      } else {
        const bool expiring = (i - kQueueProducers) % 4 == 0;
        ends[i] =
            verify::WorkOnQueue(load, expiring ? verify::Role::kExpiring : verify::Role::kInput);
      }
      if (!ends[i]) load.failed = true;
    });
    client::Coordinator group(cluster, load.run.Group());
    Progress progress;
    while (!load.Ended()) {
      IgnoreError(verify::SamplePositions(group, load.run, load.history), "the check asks again");
      client::Pause(kPositionPause);
      if (!progress.due()) continue;
      progress.ShowUntil({{"committed", std::to_string(load.committed)},
                          {"delivered", std::to_string(load.delivered)}},
                         load.end);
    }
    progress.Finish();
  }
  for (const Status& end : ends) KRONIKA_TRY(end);
  if (load.history.failed())
    return Fail(ErrorCode::kIo,
                "the history file could not be written completely; check the disk of --history");
  return {};
}

Status WriteQueueHistory(const Arguments& arguments, client::ClientOptions options,
                         const QueueNumbers& numbers) {
  options.missing_patience = PatienceOf(options);  // the topics are new
  client::Cluster cluster(options);
  const verify::QueueRun run{.number = client::WallMicroseconds(),
                             .name = arguments.Text("--name"),
                             .partitions = static_cast<std::int32_t>(numbers.partitions),
                             .tolerance_ms = numbers.tolerance_ms};
  KRONIKA_TRY(verify::PrepareQueue(cluster, run));
  const std::string& path = arguments.Text("--history");
  if (std::error_code ignored; std::filesystem::exists(path, ignored))
    PrintMessage("the history file " + path + " already exists and is overwritten");
  KRONIKA_ASSIGN(const auto history, verify::HistoryFile::Create(path, HeadLines(run)));
  verify::QueueLoad load{.client = options,
                         .run = run,
                         .history = *history,
                         .rate = numbers.rate / std::int64_t{kQueueProducers},
                         .abort_percent = numbers.abort_percent,
                         .end = client::Now() + std::chrono::seconds(numbers.seconds)};
  return RunQueueLoad(cluster, load, static_cast<std::size_t>(numbers.workers));
}

Result<verify::Findings> DrainIntoHistory(client::Cluster& cluster, const std::string& path,
                                          client::Milliseconds settle) {
  KRONIKA_ASSIGN(const auto before, verify::ReadQueueHistoryFile(path));
  KRONIKA_ASSIGN(const auto file, verify::HistoryFile::Resume(path));
  auto findings = verify::DrainQueue(cluster, before.run, settle, *file);
  if (file->failed())
    return Fail(ErrorCode::kIo,
                "the history file could not be written completely; check the disk of --history",
                path);
  return findings;
}

}  // namespace

int RunQueue(const Arguments& arguments, const ClientSetup& setup) {
  const auto numbers = ReadQueueNumbers(arguments);
  if (!numbers) return UsageError(numbers.error());
  const Status written = WriteQueueHistory(arguments, setup.options, *numbers);
  return written ? kExitOk : OperationError(written.error());
}

Result<Verdict> CheckQueueHistory(client::Cluster& cluster, const std::string& path,
                                  const verify::ScanOptions& options) {
  KRONIKA_ASSIGN(auto findings, DrainIntoHistory(cluster, path, options.settle));
  KRONIKA_ASSIGN(auto history, verify::ReadQueueHistoryFile(path));
  KRONIKA_TRY(verify::ReadDeadLetters(cluster, options.settle, history, findings));
  const verify::QueueCounts counts = verify::CheckQueue(history, findings);
  if (findings.empty() && counts.committed == 0)
    return Fail(ErrorCode::kInvalidArgument, "no record was committed, so nothing is verified",
                path);
  return Verdict{.findings = std::move(findings),
                 .counts = fmt::format("queue {}: {} committed, {} accepted, {}, {} deleted by "
                                       "retention, {} waiting; {} had a delivery time, {}",
                                       history.run.name, Plural(counts.committed, "record"),
                                       counts.accepted, Plural(counts.dead_letters, "dead letter"),
                                       counts.expired, counts.waiting, counts.delayed,
                                       Plural(counts.redeliveries, "redelivery", "redeliveries"))};
}

std::vector<Option> QueueOptionList() {
  return {{.name = "--name",
           .value = "NAME",
           .help = "Base name for the three new topics, the group and the transactional ids",
           .default_value = "verify-queue"},
          {.name = "--partitions",
           .value = "N",
           .help = "Number of partitions per topic",
           .default_value = "4"},
          {.name = "--workers",
           .value = "N",
           .help = "Number of consumers in the share group",
           .default_value = "8"},
          {.name = "--rate", .value = "N", .help = "Records per second", .default_value = "400"},
          {.name = "--seconds", .value = "N", .help = "How long to run", .default_value = "10"},
          {.name = "--abort-percent",
           .value = "N",
           .help = "Percentage of transactions to abort deliberately",
           .default_value = "10"},
          {.name = "--clock-tolerance-ms",
           .value = "MS",
           .help = "Maximum time by which a broker's clock may be ahead of this host's",
           .default_value = "50"},
          {.name = "--history",
           .value = "FILE",
           .help = "History file that records operations and deliveries",
           .default_value = "kronika-verify.history"}};
}

}  // namespace kronika::cmd
