// See call.h.
#include "services/registry/api/call.h"

#include <fmt/format.h>

#include "base/text/base64.h"
#include "base/text/parse_number.h"

namespace kronika::registry {
namespace {

// Nothing: the stored text.
ApiResult<std::optional<std::string>> FormattedText(Call& call, const Version& version) {
  const std::string_view format = call.query.Text("format");
  const std::string_view type = version.content->type;
  // Python's client caches the response to a descriptor, and later expects a descriptor there.
  const std::string_view sent = call.body["schema"].text();
  const bool serializes =
      type == "PROTOBUF" && (format == "serialized" || (!sent.empty() && FromBase64(sent)));
  if (!serializes && (type != "AVRO" || format != "resolved")) return std::nullopt;
  const auto failure = [&](const Error& why) {
    return Reject(Code::kInvalidSchema, fmt::format("Schema {} cannot be {}: {}", version.id,
                                                    serializes ? "serialized" : format, why.text));
  };
  const auto parsed =
      call.state.FindId(version.schema()) != nullptr
          ? call.parsed.Stored(call.state, version.schema())
          : call.parsed.Parse(call.state, *version.content, schema::Origin::kStored);
  if (!parsed) return failure(parsed.error());
  if (serializes) return (*parsed)->SerializedText();
  auto resolved = (*parsed)->ResolvedText();
  if (!resolved) return failure(resolved.error());
  return std::move(*resolved);
}

}  // namespace

ApiResult<std::int32_t> VersionArgument(const Call& call) {
  const auto number = ParseWhole<std::int32_t>(call.argument);
  if (call.argument == "latest" || number == kLatestVersion) return kLatestVersion;
  if (number > 0) return *number;
  return Reject(Code::kInvalidVersion,
                fmt::format("The version '{:.40}' is invalid; use 1 to {}, or 'latest'",
                            call.argument, INT32_MAX));
}

std::string SubjectParameter(const Call& call, std::string_view name) {
  const std::string_view text = call.query.Text(name);
  if (schema::IsQualified(text)) return schema::NormalSubject(text);
  return call.path_context.value_or("").append(text);
}

std::vector<std::string> NamesakesOf(const State& state, std::string_view subject) {
  std::vector<std::string> out;
  if (subject.empty() || schema::IsQualified(subject)) return out;
  for (const std::string_view context : state.NamedContexts()) {
    std::string name = std::string(context).append(subject);
    if (state.FindSubject(name) != nullptr) out.push_back(std::move(name));
  }
  return out;
}

// Some clients match the texts of these two errors, so they are Confluent's.
ApiResult<const Subject*> RequireSubject(const Call& call, Showing showing) {
  const Subject* subject = call.state.FindSubject(call.subject);
  if (subject != nullptr && subject->Latest(showing) != nullptr) return subject;
  return Reject(Code::kSubjectNotFound, fmt::format("Subject '{}' not found.", call.subject));
}

ApiResult<const Version*> RequireVersion(const Call& call, Showing showing) {
  KRONIKA_ASSIGN(const std::int32_t number, VersionArgument(call));
  KRONIKA_ASSIGN(const Subject* subject, RequireSubject(call, showing));
  const Version* version =
      number == kLatestVersion ? subject->Latest(showing) : subject->versions.Find(number);
  if (version != nullptr && Shows(showing, *version)) return version;
  return Reject(Code::kVersionNotFound, fmt::format("Version {} not found.", number));
}

Response DescribeVersion(Call& call, std::string_view subject, const Version& version) {
  Json out = Json::Object();
  if (!subject.empty()) {
    out.Set("subject", Json::String(std::string(subject)));
    out.Set("version", Json::Integer(version.number));
  }
  out.Set("id", Json::Integer(version.id));
  out.Set("guid", Json::String(schema::FormatGuid(version.content->guid)));
  WriteContent(*version.content, out);
  if (version.timestamp_ms > 0) {
    out.Set("ts", Json::Integer(version.timestamp_ms));
    out.Set("deleted", Json::Bool(version.deleted));
  }
  if (call.query.Text("referenceFormat") == "qualified" && !version.content->context.empty()) {
    Content qualified = *version.content;
    for (auto& [name, target] : qualified.references) target = qualified.Qualified(target);
    WriteContent(qualified, out);
  }
  KRONIKA_ASSIGN(auto text, FormattedText(call, version));
  if (text) out.Set("schema", Json::String(std::move(*text)));
  return out;
}

Json ConfigInForce(const State& state, std::string_view subject) {
  Json out = Json::Object({{"compatibilityLevel", Json::String("BACKWARD")}});
  for (const std::string_view owner : {schema::kGlobalContext, ContextOf(subject), subject}) {
    const Json* config = state.FindConfig(owner);
    if (config == nullptr) continue;
    for (const auto& [name, value] : config->members()) out.Set(name, value);
  }
  return out;
}

std::string_view ModeInForce(const State& state, std::string_view subject) {
  constexpr std::string_view kOverride = "READONLY_OVERRIDE";
  // It stops all writes, although named contexts inherit nothing else from the default one.
  if (const std::string* of_default = state.FindMode(""); of_default && *of_default == kOverride)
    return kOverride;
  std::string_view out = "READWRITE";
  for (const std::string_view owner : {schema::kGlobalContext, ContextOf(subject), subject}) {
    if (const std::string* mode = state.FindMode(owner); mode && out != kOverride) out = *mode;
  }
  return out;
}

ApiStatus RequireWritableMode(const Call& call) {
  const std::string_view mode = ModeInForce(call.state, call.subject);
  if (mode == "READWRITE" || mode == "IMPORT") return {};
  if (const std::string* global = call.state.FindMode("");
      global && *global == "READONLY_OVERRIDE") {
    return Reject(Code::kNotPermitted,
                  "The registry is in READONLY_OVERRIDE mode; set the global mode (/mode) to "
                  "READWRITE to change it");
  }
  return Reject(
      Code::kNotPermitted,
      fmt::format("{} is in {} mode; set the mode to READWRITE to change it",
                  call.subject.empty() ? "The registry" : fmt::format("Subject '{}'", call.subject),
                  mode));
}

std::vector<VersionKey> ReferrersOf(const State& state, const VersionKey& key, Showing showing) {
  std::vector<VersionKey> out;
  const IdSet* ids = state.FindReferrers(key);
  if (ids == nullptr) return out;
  ids->ForEach([&](const ContextId& id, bool) {
    state.FindId(id)->uses.ForEach([&](const VersionKey& use, bool) {
      if (Shows(showing, *state.FindVersion(use))) out.push_back(use);
    });
  });
  return out;
}

}  // namespace kronika::registry
