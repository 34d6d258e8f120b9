// See admin_api.h.
#include "cmd/kronika/admin/admin_api.h"

#include <fmt/format.h>

#include <utility>

namespace kronika::cmd {
namespace {

// Only the broker's own words count, and not a proxy's status: a command may skip a check that an
// earlier release cannot make.
bool IsUnknownRoute(const AdminAnswer& answer) {
  const std::string& text = answer.body;
  if (answer.status == 405)
    return text.starts_with("this HTTP method is not supported for this path");
  return answer.status == 404 &&
         (text.starts_with("try /") || text.starts_with("no service on this broker"));
}

}  // namespace

Result<AdminAnswer> SendToRoute(const AdminAccess& admin, const broker::admin::RouteSpec& spec,
                                const broker::admin::ParameterWriter& request,
                                const CallOptions& options) {
  KRONIKA_ASSIGN(auto answer,
                 AskAdminPort(admin.address, fmt::format("{} {}", spec.method, request.target()),
                              admin.security, {request.body(), options.patience}));
  const bool is_verdict = answer.status == spec.negative_status && answer.body.starts_with('{');
  if (answer.status == 200 || is_verdict) return answer;
  if (IsUnknownRoute(answer)) {
    return Fail(ErrorCode::kUnsupported,
                "this broker runs an earlier release, which does not support this command: "
                "upgrade it",
                admin.address.Describe());
  }
  if (answer.body.ends_with('\n')) answer.body.pop_back();
  const bool is_plain = options.where == kPlainRefusal.where;
  Error error = broker::admin::HttpError{answer.status, is_plain ? answer.body : answer.FirstLine()}
                    .ToError();
  if (options.code_of != nullptr) error.code = options.code_of(answer.status);
  error.where = options.where.value_or(admin.address.Describe());
  return std::unexpected(std::move(error));
}

Result<schema::Json> ParseReport(std::string_view body) {
  auto json = schema::ParseJson(body, {.bytes_max = body.size()});
  if (json && body.ends_with('\n')) return json;
  return Fail(ErrorCode::kCorruption, "is not complete JSON");
}

}  // namespace kronika::cmd
