// See console.h.
#include "cmd/kafka_tools/console/console.h"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kafka_tools/java_text.h"
#include "proto/kafka/metadata.h"
#include "services/host/client_properties.h"

namespace kronika::cmd {

Result<ToolProperties> ToolProperties::Read(const Arguments& arguments, std::string_view file,
                                            std::string_view pairs) {
  ToolProperties out;
  if (arguments.Has(file)) {
    KRONIKA_ASSIGN(out.left_, host::ReadClientProperties(arguments.Text(file)));
  }
  for (const std::string& pair : arguments.List(pairs)) {
    const auto equals = pair.find('=');
    out.left_[pair.substr(0, equals)] = equals == std::string::npos ? "" : pair.substr(equals + 1);
  }
  return out;
}

void ToolProperties::Override(const Arguments& arguments, std::string_view option,
                              std::string_view name) {
  if (arguments.Has(option)) left_[std::string(name)] = arguments.Text(option);
}

std::optional<std::string> ToolProperties::Take(std::string_view name) {
  auto node = left_.extract(std::string(name));
  if (!node) return std::nullopt;
  return std::move(node.mapped());
}

bool ToolProperties::TakeFlag(std::string_view name, bool otherwise) {
  const auto text = Take(name);
  return text ? JavaLowerCase(JavaTrim(*text)) == "true" : otherwise;
}

std::int64_t ToolProperties::TakeNumber(std::string_view name, std::int64_t otherwise) {
  const auto text = Take(name);
  if (!text) return otherwise;
  const auto number = ParseWhole<std::int64_t>(JavaTrim(*text));
  if (number && *number >= 0) return std::min<std::int64_t>(*number, INT32_MAX);
  Complain(fmt::format("Invalid value {} for configuration {}: it must be a number of at least 0",
                       *text, name));
  return otherwise;
}

std::string ToolProperties::TakeChoice(std::string_view name,
                                       const std::vector<std::string_view>& choices) {
  if (const auto text = Take(name)) {
    std::string choice = JavaLowerCase(JavaTrim(*text));
    if (std::ranges::count(choices, std::string_view(choice)) != 0) return choice;
    Complain(fmt::format("Invalid value {} for configuration {}: this program takes {}", *text,
                         name, fmt::join(choices, ", ")));
  }
  return std::string(choices.front());
}

void ToolProperties::Refuse(std::string_view name, std::string_view why) {
  if (!Take(name).value_or("").empty()) Complain(fmt::format("{} is not supported: {}", name, why));
}

Result<client::ClientOptions> ToolProperties::TakeClientOptions(const Arguments& arguments) {
  auto options = ReadServerOptions(arguments, left_);
  if (!options) return options;
  for (const char* name : {"bootstrap.servers", "request.timeout.ms"}) left_.erase(name);
  Refuse("interceptor.classes", kNoJavaClasses);
  options->retry_pause = TakeTime("retry.backoff.ms", options->retry_pause.count());
  options->waits = WaitNotice();
  return options;
}

void ToolProperties::Complain(std::string text) {
  if (status_) status_ = BadInput(std::move(text));
}

Status ToolProperties::Finish() const {
  if (!status_) return status_;
  for (const auto& [name, value] : left_)
    PrintToolWarning(fmt::format("the property {} has no effect in this tool", name));
  return {};
}

std::expected<Arguments, WrongUse> WithNewNames(Arguments arguments,
                                                const std::vector<RenamedOption>& renamed,
                                                ConsoleWording wording) {
  const bool producer = wording == ConsoleWording::kProducer;
  for (const auto& [old_name, name] : renamed) {
    if (!arguments.Has(old_name)) continue;
    if (arguments.Has(name))
      return Misuse(fmt::format("Options {} and {} cannot be specified together.",
                                producer ? name : old_name, producer ? old_name : name));
    PrintLine(
        fmt::format("{} {} is deprecated and will be removed in a future version. Use {} instead.",
                    producer ? "Warning:" : "Option", old_name, name));
    for (const std::string& value : arguments.List(old_name)) arguments.Add(name, value);
  }
  return arguments;
}

Status AskToCreateTopic(client::Cluster& cluster, const std::string& topic) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = true;
  request.topics.emplace().emplace_back().name = topic;
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  for (const auto& each : answer.topics) {
    if (each.error_code != kafka::KafkaError::kNone && !kafka::IsRetriable(each.error_code))
      return std::unexpected(client::FromKafka(each.error_code, "topic " + topic));
  }
  return {};
}

}  // namespace kronika::cmd
