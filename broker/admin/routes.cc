// The table of the admin port's routes; see routes.h.
#include "broker/admin/routes.h"

#include <algorithm>
#include <cctype>

#include "broker/admin/broker_routes.h"
#include "broker/admin/check_routes.h"
#include "broker/admin/recovery_routes.h"

namespace kronika::broker::admin {
namespace {

HttpAnswer Live(const HttpRequest&, const Source&) {
  return {.body = "ok\n"};
}

HttpAnswer Ready(const HttpRequest&, const Source& source) {
  const Readiness readiness = source.Ready();
  const std::string more = readiness.reason.empty() ? "" : readiness.reason + "\n";
  if (readiness.ready) return {.body = "ok\n" + more};
  return {.status = 503, .body = more};
}

HttpAnswer Describe(const HttpRequest& request, const Source& source) {
  const auto query = ParseStatusQuery(request.target);
  if (!query) return {.status = 400, .body = query.error().text + "\n"};
  return source.Describe(*query);
}

HttpAnswer Metrics(const HttpRequest&, const Source& source) {
  return source.Metrics();
}

HttpAnswer Founding(const HttpRequest&, const Source& source) {
  return source.FoundingText();
}

constexpr std::string_view kAnyMethod = "*";
constexpr std::nullptr_t kConsole = nullptr;

// The first row that matches decides. The console's other views are judged by the Kafka requests
// that they make for their visitor.
constexpr Route kRoutes[] = {
    {"GET", "/livez", Need::kNothing, &Live},
    {"GET", "/readyz", Need::kNothing, &Ready},
    {"GET", "/metrics", Need::kDescribe, &Metrics},
    {"GET", "/v1/status", Need::kDescribe, &Describe},
    {"GET", "/v1/founding", Need::kAlter, &Founding},
    {"GET", "/v1/brokers", Need::kDescribe, &AnswerBrokers},
    {"GET", "/v1/brokers/*/state", Need::kDescribe, &AnswerState},
    {"POST", "/v1/brokers/*/add", Need::kAlter, &AnswerAdd},
    {"POST", "/v1/brokers/*/replace", Need::kAlter, &AnswerReplace},
    {"POST", "/v1/brokers/*/drain", Need::kAlter, &AnswerDrain},
    {"POST", "/v1/brokers/*/undrain", Need::kAlter, &AnswerUndrain},
    {"POST", "/v1/brokers/*/decommission", Need::kAlter, &AnswerDecommission},
    {"POST", "/v1/check", Need::kAlter, &AnswerBeginCheck},
    {"POST", "/v1/check/digest", Need::kRecover, &AnswerDigest},
    {"GET", "/v1/check/*", Need::kDescribe, &AnswerCheckReport},
    {"POST", "/v1/recovery/survey", Need::kRecover, &AnswerSurvey},
    {"POST", "/v1/recovery/hold/*", Need::kRecover, &AnswerHold},
    {"POST", "/v1/recovery/plan/*", Need::kRecover, &AnswerPlan},
    {"POST", "/v1/recovery/begin", Need::kRecover, &AnswerBegin},
    {"GET", "/", Need::kLogin, kConsole},
    {"GET", "/console", Need::kLogin, kConsole},
    {kAnyMethod, "/console/api/cluster", Need::kDescribe, kConsole},
    {kAnyMethod, "/console/*", Need::kLogin, kConsole},
};

bool Matches(std::string_view pattern, std::string_view path) {
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return path == pattern;
  return path.starts_with(pattern.substr(0, star)) &&
         path.substr(star).ends_with(pattern.substr(star + 1));
}

std::string_view MethodOf(const HttpRequest& request) {
  return request.method == "HEAD" ? "GET" : request.method;
}

}  // namespace

HttpAnswer StatusAnswer(const BrokerStatus& status, const StatusQuery& query) {
  return {.content_type = "application/json", .body = ToJson(status, query)};
}

HttpAnswer MetricsAnswer(MetricsText metrics) {
  return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = metrics.Take()};
}

const Route* RouteOf(const HttpRequest& request) {
  const auto* found = std::ranges::find_if(kRoutes, [&](const Route& route) {
    return (route.method == kAnyMethod || route.method == MethodOf(request)) &&
           Matches(route.path, request.path());
  });
  return found == std::end(kRoutes) ? nullptr : found;
}

bool SameButForCase(std::string_view one, std::string_view other) {
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  return std::ranges::equal(one, other, {}, lower, lower);
}

std::optional<std::string_view> HttpRequest::Header(std::string_view name) const {
  for (const auto& header : headers) {
    if (SameButForCase(header.name, name)) return header.value;
  }
  return std::nullopt;
}

std::span<const Route> Routes() {
  return kRoutes;
}

Need NeedOf(const HttpRequest& request) {
  const Route* route = RouteOf(request);
  return route != nullptr ? route->need : Need::kLogin;
}

HttpAnswer Answer(const HttpRequest& request, const Source& source, const Handler& console) {
  const Route* route = RouteOf(request);
  if (route != nullptr && route->answer == kConsole && console) return console(request);
  // Any web site can make a browser on this machine send a POST. Browsers add this header to it.
  if (request.method == "POST" && request.Header("Origin")) {
    return {.status = 403, .body = "a web page may not change the cluster; use `kronika broker`\n"};
  }
  if (route == nullptr || route->answer == kConsole) {
    if (MethodOf(request) != "GET") return {.status = 405, .body = "only GET is answered here\n"};
    return {.status = 404, .body = "try /console/, /livez, /readyz, /v1/status or /metrics\n"};
  }
  if (request.method == "POST" && !request.from_this_machine && !request.authorized) {
    return {.status = 403,
            .body =
                "only from the broker's own machine, unless rights are enforced or a super user "
                "logs in\n"};
  }
  return route->answer(request, source);
}

}  // namespace kronika::broker::admin
