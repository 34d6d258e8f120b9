// See line_format.h.
#include "cmd/kafka_tools/console/line_format.h"
#include <fmt/format.h>

namespace kronika::cmd {
namespace {

std::unexpected<Error> Malformed(const std::string& text) {
  return BadInput("org.apache.kafka.common.KafkaException: " + text);
}

// Takes what stands before `separator`, and the separator, off `rest`.
std::optional<std::string_view> TakeUntil(std::string_view& rest, std::string_view separator) {
  const auto at = rest.find(separator);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view taken = rest.substr(0, at);
  rest.remove_prefix(at + separator.size());
  return taken;
}

struct Separator {
  std::string_view name;
  std::string text;
};

}  // namespace

Result<LineFormat> LineFormat::Make(ToolProperties properties) {
  const auto take = [&](std::string_view name, const char* otherwise) {
    return Separator{name, properties.Take(name).value_or(otherwise)};
  };
  const Separator key = take("key.separator", "\t");
  const Separator headers = take("headers.delimiter", "\t");
  const Separator between = take("headers.separator", ",");
  const Separator header_key = take("headers.key.separator", ":");
  for (const auto& [one, other] : {std::pair(headers, between), std::pair(headers, header_key),
                                   std::pair(between, header_key)}) {
    if (one.text == other.text)
      return Malformed(fmt::format("{} and {} may not be equal", one.name, other.name));
  }
  LineFormat out;
  out.null_marker_ = properties.Take("null.marker");
  for (const Separator& each : {key, between, headers, header_key}) {
    if (out.null_marker_ == each.text)
      return Malformed(fmt::format("null.marker and {} may not be equal", each.name));
  }
  const auto pattern = TextPattern::Compile(between.text);
  if (!pattern)
    return BadInput("headers.separator is not a valid regular expression: " + pattern.error().text);
  if (pattern->MatchesWhole(""))
    return BadInput(
        "headers.separator is a regular expression, and this one matches the empty text; write [|] "
        "for |");
  out.between_headers_ = *pattern;
  out.behind_key_ = key.text;
  out.behind_headers_ = headers.text;
  out.behind_header_key_ = header_key.text;
  out.has_key_ = properties.TakeFlag("parse.key", false);
  out.has_headers_ = properties.TakeFlag("parse.headers", false);
  out.lenient_ = properties.TakeFlag("ignore.error", false);
  KRONIKA_TRY(properties.Finish());
  return out;
}

std::optional<std::string_view> LineFormat::UnlessNull(std::optional<std::string_view> text) const {
  return text == null_marker_ ? std::nullopt : text;
}

Result<wal::NewRecord> LineFormat::Parse(std::string_view line, std::uint64_t number) const {
  const auto missing = [&](std::string_view what) {
    return Malformed(fmt::format("No {} found on line number {}: '{}'", what, number, line));
  };
  std::string_view rest = line;
  const auto headers = has_headers_ ? TakeUntil(rest, behind_headers_) : std::nullopt;
  if (has_headers_ && !headers && !lenient_) return missing("headers delimiter");
  const auto key = has_key_ ? TakeUntil(rest, behind_key_) : std::nullopt;
  if (has_key_ && !key && !lenient_) return missing("key separator");
  wal::NewRecord record{.key = UnlessNull(key), .value = UnlessNull(rest)};
  if (const auto text = UnlessNull(headers)) KRONIKA_TRY(ParseHeaders(*text, number, record));
  return record;
}

Status LineFormat::ParseHeaders(std::string_view text, std::uint64_t number,
                                wal::NewRecord& record) const {
  for (std::string_view rest : between_headers_.Split(text)) {
    const auto key = TakeUntil(rest, behind_header_key_);
    if (!key && !lenient_)
      return Malformed(fmt::format("No header key separator found in pair '{}' on line number {}",
                                   rest, number));
    if (key && !UnlessNull(key))
      return Malformed(fmt::format(
          "Header keys should not be equal to the null marker '{}' as they can't be null", *key));
    record.headers.emplace_back(key.value_or(rest), key ? UnlessNull(rest) : std::nullopt);
  }
  return {};
}

}  // namespace kronika::cmd
