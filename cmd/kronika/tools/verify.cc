// `kronika verify`: writes with many producers, reads everything back from every replica, says what
// is wrong.
//
// Main thread; the producers have their own (client::Crew). Exit code 1 when anything is wrong.
#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "base/plural.h"
#include "base/rng.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/crew.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/progress.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/tools/verify_queue.h"
#include "cmd/kronika/tools/verify_transactions.h"
#include "cmd/verify/replica_scan.h"
#include "cmd/verify/writer.h"

namespace kronika::cmd {
namespace {

using client::Cluster;

constexpr char kNothingAcknowledged[] = "no record was acknowledged, so nothing is verified";

struct WriteSetup {
  verify::WriteOptions writer;
  std::size_t producers = 1;
  std::size_t plain_producers = 0;
  std::int64_t seconds = 0;
  std::int32_t partitions = 0;
  std::string history_path;
  Format format = Format::kTable;
  bool check_follows = false;  // whose result is the one that programs read
};

// The numbers of `names` in order, each 0 or more.
Result<std::vector<std::int64_t>> ReadNumbers(const Arguments& arguments,
                                              const std::vector<std::string_view>& names) {
  std::vector<std::int64_t> out;
  for (const auto name : names) {
    KRONIKA_ASSIGN(auto number, ReadNumber(arguments, name, {.last = 1'000'000'000}));
    out.push_back(number);
  }
  return out;
}

Result<WriteSetup> ReadWriteSetup(const Arguments& arguments, const ClientSetup& client) {
  KRONIKA_ASSIGN(const auto numbers,
                 ReadNumbers(arguments, {"--producers", "--plain-producers", "--rate", "--seconds",
                                         "--value-bytes", "--batch-records", "--in-flight",
                                         "--partitions", "--delivery-timeout-ms"}));
  const auto& given = numbers;
  KRONIKA_ASSIGN(auto codec, ReadCodec(arguments, "--compression"));
  if (given[0] + given[1] == 0 || given[0] + given[1] > 1000 || given[5] == 0 || given[6] == 0) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected 1 to 1000 producers, at least one record per batch and at least one "
                "request in flight");
  }
  WriteSetup setup{.producers = static_cast<std::size_t>(given[0]),
                   .plain_producers = static_cast<std::size_t>(given[1]),
                   .seconds = given[3],
                   .partitions = static_cast<std::int32_t>(given[7]),
                   .history_path = arguments.Text("--history"),
                   .format = client.format};
  auto& writer = setup.writer;
  writer.client = client.options;
  writer.client.missing_patience = client.options.request_timeout;  // it may have to be made
  writer.topic = arguments.Text("--topic");
  writer.run = SystemEntropy();
  writer.records_per_second =
      static_cast<double>(given[2]) / static_cast<double>(given[0] + given[1]);
  writer.value_bytes = static_cast<std::size_t>(given[4]);
  writer.batch_records = static_cast<std::size_t>(given[5]);
  writer.producer.in_flight_max = static_cast<std::size_t>(given[6]);
  writer.producer.delivery_timeout = client::Milliseconds(given[8]);
  writer.producer.codec = codec;
  return setup;
}

// Records of a compacted topic go for later ones of their key: none of them can be called lost.
Status RefuseCompacted(Cluster& cluster, const std::string& topic) {
  const auto policy = client::FindTopicConfig(cluster, topic, "cleanup.policy");
  // What a cluster does not tell shows when its answers are checked.
  if (!policy || !policy->contains("compact")) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      "the topic is compacted (cleanup.policy=" + *policy +
          "), so lost records cannot be distinguished from compacted ones; specify another topic",
      "topic " + topic);
}

// The topic as it is, or a new one. Where each partition ends now is where the run starts.
Result<verify::History> PrepareTopic(Cluster& cluster, const WriteSetup& setup) {
  const auto deadline = client::Now() + setup.writer.client.request_timeout;
  auto topic = cluster.DescribeTopic(setup.writer.topic);
  if (!topic && topic.error().code == ErrorCode::kNotFound) {
    const client::NewTopic wanted{.name = setup.writer.topic,
                                  .partitions = setup.partitions == 0 ? -1 : setup.partitions};
    KRONIKA_TRY(client::CreateTopic(cluster, wanted));
  }
  topic = cluster.AwaitLeaders(setup.writer.topic, deadline);
  if (!topic) return std::unexpected(std::move(topic).error());
  const auto found = static_cast<std::int32_t>(topic->partitions.size());
  if (setup.partitions != 0 && found != setup.partitions) {
    return Fail(ErrorCode::kAlreadyExists,
                "it has " + Plural(found, "partition") + "; omit --partitions to use it",
                "topic " + setup.writer.topic);
  }
  KRONIKA_TRY(RefuseCompacted(cluster, topic->name));
  KRONIKA_ASSIGN(auto starts,
                 client::ListOffsets(cluster, topic->name, client::kEndOfLog, deadline));
  return verify::History{.run = setup.writer.run, .topic = topic->name, .starts = starts};
}

void ShowWriting(Progress& progress, const verify::WriteCounters& counters, std::uint64_t& before,
                 client::Moment end) {
  const std::uint64_t bytes = counters.bytes;
  progress.ShowUntil({{"acknowledged", std::to_string(counters.acknowledged)},
                      {"unknown", std::to_string(counters.unknown)},
                      {"mb_per_second", Decimal(static_cast<double>(bytes - before) / 1e6)},
                      {"batches_repeated", std::to_string(counters.repeated)}},
                     end);
  before = bytes;
}

void PrintWritten(const WriteSetup& setup, const verify::WriteCounters& counters) {
  const std::string acknowledged = std::to_string(counters.acknowledged);
  const std::string unknown = std::to_string(counters.unknown);
  const std::string ended = std::to_string(counters.ended_producers);
  const std::string sentence = Plural(counters.acknowledged.load(), "record") + " acknowledged, " +
                               unknown + " with unknown outcome, " +
                               Plural(counters.ended_producers.load(), "producer") +
                               " ended early; history in " + setup.history_path;
  if (setup.check_follows && !ForPeople(setup.format)) {
    std::fprintf(stderr, "%s\n", sentence.c_str());
    return;
  }
  Table table({{"ACKNOWLEDGED", "acknowledged", CellKind::kNumber},
               {"UNKNOWN", "unknown", CellKind::kNumber},
               {"ENDED", "producers_ended", CellKind::kNumber},
               {"HISTORY", "history"}});
  table.Add({acknowledged, unknown, ended, setup.history_path});
  PrintOutcome(setup.format, sentence, table);
}

// Batches may fail while brokers are killed on purpose. A run in which all did proves nothing.
Status TellFailure(const std::vector<std::optional<Error>>& errors, bool any_acknowledged) {
  for (const auto& each : errors) {
    if (each && each->code == ErrorCode::kDenied) return std::unexpected(*each);
  }
  const auto first =
      std::ranges::find_if(errors, [](const auto& each) { return each.has_value(); });
  if (first == errors.end())
    return any_acknowledged ? Status{} : Fail(ErrorCode::kUnavailable, kNothingAcknowledged);
  const Error& why = **first;
  if (any_acknowledged) {
    std::fprintf(stderr, "kronika: note: a producer failed with: %s\n", why.Describe().c_str());
    return {};
  }
  std::string text = std::string(kNothingAcknowledged) + ": " + why.text;
  const kafka::KafkaError answered = client::KafkaErrorOf(why);
  if (answered == kafka::KafkaError::kMessageTooLarge ||
      answered == kafka::KafkaError::kRecordListTooLarge)
    text += "; lower --value-bytes or --batch-records, or raise the topic's max.message.bytes";
  return Fail(why.code, text, why.where);
}

Status WriteRecords(WriteSetup setup) {
  Cluster cluster(setup.writer.client);
  KRONIKA_ASSIGN(auto head, PrepareTopic(cluster, setup));
  std::error_code ignored;
  if (std::filesystem::exists(setup.history_path, ignored)) {
    std::fprintf(stderr, "kronika: overwriting the history file %s\n", setup.history_path.c_str());
  }
  KRONIKA_ASSIGN(auto history, verify::HistoryFile::Create(setup.history_path, HeadLines(head)));
  setup.writer.end = client::Now() + std::chrono::seconds(setup.seconds);
  verify::WriteCounters counters;
  const std::size_t count = setup.producers + setup.plain_producers;
  counters.writers_left = count;
  std::vector<std::optional<Error>> errors(count);  // by writer
  {
    const client::Crew crew(count, [&](std::size_t i) {
      verify::WriteOptions options = setup.writer;
      if (i >= setup.producers) {
        options.producer.idempotent = false;
        options.producer.repeat = false;
      }
      verify::Writer writer(std::move(options), *history, counters);
      writer.Run();
      errors[i] = writer.first_error();
    });
    Progress progress;
    std::uint64_t before = 0;
    while (counters.writers_left > 0) {
      client::Pause(client::Milliseconds(50));
      if (progress.due()) ShowWriting(progress, counters, before, setup.writer.end);
    }
    progress.Finish();
  }
  if (history->failed()) {
    return Fail(ErrorCode::kIo,
                "the history file could not be written completely; check the disk of --history",
                setup.history_path);
  }
  PrintWritten(setup, counters);
  return TellFailure(errors, counters.acknowledged > 0);
}

void PrintVerdict(const Verdict& verdict, Format format) {
  const verify::Findings& findings = verdict.findings;
  const bool with_topics = !findings.empty() && !findings.named.front().topic.empty();
  Table table({{"FINDING", "finding"},
               {"TOPIC", "topic", CellKind::kText, with_topics ? ShownIn::kAll : ShownIn::kWide},
               {"PARTITION", "partition", CellKind::kNumber},
               {"OFFSET", "offset", CellKind::kNumber},
               {"RECORDS", "records", CellKind::kNumber, ShownIn::kWide},
               {"BROKER", "broker", CellKind::kNumber},
               {"WHAT", "what"}});
  for (const auto& each : findings.named) {
    table.Add({std::string(Name(each.kind)), each.topic, std::to_string(each.partition),
               each.offset < 0 ? "" : std::to_string(each.offset), std::to_string(each.records),
               with_topics && each.broker < 0 ? "" : std::to_string(each.broker), each.text});
  }
  if (!ForPeople(format) || !table.empty()) Print(format, table);
  std::string summary = "verify: " + verdict.counts;
  for (const auto& [kind, count] : findings.counts) {
    summary += ", " + std::to_string(count) + " " + std::string(Name(kind));
  }
  summary += findings.empty() ? ": right" : ": WRONG";
  std::fprintf(!ForPeople(format) ? stderr : stdout, "%s\n", summary.c_str());
}

Result<Verdict> CheckRecords(Cluster& cluster, const std::string& path,
                             const verify::ScanOptions& options) {
  KRONIKA_ASSIGN(const auto history, verify::ReadHistoryFile(path));
  verify::Checker checker(history);
  Progress progress;
  auto scanned =
      verify::ScanReplicas(cluster, history, options, checker, [&](const verify::ScanProgress& at) {
        if (!progress.due()) return;
        progress.Show({{"partition", std::to_string(at.partition)},
                       {"broker", std::to_string(at.broker)},
                       {"records_read", std::to_string(at.records)}});
      });
  progress.Finish();
  if (!scanned) return std::unexpected(std::move(scanned).error());
  const auto findings = checker.Finish();
  if (findings.empty() && checker.acknowledged() == 0)
    return Fail(ErrorCode::kInvalidArgument, kNothingAcknowledged, path);
  return Verdict{.findings = findings,
                 .counts = "topic " + history.topic + ": " +
                           std::to_string(checker.acknowledged()) + " acknowledged, " +
                           std::to_string(checker.unknown()) + " unacknowledged, " +
                           std::to_string(checker.records_read()) + " read from all replicas"};
}

Result<verify::ScanOptions> ReadScanOptions(const Arguments& arguments) {
  KRONIKA_ASSIGN(auto settle, ReadNumber(arguments, "--settle-seconds", {.last = 86'400}));
  return verify::ScanOptions{.settle = std::chrono::seconds(settle),
                             .leaders_only = arguments.Has("--leaders-only")};
}

int Check(const Arguments& arguments, const ClientSetup& setup, const std::string& path) {
  auto options = ReadScanOptions(arguments);
  if (!options) return UsageError(options.error());
  client::ClientOptions telling = setup.options;
  telling.waits = WaitNotice();
  Cluster cluster(telling);
  if (options->leaders_only) {
    std::fputs("kronika: only leaders are read; follower replicas are not verified\n", stderr);
  }
  auto check = &CheckRecords;
  if (verify::HistoryFileBeginsWith(path, verify::kTransactionHistoryMagic))
    check = &CheckTransactionHistory;
  if (verify::HistoryFileBeginsWith(path, verify::kQueueHistoryMagic)) check = &CheckQueueHistory;
  const auto verdict = check(cluster, path, *options);
  if (!verdict) return OperationError(verdict.error());
  PrintVerdict(*verdict, setup.format);
  return verdict->findings.empty() ? kExitOk : kExitError;
}

int RunCheck(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  return Check(arguments, *setup, arguments.Text("HISTORY"));
}

int Write(const Arguments& arguments, bool check_follows) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  auto write = ReadWriteSetup(arguments, *setup);
  if (!write) return UsageError(write.error());
  write->check_follows = check_follows;
  if (auto written = WriteRecords(*write); !written) return OperationError(written.error());
  return kExitOk;
}

int RunWrite(const Arguments& arguments) {
  return Write(arguments, false);
}

int RunBoth(const Arguments& arguments) {
  if (const int code = Write(arguments, true); code != kExitOk) return code;
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  return Check(arguments, *setup, arguments.Text("--history"));
}

template <int (*kRun)(const Arguments&, const ClientSetup&)>
int RunAndCheck(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  if (auto options = ReadScanOptions(arguments); !options) return UsageError(options.error());
  if (const int code = kRun(arguments, *setup); code != kExitOk) return code;
  return Check(arguments, *setup, arguments.Text("--history"));
}

std::vector<Option> WriteOptionList() {
  return {
      {.name = "--topic",
       .value = "TOPIC",
       .help = "Topic to use; created if it does not exist",
       .default_value = "verify"},
      {.name = "--partitions",
       .value = "N",
       .help = "Number of partitions of a new topic; 0 uses the cluster's default, or the existing "
               "topic as it is",
       .default_value = "0"},
      {.name = "--producers",
       .value = "N",
       .help = "Number of idempotent producers",
       .default_value = "4"},
      {.name = "--plain-producers",
       .value = "N",
       .help = "Number of non-idempotent producers, which never resend a batch",
       .default_value = "0"},
      {.name = "--rate",
       .value = "N",
       .help = "Total records per second; 0 is unlimited",
       .default_value = "1000"},
      {.name = "--seconds", .value = "N", .help = "How long to write", .default_value = "10"},
      {.name = "--value-bytes",
       .value = "N",
       .help = "Size of each record's value in bytes",
       .default_value = "256"},
      {.name = "--batch-records", .value = "N", .help = "Records per batch", .default_value = "10"},
      {.name = "--in-flight",
       .value = "N",
       .help = "Maximum in-flight requests per broker",
       .default_value = "5"},
      {.name = "--compression",
       .short_name = "-z",
       .value = "CODEC",
       .help = "Compression codec: none, gzip, snappy, lz4 or zstd",
       .default_value = "none"},
      {.name = "--delivery-timeout-ms",
       .value = "MS",
       .help = "Delivery timeout for a batch",
       .default_value = "60000"},
      {.name = "--history",
       .value = "FILE",
       .help = "History file that records what was sent and acknowledged",
       .default_value = "kronika-verify.history"}};
}

constexpr Option kSettleOption{
    .name = "--settle-seconds",
    .value = "N",
    .help = "How long to wait for a replica to catch up, or for a share group to make progress",
    .default_value = "30"};

std::vector<Option> CheckOptionList() {
  return {kSettleOption, {.name = "--leaders-only", .help = "Do not read from followers"}};
}

std::vector<Option> Both(std::vector<Option> first, const std::vector<Option>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

}  // namespace

CommandList VerifyCommands() {
  const Option history{.name = "HISTORY",
                       .help = "History file written by `verify write`, `transactions` or `queue`",
                       .required = true};
  return {
      {.noun = "verify",
       .verb = "run",
       .help = "Produce records, then verify them on all replicas",
       .options = WithClientOptions(Both(WriteOptionList(), CheckOptionList())),
       .run = &RunBoth},
      {.noun = "verify",
       .verb = "write",
       .help = "Write records and a history of what was acknowledged",
       .options = WithClientOptions(WriteOptionList()),
       .run = &RunWrite},
      {.noun = "verify",
       .verb = "transactions",
       .help =
           "Consume, transform and produce in transactions, then verify exactly-once processing",
       .options = WithClientOptions(Both(TransactionOptionList(), CheckOptionList())),
       .run = &RunAndCheck<&RunTransactions>},
      {.noun = "verify",
       .verb = "queue",
       .help = "Process records in a share group, then verify that each was completed and none was "
               "delivered early",
       .options = WithClientOptions(Both(QueueOptionList(), {kSettleOption})),
       .run = &RunAndCheck<&RunQueue>},
      {.noun = "verify",
       .verb = "check",
       .help = "Read all replicas and compare them with a history file; exit code 1 if they differ",
       .options = WithClientOptions(Both({history}, CheckOptionList())),
       .run = &RunCheck}};
}

}  // namespace kronika::cmd
