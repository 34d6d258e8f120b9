// Reading the parameters of /v1/status; see status_query.h.
#include "broker/model/status_query.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace kronika::broker::admin {
namespace {

constexpr std::string_view kMembers[] = {
    "broker",    "brokers",    "controller",       "journal", "checkpoints",
    "peers",     "groups",     "metadata_version", "moves",   "consumer_groups",
    "set_aside", "generation", "catching_up"};

std::unexpected<Error> Refuse(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

template <class Number>
std::optional<Number> ParseNumber(std::string_view text, int base = 10) {
  Number value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// The parts of `text` between `separator`.
std::vector<std::string_view> Split(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const auto end = std::min(text.find(separator), text.size());
    if (end > 0) out.push_back(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), end + 1));
  }
  return out;
}

Status SetNumbers(const std::map<std::string, std::string, std::less<>>& given, StatusQuery& out) {
  if (const auto found = given.find("partition"); found != given.end()) {
    out.partition = ParseNumber<std::int32_t>(found->second);
    if (!out.partition)
      return Refuse("partition: a number is expected, not '" + found->second + "'");
  }
  if (const auto found = given.find("limit"); found != given.end()) {
    const auto limit = ParseNumber<std::size_t>(found->second);
    if (!limit) return Refuse("limit: a number is expected, not '" + found->second + "'");
    out.limit = *limit;
  }
  return {};
}

Status CheckAfter(const StatusQuery& query) {
  if (!query.after) return {};
  const bool groups = query.only == std::vector<std::string>{"groups"};
  const bool consumer_groups = query.only == std::vector<std::string>{"consumer_groups"};
  if (!groups && !consumer_groups)
    return Refuse("after: requires only=groups or only=consumer_groups");
  if (groups && !ParseNumber<std::uint64_t>(*query.after))
    return Refuse("after: a numeric Raft group id is expected, not '" + *query.after + "'");
  return {};
}

}  // namespace

bool StatusQuery::Wants(std::string_view member) const {
  return only.empty() || std::ranges::find(only, member) != only.end();
}

bool StatusQuery::WantsGroup(GroupId id, std::string_view group_topic,
                             std::int32_t group_partition) const {
  if (topic && *topic != group_topic) return false;
  if (partition && *partition != group_partition) return false;
  return !after || id.value > ParseNumber<std::uint64_t>(*after).value_or(0);
}

std::string DecodeFormValue(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto code = text[at] == '%' && at + 2 < text.size()
                          ? ParseNumber<std::uint8_t>(text.substr(at + 1, 2), 16)
                          : std::nullopt;
    out += code ? static_cast<char>(*code) : text[at] == '+' ? ' ' : text[at];
    if (code) at += 2;
  }
  return out;
}

Result<StatusQuery> ParseStatusQuery(std::string_view target) {
  std::map<std::string, std::string, std::less<>> given;
  const auto question = target.find('?');
  if (question == std::string_view::npos) return StatusQuery{};
  for (const auto part : Split(target.substr(question + 1), '&')) {
    const auto equals = std::min(part.find('='), part.size());
    given[DecodeFormValue(part.substr(0, equals))] =
        DecodeFormValue(part.substr(std::min(part.size(), equals + 1)));
  }
  const auto text = [&given](std::string_view name) -> std::optional<std::string> {
    const auto found = given.find(name);
    return found == given.end() ? std::nullopt : std::optional(found->second);
  };
  StatusQuery out{.topic = text("topic"), .consumer_group = text("group"), .after = text("after")};
  const std::string only = text("only").value_or("");
  for (const auto name : Split(only, ',')) {
    if (std::ranges::find(kMembers, name) == std::end(kMembers)) {
      return Refuse(fmt::format("only: unknown section '{}'; the valid sections are {}", name,
                                fmt::join(kMembers, ", ")));
    }
    out.only.emplace_back(name);
  }
  KRONIKA_TRY(SetNumbers(given, out));
  KRONIKA_TRY(CheckAfter(out));
  return out;
}

}  // namespace kronika::broker::admin
