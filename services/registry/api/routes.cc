// The table of routes, and the search in it; see api.h.
#include "services/registry/api/routes.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/text/query.h"
#include "base/text/split.h"
#include "base/text/utf8.h"
#include "metadata/image/image.h"

namespace kronika::registry {
namespace {

constexpr std::size_t kSubjectBytesMax = 1024;

Response GetRoot(Call&) {
  return Json::Object();
}

Response GetServerVersion(Call& call) {
  return Json::Object({{"version", Json::String(std::string(call.version.version))},
                       {"commitId", Json::String(std::string(call.version.commit))}});
}

Response GetClusterId(Call& call) {
  const Json clusters =
      Json::Object({{"kafka-cluster", Json::String(call.image.cluster.ToString())},
                    {"schema-registry-cluster", Json::String("schema-registry")}});
  return Json::Object({{"scope", Json::Object({{"path", Json::Array()}, {"clusters", clusters}})}});
}

using enum Freshness;
using enum Need;

// clang-format off
constexpr Route kRoutes[] = {
    {"GET", "", GetRoot, kByHandler, kNone},
    {"GET", "contexts", ListContexts, kByHandler, kConfirmed},
    {"GET", "v1/metadata/id", GetClusterId, kByHandler, kNone},
    {"GET", "v1/metadata/version", GetServerVersion, kByHandler, kNone},
    {"GET", "schemas", ListSchemas, kByHandler, kConfirmed},
    {"GET", "schemas/types", ListSchemaTypes, kByHandler, kNone},
    {"GET", "schemas/ids/{argument}", GetSchemaById, kByHandler, kUnlessHit},
    {"GET", "schemas/ids/{argument}/schema", GetSchemaById, kByHandler, kUnlessHit},
    {"GET", "schemas/ids/{argument}/subjects", ListSubjectsOfId, kByHandler, kConfirmed},
    {"GET", "schemas/ids/{argument}/versions", ListVersionsOfId, kByHandler, kConfirmed},
    {"GET", "schemas/guids/{argument}", GetSchemaByGuid, kByHandler, kUnlessHit},
    {"GET", "schemas/guids/{argument}/ids", ListIdsOfGuid, kByHandler, kConfirmed},
    {"GET", "subjects", ListSubjects, kByHandler, kConfirmed},
    {"POST", "subjects/{subject}", LookUp, kRead, kUnlessHit},
    {"DELETE", "subjects/{subject}", DeleteSubject, kAlterConfigs, kConfirmed, "delete-subject"},
    {"GET", "subjects/{subject}/metadata", GetVersionByMetadata, kRead, kConfirmed},
    {"GET", "subjects/{subject}/versions", ListVersions, kRead, kConfirmed},
    {"POST", "subjects/{subject}/versions", Register, kWrite, kConfirmed, "register"},
    {"GET", "subjects/{subject}/versions/{argument}", GetVersion, kByHandler, kUnlessHit},
    {"GET", "subjects/{subject}/versions/{argument}/schema", GetVersion, kByHandler, kUnlessHit},
    {"GET", "subjects/{subject}/versions/{argument}/referencedby", ListReferrers, kRead,
     kConfirmed},
    {"DELETE", "subjects/{subject}/versions/{argument}", DeleteVersion, kAlterConfigs, kConfirmed,
     "delete-version"},
    {"POST", "compatibility/subjects/{subject}/versions", TestCompatibility, kRead, kConfirmed},
    {"POST", "compatibility/subjects/{subject}/versions/{argument}", TestCompatibility, kRead,
     kConfirmed},
    {"GET", "config", GetConfig, kReadSettings, kConfirmed},
    {"PUT", "config", SetConfig, kAlterConfigs, kConfirmed, "set-config"},
    {"DELETE", "config", DeleteConfig, kAlterConfigs, kConfirmed, "delete-config"},
    {"GET", "config/{subject}", GetConfig, kReadSettings, kConfirmed},
    {"PUT", "config/{subject}", SetConfig, kAlterConfigs, kConfirmed, "set-config"},
    {"DELETE", "config/{subject}", DeleteConfig, kAlterConfigs, kConfirmed, "delete-config"},
    {"GET", "mode", GetMode, kReadSettings, kConfirmed},
    {"PUT", "mode", SetMode, kAlterConfigs, kConfirmed, "set-mode"},
    {"DELETE", "mode", DeleteMode, kAlterConfigs, kConfirmed, "delete-mode"},
    {"GET", "mode/{subject}", GetMode, kReadSettings, kConfirmed},
    {"PUT", "mode/{subject}", SetMode, kAlterConfigs, kConfirmed, "set-mode"},
    {"DELETE", "mode/{subject}", DeleteMode, kAlterConfigs, kConfirmed, "delete-mode"},
    {"GET", "kronika/adoption", PreviewAdoption, kAlterConfigs, kConfirmed},
    {"POST", "kronika/adoption", Adopt, kAlterConfigs, kConfirmed, "adopt"},
};
// clang-format on
// Every other path may follow /contexts/NAME, too.
constexpr Route kDeleteContext{"DELETE",      "contexts/{context}", DeleteContext,
                               kAlterConfigs, kConfirmed,           "delete-context"};

// In a path, a plus sign is itself.
std::string DecodeSegment(std::string_view segment) {
  return DecodeFormValue(absl::StrReplaceAll(std::string(segment), {{"+", "%2B"}}));
}

struct PathValues {
  std::string_view subject = {};
  std::string_view argument = {};
};

std::optional<PathValues> MatchPath(std::string_view pattern, std::string_view path) {
  PathValues out;
  while (!pattern.empty()) {
    const std::string_view expected = TakePart(pattern, '/');
    const std::string_view segment = TakePart(path, '/');
    if (segment.empty() || (!expected.starts_with('{') && segment != expected)) return std::nullopt;
    if (expected == "{subject}") out.subject = segment;
    if (expected == "{argument}") out.argument = segment;
  }
  return path.empty() ? std::optional(out) : std::nullopt;
}

// "eu", ".eu" and ":.eu:" are one context.
ApiResult<std::string> ReadContext(std::string_view segment) {
  const std::string decoded = DecodeSegment(segment);
  std::string_view name = decoded;
  if (name.starts_with(':')) name.remove_prefix(1);
  if (name.ends_with(':')) name.remove_suffix(1);
  if (name.starts_with('.')) name.remove_prefix(1);
  if (name.contains(':')) return Reject(Code::kBadRequest, "A context's name cannot have a colon");
  return schema::NormalSubject(fmt::format(":.{}:", name));
}

ApiStatus CheckSubject(std::string_view subject, const Route& route) {
  const std::string_view name = schema::WithoutContext(subject);
  const bool of_schemas = route.path.contains("subjects/");
  if (ContextOf(subject) == schema::kAnyContext)
    return Reject(Code::kInvalidSubject, "The context * can only be used in 'subjectPrefix'");
  if (name.empty() && of_schemas) return Reject(Code::kInvalidSubject, "The subject is empty");
  // Whatever another registry has stored can be read and deleted.
  if (route.change.empty() || route.method == "DELETE") return {};
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  if (subject.size() > kSubjectBytesMax || !IsUtf8(subject) ||
      std::ranges::any_of(subject, is_control)) {
    return Reject(Code::kInvalidSubject,
                  fmt::format("A subject must be UTF-8 of at most {} bytes, without control "
                              "characters",
                              kSubjectBytesMax));
  }
  if (name == "*" || name == "__GLOBAL" || name == "__EMPTY")
    return Reject(Code::kInvalidSubject, fmt::format("The subject name {} is reserved", name));
  if (ContextOf(subject) == schema::kGlobalContext && !name.empty())
    return Reject(Code::kInvalidSubject, "The context .__GLOBAL has settings, but no subjects");
  return {};
}

ApiResult<Request> RequestFor(const Route& route, const PathValues& values,
                              const std::optional<std::string>& context, std::string_view query) {
  Request out{.route = &route,
              .name = route.change.empty() ? route.path : route.change,
              .freshness = route.freshness,
              .checks_all_schemas = route.path == "kronika/adoption",
              .context = context,
              .argument = DecodeSegment(values.argument),
              .query = std::string(query)};
  if (const std::string given = DecodeSegment(values.subject); schema::IsQualified(given)) {
    out.subject = schema::NormalSubject(given);
  } else if (!out.checks_all_schemas) {
    out.subject = context.value_or("") + given;
  }
  KRONIKA_TRY(CheckSubject(out.subject, route));
  if (route.handle == GetVersion && (out.argument == "latest" || out.argument.starts_with('-')))
    out.freshness = kConfirmed;
  if (route.method == "GET" && route.freshness != kConfirmed && !query.contains("format="))
    out.lane = Lane::kLookups;
  if (!route.change.empty()) out.lane = Lane::kWrites;
  return out;
}

}  // namespace

ApiResult<Request> RouteRequest(std::string_view method, std::string_view target) {
  std::string_view path = TakePart(target, '?');
  while (path.starts_with('/')) path.remove_prefix(1);
  if (method == "HEAD") method = "GET";
  std::optional<std::string> context;
  if (constexpr std::string_view kStart = "contexts/"; path.starts_with(kStart) && path != kStart) {
    path.remove_prefix(kStart.size());
    KRONIKA_ASSIGN(context, ReadContext(TakePart(path, '/')));
    if (path.empty() && method == "DELETE") return RequestFor(kDeleteContext, {}, context, target);
  }
  bool path_exists = false;
  for (const Route& route : kRoutes) {
    const auto values = MatchPath(route.path, path);
    if (values && route.method == method) return RequestFor(route, *values, context, target);
    path_exists = path_exists || values;
  }
  if (path_exists)
    return Reject(Code::kMethodNotAllowed, fmt::format("This path does not take {:.20}", method));
  // Serializers ask for /associations first, and fall back to the topic's name after a 404.
  return Reject(Code::kNoSuchPath, "The schema registry has no such path");
}

}  // namespace kronika::registry
