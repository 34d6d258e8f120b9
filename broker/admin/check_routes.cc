// See check_routes.h.
#include "broker/admin/check_routes.h"

#include <charconv>

namespace kronika::broker::admin {
namespace {

bool ReadNumberBehind(std::string_view front, std::string_view text, std::uint64_t& out) {
  if (!text.starts_with(front)) return false;
  const auto parsed = std::from_chars(text.data() + front.size(), text.data() + text.size(), out);
  return parsed.ec == std::errc{} && parsed.ptr == text.data() + text.size();
}

}  // namespace

HttpAnswer AnswerBeginCheck(const HttpRequest& request, const Source& source) {
  CheckRequest begin{.step = CheckRequest::Step::kBegin, .body = request.body};
  const std::string_view query = request.target.substr(request.path().size());
  if (!query.empty() && !ReadNumberBehind("?rate=", query, begin.number))
    return {.status = 400, .body = "only ?rate=BYTES_A_SECOND is known here\n"};
  return source.Check(begin);
}

HttpAnswer AnswerCheckReport(const HttpRequest& request, const Source& source) {
  CheckRequest report{.step = CheckRequest::Step::kReport};
  if (!ReadNumberBehind("/v1/check/", request.path(), report.number))
    return {.status = 400, .body = "the id of a check is expected\n"};
  return source.Check(report);
}

HttpAnswer AnswerDigest(const HttpRequest& request, const Source& source) {
  return source.Check({.step = CheckRequest::Step::kDigest, .body = request.body});
}

}  // namespace kronika::broker::admin
