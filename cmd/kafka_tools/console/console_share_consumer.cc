// kafka-console-share-consumer.sh: a member of a share group that prints what it gets.
//
// Main thread.
// 1. A record is acknowledged only after it was written to the standard output.
// 2. With --max-messages no more records are acquired than are printed, as each delivery counts.
// 3. Brokers that go away are waited for; only a cluster that never answered is an error.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <tuple>
#include "base/plural.h"
#include "client/share/share_consumer.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/console/console_output.h"

namespace kronika::cmd {
namespace {

using client::AcknowledgeType;

struct ShareReading {
  client::ClientOptions client;
  std::string topic;
  std::string group;
  bool create_topic = true;
  AcknowledgeType type = AcknowledgeType::kAccept;
  client::ShareLimits limits;
  ConsoleOutput::Setup output;
};

// These are the group's configs, or have no meaning there.
Status RefuseConsumerProperties(ToolProperties& properties) {
  std::vector<std::string_view> given;
  for (const std::string_view name :
       {"auto.offset.reset", "enable.auto.commit", "group.instance.id", "isolation.level",
        "partition.assignment.strategy", "session.timeout.ms", "heartbeat.interval.ms",
        "group.protocol", "group.remote.assignor"}) {
    if (properties.Take(name)) given.push_back(name);
  }
  if (given.empty()) return {};
  return BadInput(
      fmt::format("{} cannot be set when using a share group.", fmt::join(given, ", ")));
}

Result<ShareReading> ReadShareReading(const Arguments& arguments) {
  KRONIKA_ASSIGN(auto properties,
                 ToolProperties::Read(arguments, "--command-config", "--command-property"));
  ShareReading out{.topic = arguments.Text("--topic")};
  KRONIKA_ASSIGN(out.client, properties.TakeClientOptions(arguments));
  KRONIKA_ASSIGN(out.output, ConsoleOutput::ReadSetup(arguments));
  KRONIKA_ASSIGN(const auto group, TakeGroupId(arguments, properties, "--consumer-config"));
  KRONIKA_TRY(RefuseConsumerProperties(properties));
  out.group = group.value_or("console-share-consumer");
  out.create_topic = properties.TakeFlag("allow.auto.create.topics", true);
  if (arguments.Has("--release")) out.type = AcknowledgeType::kRelease;
  if (arguments.Has("--reject")) out.type = AcknowledgeType::kReject;
  out.limits.records_max = static_cast<std::int32_t>(
      std::max<std::int64_t>(1, properties.TakeNumber("max.poll.records", out.limits.records_max)));
  out.limits.exact = properties.TakeChoice("share.acquire.mode",
                                           {"batch_optimized", "record_limit"}) == "record_limit" ||
                     out.output.records_max;
  KRONIKA_TRY(properties.Finish());
  return out;
}

class ConsoleShareReader {
 public:
  explicit ConsoleShareReader(const ShareReading& reading)
      : reading_(reading),
        output_(reading.output),
        cluster_(output_.WithWaitForBroker(reading.client, interrupt_)),
        consumer_(cluster_, reading.group, reading.topic, &WarnOfFailure) {}

  int Run() {
    const Status read = ReadAll();
    consumer_.Close();
    return output_.End(read, interrupt_);
  }

 private:
  static void WarnOfFailure(const client::Acknowledged& told) {
    if (told.outcome) return;
    PrintToolWarning(fmt::format("{} may be read again: {}", Plural(told.offsets.size(), "record"),
                                 told.outcome.error().Describe()));
  }

  Status ReadAll() {
    if (const auto topic = cluster_.DescribeTopic(reading_.topic); !topic) {
      if (topic.error().code != ErrorCode::kNotFound) return std::unexpected(topic.error());
      if (reading_.create_topic) KRONIKA_TRY(AskToCreateTopic(cluster_, reading_.topic));
      PrintToolWarning("there is no such topic yet; waiting for it");
    }
    while (!output_.Finished() && !interrupt_.Raised()) {
      const std::int64_t before = output_.count();
      if (const Status polled = Poll(); !polled) {
        const Error& why = polled.error();
        if (!client::ShareConsumer::MayHeal(why) && why.code != ErrorCode::kNotFound) return polled;
        cluster_.PauseAfter(why);
      }
      if (output_.count() == before && output_.TellTimeout()) break;
    }
    return output_.printable();
  }

  Status Poll() {
    client::ShareLimits limits = reading_.limits;
    const std::int64_t wanted = reading_.output.records_max.value_or(INT64_MAX) - output_.count();
    if (wanted < limits.records_max) limits.records_max = static_cast<std::int32_t>(wanted);
    std::vector<std::tuple<std::int32_t, std::int64_t, AcknowledgeType>> handled;
    Status polled = consumer_.Poll(limits, [&](const client::ShareRecord& each) {
      if (output_.Finished()) return;
      const bool printed =
          output_.Print(each.partition, each.batch, each.record, each.delivery_count);
      if (!output_.printable()) return;
      handled.emplace_back(each.partition, each.record.offset,
                           printed ? reading_.type : AcknowledgeType::kReject);
    });
    if (!output_.Flush()) return {};
    for (const auto& [partition, offset, type] : handled)
      consumer_.Acknowledge(partition, offset, type);
    consumer_.Commit();
    return polled;
  }

  const ShareReading& reading_;
  Interrupt interrupt_;
  ConsoleOutput output_;
  client::Cluster cluster_;
  client::ShareConsumer consumer_;
};

ToolEnd RunShareConsumer(const Arguments& given) {
  if (!given.Has("--topic")) return Misuse("--topic is a required argument");
  KRONIKA_TRY(Require(given, {"--bootstrap-server"}));
  if (given.Has("--reject") && given.Has("--release"))
    return Misuse("At most one of --reject and --release may be specified.");
  KRONIKA_ASSIGN(const auto arguments, WithNewNames(given,
                                                    {{"--consumer-property", "--command-property"},
                                                     {"--consumer-config", "--command-config"},
                                                     {"--property", "--formatter-property"}},
                                                    ConsoleWording::kConsumer));
  const auto reading = ReadShareReading(arguments);
  if (!reading) return FailTool(TextOf(reading.error()));
  const int code = ConsoleShareReader(*reading).Run();
  if (given.Has("--enable-systest-events")) PrintLine("shutdown_complete");
  return code;
}

}  // namespace

Tool ConsoleShareConsumerTool() {
  std::vector<Option> options = {
      {.name = "--bootstrap-server",
       .value = "host:port,...",
       .help = "Brokers to connect to; required"},
      {.name = "--topic", .value = "name", .help = "The topic to read; required"},
      {.name = "--group",
       .value = "name",
       .help = "The share group; default console-share-consumer"},
      {.name = "--release", .help = "Release the printed records for redelivery"},
      {.name = "--reject", .help = "Reject the printed records"},
      {.name = "--reject-message-on-error",
       .help = "Reject records that cannot be deserialized, and continue"},
      {.name = "--consumer-config", .value = "file", .help = "The old name of --command-config"},
  };
  return {.name = "kafka-console-share-consumer",
          .about =
              "This tool helps to read data from Kafka topics using share groups and outputs it to "
              "standard output.",
          .options = WithConsoleConsumerOptions(std::move(options)),
          .run = &RunShareConsumer};
}

}  // namespace kronika::cmd
