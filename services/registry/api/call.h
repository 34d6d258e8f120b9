// Call: one request as its handler sees it, and the handlers of all routes (routes.cc). A handler
// reads a snapshot and returns the response. One that writes adds to `changes`; its response is
// sent only after they have been committed.
//
// Pure; one thread for each call.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "metadata/image/image.h"
#include "services/registry/api/query.h"
#include "services/registry/api/rights.h"
#include "services/registry/state/parsed_schemas.h"

namespace kronika::registry {

inline constexpr std::int32_t kLatestVersion = -1;

struct ServerVersion {
  std::string_view version;
  std::string_view commit;
};

struct Call {
  const State& state;
  ParsedSchemas& parsed;
  const metadata::Image& image;
  const std::function<bool()>& out_of_time;
  std::size_t schema_bytes_max;
  ServerVersion version;
  Rights rights;
  Query query;
  std::optional<std::string> path_context = {};  // of a path below /contexts
  std::string subject = {};                      // of the path; only a context if that has none
  std::string argument = {};                     // the version, id or GUID in the path
  Json body = {};                                // an object, for POST and PUT
  std::int32_t highest_id = 0;                   // new ids of the subject's context are above it
  std::vector<Change> changes = {};
  bool adopts_topic = false;
  // The response stands in for a closer match that a newer snapshot may have (R4).
  bool is_fallback = false;

  std::string_view context() const { return ContextOf(subject); }
  // Whether the path has no subject, or only a context.
  bool names_context() const { return schema::WithoutContext(subject).empty(); }
};

using Response = ApiResult<Json>;

// What several handlers need; call.cc.
// The number in the path, or kLatestVersion.
ApiResult<std::int32_t> VersionArgument(const Call& call);
// A parameter of the query that names a subject or a prefix, within the context of the path.
std::string SubjectParameter(const Call& call, std::string_view name);
// The subjects of this name in the named contexts, which stand in for one of the default context.
// Empty if `subject` has a context.
std::vector<std::string> NamesakesOf(const State& state, std::string_view subject);
ApiResult<const Subject*> RequireSubject(const Call& call, Showing showing);
ApiResult<const Version*> RequireVersion(const Call& call, Showing showing);
// The subject, version, id and content, in the query's `format` and `referenceFormat`.
Response DescribeVersion(Call& call, std::string_view subject, const Version& version);
// The subject's own settings over its context's, and those over the global context's. Always has a
// compatibilityLevel.
Json ConfigInForce(const State& state, std::string_view subject);
std::string_view ModeInForce(const State& state, std::string_view subject);
// kNotPermitted in the read-only modes.
ApiStatus RequireWritableMode(const Call& call);
// The versions that refer to `key` directly.
std::vector<VersionKey> ReferrersOf(const State& state, const VersionKey& key, Showing showing);

// contexts.cc
Response ListContexts(Call& call);
Response DeleteContext(Call& call);
// Only an administrator may use a named context that has neither schemas nor settings.
ApiStatus RequireUsableContext(Call& call);
// Adds the record of the subject's context, unless that is the default one or has it.
ApiStatus EnsureContext(Call& call);

// schema_reads.cc
Response GetSchemaById(Call& call);
Response GetSchemaByGuid(Call& call);
Response ListIdsOfGuid(Call& call);
Response ListSubjectsOfId(Call& call);
Response ListVersionsOfId(Call& call);
Response ListSchemas(Call& call);
Response ListSchemaTypes(Call& call);

// subject_reads.cc
Response ListSubjects(Call& call);
Response ListVersions(Call& call);
Response GetVersion(Call& call);
Response GetVersionByMetadata(Call& call);
Response ListReferrers(Call& call);

// registration.cc
Response Register(Call& call);
Response LookUp(Call& call);
Response TestCompatibility(Call& call);

// deletion.cc
Response DeleteSubject(Call& call);
Response DeleteVersion(Call& call);

// settings.cc
Response GetConfig(Call& call);
Response SetConfig(Call& call);
Response DeleteConfig(Call& call);
Response GetMode(Call& call);
Response SetMode(Call& call);
Response DeleteMode(Call& call);
// Why this registry cannot follow a stored config; empty if it can.
std::string WhyUnsupported(const Json& config);

// adoption.cc
Response PreviewAdoption(Call& call);
Response Adopt(Call& call);

}  // namespace kronika::registry
