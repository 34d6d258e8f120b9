// Lines to records and back; see topic_records.h.
//
// 1. produce ends with 0 only if every line was acknowledged. With a separator every line needs a
//    key: the first one without it ends the command, unless it is blank.
// 2. Lines with the same key go to the same partition (partitioner.h), lines without one to
//    the next in turn. A JSON line keeps its partition, unless an option chooses another.
#include "cmd/kronika/topic/topic_records.h"

#include <fmt/format.h>

#include <cstdio>
#include <deque>
#include <iostream>
#include <map>
#include <optional>
#include <utility>

#include "base/plural.h"
#include "client/partitioner.h"
#include "client/producer.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/registry_arguments.h"
#include "cmd/cli/terminal/input_lines.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/cli/topic_error.h"
#include "cmd/kronika/topic/input_record.h"
#include "cmd/kronika/topic/produce_progress.h"
#include "cmd/kronika/topic/record_schemas.h"

namespace kronika::cmd {
namespace {

using client::Cluster;

constexpr std::size_t kOutstandingMax = 200;  // batches
constexpr int kFailuresTold = 10;
constexpr std::size_t kBatchBytes = 16 << 10;

struct ProduceSetup {
  std::string topic;
  std::string key_separator;  // empty: no keys
  bool tombstones = false;    // an empty value is null
  bool json = false;
  std::optional<std::string> key = {};  // of every record
  std::optional<client::Partitioner> partitioner = {};
  std::optional<std::int32_t> partition;
  std::vector<std::pair<std::string, std::string>> headers;
  client::ProducerOptions producer;
  RecordEncoder encoder = {};

  bool HasKeys() const { return json || key || !key_separator.empty(); }
};

Status ReadKeyOptions(const Arguments& arguments, ProduceSetup& setup) {
  if (arguments.Has("--key-separator") && setup.key_separator.empty()) {
    return Fail(ErrorCode::kInvalidArgument, "the separator must not be empty", "--key-separator");
  }
  if (arguments.Has("--key")) setup.key = arguments.Text("--key");
  const bool separated = !setup.key_separator.empty();
  if (setup.json ? separated || setup.key : separated && setup.key)
    return Fail(ErrorCode::kInvalidArgument,
                "specify only one of --key, --key-separator and --input-format json");
  for (const char* option : {"--tombstones", "--partitioner"}) {
    if (arguments.Has(option) && !setup.HasKeys())
      return Fail(ErrorCode::kInvalidArgument,
                  "this option requires record keys: specify --key-separator or --key", option);
  }
  setup.tombstones = arguments.Has("--tombstones");
  if (!arguments.Has("--partitioner")) return {};
  if (arguments.Has("--partition"))
    return Fail(ErrorCode::kInvalidArgument, "cannot be combined with --partition",
                "--partitioner");
  const std::string& name = arguments.Text("--partitioner");
  const auto partitioner = client::ParsePartitioner(name);
  if (!partitioner)
    return Fail(ErrorCode::kInvalidArgument,
                "'" + name + "' is not one of java, librdkafka or crc32c", "--partitioner");
  setup.partitioner = partitioner;
  return {};
}

Result<ProduceSetup> ReadProduceSetup(const Arguments& arguments) {
  ProduceSetup out{.topic = arguments.Text("TOPIC"),
                   .key_separator = arguments.Text("--key-separator")};
  const std::string& input = arguments.Text("--input-format");
  out.json = input == "json";
  if (!out.json && input != "text")
    return Fail(ErrorCode::kInvalidArgument, "'" + input + "' is not text or json",
                "--input-format");
  KRONIKA_TRY(ReadKeyOptions(arguments, out));
  KRONIKA_ASSIGN(out.encoder, RecordEncoder::Read(arguments, out.HasKeys()));
  KRONIKA_ASSIGN(out.producer.codec, ReadCodec(arguments, "--compression"));
  KRONIKA_ASSIGN(auto acks, ReadNumber(arguments, "--acks", {.first = -1, .last = 1}));
  out.producer.acks = static_cast<std::int16_t>(acks);
  out.producer.idempotent = acks == -1;
  if (arguments.Has("--partition")) {
    KRONIKA_ASSIGN(auto partition, ReadNumber(arguments, "--partition", {.last = INT32_MAX}));
    out.partition = static_cast<std::int32_t>(partition);
  }
  for (const auto& header : arguments.List("--header")) {
    const bool colon = header.contains(':') && !header.contains('=');
    KRONIKA_ASSIGN(auto pair, SplitPair(header, colon ? ':' : '='));
    if (colon) pair.second.erase(0, pair.second.find_first_not_of(' '));
    out.headers.push_back(std::move(pair));
  }
  return out;
}

// The result views both arguments.
wal::NewRecord RecordOf(const ProduceSetup& setup, const InputRecord& input) {
  wal::NewRecord record{.timestamp = input.timestamp.value_or(client::WallMilliseconds()),
                        .key = input.key,
                        .value = input.value};
  for (const auto& [key, value] : input.headers) record.headers.emplace_back(key, value);
  for (const auto& [key, value] : setup.headers) record.headers.emplace_back(key, value);
  return record;
}

// Lines of one partition that will be one batch.
struct Waiting {
  std::deque<InputRecord> lines;  // what the records view; a deque moves none of them
  std::vector<wal::NewRecord> records;
  std::size_t bytes = 0;
  std::uint64_t first_line = 0;
};

class LineSender {
 public:
  LineSender(client::Producer& producer, const ProduceSetup& setup, Progress& progress)
      : producer_(producer), setup_(setup), progress_(progress) {}

  // Lines that are there already share batches; a line that is typed goes out at once.
  Status SendAll() {
    ProduceProgress shown(progress_);
    InputLines lines(std::cin, [this](std::string_view what) { PrintNote(what); });
    for (std::string line;;) {
      const auto read = lines.Next(line);
      if (read && !*read) break;
      shown.AddLine(line.size());
      const bool large = line.size() >= setup_.producer.request_bytes_max;
      if (Status added = read ? Add(std::move(line)) : std::unexpected(read.error()); !added) {
        SendWaiting();
        KRONIKA_TRY(producer_.Flush());
        return added;
      }
      const bool more_waits = lines.more_waits();
      if (!more_waits) SendWaiting();
      do {
        KRONIKA_TRY(producer_.Poll(client::Milliseconds(0)));
      } while (producer_.outstanding() >= kOutstandingMax);
      // Memory holds one large line at a time.
      if (!more_waits || large) KRONIKA_TRY(producer_.Flush());
    }
    SendWaiting();
    return producer_.Flush();
  }

 private:
  void PrintNote(std::string_view text) { progress_.Notify("note: " + std::string(text)); }

  // kInvalidArgument: a line without its key, or invalid JSON.
  Status Add(std::string line) {
    ++line_number_;
    const bool blank = line.find_first_not_of(" \t") == std::string::npos;
    const bool needs_json = setup_.encoder.encodes_values() && !setup_.tombstones;
    if (blank && (setup_.json || needs_json)) return {};
    if (blank && !line.contains(setup_.key_separator)) {
      if (!std::exchange(told_blank_, true)) PrintNote("blank lines have no key, and are skipped");
      return {};
    }
    std::size_t bytes = line.size() + (setup_.key ? setup_.key->size() : 0);
    KRONIKA_ASSIGN(auto input, setup_.json ? ParseJson(line) : ParseText(std::move(line)));
    if (input.timestamp) CheckTimestampUnit(*input.timestamp);
    if (setup_.tombstones && input.value && input.value->empty()) input.value.reset();
    if (const Status encoded = setup_.encoder.Encode(input); !encoded) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("line {}: {}; the preceding lines were produced", line_number_,
                              encoded.error().text));
    }
    // Defaults can make an encoded value larger than its line.
    if (input.value) bytes = std::max(bytes, input.value->size());
    const auto partition = PartitionOf(input);
    Waiting& waiting = waiting_[partition];
    if (waiting.records.empty()) waiting.first_line = line_number_;
    waiting.bytes += bytes;
    waiting.lines.push_back(std::move(input));
    waiting.records.push_back(RecordOf(setup_, waiting.lines.back()));
    if (waiting.bytes >= kBatchBytes) SendWaiting(partition, waiting);
    return {};
  }

  // A timestamp of ten digits is far more likely seconds than a day in early 1970.
  void CheckTimestampUnit(std::int64_t timestamp) {
    const bool has_ten_digits = timestamp >= 1'000'000'000 && timestamp < 10'000'000'000;
    if (!has_ten_digits || std::exchange(noted_seconds_, true)) return;
    PrintNote(
        fmt::format("the timestamp of line {} is in 1970, so retention may delete the record at "
                    "once; timestamps are milliseconds, so multiply seconds by 1000",
                    line_number_));
  }

  Result<InputRecord> ParseText(std::string line) const {
    if (setup_.key_separator.empty())
      return InputRecord{.key = setup_.key, .value = std::move(line)};
    const auto at = line.find(setup_.key_separator);
    if (at == std::string::npos) {
      return Fail(ErrorCode::kInvalidArgument,
                  "line " + std::to_string(line_number_) + " has no '" + setup_.key_separator +
                      "' after a key; the preceding lines were produced",
                  "--key-separator");
    }
    InputRecord out{.key = line.substr(0, at)};
    line.erase(0, at + setup_.key_separator.size());
    out.value = std::move(line);
    return out;
  }

  Result<InputRecord> ParseJson(std::string_view line) const {
    const auto refuse = [&](const std::string& why) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("line {}: {}; the preceding lines were produced", line_number_, why),
                  "--input-format");
    };
    auto input = setup_.encoder.ParseJsonLine(line);
    if (!input) return refuse(input.error().text);
    if (setup_.partition || setup_.partitioner) input->partition.reset();
    const std::int64_t partition = input->partition.value_or(0);
    if (partition < std::ssize(producer_.topic().partitions)) return input;
    return refuse(fmt::format(
        "the topic has no partition {} (--partitioner java partitions by key instead)", partition));
  }

  std::int32_t PartitionOf(const InputRecord& input) {
    const auto count = static_cast<std::uint32_t>(producer_.topic().partitions.size());
    if (setup_.partition) return *setup_.partition;
    if (input.partition) return static_cast<std::int32_t>(*input.partition);
    const auto partitioner = setup_.partitioner.value_or(client::Partitioner::kJava);
    const auto hash = input.key ? client::HashOfKey(partitioner, *input.key) : std::nullopt;
    return static_cast<std::int32_t>((hash ? *hash : turn_++) % count);
  }

  void SendWaiting(std::int32_t partition, Waiting& waiting) {
    if (!waiting.records.empty()) producer_.Send(partition, waiting.records, waiting.first_line);
    waiting = {};
  }
  void SendWaiting() {
    for (auto& [partition, waiting] : waiting_) SendWaiting(partition, waiting);
  }

  client::Producer& producer_;
  const ProduceSetup& setup_;
  Progress& progress_;
  std::map<std::int32_t, Waiting> waiting_;
  std::uint64_t line_number_ = 0;
  std::uint32_t turn_ = 0;
  bool told_blank_ = false;
  bool noted_seconds_ = false;
};

}  // namespace

int RunTopicProduce(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  auto produce = ReadProduceSetup(arguments);
  if (!produce) return UsageError(produce.error());
  if (const Status fetched = produce->encoder.FetchSchemas(); !fetched)
    return RegistryError(fetched.error());
  std::ios::sync_with_stdio(false);
  produce->producer.delivery_timeout = PatienceOf(setup->options);
  Progress progress;
  setup->options.waits = WaitNotice(progress);
  Cluster cluster(setup->options);
  std::uint64_t acknowledged = 0;
  std::uint64_t failed = 0;
  int failures_told = 0;
  std::optional<Error> last_failure;
  auto on_delivery = [&](const client::Delivery& delivery) {
    (delivery.error ? failed : acknowledged) += delivery.records;
    if (delivery.error) last_failure = delivery.error;
    if (!delivery.error || ++failures_told > kFailuresTold) return;
    progress.Notify("from line " + std::to_string(delivery.tag) +
                    " on: " + delivery.error->Describe());
  };
  client::Producer producer(cluster, produce->topic, produce->producer, on_delivery);
  if (auto started = producer.Start(client::Now() + setup->options.request_timeout); !started) {
    return TopicError(setup->options, produce->topic, started.error());
  }
  if (produce->partition && producer.topic().Find(*produce->partition) == nullptr) {
    return UsageError(
        {ErrorCode::kInvalidArgument,
         "the topic has only " + Plural(producer.topic().partitions.size(), "partition"),
         "--partition"});
  }
  const Status sent = LineSender(producer, *produce, progress).SendAll();
  progress.Finish();
  const std::string rest = failed == 0 ? "" : "; " + std::to_string(failed) + " not acknowledged";
  std::fprintf(stderr, "Produced %s%s.\n", Plural(acknowledged, "record").c_str(), rest.c_str());
  if (!ForPeople(setup->format)) {
    Table table({{"ACKNOWLEDGED", "acknowledged", CellKind::kNumber},
                 {"FAILED", "failed", CellKind::kNumber}});
    table.Add({std::to_string(acknowledged), std::to_string(failed)});
    Print(setup->format, table);
  }
  if (!sent) return TopicError(setup->options, produce->topic, sent.error());
  if (!last_failure) return kExitOk;
  last_failure->text = "not every record was acknowledged; last error: " + last_failure->text;
  return TopicError(setup->options, produce->topic, *last_failure);
}

std::vector<Option> ProduceOptions(const Option& topic) {
  return WithEncodeOptions(
      {topic,
       {.name = "--partition", .value = "N", .help = "Produce all records to this partition"},
       {.name = "--input-format",
        .value = "text|json",
        .help = "json reads the output of `topic consume --format json`",
        .default_value = "text"},
       {.name = "--key", .short_name = "-k", .value = "TEXT", .help = "The key of every record"},
       {.name = "--key-separator",
        .short_name = "-K",
        .value = "TEXT",
        .help = "Separator between the key and the value in each line"},
       {.name = "--partitioner",
        .value = "java|librdkafka|crc32c",
        .help = "Partitioner that maps keys to partitions; defaults to java"},
       {.name = "--tombstones",
        .short_name = "-Z",
        .help = "Produce a null value (tombstone) instead of an empty one"},
       {.name = "--header",
        .short_name = "-H",
        .value = "KEY=VALUE",
        .help = "Add this header to each record; repeatable",
        .repeated = true},
       {.name = "--compression",
        .short_name = "-z",
        .value = "CODEC",
        .help = "Compression codec: none, gzip, snappy, lz4 or zstd",
        .default_value = "none"},
       {.name = "--acks",
        .value = "N",
        .help = "Required acknowledgements: -1 for all in-sync replicas (with idempotence), 1 "
                "for the leader, 0 for none",
        .default_value = "-1"}});
}

}  // namespace kronika::cmd
