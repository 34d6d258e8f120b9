// kafka-console-producer.sh: each line of the standard input becomes a record.
//
// Main thread.
// 1. The exit code is 0 only if every line was acknowledged.
// 2. Whatever ends the input (its end, a malformed line, a signal), the lines before are sent.
// 3. A key goes to the partition that Kafka's Java producer chooses for it. Lines without a key
//    stay with one partition for a batch's worth of bytes.
#include <fmt/format.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <list>
#include <map>
#include "base/plural.h"
#include "client/partitioner.h"
#include "client/producer.h"
#include "cmd/cli/interrupt.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/console/console.h"
#include "cmd/kafka_tools/console/line_format.h"
#include "cmd/kafka_tools/java_text.h"

namespace kronika::cmd {
namespace {

using client::Milliseconds;

constexpr std::string_view kLineReader = "org.apache.kafka.tools.LineMessageReader";
constexpr Milliseconds kIdleWait{100};  // between two looks at signals
constexpr Milliseconds kAnswerWait{5};  // for acknowledgements while no input is there
constexpr std::size_t kRecordOverheadBytes = 12;
constexpr std::size_t kOutstandingMax = 200;  // batches
constexpr std::size_t kReadBytes = 64 << 10;

struct Setup {
  std::string topic;
  bool one_by_one = false;
  client::ClientOptions client;
  client::ProducerOptions producer;
  std::size_t batch_bytes = 0;
  std::size_t memory_bytes = 0;  // of lines that are not acknowledged
  Milliseconds linger{};
  Milliseconds start_patience{};
  Milliseconds metadata_age{};
};

Result<client::ProducerOptions> TakeProducerOptions(const Arguments& arguments,
                                                    ToolProperties& properties) {
  client::ProducerOptions out;
  const std::string acks = properties.TakeChoice("acks", {"all", "-1", "0", "1"});
  out.acks = ParseWhole<std::int16_t>(acks).value_or(-1);
  out.attempts_max = properties.TakeNumber("retries", INT32_MAX) + 1;
  out.idempotent = properties.TakeFlag("enable.idempotence", true) && out.acks == -1;
  // Without sequences only this keeps the order of lines when a batch is repeated.
  if (!out.idempotent) out.in_flight_max = 1;
  out.delivery_timeout = properties.TakeTime("delivery.timeout.ms", 120'000);
  out.request_bytes_max = properties.TakeNumber("max.request.size", 1 << 20);
  properties.Override(arguments, "--compression-codec", "compression.type");
  const std::string name = properties.Take("compression.type").value_or("none");
  Arguments named;
  named.Add("--compression-codec", name.empty() ? "gzip" : name);
  KRONIKA_ASSIGN(out.codec, ReadCodec(named, "--compression-codec"));
  return out;
}

Result<Setup> ReadProducerSetup(const Arguments& arguments) {
  KRONIKA_ASSIGN(auto properties,
                 ToolProperties::Read(arguments, "--command-config", "--command-property"));
  for (const auto& [option, name] :
       std::initializer_list<std::pair<std::string_view, std::string_view>>{
           {"--timeout", "linger.ms"},
           {"--request-required-acks", "acks"},
           {"--request-timeout-ms", "request.timeout.ms"},
           {"--message-send-max-retries", "retries"},
           {"--retry-backoff-ms", "retry.backoff.ms"},
           {"--max-memory-bytes", "buffer.memory"},
           {"--batch-size", "batch.size"},
           {"--max-partition-memory-bytes", "batch.size"},
           {"--metadata-expiry-ms", "metadata.max.age.ms"},
           {"--max-block-ms", "max.block.ms"}}) {
    properties.Override(arguments, option, name);
  }
  KRONIKA_ASSIGN(const auto options, properties.TakeClientOptions(arguments));
  KRONIKA_ASSIGN(const auto producer, TakeProducerOptions(arguments, properties));
  Setup out{.topic = arguments.Text("--topic"),
            .one_by_one = arguments.Has("--sync"),
            .client = options,
            .producer = producer};
  out.batch_bytes = std::min<std::size_t>(properties.TakeNumber("batch.size", 16 << 10),
                                          producer.request_bytes_max);
  out.memory_bytes = properties.TakeNumber("buffer.memory", 32 << 20);
  out.linger = properties.TakeTime("linger.ms", 1'000);
  out.start_patience = properties.TakeTime("max.block.ms", 60'000);
  out.metadata_age = properties.TakeTime("metadata.max.age.ms", 300'000);
  properties.Refuse("partitioner.class", kNoJavaClasses);
  properties.Refuse("transactional.id", "this tool does not support transactions");
  KRONIKA_TRY(properties.Finish());
  return out;
}

// Gathers lines into batches, and sends those.
class Sender {
 public:
  Sender(const Setup& setup, const LineFormat& format, Interrupt& interrupt)
      : setup_(setup),
        format_(format),
        interrupt_(interrupt),
        cluster_(setup.client),
        producer_(cluster_, setup.topic, setup.producer,
                  [this](const client::Delivery& delivery) { Delivered(delivery); }) {}

  std::uint64_t lines() const { return lines_; }
  std::uint64_t acknowledged() const { return acknowledged_; }
  bool busy() const { return held_bytes_ > 0; }

  Status Add(std::string text) {
    ++lines_;
    if (text.size() > setup_.producer.request_bytes_max) {
      PrintToolWarning(
          fmt::format("line {} is skipped: it has more than the {} bytes of max.request.size",
                      lines_, setup_.producer.request_bytes_max));
      return {};
    }
    const std::size_t bytes = text.size() + kRecordOverheadBytes;
    std::list<std::string> line;
    auto record = format_.Parse(line.emplace_back(std::move(text)), lines_);
    if (!record) {
      --lines_;
      return std::unexpected(record.error());
    }
    if (!started_) KRONIKA_TRY(Start());
    record->timestamp = client::WallMilliseconds();
    const std::int32_t partition = PartitionOf(*record, bytes);
    Batch& batch = open_[partition];
    if (wal::kBatchHeaderBytes + batch.bytes + bytes > setup_.batch_bytes) Close(partition, batch);
    batch.lines.splice(batch.lines.end(), line);
    batch.records.push_back(std::move(*record));
    batch.bytes += bytes;
    held_bytes_ += bytes;
    if (setup_.one_by_one || held_bytes_ > setup_.memory_bytes) return Flush();
    while (producer_.outstanding() >= kOutstandingMax) KRONIKA_TRY(AwaitAnswers());
    return {};
  }

  // Batches wait for more lines only while those keep coming.
  Status Work(bool input_waits) {
    if (!started_) return {};
    const client::Moment now = client::Now();
    if (!input_waits || now >= close_at_) CloseAll();
    if (now >= refresh_at_) {
      producer_.RefreshTopic();
      refresh_at_ = now + setup_.metadata_age;
    }
    return Poll(input_waits ? Milliseconds(0) : kAnswerWait);
  }

  Status Flush() {
    if (!alive_) return alive_;
    CloseAll();
    while (producer_.outstanding() > 0) KRONIKA_TRY(AwaitAnswers());
    return {};
  }

 private:
  struct Batch {
    std::list<std::string> lines;  // what the records view
    std::vector<wal::NewRecord> records;
    std::size_t bytes = 0;
  };

  // With the first record, so that an empty input makes no topic.
  Status Start() {
    const client::Moment deadline = client::Now() + setup_.start_patience;
    for (;;) {
      Status status = AskToCreateTopic(cluster_, setup_.topic);
      if (status)
        status =
            producer_.Start(std::min(deadline, client::Now() + setup_.client.metadata_timeout));
      if (status) break;
      if (status.error().code == ErrorCode::kInvalidArgument || client::IsDenied(status) ||
          client::Now() >= deadline || interrupt_.Raised())
        return status;
      cluster_.PauseAfter(status.error());
    }
    started_ = true;
    refresh_at_ = client::Now() + setup_.metadata_age;
    return {};
  }

  std::int32_t PartitionOf(const wal::NewRecord& record, std::size_t bytes) {
    const std::size_t count = std::max<std::size_t>(1, producer_.topic().partitions.size());
    if (record.key) return static_cast<std::int32_t>(client::JavaKeyHash(*record.key) % count);
    if (sticky_bytes_ >= setup_.batch_bytes) {
      ++sticky_;
      sticky_bytes_ = 0;
    }
    sticky_bytes_ += bytes;
    return static_cast<std::int32_t>(sticky_ % count);
  }

  // The tag of a batch is its share of held_bytes_.
  void Close(std::int32_t partition, Batch& batch) {
    if (!batch.records.empty()) producer_.Send(partition, batch.records, batch.bytes);
    batch = {};
  }

  void CloseAll() {
    for (auto& [partition, batch] : open_) Close(partition, batch);
    open_.clear();
    close_at_ = client::Now() + setup_.linger;
  }

  Status Poll(Milliseconds wait) {
    alive_ = producer_.Poll(wait);
    return alive_;
  }

  // After a signal the cluster has the time of one request left.
  Status AwaitAnswers() {
    if (interrupt_.Raised())
      give_up_at_ = std::min(give_up_at_, client::Now() + setup_.client.request_timeout);
    if (client::Now() >= give_up_at_)
      return Fail(ErrorCode::kShutdown, "interrupted while the cluster was not responding");
    return Poll(kIdleWait);
  }

  void Delivered(const client::Delivery& delivery) {
    held_bytes_ -= delivery.tag;
    if (!delivery.error) {
      acknowledged_ += delivery.records;
    } else if (!setup_.producer.idempotent) {  // an idempotent producer ends with its first error
      PrintToolWarning(fmt::format("Error when sending {} records to topic {}: {}",
                                   delivery.records, setup_.topic,
                                   DescribeAsJava(*delivery.error)));
    }
  }

  const Setup& setup_;
  const LineFormat& format_;
  Interrupt& interrupt_;
  client::Cluster cluster_;
  client::Producer producer_;
  bool started_ = false;
  Status alive_;
  std::map<std::int32_t, Batch> open_;
  std::size_t held_bytes_ = 0;
  std::uint64_t lines_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t sticky_ = client::WallMicroseconds();  // each run begins with another partition
  std::size_t sticky_bytes_ = 0;
  client::Moment close_at_{};
  client::Moment refresh_at_{};
  client::Moment give_up_at_ = client::Moment::max();
};

// Lines end with "\n", "\r\n" or "\r", as in Java. The descriptor is read directly, because a
// stream would block in the middle of a line while batches and signals wait.
Status SendInput(Sender& sender, Interrupt& interrupt, std::size_t line_bytes_max) {
  const bool typed = isatty(STDIN_FILENO) != 0 && isatty(STDOUT_FILENO) != 0;
  const auto prompt = [typed] {
    if (typed && std::fputc('>', stdout) != EOF) std::fflush(stdout);
  };
  const std::array<int, 1> input = {STDIN_FILENO};
  std::string line, chunk(kReadBytes, '\0');
  char last = '\0';
  bool refused = false;  // the line was too long; its rest is passed over
  for (prompt(); !interrupt.Raised();) {
    const Milliseconds wait = sender.busy() ? Milliseconds(0) : kIdleWait;
    const bool input_waits = !client::AwaitReadable(input, client::Now() + wait).empty();
    KRONIKA_TRY(sender.Work(input_waits));
    if (!input_waits) continue;
    const ssize_t count = read(STDIN_FILENO, chunk.data(), chunk.size());
    if (count == 0) return line.empty() ? Status{} : sender.Add(line);
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (count < 0) return Fail(ErrorCode::kIo, std::strerror(errno), "standard input");
    for (const char letter : std::string_view(chunk).substr(0, count)) {
      if (std::exchange(last, letter) == '\r' && letter == '\n') continue;
      if (letter == '\n' || letter == '\r') {
        if (!std::exchange(refused, false)) KRONIKA_TRY(sender.Add(std::exchange(line, {})));
        prompt();
      } else if (!refused) {
        line += letter;
        refused = line.size() > line_bytes_max;
        if (refused) KRONIKA_TRY(sender.Add(std::exchange(line, {})));
      }
    }
  }
  return {};
}

Result<int> Produce(const Arguments& arguments) {
  if (arguments.Has("--line-reader") && arguments.Text("--line-reader") != kLineReader)
    return BadInput(fmt::format("--line-reader must be {}: {}", kLineReader, kNoJavaClasses));
  KRONIKA_ASSIGN(const auto properties,
                 ToolProperties::Read(arguments, "--reader-config", "--reader-property"));
  KRONIKA_ASSIGN(const auto format, LineFormat::Make(properties));
  KRONIKA_ASSIGN(const auto setup, ReadProducerSetup(arguments));
  Interrupt interrupt;
  Sender sender(setup, format, interrupt);
  const Status sent = SendInput(sender, interrupt, setup.producer.request_bytes_max);
  const Status rest = sender.Flush();
  const bool complete = sender.acknowledged() == sender.lines();
  if (!complete)
    PrintErrorLine(fmt::format("{} of {} acknowledged", sender.acknowledged(),
                               Plural(sender.lines(), "input line")));
  KRONIKA_TRY(sent);
  KRONIKA_TRY(rest);
  if (!complete) return kExitError;
  return interrupt.Raised() ? kExitInterrupted : kExitOk;
}

ToolEnd RunProducer(const Arguments& given) {
  KRONIKA_TRY(Require(given, {"--topic", "--bootstrap-server"}));
  KRONIKA_ASSIGN(const auto arguments, WithNewNames(given,
                                                    {{"--producer-property", "--command-property"},
                                                     {"--producer.config", "--command-config"},
                                                     {"--property", "--reader-property"}},
                                                    ConsoleWording::kProducer));
  if (given.Has("--max-partition-memory-bytes"))
    PrintLine(
        "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka "
        "5.0. Use --batch-size instead.");
  const Result<int> code = Produce(arguments);
  return code ? *code : FailTool(TextOf(code.error()));
}

}  // namespace

Tool ConsoleProducerTool() {
  std::vector<Option> options = {
      {.name = "--bootstrap-server",
       .value = "host:port,...",
       .help = "Brokers to connect to; required"},
      {.name = "--topic", .value = "name", .help = "The topic to produce to; required"},
      {.name = "--sync", .help = "Wait for each record's acknowledgement"},
      {.name = "--compression-codec",
       .value = "[codec]",
       .help = "none, gzip (without a value), snappy, lz4 or zstd"},
      {.name = "--request-required-acks", .value = "acks", .help = "all (the default), 1 or 0"},
      {.name = "--batch-size", .value = "bytes", .help = "Batch size; default 16384"},
      {.name = "--timeout", .value = "ms", .help = "Linger time of a batch; default 1000"},
      {.name = "--message-send-max-retries",
       .value = "n",
       .help = "Retries per batch; default unlimited"},
      {.name = "--retry-backoff-ms", .value = "ms", .help = "Delay between retries; default 100"},
      {.name = "--request-timeout-ms", .value = "ms", .help = "Request timeout; default 10000"},
      {.name = "--max-block-ms",
       .value = "ms",
       .help = "Maximum wait for the topic; default 60000"},
      {.name = "--metadata-expiry-ms",
       .value = "ms",
       .help = "Metadata refresh interval; default 300000"},
      {.name = "--max-memory-bytes",
       .value = "bytes",
       .help = "Buffer for unacknowledged records; default 32 MiB"},
      {.name = "--command-property",
       .value = "key=value",
       .help = "A property of the producer",
       .repeated = true},
      {.name = "--command-config", .value = "file", .help = "A file of such properties"},
      {.name = "--reader-property",
       .value = "key=value",
       .help = "parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, "
               "headers.key.separator, null.marker, ignore.error",
       .repeated = true},
      {.name = "--reader-config", .value = "file", .help = "A file of such properties"},
      {.name = "--line-reader", .value = "class", .help = "Only Kafka's LineMessageReader"},
      {.name = "--property",
       .value = "key=value",
       .help = "The old name of --reader-property",
       .repeated = true},
      {.name = "--producer-property",
       .value = "key=value",
       .help = "The old name of --command-property",
       .repeated = true},
      {.name = "--producer.config", .value = "file", .help = "The old name of --command-config"},
      {.name = "--max-partition-memory-bytes",
       .value = "bytes",
       .help = "The old name of --batch-size"},
  };
  return {.name = "kafka-console-producer",
          .about = "This tool helps to read data from standard input and publish it to Kafka.",
          .options = std::move(options),
          .run = &RunProducer,
          .refused = {{.name = "--socket-buffer-size",
                       .help = "the kernel sizes the buffers; omit this option"}},
          .former = {kBrokerList}};
}

}  // namespace kronika::cmd
