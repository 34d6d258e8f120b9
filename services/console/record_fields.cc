// See record_fields.h.
#include "services/console/record_fields.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <bit>

#include "base/bytes.h"
#include "schema/json_writer.h"
#include "services/console/form.h"

namespace kronika::web {
namespace {

using FoundValues = std::vector<const schema::Json*>;

constexpr int kNamedDepthMax = 4;
constexpr std::size_t kFieldNameBytesMax = 200;

// What follows `name` and its dot in `path`; none: the path begins otherwise.
std::optional<std::string_view> PathBelow(std::string_view path, std::string_view name) {
  if (name.empty() || !path.starts_with(name)) return std::nullopt;
  if (path.size() == name.size()) return std::string_view();
  if (path[name.size()] != '.') return std::nullopt;
  return path.substr(name.size() + 1);
}

bool IsAvro(const Excerpt& part) {
  return part.by_schema && part.by_schema->type == Name(schema::Format::kAvro);
}

// Avro writes a union as {"BRANCH": value}. A record with one field is treated alike.
const schema::Json* UnionValue(const schema::Json& json) {
  return json.members().size() == 1 ? &json.members().front().value : nullptr;
}

// Visits each value at most once.
void CollectValues(const schema::Json& json, std::string_view path, bool avro, FoundValues& out) {
  const schema::Json* branch = avro ? UnionValue(json) : nullptr;
  if (path.empty()) return out.push_back(branch && !branch->is_object() ? branch : &json);
  const std::string_view first = path.substr(0, path.find('.'));
  if (const auto index = json.is_array() ? ParseNatural(first) : std::nullopt) {
    if (*index >= std::ssize(json.items())) return;
    return CollectValues(json.items()[static_cast<std::size_t>(*index)],
                         PathBelow(path, first).value_or(""), avro, out);
  }
  for (const schema::Json& item : json.items()) CollectValues(item, path, avro, out);
  // A member's name may have dots itself.
  for (const auto& [name, value] : json.members()) {
    const auto below = PathBelow(path, name);
    if (!below) continue;
    CollectValues(value, *below, avro, out);
    branch = nullptr;
  }
  if (branch != nullptr) CollectValues(*branch, path, avro, out);
}

struct NameCollector {
  std::vector<std::string>& names;
  std::size_t names_max;
  bool avro;

  void Collect(const schema::Json& json, const std::string& path, int depth) const {
    if (names.size() >= names_max || path.size() > kFieldNameBytesMax) return;
    if (const auto* branch = avro && depth > 0 ? UnionValue(json) : nullptr)
      return Collect(*branch, path, depth);
    if (!json.items().empty()) return Collect(json.items().front(), path, depth);
    if (json.members().empty() || depth == kNamedDepthMax) {
      if (depth > 0 && std::ranges::count(names, path) == 0) names.push_back(path);
      return;
    }
    for (const auto& [name, value] : json.members()) {
      if (name.empty() || name.contains(',')) continue;  // no column can name it
      const bool reserved =
          PathBelow(name, "key") || PathBelow(name, "value") || PathBelow(name, "header");
      const std::string prefix = depth > 0 ? path + "." : reserved ? "value." : "";
      Collect(value, prefix + name, depth + 1);
    }
  }
};

schema::Json BytesAsJson(const Excerpt& part) {
  if (!part.size) return {};
  return schema::Json::String(IsReadable(part.bytes) ? part.bytes
                                                     : absl::BytesToHexString(part.bytes));
}

schema::Json DocumentOf(const Excerpt& part) {
  const bool decoded = part.by_schema && !part.by_schema->json.empty();
  const std::string& text = decoded ? part.by_schema->json : part.bytes;
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (decoded || (first != text.npos && (text[first] == '{' || text[first] == '['))) {
    if (auto json = schema::ParseJson(text, {.bytes_max = text.size()})) return std::move(*json);
  }
  return BytesAsJson(part);
}

}  // namespace

std::optional<std::string> KeyAsNumber(std::string_view key, std::string_view format) {
  const std::byte* data = AsBytes(key).data();
  if (format == "Integer") {
    if (key.size() == 2) return std::to_string(LoadBe<std::int16_t>(data));
    if (key.size() == 4) return std::to_string(LoadBe<std::int32_t>(data));
    if (key.size() == 8) return std::to_string(LoadBe<std::int64_t>(data));
  } else if (format == "Float") {
    if (key.size() == 4)
      return fmt::format("{}", double{std::bit_cast<float>(LoadBe<std::uint32_t>(data))});
    if (key.size() == 8)
      return fmt::format("{}", std::bit_cast<double>(LoadBe<std::uint64_t>(data)));
  }
  return std::nullopt;
}

std::string FieldText(const schema::Json& value) {
  return value.is_string() ? std::string(value.text()) : schema::CompactJson(value);
}

std::vector<const schema::Json*> RecordFields::Find(std::string_view name) {
  FoundValues out;
  if (name.starts_with(kHeaderFieldPrefix)) {
    for (const auto& [key, value] : record_.headers) {
      if (key.bytes == name.substr(kHeaderFieldPrefix.size()))
        out.push_back(&headers_.emplace_back(BytesAsJson(value)));
    }
    return out;
  }
  const auto in_key = PathBelow(name, "key");
  const Excerpt& part = in_key ? record_.key : record_.value;
  const std::string_view path = in_key ? *in_key : PathBelow(name, "value").value_or(name);
  if (const schema::Json* document = Document(part))
    CollectValues(*document, path, IsAvro(part), out);
  return out;
}

std::optional<std::string> RecordFields::TextOf(std::string_view name) {
  const FoundValues values = Find(name);
  if (values.empty()) return std::nullopt;
  if (values.size() == 1) return FieldText(*values.front());
  std::string out;
  for (const schema::Json* value : values) {
    out += out.empty() ? '[' : ',';
    schema::AppendJson(out, *value);
  }
  return out + ']';
}

void RecordFields::AddNames(std::vector<std::string>& names, std::size_t names_max) {
  if (const schema::Json* document = Document(record_.value))
    NameCollector{names, names_max, IsAvro(record_.value)}.Collect(*document, "", 0);
}

const schema::Json* RecordFields::Document(const Excerpt& part) {
  const bool is_key = &part == &record_.key;
  std::optional<schema::Json>& document = is_key ? key_ : value_;
  if (document) return &*document;
  if (part.is_cut() || (part.by_schema && part.by_schema->json_is_cut)) {
    met_cut_data_ = true;
    return nullptr;
  }
  auto number = is_key ? KeyAsNumber(part.bytes, key_format_) : std::nullopt;
  document = number ? schema::Json::String(std::move(*number)) : DocumentOf(part);
  return &*document;
}

}  // namespace kronika::web
