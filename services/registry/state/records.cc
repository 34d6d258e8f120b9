// See records.h.
#include "services/registry/state/records.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/text/base64.h"
#include "schema/json_writer.h"

namespace kronika::registry {
namespace {

// Other registries write their NOOP keys in the opposite order, so compaction keeps ours apart.
constexpr std::string_view kWatermarkKey = R"({"magic":0,"keytype":"NOOP"})";
constexpr std::string_view kContextWatermarkKeyStart = R"({"magic":0,"keytype":"NOOP","context":)";
constexpr std::size_t kMessageValuesMax = 100'000;

std::optional<std::int32_t> AsInt32(const Json& json, std::int32_t least) {
  const auto number = json.AsInteger();
  if (!number || *number < least || *number > INT32_MAX) return std::nullopt;
  return static_cast<std::int32_t>(*number);
}

// In a schema's text the quotes are escaped, so its own members named "id" do not match.
std::optional<std::int32_t> SalvageId(std::string_view value) {
  constexpr std::string_view kName = R"("id")";
  const std::size_t name = value.find(kName);
  if (name == std::string_view::npos) return std::nullopt;
  const std::size_t digits = value.find_first_not_of(" :\"", name + kName.size());
  if (digits == std::string_view::npos) return std::nullopt;
  std::int32_t id = -1;
  std::from_chars(value.data() + digits, value.data() + value.size(), id);
  return id < 0 ? std::nullopt : std::optional(id);
}

std::unexpected<Error> Lacks(std::string_view what) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("it has no valid '{}'", what));
}

Result<Change> DecodeSchema(VersionKey key, const Json& value) {
  if (value.is_null()) return SchemaChange{.key = std::move(key)};
  const auto id = AsInt32(value["id"], 0);
  if (!id) return Lacks("id");
  // Confluent's registry omits the text of a .proto file that declares nothing.
  if (!value["schema"].is_string() && value["schemaType"].text() != "PROTOBUF")
    return Lacks("schema");
  KRONIKA_ASSIGN(Content content, ReadContent(value));
  content.context = ContextOf(key.subject);
  content.Seal();
  if (const auto md5 = FromBase64(value["md5"].text()); md5 && md5->size() == content.guid.size())
    std::ranges::copy(*md5, content.guid.begin());
  return SchemaChange{.key = std::move(key),
                      .content = std::make_shared<const Content>(std::move(content)),
                      .id = *id,
                      .deleted = value["deleted"].is_true()};
}

Result<Change> DecodeConfig(std::string subject, const Json& value) {
  if (value.is_null()) return ConfigChange{.subject = std::move(subject)};
  std::vector<schema::JsonMember> members;
  for (const auto& member : value.members()) {
    const bool is_setting =
        member.name != "subject" && member.name != "offset" && member.name != "ts";
    if (is_setting && !member.value.is_null()) members.push_back(member);
  }
  return ConfigChange{std::move(subject), Json::Object(std::move(members))};
}

// Keys have the name of a context, such as ".eu".
Result<std::string> DecodeContext(const Json& key) {
  const std::string_view name = key["context"].text();
  if (name.size() < 2 || !name.starts_with('.') || name.contains(':')) return Lacks("context");
  return fmt::format(":{}:", name);
}

Result<Change> DecodeContextChange(const Json& key, const Json& value) {
  KRONIKA_ASSIGN(std::string context, DecodeContext(key));
  return ContextChange{std::move(context), !value.is_null()};
}

Result<Change> DecodeWatermark(const Json& key, const Json& value) {
  const auto highest = AsInt32(value["highestId"], 0);
  if (!highest) return Lacks("highestId");
  if (key.Find("context") != nullptr) {
    KRONIKA_ASSIGN(std::string context, DecodeContext(key));
    return ContextWatermark{std::move(context), *highest, AsInt32(value["jumps"], 0).value_or(0)};
  }
  return IdWatermark{.highest_id = *highest,
                     .lineage = std::string(value["lineage"].text()),
                     .generation = AsInt32(value["generation"], 1).value_or(1)};
}

Decoded Lift(Result<Change> change) {
  if (!change) return Unserved{.reason = std::move(change).error().text};
  return Decoded(std::in_place_type<Change>, std::move(*change));
}

// `value` is null for a tombstone, and else an object.
Decoded DecodeByType(const Json& key, std::string subject, const Json& value) {
  const std::string_view type = key["keytype"].text();
  if (type == "SCHEMA") {
    const auto version = AsInt32(key["version"], 1);
    if (!version || subject.empty()) return Lift(Lacks(version ? "subject" : "version"));
    return Lift(DecodeSchema({std::move(subject), *version}, value));
  }
  if (type == "CONFIG") return Lift(DecodeConfig(std::move(subject), value));
  if (type == "MODE") {
    if (!value.is_null() && value["mode"].text().empty()) return Lift(Lacks("mode"));
    return Lift(ModeChange{std::move(subject), std::string(value["mode"].text())});
  }
  if (type == "CONTEXT") return Lift(DecodeContextChange(key, value));
  if (value.is_null()) return NoChange{};
  if (type == "DELETE_SUBJECT") {
    const auto version = AsInt32(value["version"], 0);
    if (!version) return Lift(Lacks("version"));
    return Lift(SubjectDeletion{std::move(subject), version});
  }
  if (type == "CLEAR_SUBJECT") return Lift(SubjectClearing{std::move(subject)});
  if (type == "NOOP") return Lift(DecodeWatermark(key, value));
  return Unserved{.kind = Unserved::Kind::kOtherType};
}

Decoded DecodeParsed(const Json& key, std::optional<std::string_view> value_text) {
  if (!key["keytype"].is_string()) return Lift(Lacks("keytype"));
  std::string subject = schema::NormalSubject(key["subject"].text());
  if (!value_text) return DecodeByType(key, std::move(subject), {});
  const auto value = ParseMessage(*value_text);
  if (!value) return Unserved{.reason = "its value is not valid JSON: " + value.error().text};
  if (!value->is_object()) return Unserved{.reason = "its value is not a JSON object"};
  return DecodeByType(key, std::move(subject), *value);
}

Json SubjectOrNull(const std::string& subject) {
  return subject.empty() ? Json() : Json::String(subject);
}

std::string KeyText(std::string_view type, std::string_view subject) {
  const std::string member = subject.empty() ? "" : R"(,"subject":)" + schema::QuoteJson(subject);
  return fmt::format(R"({{"keytype":"{}"{},"magic":0}})", type, member);
}

Json ContextName(std::string_view context) {
  return Json::String(std::string(schema::NameOfContext(context)));
}

struct KeyEncoder {
  std::string operator()(const SchemaChange& change) const {
    return fmt::format(R"({{"keytype":"SCHEMA","subject":{},"version":{},"magic":1}})",
                       schema::QuoteJson(change.key.subject), change.key.version);
  }
  std::string operator()(const ConfigChange& each) const { return KeyText("CONFIG", each.subject); }
  std::string operator()(const ModeChange& each) const { return KeyText("MODE", each.subject); }
  std::string operator()(const SubjectDeletion& each) const {
    return KeyText("DELETE_SUBJECT", each.subject);
  }
  std::string operator()(const SubjectClearing& each) const {
    return KeyText("CLEAR_SUBJECT", each.subject);
  }
  std::string operator()(const IdWatermark&) const { return std::string(kWatermarkKey); }
  std::string operator()(const ContextChange& each) const {
    return fmt::format(R"({{"keytype":"CONTEXT","tenant":"default","context":{},"magic":0}})",
                       schema::CompactJson(ContextName(each.context)));
  }
  std::string operator()(const ContextWatermark& each) const {
    return fmt::format("{}{}}}", kContextWatermarkKeyStart,
                       schema::CompactJson(ContextName(each.context)));
  }
};

// Null stands for a tombstone.
struct ValueEncoder {
  Json operator()(const SchemaChange& change) const {
    if (!change.content) return {};
    const Guid& guid = change.content->guid;
    Json out =
        Json::Object({{"subject", Json::String(change.key.subject)},
                      {"version", Json::Integer(change.key.version)},
                      {"id", Json::Integer(change.id)},
                      {"md5", Json::String(ToBase64(std::string(guid.begin(), guid.end())))}});
    WriteContent(*change.content, out);
    out.Set("deleted", Json::Bool(change.deleted));
    return out;
  }
  Json operator()(const ConfigChange& change) const {
    Json out = change.config;
    if (!out.is_null() && !change.subject.empty()) out.Set("subject", Json::String(change.subject));
    return out;
  }
  Json operator()(const ModeChange& change) const {
    if (change.mode.empty()) return {};
    return Json::Object(
        {{"subject", SubjectOrNull(change.subject)}, {"mode", Json::String(change.mode)}});
  }
  Json operator()(const SubjectDeletion& change) const {
    if (!change.version) return {};
    return Json::Object(
        {{"subject", Json::String(change.subject)}, {"version", Json::Integer(*change.version)}});
  }
  Json operator()(const SubjectClearing& change) const {
    return Json::Object({{"subject", SubjectOrNull(change.subject)}});
  }
  Json operator()(const IdWatermark& change) const {
    return Json::Object({{"highestId", Json::Integer(change.highest_id)},
                         {"lineage", Json::String(change.lineage)},
                         {"generation", Json::Integer(change.generation)}});
  }
  Json operator()(const ContextChange& change) const {
    if (!change.exists) return {};
    return Json::Object(
        {{"tenant", Json::String("default")}, {"context", ContextName(change.context)}});
  }
  Json operator()(const ContextWatermark& change) const {
    return Json::Object(
        {{"highestId", Json::Integer(change.highest_id)}, {"jumps", Json::Integer(change.jumps)}});
  }
};

}  // namespace

Result<Json> ParseMessage(std::string_view text) {
  std::size_t values = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size() && values <= kMessageValuesMax; ++at) {
    const char c = text[at];
    if (c == '\\') ++at;
    if (c == '"') in_string = !in_string;
    if (!in_string && (c == ',' || c == '[' || c == '{')) ++values;
  }
  if (values <= kMessageValuesMax) return schema::ParseJson(text, {.bytes_max = kMessageBytesMax});
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("it has more than {} values", kMessageValuesMax));
}

Decoded DecodeRecord(std::string_view key_text, std::optional<std::string_view> value) {
  const auto key = ParseMessage(key_text);
  const bool is_watermark =
      key_text == kWatermarkKey || key_text.starts_with(kContextWatermarkKeyStart);
  if (key && (*key)["keytype"].text() == "NOOP" && !is_watermark) return NoChange{};
  Decoded out = key ? DecodeParsed(*key, value) : Unserved{.reason = "its key is not valid JSON"};
  auto* unserved = std::get_if<Unserved>(&out);
  if (unserved == nullptr) return out;
  if (!value) return NoChange{};
  if (key && (*key)["keytype"].text() == "SCHEMA") {
    unserved->key = {schema::NormalSubject((*key)["subject"].text()),
                     AsInt32((*key)["version"], 0).value_or(0)};
  }
  if (unserved->kind == Unserved::Kind::kUnreadable) unserved->id = SalvageId(*value);
  return out;
}

std::string EncodeKey(const Change& change) {
  return std::visit(KeyEncoder{}, change);
}

Record EncodeRecord(const Change& change) {
  const Json value = std::visit(ValueEncoder{}, change);
  if (value.is_null()) return {EncodeKey(change), std::nullopt};
  return {EncodeKey(change), schema::CompactJson(value)};
}

}  // namespace kronika::registry
