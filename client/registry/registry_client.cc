// Requests and responses of the schema registry's API; see registry_client.h.
#include "client/registry/registry_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/objects/http_client.h"
#include "base/text/split.h"
#include "schema/json_writer.h"
#include "schema/subject_name.h"

namespace kronika::client {
namespace {

using schema::Json;

constexpr schema::JsonLimits kResponseLimits{.bytes_max = std::size_t{64} << 20};

std::unexpected<Error> NotARegistry(std::string_view problem) {
  return Fail(ErrorCode::kCorruption,
              fmt::format("the response {}; check that the URL is a schema registry's", problem));
}

bool IsTransient(int status) {
  return status >= 500 || status == 408 || status == 429;
}

std::unexpected<Error> RegistryRefusal(const RegistryReply& reply) {
  constexpr std::size_t kMessageBytesMax = 8192;
  const Json body = schema::ParseJson(reply.body).value_or(Json());
  const bool denied = reply.status == 401 || reply.status == 403;
  if (!body["error_code"].is_number() && !denied && !IsTransient(reply.status))
    return NotARegistry(fmt::format("has HTTP status {}", reply.status));
  std::string text(body["message"].text().substr(0, kMessageBytesMax));
  if (text.empty()) text = "the schema registry refused the request";
  text += fmt::format(" (error {})", body["error_code"].AsInteger().value_or(reply.status));
  const ErrorCode code = denied                      ? ErrorCode::kDenied
                         : reply.status == 404       ? ErrorCode::kNotFound
                         : IsTransient(reply.status) ? ErrorCode::kUnavailable
                                                     : ErrorCode::kInvalidArgument;
  return Fail(code, std::move(text));
}

std::optional<std::int32_t> AsInt32(const Json& json) {
  const auto number = json.AsInteger();
  if (!number || !std::in_range<std::int32_t>(*number)) return std::nullopt;
  return static_cast<std::int32_t>(*number);
}

std::string SubjectPath(std::string_view subject) {
  return "/subjects/" + PercentEncoded(subject);
}

std::string VersionPath(std::int32_t version) {
  return version == kLatestVersion ? "/versions/latest" : fmt::format("/versions/{}", version);
}

std::string_view Query(Deleted deleted) {
  return deleted == Deleted::kInclude ? "?deleted=true" : "";
}

std::string_view Query(Normalize normalize) {
  return normalize == Normalize::kYes ? "?normalize=true" : "";
}

std::string SettingPath(RegistrySetting setting, std::string_view subject) {
  return fmt::format("{}{}{}", setting == RegistrySetting::kMode ? "/mode" : "/config",
                     subject.empty() ? "" : "/", PercentEncoded(subject));
}

std::optional<std::string> ReadSetting(RegistrySetting setting, const Json& body) {
  const Json& value = body[setting == RegistrySetting::kMode ? "mode" : "compatibilityLevel"];
  return value.is_string() ? std::optional(std::string(value.text())) : std::nullopt;
}

Json RequestBody(const SchemaText& schema) {
  Json body = Json::Object();
  body.Set("schema", Json::String(schema.text));
  if (schema.format != schema::Format::kAvro)
    body.Set("schemaType", Json::String(std::string(Name(schema.format))));
  if (schema.references.empty()) return body;
  Json references = Json::Array();
  for (const SchemaReference& reference : schema.references) {
    references.Append(Json::Object({{"name", Json::String(reference.name)},
                                    {"subject", Json::String(reference.subject)},
                                    {"version", Json::Integer(reference.version)}}));
  }
  body.Set("references", std::move(references));
  return body;
}

Result<RegisteredSchema> ReadRegisteredSchema(const Json& body) {
  if (!body["schema"].is_string()) return NotARegistry("contains no schema");
  const std::string_view type = body["schemaType"].text();
  const auto format = type.empty() ? schema::Format::kAvro : schema::FormatNamed(type);
  if (!format) {
    return Fail(ErrorCode::kUnsupported,
                fmt::format("the schema has the unsupported type {:.100}", type));
  }
  const Json& rules = body["ruleSet"];
  RegisteredSchema out{.schema = {.format = *format, .text = std::string(body["schema"].text())},
                       .subject = std::string(body["subject"].text()),
                       .version = AsInt32(body["version"]).value_or(0),
                       .id = AsInt32(body["id"]).value_or(0),
                       .guid = schema::ParseGuid(body["guid"].text()),
                       .has_data_rules = !rules["domainRules"].items().empty() ||
                                         !rules["encodingRules"].items().empty()};
  const std::string subject = schema::NormalSubject(out.subject);
  for (const Json& reference : body["references"].items()) {
    out.schema.references.push_back(
        {.name = std::string(reference["name"].text()),
         .subject =
             schema::QualifiedSubject(schema::ContextOf(subject), reference["subject"].text()),
         .version = AsInt32(reference["version"]).value_or(kLatestVersion)});
  }
  return out;
}

Result<std::vector<std::int32_t>> ReadVersions(const Json& body) {
  if (const auto one = AsInt32(body)) return std::vector{*one};
  if (!body.is_array()) return NotARegistry("is not a list of versions");
  std::vector<std::int32_t> versions;
  for (const Json& item : body.items()) versions.push_back(AsInt32(item).value_or(0));
  std::ranges::sort(versions);
  return versions;
}

}  // namespace

Result<Json> RegistryClient::Call(const std::string& method, const std::string& target,
                                  const Json& body) const {
  // HTTP clients remove such parts, so the request would go to another resource.
  for (const std::string_view part :
       SplitAt(std::string_view(target).substr(0, target.find('?')), '/')) {
    if (part == "." || part == "..")
      return Fail(ErrorCode::kInvalidArgument, "a subject cannot be named '.' or '..'");
  }
  const Moment deadline = Now() + timeout_;
  const std::string text = body.is_null() ? "" : schema::CompactJson(body);
  for (Milliseconds pause(50);; pause = std::min(2 * pause, Milliseconds(1000))) {
    auto reply = transport_(method, target, text, deadline);
    if (!reply) {
      // Callers take kInvalidArgument for the registry's judgement of a schema.
      const ErrorCode code = reply.error().code;
      return Fail(code == ErrorCode::kInvalidArgument ? ErrorCode::kUnavailable : code,
                  "cannot reach the schema registry: " + reply.error().Describe());
    }
    if (reply->status == 204) return Json();
    if (reply->status / 100 == 2) {
      auto json = schema::ParseJson(reply->body, kResponseLimits);
      return json ? std::move(json) : NotARegistry("is not JSON");
    }
    if (!IsTransient(reply->status) || method == "DELETE" || Left(deadline) < 2 * pause)
      return RegistryRefusal(*reply);
    Pause(pause);
  }
}

Result<std::vector<std::string>> RegistryClient::ListSubjects(Deleted deleted) const {
  KRONIKA_ASSIGN(const Json body, Call("GET", fmt::format("/subjects{}", Query(deleted))));
  if (!body.is_array()) return NotARegistry("is not a list of subjects");
  std::vector<std::string> subjects;
  for (const Json& item : body.items()) subjects.emplace_back(item.text());
  std::ranges::sort(subjects);
  return subjects;
}

Result<std::vector<std::int32_t>> RegistryClient::ListVersions(std::string_view subject,
                                                               Deleted deleted) const {
  KRONIKA_ASSIGN(const Json body,
                 Call("GET", fmt::format("{}/versions{}", SubjectPath(subject), Query(deleted))));
  return ReadVersions(body);
}

Result<RegisteredSchema> RegistryClient::GetVersion(std::string_view subject, std::int32_t version,
                                                    Deleted deleted) const {
  KRONIKA_ASSIGN(const Json body, Call("GET", fmt::format("{}{}{}", SubjectPath(subject),
                                                          VersionPath(version), Query(deleted))));
  return ReadRegisteredSchema(body);
}

Result<RegisteredSchema> RegistryClient::GetById(const schema::SchemaId& id,
                                                 std::string_view subject) const {
  const auto* guid = std::get_if<schema::Guid>(&id);
  const std::string target = guid ? "/schemas/guids/" + schema::FormatGuid(*guid)
                                  : fmt::format("/schemas/ids/{}", std::get<std::int32_t>(id));
  const std::string query =
      subject.empty() ? "" : "?referenceFormat=qualified&subject=" + PercentEncoded(subject);
  auto body = Call("GET", target + query);
  if (!body && !subject.empty() && !schema::IsQualified(subject) &&
      (body.error().code == ErrorCode::kNotFound || body.error().code == ErrorCode::kDenied))
    body = Call("GET", target + "?referenceFormat=qualified");
  if (!body) return std::unexpected(body.error());
  KRONIKA_ASSIGN(RegisteredSchema found, ReadRegisteredSchema(*body));
  if (!guid) found.id = std::get<std::int32_t>(id);
  return found;
}

Result<std::int32_t> RegistryClient::Register(std::string_view subject, const SchemaText& schema,
                                              Normalize normalize) const {
  KRONIKA_ASSIGN(const Json body,
                 Call("POST", fmt::format("{}/versions{}", SubjectPath(subject), Query(normalize)),
                      RequestBody(schema)));
  if (const auto id = AsInt32(body["id"])) return *id;
  return NotARegistry("contains no id");
}

Result<RegisteredSchema> RegistryClient::LookUp(std::string_view subject, const SchemaText& schema,
                                                Normalize normalize) const {
  KRONIKA_ASSIGN(const Json body,
                 Call("POST", fmt::format("{}{}", SubjectPath(subject), Query(normalize)),
                      RequestBody(schema)));
  return ReadRegisteredSchema(body);
}

Result<CompatibilityVerdict> RegistryClient::CheckCompatibility(std::string_view subject,
                                                                const SchemaText& schema,
                                                                std::optional<std::int32_t> version,
                                                                Normalize normalize) const {
  const std::string target = fmt::format("/compatibility{}{}?verbose=true{}", SubjectPath(subject),
                                         version ? VersionPath(*version) : "/versions",
                                         normalize == Normalize::kYes ? "&normalize=true" : "");
  KRONIKA_ASSIGN(const Json body, Call("POST", target, RequestBody(schema)));
  if (!body["is_compatible"].is_bool()) return NotARegistry("contains no verdict");
  CompatibilityVerdict verdict{.compatible = body["is_compatible"].is_true(), .messages = {}};
  for (const Json& message : body["messages"].items())
    verdict.messages.emplace_back(message.text());
  return verdict;
}

Result<std::vector<std::int32_t>> RegistryClient::Delete(std::string_view subject,
                                                         std::optional<std::int32_t> version,
                                                         Deletion deletion) const {
  const std::string target =
      fmt::format("{}{}{}", SubjectPath(subject), version ? VersionPath(*version) : "",
                  deletion == Deletion::kPermanent ? "?permanent=true" : "");
  KRONIKA_ASSIGN(const Json body, Call("DELETE", target));
  return ReadVersions(body);
}

Result<std::optional<std::string>> RegistryClient::GetSetting(RegistrySetting setting,
                                                              std::string_view subject) const {
  // Without ownOnly, which other registries ignore, a config with only an alias has a level too.
  const auto body =
      Call("GET", SettingPath(setting, subject) + (subject.empty() ? "" : "?ownOnly=true"));
  if (!body && body.error().code == ErrorCode::kNotFound && !subject.empty()) return std::nullopt;
  if (!body) return std::unexpected(body.error());
  auto value = ReadSetting(setting, *body);
  if (!value && subject.empty()) return NotARegistry("contains no setting");
  return value;
}

Result<std::optional<std::string>> RegistryClient::GetInheritedSetting(
    RegistrySetting setting, std::string_view subject) const {
  const std::string normal = schema::NormalSubject(subject);
  if (!schema::IsQualified(normal)) return GetSetting(setting, "");
  const std::string_view above =
      schema::WithoutContext(normal).empty() ? schema::kGlobalContext : schema::ContextOf(normal);
  KRONIKA_ASSIGN(const Json body,
                 Call("GET", SettingPath(setting, above) + "?defaultToGlobal=true"));
  return ReadSetting(setting, body);
}

Status RegistryClient::SetSetting(RegistrySetting setting, std::string_view subject,
                                  std::string_view value, bool force) const {
  const Json body = Json::Object({{setting == RegistrySetting::kMode ? "mode" : "compatibility",
                                   Json::String(std::string(value))}});
  KRONIKA_TRY(Call("PUT", SettingPath(setting, subject) + (force ? "?force=true" : ""), body));
  return {};
}

Status RegistryClient::ResetSetting(RegistrySetting setting, std::string_view subject) const {
  KRONIKA_TRY(Call("DELETE", SettingPath(setting, subject)));
  return {};
}

}  // namespace kronika::client
