// JSON text; see json_writer.h.
#include "schema/json_writer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/utf8.h"

namespace kronika::schema {
namespace {

void AppendEscapedText(std::string& out, std::string_view text) {
  constexpr std::string_view kSpecial = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  constexpr std::string_view kHexDigits = "0123456789ABCDEF";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && c != '"' && c != '\\') {
      out += c;
    } else if (const auto special = kSpecial.find(c); special != kSpecial.npos) {
      out += '\\';
      out += kLetters[special];
    } else {
      out += "\\u00";
      out += kHexDigits[byte >> 4];
      out += kHexDigits[byte & 15];
    }
  }
}

// The depth of the indentation; nothing for compact text.
using Indent = std::optional<std::size_t>;

void BreakLine(std::string& out, Indent indent) {
  if (indent) out.append("\n").append(2 * *indent, ' ');
}

void AppendValue(std::string& out, const Json& json, Indent indent) {
  if (json.is_string()) return AppendJsonString(out, json.text());
  if (!json.is_array() && !json.is_object()) {
    out += json.is_number() ? json.text()
           : json.is_null() ? "null"
           : json.is_true() ? "true"
                            : "false";
    return;
  }
  const Indent inner = indent ? Indent(*indent + 1) : std::nullopt;
  bool empty = true;
  const auto separate = [&] {
    if (!std::exchange(empty, false)) out += ',';
    BreakLine(out, inner);
  };
  out += json.is_array() ? '[' : '{';
  for (const Json& item : json.items()) {
    separate();
    AppendValue(out, item, inner);
  }
  for (const JsonMember& member : json.members()) {
    separate();
    AppendJsonString(out, member.name);
    out += indent ? ": " : ":";
    AppendValue(out, member.value, inner);
  }
  if (!empty) BreakLine(out, indent);
  out += json.is_array() ? ']' : '}';
}

}  // namespace

void AppendJsonString(std::string& out, std::string_view text) {
  out += '"';
  if (IsUtf8(text)) {
    AppendEscapedText(out, text);
  } else {
    AppendEscapedText(out, ToUtf8(text));
  }
  out += '"';
}

void AppendJson(std::string& out, const Json& json) {
  AppendValue(out, json, std::nullopt);
}

std::string QuoteJson(std::string_view text) {
  std::string out;
  AppendJsonString(out, text);
  return out;
}

std::string CompactJson(const Json& json) {
  std::string out;
  AppendJson(out, json);
  return out;
}

std::string IndentedJson(const Json& json) {
  std::string out;
  AppendValue(out, json, 0);
  return out;
}

Json SortMembers(const Json& json) {
  if (json.is_array()) {
    Json sorted = Json::Array();
    for (const Json& item : json.items()) sorted.Append(SortMembers(item));
    return sorted;
  }
  if (!json.is_object()) return json;
  std::vector<JsonMember> members;
  for (const JsonMember& member : json.members()) {
    members.push_back({member.name, SortMembers(member.value)});
  }
  std::ranges::sort(members, {}, &JsonMember::name);
  return Json::Object(std::move(members));
}

Json RespellReals(const Json& json, std::string (*spell)(const Json& number)) {
  if (json.is_number() && json.text().find_first_of(".eE") != std::string_view::npos)
    return Json::Number(spell(json));
  if (json.is_array()) {
    Json array = Json::Array();
    for (const Json& item : json.items()) array.Append(RespellReals(item, spell));
    return array;
  }
  if (!json.is_object()) return json;
  std::vector<JsonMember> members;
  for (const auto& [name, value] : json.members())
    members.push_back({name, RespellReals(value, spell)});
  return Json::Object(std::move(members));
}

}  // namespace kronika::schema
