// Finding, reading and starting a tool; see tool.h.
#include "cmd/kafka_tools/tool.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "base/text/parse_number.h"
#include "cmd/cli/build_info.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/tool_words.h"
#include "services/host/client_properties.h"

namespace kronika::cmd {
namespace {

const std::vector<Tool>& Tools() {
  static const std::vector<Tool> kTools = {AclsTool(),
                                           BrokerApiVersionsTool(),
                                           ConfigsTool(),
                                           ConsoleConsumerTool(),
                                           ConsoleProducerTool(),
                                           ConsoleShareConsumerTool(),
                                           ConsumerGroupsTool(),
                                           DeleteRecordsTool(),
                                           GetOffsetsTool(),
                                           LeaderElectionTool(),
                                           LogDirsTool(),
                                           MetadataQuorumTool(),
                                           ReassignPartitionsTool(),
                                           ShareGroupsTool(),
                                           TopicsTool()};
  return kTools;
}

void PrintUsage(const Tool& tool, std::string_view text) {
  std::string out = fmt::format("{}\n", text);
  std::size_t width = 0;
  const auto left = [](const Option& option) {
    if (HasOptionalValue(option)) return fmt::format("{} {}", option.name, option.value);
    return option.value.empty() ? std::string(option.name)
                                : fmt::format("{} <{}>", option.name, option.value);
  };
  for (const auto& option : tool.options) width = std::max(width, left(option).size());
  out += fmt::format("{0:<{2}}  Description\n{1:<{2}}  -----------\n", "Option", "------", width);
  for (const auto& option : tool.options) {
    out += fmt::format("{:<{}}  {}\n", left(option), width, option.help);
  }
  for (const auto& [name, now] : tool.former)
    out += fmt::format("{:<{}}  The name of {} before Kafka 4\n", name, width, now);
  std::fputs(PrintableLines(out).c_str(), stderr);
}

Result<client::Milliseconds> ReadTimeProperty(const config::Properties& properties,
                                              const std::string& name,
                                              client::Milliseconds otherwise) {
  const auto found = properties.find(name);
  if (found == properties.end()) return otherwise;
  const int ms = ParseWhole<int>(JavaTrim(found->second)).value_or(0);
  if (ms > 0) return client::Milliseconds(ms);
  return Fail(ErrorCode::kInvalidArgument,
              "'" + found->second + "' is not a positive number of milliseconds", name);
}

std::vector<std::string> WithoutFormerNames(const Tool& tool,
                                            const std::vector<std::string_view>& words) {
  std::vector<std::string> out(words.begin(), words.end());
  for (std::string& word : out) {
    const auto former =
        std::ranges::find(tool.former, word.substr(0, word.find('=')), &FormerOption::name);
    if (former != tool.former.end()) word.replace(0, former->name.size(), former->now);
  }
  return out;
}

}  // namespace

const Tool* FindTool(std::string_view program) {
  program = program.substr(program.rfind('/') + 1);
  if (program.ends_with(".sh")) program.remove_suffix(3);
  const auto found = std::ranges::find(Tools(), program, &Tool::name);
  return found == Tools().end() ? nullptr : &*found;
}

std::vector<std::string> ToolNames() {
  std::vector<std::string> out;
  for (const auto& tool : Tools()) out.emplace_back(tool.name);
  return out;
}

int RunTool(const Tool& tool, const std::vector<std::string_view>& words) {
  std::vector<Option> known = tool.options;
  known.insert(known.end(), tool.refused.begin(), tool.refused.end());
  const std::vector<std::string> renamed = WithoutFormerNames(tool, words);
  const auto arguments = ReadToolWords(known, {renamed.begin(), renamed.end()});
  if (!arguments) return FailTool(arguments.error());
  if (words.empty() || arguments->Has("--help")) {
    PrintUsage(tool, tool.about);
    return kExitError;  // as Kafka's tools do
  }
  if (arguments->Has("--version")) {
    PrintLine(DescribeBuild());
    return kExitOk;
  }
  for (const Option& option : tool.refused) {
    if (arguments->Has(option.name))
      return FailTool(fmt::format("{} is not supported: {}", option.name, option.help));
  }
  const ToolEnd end = tool.run(*arguments);
  if (end) return *end;
  PrintUsage(tool, end.error().text);
  return kExitError;
}

std::vector<Option> WithServerOptions(std::vector<Option> more) {
  std::vector<Option> out = {
      {.name = "--bootstrap-server",
       .value = "host:port,...",
       .help = "Brokers to connect to; required"},
      {.name = "--command-config",
       .value = "file",
       .help =
           "Client properties: TLS, authentication, request.timeout.ms, default.api.timeout.ms"}};
  out.insert(out.end(), more.begin(), more.end());
  return out;
}

Result<client::ClientOptions> ReadServerOptions(const Arguments& arguments,
                                                client::Milliseconds wait) {
  const std::string& path = arguments.Text("--command-config");
  KRONIKA_ASSIGN(auto properties,
                 path.empty() ? Result<config::Properties>() : host::ReadClientProperties(path));
  KRONIKA_ASSIGN(auto out, ReadServerOptions(arguments, properties));
  // Not an error if it is invalid, because released versions ignore it.
  WaitForBroker(out, ReadTimeProperty(properties, "default.api.timeout.ms", wait).value_or(wait));
  return out;
}

Result<client::ClientOptions> ReadServerOptions(const Arguments& arguments,
                                                config::Properties& properties) {
  KRONIKA_ASSIGN(auto brokers,
                 ParseBrokers(arguments.Text("--bootstrap-server"), "--bootstrap-server"));
  client::ClientOptions out{.brokers = std::move(brokers)};
  KRONIKA_ASSIGN(out.security, host::TakeSecurity(properties));
  KRONIKA_ASSIGN(out.request_timeout,
                 ReadTimeProperty(properties, "request.timeout.ms", out.request_timeout));
  return out;
}

void WaitForBroker(client::ClientOptions& options, client::Milliseconds limit) {
  options.retry_bootstrap = [limit, deadline = std::optional<client::Moment>(),
                             notice = WaitNotice()](const Error& why) mutable {
    if (!deadline) deadline = client::Now() + limit;
    notice(why);
    return client::Now() < *deadline;
  };
}

Status TakeTimeoutOption(const Arguments& arguments, client::ClientOptions& options) {
  if (!arguments.Has("--timeout")) return {};
  const auto ms = ReadNumber(arguments, "--timeout", {.first = 1, .last = INT32_MAX});
  if (!ms) return BadInput("--timeout: " + ms.error().text);
  options.request_timeout = client::Milliseconds(*ms);
  return {};
}

Result<std::int64_t> OptionalNumber(const Arguments& arguments, std::string_view option,
                                    std::int64_t otherwise) {
  if (!arguments.Has(option)) return otherwise;
  std::string_view text = arguments.Text(option);
  if (text.starts_with('+')) text.remove_prefix(1);
  if (const auto number = ParseWhole<std::int64_t>(text)) return *number;
  return BadInput(fmt::format("Cannot parse argument '{}' of option {}", arguments.Text(option),
                              option.substr(2)));
}

UseCheck RequireOneAction(const Arguments& arguments,
                          const std::vector<std::string_view>& actions) {
  if (std::ranges::count_if(actions, [&](auto action) { return arguments.Has(action); }) == 1)
    return {};
  return Misuse(
      fmt::format("Command must include exactly one action: {}", fmt::join(actions, ", ")));
}

UseCheck Require(const Arguments& arguments, std::initializer_list<std::string_view> options) {
  for (const auto option : options) {
    if (!arguments.Has(option))
      return Misuse(fmt::format("Missing required argument \"[{}]\"", option.substr(2)));
  }
  return {};
}

UseCheck Exclude(const Arguments& arguments, std::string_view option,
                 const std::vector<std::string_view>& others) {
  if (!arguments.Has(option)) return {};
  for (const auto other : others) {
    if (arguments.Has(other)) {
      return Misuse(fmt::format("Option \"[{}]\" can't be used with option \"[{}]\"",
                                option.substr(2), other.substr(2)));
    }
  }
  return {};
}

std::string TextOf(const Error& error) {
  return error.code == ErrorCode::kInvalidArgument ? error.text : Printable(error.Describe());
}

void PrintErrorLine(std::string_view text) {
  std::fflush(stdout);  // keeps the order where both go to one file
  std::fprintf(stderr, "%s\n", PrintableLines(text).c_str());
}

void PrintToolWarning(std::string_view text) {
  PrintErrorLine(fmt::format("WARN kronika: {}", text));
}

int FailTool(std::string_view text) {
  PrintErrorLine(text);
  return kExitError;
}

}  // namespace kronika::cmd
