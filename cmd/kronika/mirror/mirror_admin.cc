// See mirror_admin.h.
#include "cmd/kronika/mirror/mirror_admin.h"

#include "cmd/cli/terminal/wait_notice.h"
#include "metadata/store/codec.h"

namespace kronika::cmd::mirrors {
namespace {

constexpr client::Milliseconds kPollPause{200};

// Only the broker's 503 says that nothing is running. After a proxy's timeout the request may be.
ErrorCode CodeOfMirrorStatus(int status) {
  if (status == 404) return ErrorCode::kNotFound;
  return status == 503 ? ErrorCode::kBusy : ErrorCode::kInvalidArgument;
}

}  // namespace

Error NoSuchLink(const std::string& name) {
  return {ErrorCode::kNotFound, "there is no such link; `kronika mirror status` lists the links",
          "link " + name};
}

template <class Request, class Response>
Result<Response> MirrorAdmin::Send(const broker::admin::Route<Request, Response>& route,
                                   const Request& request, client::Milliseconds patience) const {
  const client::Moment deadline = client::Now() + wait_;
  for (WaitNotice notice;; client::Pause(kPollPause)) {
    auto response = CallAdmin(access_, route, request, {patience, CodeOfMirrorStatus});
    if (response || response.error().code != ErrorCode::kBusy || client::Now() >= deadline)
      return response;
    notice(response.error());
  }
}

Result<api::Document> MirrorAdmin::SendInspection(const api::InspectionRequest& request) const {
  return Send(route::kInspect, request, wait_ + kResponseTime);
}

Result<broker::MirrorReport> MirrorAdmin::Report(const std::string& name) const {
  auto report = Send(route::kMirrorReport, api::MirrorsRequest{name}, kDefaultWait);
  if (report || report.error().code != ErrorCode::kNotFound || name.empty()) return report;
  // A proxy sends status 404, too, so it does not prove that the link is missing.
  report = Send(route::kMirrorReport, api::MirrorsRequest{}, kDefaultWait);
  if (report)
    std::erase_if(report->links, [&](const auto& each) { return each.link.name != name; });
  return report;
}

Result<broker::MirrorLinkReport> MirrorAdmin::Link(const std::string& name) const {
  KRONIKA_ASSIGN(auto report, Report(name));
  if (report.links.empty()) return std::unexpected(NoSuchLink(name));
  return std::move(report.links.front());
}

Result<broker::MirrorLinkReport> MirrorAdmin::Await(
    const std::string& name, client::Moment deadline,
    const std::function<bool(const broker::MirrorLinkReport&)>& reached) const {
  for (;; client::Pause(kPollPause)) {
    auto link = Link(name);
    if ((link && reached(*link)) || IsBadReport(link) || client::Now() >= deadline) return link;
  }
}

Status MirrorAdmin::Change(const metadata::Records& records) const {
  KRONIKA_ASSIGN(const auto response,
                 Send(route::kChangeMirrors, api::OpaqueRequest{metadata::EncodeRecords(records)},
                      kDefaultWait));
  if (response.render().empty()) return {};
  return BadReport("to a change of a mirror should be empty", access_.address);
}

Result<broker::MirrorReport> MirrorAdmin::CurrentReport(const std::string& name) const {
  // This changes nothing, but its response waits for the metadata that the controller has.
  KRONIKA_TRY(Change({metadata::MirrorLinkDeleted{.link = {}}}));
  return Report(name);
}

Result<mirror::inspect::CheckResponse> MirrorAdmin::Check(
    mirror::inspect::CheckRequest request) const {
  request.knows_acl_scopes = true;
  KRONIKA_ASSIGN(auto out, Inspect(request));
  if (request.link.narrows_acls() && !out.knows_acl_scopes) {
    out.refusals.push_back(
        "the release of broker " + access_.address.Describe() +
        " cannot narrow a link's ACLs to what it mirrors; " +
        (request.link.acls == metadata::AclScope::kMirroredBack
             ? "upgrade the old source, and run `kronika cluster upgrade` there"
             : "upgrade that cluster, or give a new link --no-acls, or --all-acls for a whole "
               "standby"));
  }
  return out;
}

Result<broker::PromotionResponse> MirrorAdmin::Promote(
    const broker::PromotionRequest& request) const {
  return Decode<broker::PromotionResponse>(Send(
      route::kPromote, api::OpaqueRequest{broker::WritePayload(request)}, wait_ + kResponseTime));
}

}  // namespace kronika::cmd::mirrors
