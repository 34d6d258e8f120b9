// The GET routes under /subjects; see call.h.
#include <ranges>
#include <set>

#include "services/registry/api/call.h"

namespace kronika::registry {
namespace {

// Turns to the first namesake that has the version, if the subject lacks it. Clients rely on that
// for the references of a schema whose context they do not know.
void FallBackToNamesake(Call& call, Showing showing) {
  if (RequireVersion(call, showing)) return;
  const std::string asked = call.subject;
  for (std::string& namesake : NamesakesOf(call.state, asked)) {
    call.subject = std::move(namesake);
    call.is_fallback = RequireVersion(call, showing).has_value();
    if (call.is_fallback) return;
  }
  call.subject = asked;
}

}  // namespace

Response ListSubjects(Call& call) {
  KRONIKA_ASSIGN(const Page page, call.query.page());
  std::vector<Json> out;
  const bool has_prefix = call.path_context || !call.query.All("subjectPrefix").empty();
  const std::string prefix =
      has_prefix ? SubjectParameter(call, "subjectPrefix") : std::string(schema::kAnyContext);
  for (const auto name : call.state.SubjectNames(prefix, call.query.showing())) {
    if (call.rights.MayRead(name)) out.push_back(Json::String(std::string(name)));
  }
  return page.Of(std::move(out));
}

Response ListVersions(Call& call) {
  KRONIKA_ASSIGN(const Page page, call.query.page());
  const Showing showing = call.query.showing();
  KRONIKA_ASSIGN(const Subject* subject,
                 RequireSubject(call, showing == Showing::kLive ? showing : Showing::kAll));
  const bool as_negative = call.query.Flag("deletedAsNegative");
  const auto versions = subject->List(showing);
  std::vector<Json> out;
  for (const Version* each : std::views::reverse(versions))
    out.push_back(Json::Integer(as_negative && each->deleted ? -each->number : each->number));
  return page.Of(std::move(out));
}

Response GetVersion(Call& call) {
  KRONIKA_ASSIGN(const std::int32_t number, VersionArgument(call));
  FallBackToNamesake(call, call.query.showing());
  KRONIKA_TRY(call.rights.RequireRead(VersionKey{call.subject, number}));
  KRONIKA_ASSIGN(const Version* version, RequireVersion(call, call.query.showing()));
  return DescribeVersion(call, call.subject, *version);
}

Response GetVersionByMetadata(Call& call) {
  const auto keys = call.query.All("key");
  const auto values = call.query.All("value");
  if (keys.size() != values.size())
    return Reject(Code::kBadRequest, "Each 'key' parameter needs a 'value' parameter");
  KRONIKA_ASSIGN(const Subject* subject, RequireSubject(call, call.query.showing()));
  for (const Version* version : subject->List(call.query.showing())) {
    const Json& properties = version->content->metadata["properties"];
    bool matches = true;
    for (std::size_t i = 0; i < keys.size() && matches; ++i)
      matches = properties[keys[i]].is_string() && properties[keys[i]].text() == values[i];
    if (matches) return DescribeVersion(call, call.subject, *version);
  }
  return Reject(Code::kSchemaNotFound, "Schema not found");
}

Response ListReferrers(Call& call) {
  KRONIKA_ASSIGN(const Page page, call.query.page());
  KRONIKA_ASSIGN(const std::int32_t number, VersionArgument(call));
  const Showing showing = number == kLatestVersion ? Showing::kLive : Showing::kAll;
  FallBackToNamesake(call, showing);
  KRONIKA_ASSIGN(const Version* version, RequireVersion(call, showing));
  std::set<ContextId> ids;
  for (const VersionKey& referrer :
       ReferrersOf(call.state, {call.subject, version->number}, call.query.showing()))
    ids.insert(call.state.FindVersion(referrer)->schema());
  std::vector<Json> out;
  for (const ContextId& each : ids) out.push_back(Json::Integer(each.id));
  return page.Of(std::move(out));
}

}  // namespace kronika::registry
