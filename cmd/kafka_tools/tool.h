// Tool: one of Apache Kafka's command line tools under its own name. This program takes the tool's
// flags and prints its text when it is started through a link like `kafka-topics.sh`.
//
// Main thread. What is printed is compared with Kafka's tools by test_kafka_names.py and
// test_tool_output.py of tests/clients/commands; docs/reference/kafka-tools.md lists the
// differences.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "client/net/cluster.h"
#include "cmd/cli/command.h"
#include "config/properties.h"

namespace kronika::cmd {

// The words do not fit together: `text` and the tool's options are printed.
struct WrongUse {
  std::string text;
};
using ToolEnd = std::expected<int, WrongUse>;  // the exit code
using UseCheck = std::expected<void, WrongUse>;
inline std::unexpected<WrongUse> Misuse(std::string text) {
  return std::unexpected(WrongUse{std::move(text)});
}
// An error in what the user gave; TextOf() gives `text` back.
inline std::unexpected<Error> BadInput(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

inline constexpr int kExitInterrupted = 130;  // as a JVM ends after Ctrl-C

// How long Kafka 4.4's tools wait for a cluster that is not up yet.
inline constexpr client::Milliseconds kUsualBrokerWait{60'000};
inline constexpr client::Milliseconds kShortBrokerWait{30'000};  // for groups and elections

// A name that earlier releases of Kafka had. It is taken silently, and only if written in full.
struct FormerOption {
  std::string_view name;
  std::string_view now;
};

struct Tool {
  std::string_view name;  // "kafka-topics"
  std::string_view about;
  std::vector<Option> options;  // beside --help and --version
  ToolEnd (*run)(const Arguments& arguments);
  std::vector<Option> refused = {};  // options of Kafka's tool that cannot apply; `help` says why
  std::vector<FormerOption> former = {};
};

inline constexpr FormerOption kBrokerList{.name = "--broker-list", .now = "--bootstrap-server"};
inline constexpr Option kZooKeeper{
    .name = "--zookeeper",
    .help = "Kronika does not use ZooKeeper; use --bootstrap-server with a broker's address"};
inline constexpr Option kBootstrapController{
    .name = "--bootstrap-controller",
    .help = "the controller has no listener of its own; use --bootstrap-server"};

Tool AclsTool();
Tool TopicsTool();
Tool GetOffsetsTool();
Tool LogDirsTool();
Tool DeleteRecordsTool();
Tool LeaderElectionTool();
Tool ConfigsTool();
Tool ConsumerGroupsTool();
Tool ConsoleProducerTool();
Tool ConsoleConsumerTool();
Tool ConsoleShareConsumerTool();
Tool ReassignPartitionsTool();
Tool BrokerApiVersionsTool();
Tool MetadataQuorumTool();
Tool ShareGroupsTool();

// Of the program's own name, with any folder before it and with or without ".sh"; null: none.
const Tool* FindTool(std::string_view program);
// "kafka-delete-records", "kafka-get-offsets", ...
std::vector<std::string> ToolNames();
int RunTool(const Tool& tool, const std::vector<std::string_view>& words);

// --bootstrap-server and --command-config, as most tools have them.
std::vector<Option> WithServerOptions(std::vector<Option> more);
// The client waits for its first broker for default.api.timeout.ms, which is `wait` by default.
Result<client::ClientOptions> ReadServerOptions(const Arguments& arguments,
                                                client::Milliseconds wait = kUsualBrokerWait);
// With `properties` in the place of --command-config, and no wait; those of security are removed.
Result<client::ClientOptions> ReadServerOptions(const Arguments& arguments,
                                                config::Properties& properties);
// Makes the client wait this long for its first broker, and say so on the standard error.
void WaitForBroker(client::ClientOptions& options, client::Milliseconds limit);
// --timeout, if it is given, becomes the limit of each request.
Status TakeTimeoutOption(const Arguments& arguments, client::ClientOptions& options);
// The number given for `option`, or `otherwise`.
Result<std::int64_t> OptionalNumber(const Arguments& arguments, std::string_view option,
                                    std::int64_t otherwise);

// What was given of `options`, and the first that is missing as WrongUse.
UseCheck Require(const Arguments& arguments, std::initializer_list<std::string_view> options);
// `option` was given beside one of `others`.
UseCheck Exclude(const Arguments& arguments, std::string_view option,
                 const std::vector<std::string_view>& others);

// Exactly one of `actions` was given.
UseCheck RequireOneAction(const Arguments& arguments, const std::vector<std::string_view>& actions);

// A line on the standard error.
void PrintErrorLine(std::string_view text);
// The same for what Kafka's tools leave to their logging library.
void PrintToolWarning(std::string_view text);
// On the standard error; exit code 1.
int FailTool(std::string_view text);
// What is wrong with the user's words stands alone; other errors name what they are about.
std::string TextOf(const Error& error);

}  // namespace kronika::cmd
