// Soft and permanent deletion; see call.h. A soft-deleted version is hidden from its subject, and
// its id is still served.
#include <fmt/format.h>

#include <ranges>

#include "services/registry/api/call.h"

namespace kronika::registry {
namespace {

// A soft-deleted schema is still served, so it keeps its references from permanent deletion.
ApiStatus RequireUnreferenced(const Call& call, const Version& version, bool with_subject) {
  const VersionKey key{call.subject, version.number};
  const Showing showing = call.query.Flag("permanent") ? Showing::kAll : Showing::kLive;
  for (const VersionKey& referrer : ReferrersOf(call.state, key, showing)) {
    if (with_subject && referrer.subject == call.subject) continue;
    return Reject(Code::kReferenceExists,
                  fmt::format("The {} is referenced by {}; delete that first", Describe(key),
                              call.rights.MayRead(referrer.subject) ? Describe(referrer)
                                                                    : "another subject"));
  }
  return {};
}

// After the subject's last version is gone for good.
void ForgetSubject(Call& call) {
  call.changes.emplace_back(SubjectDeletion{.subject = call.subject});
  if (call.state.FindConfig(call.subject) != nullptr)
    call.changes.emplace_back(ConfigChange{.subject = call.subject});
  if (call.state.FindMode(call.subject) != nullptr)
    call.changes.emplace_back(ModeChange{.subject = call.subject});
}

}  // namespace

Response DeleteSubject(Call& call) {
  const bool permanent = call.query.Flag("permanent");
  KRONIKA_ASSIGN(const Subject* subject, RequireSubject(call, Showing::kAll));
  const bool live = subject->Latest(Showing::kLive) != nullptr;
  if (permanent && live) {
    return Reject(Code::kSubjectNotSoftDeleted,
                  fmt::format("Subject '{}' must be soft-deleted before it is deleted permanently",
                              call.subject));
  }
  if (!permanent && !live) {
    return Reject(Code::kSubjectSoftDeleted,
                  fmt::format("Subject '{}' is already soft-deleted; add permanent=true to delete "
                              "it permanently",
                              call.subject));
  }
  KRONIKA_TRY(RequireWritableMode(call));
  const auto versions = subject->List(permanent ? Showing::kAll : Showing::kLive);
  Json out = Json::Array();
  for (const Version* each : std::views::reverse(versions)) {
    KRONIKA_TRY(RequireUnreferenced(call, *each, true));
    out.Append(Json::Integer(each->number));
  }
  if (!permanent) {
    // Compaction keeps only the last of these records, so it covers what earlier ones deleted.
    call.changes.emplace_back(
        SubjectDeletion{call.subject, subject->Latest(Showing::kAll)->number});
    return out;
  }
  for (const Version* each : versions)
    call.changes.emplace_back(SchemaChange{.key = {call.subject, each->number}});
  ForgetSubject(call);
  return out;
}

Response DeleteVersion(Call& call) {
  const bool permanent = call.query.Flag("permanent");
  KRONIKA_ASSIGN(const std::int32_t number, VersionArgument(call));
  const bool among_live = number == kLatestVersion && !permanent;
  KRONIKA_ASSIGN(const Version* version,
                 RequireVersion(call, among_live ? Showing::kLive : Showing::kAll));
  const VersionKey key{call.subject, version->number};
  if (permanent && !version->deleted) {
    return Reject(
        Code::kVersionNotSoftDeleted,
        fmt::format("The {} must be soft-deleted before it is deleted permanently", Describe(key)));
  }
  if (!permanent && version->deleted) {
    return Reject(Code::kVersionSoftDeleted,
                  fmt::format("The {} is already soft-deleted; add permanent=true to delete it "
                              "permanently",
                              Describe(key)));
  }
  KRONIKA_TRY(RequireWritableMode(call));
  KRONIKA_TRY(RequireUnreferenced(call, *version, false));
  call.changes.emplace_back(permanent ? SchemaChange{.key = key}
                                      : SchemaChange{key, version->content, version->id, true});
  if (permanent && call.state.FindSubject(call.subject)->versions.size() == 1) ForgetSubject(call);
  return Json::Integer(version->number);
}

}  // namespace kronika::registry
