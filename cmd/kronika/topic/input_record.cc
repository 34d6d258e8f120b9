// See input_record.h.
#include "cmd/kronika/topic/input_record.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>

#include "base/text/base64.h"

namespace kronika::cmd {
namespace {

// A misspelled or missing field must not turn a record into a tombstone, or drop its key.
Status CheckJsonFields(const nlohmann::json& object,
                       std::initializer_list<std::string_view> known) {
  if (!object.is_object())
    return Fail(ErrorCode::kInvalidArgument,
                R"(expected a JSON object on one line, such as {"key":"k","value":"v"})");
  if (!object.contains("value") && !object.contains("value_base64")) {
    return Fail(ErrorCode::kInvalidArgument,
                object.contains("payload")
                    ? "the field 'value' is missing; kcat -J calls it 'payload', so rename that"
                    : "the field 'value' is missing; a tombstone has \"value\":null");
  }
  for (const auto& field : object.items()) {
    if (std::ranges::find(known, field.key()) != known.end()) continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("unknown field '{}' (the fields are {})", field.key().substr(0, 40),
                            fmt::join(known, ", ")));
  }
  return {};
}

Result<std::optional<std::string>> ReadJsonBytes(const nlohmann::json& object,
                                                 const std::string& name) {
  if (const auto encoded = object.find(name + "_base64"); encoded != object.end()) {
    auto bytes = encoded->is_string() ? FromBase64(encoded->get<std::string>()) : std::nullopt;
    if (!bytes)
      return Fail(ErrorCode::kInvalidArgument, "'" + name + "_base64' must be Base64 with padding");
    return bytes;
  }
  const auto text = object.find(name);
  if (text == object.end() || text->is_null()) return std::nullopt;
  if (!text->is_string())
    return Fail(ErrorCode::kInvalidArgument, "'" + name + "' must be a string or null");
  return text->get<std::string>();
}

// As in Kafka's protocol, -1 stands for none.
Result<std::optional<std::int64_t>> ReadJsonNumber(const nlohmann::json& object,
                                                   const std::string& name) {
  const auto number = object.find(name);
  if (number == object.end() || number->is_null() || *number == -1) return std::nullopt;
  if (!number->is_number_unsigned() || number->get<std::int64_t>() < 0)
    return Fail(ErrorCode::kInvalidArgument, "'" + name + "' must be a whole number from 0");
  return number->get<std::int64_t>();
}

}  // namespace

Result<InputRecord> ParseJsonRecord(std::string_view line) {
  nlohmann::json object;
  try {
    object = nlohmann::json::parse(line);
  } catch (const nlohmann::json::parse_error& error) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("invalid JSON at byte {}; each line must be one JSON object", error.byte));
  } catch (const nlohmann::json::out_of_range&) {
    return Fail(ErrorCode::kInvalidArgument, "a number is too large");
  }
  KRONIKA_TRY(CheckJsonFields(object, {"topic", "partition", "offset", "timestamp", "key",
                                       "key_base64", "value", "value_base64", "headers"}));
  InputRecord out;
  KRONIKA_ASSIGN(out.partition, ReadJsonNumber(object, "partition"));
  KRONIKA_ASSIGN(out.timestamp, ReadJsonNumber(object, "timestamp"));
  KRONIKA_ASSIGN(out.key, ReadJsonBytes(object, "key"));
  KRONIKA_ASSIGN(out.value, ReadJsonBytes(object, "value"));
  const auto headers = object.find("headers");
  if (headers == object.end()) return out;
  const auto bad_headers = [] {
    return Fail(ErrorCode::kInvalidArgument,
                R"('headers' must be an array such as [{"key":"k","value":"v"}])");
  };
  if (!headers->is_array()) return bad_headers();
  for (const auto& header : *headers) {
    KRONIKA_ASSIGN(auto key, ReadJsonBytes(header, "key"));
    KRONIKA_ASSIGN(auto value, ReadJsonBytes(header, "value"));
    if (!key || !CheckJsonFields(header, {"key", "key_base64", "value", "value_base64"}))
      return bad_headers();
    out.headers.emplace_back(std::move(*key), std::move(value));
  }
  return out;
}

}  // namespace kronika::cmd
