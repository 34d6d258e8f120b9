// See java_text.h.
#include "cmd/kafka_tools/java_text.h"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstdio>
#include <utility>

#include "client/net/cluster.h"
#include "cmd/cli/terminal/printable.h"

namespace kronika::cmd {
namespace {

using kafka::KafkaError;

struct KnownException {
  KafkaError error;
  std::string_view name;
  std::string_view message = {};  // where brokers send none, and scripts look for Java's
};

constexpr auto kExceptions = std::to_array<KnownException>({
    {KafkaError::kUnknownTopicOrPartition, "UnknownTopicOrPartition",
     "This server does not host this topic-partition."},
    {KafkaError::kGroupIdNotFound, "GroupIdNotFound", "The group id does not exist."},
    {KafkaError::kNonEmptyGroup, "GroupNotEmpty", "The group is not empty."},
    {KafkaError::kGroupSubscribedToTopic, "GroupSubscribedToTopic",
     "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to "
     "it."},
    {KafkaError::kInvalidGroupId, "InvalidGroupId"},
    {KafkaError::kInvalidConfig, "InvalidConfiguration"},
    {KafkaError::kInvalidRequest, "InvalidRequest"},
    {KafkaError::kMessageTooLarge, "RecordTooLarge"},
});

}  // namespace

std::string_view JavaTrim(std::string_view text) {
  const auto blank = [](unsigned char letter) { return letter <= ' '; };
  while (!text.empty() && blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && blank(text.back())) text.remove_suffix(1);
  return text;
}

std::string JavaDouble(double value) {
  const bool plain = value >= 1e-3 && value < 1e7;
  std::array<char, 32> buffer{};
  const std::string text(buffer.begin(), std::to_chars(buffer.begin(), buffer.end(), value,
                                                       plain ? std::chars_format::fixed
                                                             : std::chars_format::scientific)
                                             .ptr);
  const std::size_t exponent = text.find('e');
  std::string out = text.substr(0, exponent) + (text.contains('.') ? "" : ".0");
  if (exponent != std::string::npos)
    out += fmt::format("E{}", std::stoi(text.substr(exponent + 1)));
  return out;
}

std::string JavaLowerCase(std::string_view text) {
  std::string out;
  for (const unsigned char letter : text) out += static_cast<char>(std::tolower(letter));
  return out;
}

void PrintPadded(std::vector<PaddedColumn> columns, PaddedRows rows, std::string_view gap,
                 std::string_view line_end) {
  for (auto& row : rows) std::ranges::transform(row, row.begin(), &Printable);
  rows.emplace(rows.begin());
  for (std::size_t i = 0; i < columns.size(); ++i) {
    rows.front().emplace_back(columns[i].title);
    if (!columns[i].grows) continue;
    for (const auto& row : rows) columns[i].width = std::max(columns[i].width, row[i].size());
  }
  std::string out;
  for (const auto& row : rows) {
    std::string_view before;
    for (std::size_t i = 0; i < columns.size(); ++i) {
      if (columns[i].shown)
        out += fmt::format("{}{:<{}}", std::exchange(before, gap), row[i], columns[i].width);
    }
    out += line_end;
  }
  std::fwrite(out.data(), 1, out.size(), stdout);
}

std::string JavaException::Describe() const {
  const auto known = std::ranges::find(kExceptions, error, &KnownException::error);
  if (known == kExceptions.end())
    return fmt::format("{}: {}", kafka::Name(error), Printable(message));
  return fmt::format("org.apache.kafka.common.errors.{}Exception: {}", known->name,
                     Printable(message));
}

JavaException ExceptionOf(KafkaError error) {
  const auto known = std::ranges::find(kExceptions, error, &KnownException::error);
  const bool worded = known != kExceptions.end() && !known->message.empty();
  return {error, std::string(worded ? known->message : kafka::Text(error))};
}

std::optional<JavaException> ExceptionOf(const Error& error) {
  const kafka::KafkaError code = client::KafkaErrorOf(error);
  if (std::ranges::find(kExceptions, code, &KnownException::error) == std::end(kExceptions))
    return std::nullopt;
  const std::string_view detail = client::DetailOf(error);
  return detail.empty() ? ExceptionOf(code) : JavaException{code, std::string(detail)};
}

std::string DescribeAsJava(const Error& error) {
  const auto exception = ExceptionOf(error);
  return exception ? exception->Describe() : Printable(error.Describe());
}

}  // namespace kronika::cmd
