// See form.h.
#include "services/console/form.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <ranges>

#include "base/text/parse_number.h"
#include "base/text/query.h"
#include "proto/kafka/constants.h"

namespace kronika::web {
namespace {

struct TextField {
  std::string_view name;
  std::string Form::* field;
  std::size_t bytes_max;
};
constexpr TextField kTexts[] = {{"topic", &Form::topic, kTopicBytesMax},
                                {"group", &Form::group, INT16_MAX},
                                {"filter", &Form::filter, 1024},
                                {"sort", &Form::sort, 16},
                                {"from", &Form::from, 16},
                                {"ranges", &Form::ranges, 1 << 20},
                                {"keys", &Form::keys, 16},
                                {"columns", &Form::columns, 1024},
                                {"key_schema", &Form::key_schema, 1024},
                                {"value_schema", &Form::value_schema, 1024},
                                {"confirm", &Form::confirm, INT16_MAX},
                                {"id", &Form::id, 22},
                                {"key", &Form::key, 1 << 20},
                                {"text", &Form::text, 1 << 20},
                                {"partitioner", &Form::partitioner, 16},
                                {"subject", &Form::subject, 1024},
                                {"type", &Form::type, 16}};

struct NumberField {
  std::string_view name;
  std::optional<std::int64_t> Form::* field;
  std::int64_t max;
};
constexpr NumberField kNumbers[] = {{"broker", &Form::broker, INT32_MAX},
                                    {"partition", &Form::partition, INT32_MAX},
                                    {"at", &Form::at, INT64_MAX - 1},
                                    {"page", &Form::page, INT32_MAX},
                                    {"version", &Form::version, INT32_MAX},
                                    {"base", &Form::base, INT32_MAX},
                                    {"partitions", &Form::partitions, INT32_MAX},
                                    {"replicas", &Form::replicas, INT16_MAX}};

constexpr std::pair<std::string_view, bool Form::*> kFlags[] = {
    {"problems", &Form::only_problems},
    {"committed", &Form::only_committed},
    {"tombstone", &Form::tombstone},
    {"permanent", &Form::permanent}};

Status Set(Form& form, std::string_view name, const std::string& value) {
  const auto refuse = [&](const std::string& why) {
    return Fail(ErrorCode::kInvalidArgument, why,
                fmt::format("parameter '{}'", name.substr(0, 40)));
  };
  for (const auto& each : kTexts) {
    if (each.name != name) continue;
    if (value.size() > each.bytes_max)
      return refuse(fmt::format("at most {} bytes are allowed", each.bytes_max));
    form.*each.field = value;
    return {};
  }
  for (const auto& each : kNumbers) {
    if (each.name != name) continue;
    const auto number = ParseNatural(value);
    if (!number || *number > each.max)
      return refuse(fmt::format("a whole number from 0 to {} is expected", each.max));
    form.*each.field = number;
    return {};
  }
  for (const auto& [flag, field] : kFlags) {
    if (flag != name) continue;
    form.*field = true;
    return {};
  }
  if (name == "name") {
    form.pairs.push_back({.name = value});
  } else if (name == "value" && !form.pairs.empty()) {
    form.pairs.back().value = value;
  } else {
    return refuse("unknown parameter; reload the page");
  }
  return {};
}

}  // namespace

std::optional<std::int64_t> ParseNatural(std::string_view text) {
  const auto number = ParseWhole<std::int64_t>(text);
  return number && *number >= 0 ? number : std::nullopt;
}

Filter::Filter(std::string text) : lower_(std::move(text)) {
  absl::AsciiStrToLower(&lower_);
}

bool Filter::Matches(std::string_view text) const {
  if (lower_.empty()) return true;
  const std::string lower = absl::AsciiStrToLower({text.data(), text.size()});
  // Unlike find(), memmem takes linear time on any input.
  return ::memmem(lower.data(), lower.size(), lower_.data(), lower_.size()) != nullptr;
}

Result<Form> ParseForm(std::string_view text) {
  Form out;
  for (const auto& [name, value] : ParseQuery(text)) KRONIKA_TRY(Set(out, name, value));
  return out;
}

Status RequireConfirmed(const Form& form, std::string_view name) {
  if (form.confirm == name) return {};
  return Fail(ErrorCode::kInvalidArgument, fmt::format("to confirm, repeat the name '{}'", name));
}

Status RequireNotInternal(const std::string& topic) {
  if (!kafka::IsInternalTopic(topic)) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the console cannot change internal topics; use `kronika topic`", "topic " + topic);
}

}  // namespace kronika::web
