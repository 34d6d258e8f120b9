// The admin port's paths; see routes.h.
#include "broker/admin/routes.h"

#include <algorithm>
#include <cctype>

#include "broker/admin/broker_routes.h"

namespace kronika::broker::admin {

std::optional<std::string_view> HttpRequest::Header(std::string_view name) const {
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  for (const auto& header : headers) {
    if (std::ranges::equal(header.name, name, {}, lower, lower)) return header.value;
  }
  return std::nullopt;
}

HttpAnswer Answer(const HttpRequest& request, const Source& source) {
  // Any web site can make a browser on this machine send a POST. Browsers add this header to it.
  if (request.method == "POST" && request.Header("Origin")) {
    return {.status = 403, .body = "a web page may not change the cluster; use `kronika broker`\n"};
  }
  if (auto about_brokers = AnswerAboutBrokers(request, source)) return std::move(*about_brokers);
  if (request.method != "GET" && request.method != "HEAD") {
    return {.status = 405, .body = "only GET is answered here\n"};
  }
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  if (path == "/livez") return {.body = "ok\n"};
  if (path == "/readyz") {
    const Readiness readiness = source.Ready();
    const std::string more = readiness.reason.empty() ? "" : readiness.reason + "\n";
    if (readiness.ready) return {.body = "ok\n" + more};
    return {.status = 503, .body = more};
  }
  if (path == "/v1/status") {
    const auto query = ParseStatusQuery(request.target);
    if (!query) return {.status = 400, .body = query.error().text + "\n"};
    return {.content_type = "application/json", .body = ToJson(source.Describe(*query), *query)};
  }
  if (path == "/metrics") {
    MetricsText metrics;
    source.Collect(metrics);
    return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = metrics.Take()};
  }
  if (path == "/v1/founding") return source.FoundingText();
  return {.status = 404, .body = "try /console/, /livez, /readyz, /v1/status or /metrics\n"};
}

}  // namespace kronika::broker::admin
