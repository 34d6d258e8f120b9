// Options of commands that connect; see client_arguments.h.
#include "cmd/cli/client_arguments.h"

#include <algorithm>

#include "config/parts.h"
#include "services/host/client_properties.h"

namespace kronika::cmd {

Result<std::vector<HostPort>> ParseAddresses(std::string_view text, std::string_view option) {
  std::vector<HostPort> out;
  for (const std::string_view word : SplitAt(text, ',')) {
    KRONIKA_ASSIGN(auto each, HostPort::Parse(word));
    out.push_back(std::move(each));
  }
  if (out.empty())
    return Fail(ErrorCode::kInvalidArgument, "no broker address was specified",
                std::string(option));
  return out;
}

Result<std::vector<HostPort>> ParseBrokers(std::string_view text, std::string_view option) {
  std::string plain;
  for (std::string_view word : config::PartsOf(text)) {
    if (const auto scheme = word.find("://"); scheme != std::string_view::npos)
      word.remove_prefix(scheme + 3);
    const bool without_host = word.starts_with(':') && !word.substr(1).contains(':');
    plain.append(without_host ? "127.0.0.1" : "").append(word).append(",");
  }
  return ParseAddresses(plain, option);
}

std::vector<Option> WithClientOptions(std::vector<Option> more) {
  std::vector<Option> out = {
      {.name = "--brokers",
       .short_name = "-b",
       .value = "HOST:PORT,...",
       .help = "Bootstrap servers; defaults to KRONIKA_BROKERS, then the current profile",
       .default_value = "127.0.0.1:9092"},
      kProfileOption,
      kCommandConfigOption,
      {.name = "--timeout-ms",
       .value = "MS",
       .help = "Request timeout; `topic produce` and `topic consume` fail after three times this "
               "long without progress",
       .default_value = "10000"},
      kFormatOption};
  for (auto& option : more) out.push_back(option);
  return out;
}

Result<client::Security> ReadSecurity(const Arguments& arguments) {
  const std::string& path = arguments.Text(kCommandConfigOption.name);
  if (path.empty()) return client::Security{};
  KRONIKA_ASSIGN(auto properties, host::ReadClientProperties(path));
  auto security = host::TakeSecurity(properties);
  if (!security) security.error().where = path;
  return security;
}

Result<ClientSetup> ReadClientSetup(const Arguments& arguments) {
  KRONIKA_ASSIGN(auto brokers, ParseBrokers(arguments.Text("--brokers"), "--brokers"));
  KRONIKA_ASSIGN(auto format, ParseFormat(arguments.Text("--format")));
  KRONIKA_ASSIGN(auto timeout,
                 ReadNumber(arguments, "--timeout-ms", {.first = 1, .last = 3'600'000}));
  KRONIKA_ASSIGN(auto security, ReadSecurity(arguments));
  ClientSetup setup{.options = {.brokers = std::move(brokers), .security = std::move(security)},
                    .format = format};
  setup.options.request_timeout = client::Milliseconds(timeout);
  setup.options.metadata_timeout =
      std::min(setup.options.metadata_timeout, setup.options.request_timeout);
  return setup;
}

client::Milliseconds PatienceOf(const client::ClientOptions& options) {
  return 3 * options.request_timeout;
}

Result<std::int64_t> ReadNumber(const Arguments& arguments, std::string_view name,
                                NumberRange range) {
  const std::string& text = arguments.Text(name);
  const auto value = ParseWhole<std::int64_t>(text);
  if (value && *value >= range.first && *value <= range.last) return *value;
  std::string wanted = "a number from " + std::to_string(range.first);
  if (range.last != INT64_MAX) wanted += " to " + std::to_string(range.last);
  return Fail(ErrorCode::kInvalidArgument, "'" + text + "' is not " + wanted, std::string(name));
}

Result<wal::Codec> ReadCodec(const Arguments& arguments, std::string_view name) {
  const std::string& text = arguments.Text(name);
  for (int i = 0; i <= 4; ++i) {
    const auto codec = static_cast<wal::Codec>(i);
    if (text == wal::Name(codec)) return codec;
  }
  return Fail(ErrorCode::kInvalidArgument,
              "'" + text + "' is not one of none, gzip, snappy, lz4 or zstd", std::string(name));
}

Result<std::pair<std::string, std::string>> SplitPair(std::string_view text, char separator) {
  const auto at = text.find(separator);
  if (at == std::string_view::npos || at == 0) {
    return Fail(ErrorCode::kInvalidArgument,
                "'" + std::string(text) + "' has no '" + separator + "' after a name");
  }
  return std::pair(std::string(text.substr(0, at)), std::string(text.substr(at + 1)));
}

Result<std::vector<TopicChoice>> ReadChoices(const Arguments& arguments, std::string_view name) {
  std::vector<TopicChoice> out;
  for (const std::string_view text : arguments.List(name)) {
    KRONIKA_ASSIGN(out.emplace_back(), client::ParseTopicChoice(text, name));
  }
  return out;
}

int UsageError(const Error& error) {
  PrintMessage(error.Describe());
  return kExitUsage;
}

int OperationError(const Error& error) {
  PrintMessage(error.Describe());
  return kExitError;
}

}  // namespace kronika::cmd
