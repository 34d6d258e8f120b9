// See mirror_admin.h.
#include "cmd/kronika/mirror/mirror_admin.h"

#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/cluster/admin_port.h"
#include "metadata/store/codec.h"

namespace kronika::cmd::mirrors {
namespace {

constexpr client::Milliseconds kPollPause{200};

}  // namespace

Error NoSuchLink(const std::string& name) {
  return {ErrorCode::kNotFound, "there is no such link; `kronika mirror status` lists the links",
          "link " + name};
}

Result<std::string> MirrorAdmin::Send(const std::string& request, std::string_view body) const {
  const client::Moment deadline = client::Now() + wait_;
  // Only requests that involve the source can take long.
  const bool quick = request.starts_with("GET ") || request.ends_with("/change");
  const AdminContent content{.body = body,
                             .patience = quick ? kDefaultWait : wait_ + kResponseTime};
  for (WaitNotice notice;; client::Pause(kPollPause)) {
    KRONIKA_ASSIGN(auto answer, AskAdminPort(access_.address, request, access_.security, content));
    if (answer.status == 200) return std::move(answer.body);
    const Error error{answer.status == 404 ? ErrorCode::kNotFound : ErrorCode::kInvalidArgument,
                      answer.FirstLine(), access_.address.Describe()};
    if (answer.status != 503 || client::Now() >= deadline) return std::unexpected(error);
    notice(error);
  }
}

Result<broker::MirrorReport> MirrorAdmin::Report(const std::string& name) const {
  const std::string all = "GET /v1/mirror/status";
  const auto not_found = [](const auto& result) {
    return !result && result.error().code == ErrorCode::kNotFound;
  };
  auto report = Call<broker::MirrorReport>(name.empty() ? all : all + "?link=" + name);
  // Status 404 also means an unknown route, so it does not prove that the link is missing.
  if (not_found(report) && !name.empty()) {
    report = Call<broker::MirrorReport>(all);
    if (report)
      std::erase_if(report->links, [&](const auto& each) { return each.link.name != name; });
  }
  if (!not_found(report)) return report;
  return Fail(ErrorCode::kUnsupported, "this broker does not support mirrors; upgrade it",
              access_.address.Describe());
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
  KRONIKA_ASSIGN(const auto body, Send("POST /v1/mirror/change", metadata::EncodeRecords(records)));
  if (body.empty()) return {};
  return BadReport("to a change of a mirror should be empty", access_.address);
}

Result<broker::MirrorReport> MirrorAdmin::CurrentReport(const std::string& name) const {
  // This changes nothing, but its response waits for the metadata that the controller has.
  KRONIKA_TRY(Change({metadata::MirrorLinkDeleted{.link = {}}}));
  return Report(name);
}

Result<broker::PromotionResponse> MirrorAdmin::Promote(
    const broker::PromotionRequest& request) const {
  return Call<broker::PromotionResponse>("POST /v1/mirror/promote", broker::WritePayload(request));
}

}  // namespace kronika::cmd::mirrors
