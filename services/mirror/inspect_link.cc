// The jobs that read a link's source as its rounds do: a comparison, and what a reversal does
// with ACLs and quotas; see inspect_jobs.h.
#include "metadata/controller/mirrors/mirror_changes.h"
#include "metadata/image/format_version.h"
#include "services/mirror/control/comparison_reads.h"
#include "services/mirror/inspect_jobs.h"
#include "services/mirror/source_profile.h"

namespace kronika::mirror::inspect {

Result<CompareResponse> RunJob(const JobContext& context, const CompareRequest& request) {
  KRONIKA_ASSIGN(auto options, SourceOptions(context.profiles_dir, request.link));
  client::Cluster source(std::move(options));
  client::Cluster local(context.own);
  // A request lacks the members of later metadata versions.
  const metadata::MirrorLink* stored = metadata::FindMirrorLink(*context.image, request.link.id);
  metadata::MirrorLink link = request.link;
  if (stored != nullptr) link.ended_floors = stored->ended_floors;
  control::Session session{link, source, local, *context.target};
  session.shared_producer_ids_end = request.shared_producer_ids_end;
  const control::ComparisonScope scope{.only = {request.topics.begin(), request.topics.end()},
                                       .reverses = request.reverses,
                                       .reads_producers = request.reads_producers};
  KRONIKA_ASSIGN(auto differences, control::ReadAndCompare(session, scope));
  if (request.reads_late_records) {
    KRONIKA_ASSIGN(const auto late, control::ReadAndCompareEnded(session));
    differences.insert(differences.end(), late.begin(), late.end());
  }
  return CompareResponse{std::move(differences), std::move(session.problems)};
}

Result<bool> RunJob(const JobContext& context, const AdoptRequest& request) {
  if (request.dry_run) return true;
  const metadata::MirrorLink* link = metadata::FindMirrorLink(*context.image, request.link);
  if (link == nullptr) return Fail(ErrorCode::kUnavailable, "this broker does not know the link");
  KRONIKA_ASSIGN(auto options, SourceOptions(context.profiles_dir, *link));
  client::Cluster source(std::move(options));
  client::Cluster local(context.own);
  control::Session session{*link, source, local, *context.target};
  KRONIKA_TRY(control::AdoptSettings(session, context.caller, request.removes_revoked));
  return true;
}

Result<GrantsRequest::Response> RunJob(const JobContext& context, const GrantsRequest& request) {
  KRONIKA_ASSIGN(auto options, SourceOptions(context.profiles_dir, request.link));
  client::Cluster source(std::move(options));
  client::Cluster local(context.own);
  control::Session session{request.link, source, local, *context.target};
  KRONIKA_ASSIGN(const auto read, control::ReadSourceAcls(session, *context.image));
  GrantsRequest::Response out;
  if (!read) return out;
  KRONIKA_TRY(read->complete);
  for (const metadata::Acl& acl : control::FindGrantsOnlyAtSource(*context.image, read->wanted))
    out.push_back({acl});
  return out;
}

Result<RevokeRequest::Response> RunJob(const JobContext& context, const RevokeRequest& request) {
  // Until then, the controller may have a release that refuses every record of an ended link.
  RevokeResponse out{.possible = context.image->format_version >= metadata::kVersionOfAclScopes};
  metadata::Records records;
  for (const SentAcl& each : request.grants) {
    if (!LinkOwns(*context.image, request.link, each.acl)) continue;
    out.copies.push_back(each);
    records.emplace_back(metadata::MirrorAclSet{request.link, each.acl, false});
  }
  if (out.possible && !request.dry_run && !records.empty())
    KRONIKA_TRY(context.target->Change(context.caller, records));
  return out;
}

}  // namespace kronika::mirror::inspect
