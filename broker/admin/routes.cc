// The admin port's routes, and their table; see routes.h.
#include "broker/admin/routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include "broker/admin/report_json.h"

namespace kronika::broker::admin {
namespace {

HttpAnswer Live(const HttpRequest&, const Source&) {
  return {.body = "ok\n"};
}

template <Readiness (Source::*kProbe)() const>
HttpAnswer Probe(const HttpRequest&, const Source& source) {
  const Readiness readiness = (source.*kProbe)();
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

HttpAnswer ClientMetrics(const HttpRequest&, const Source& source) {
  return source.ClientMetrics();
}

HttpAnswer Founding(const HttpRequest&, const Source& source) {
  return source.FoundingText();
}

using metadata::StateChange;

constexpr std::string_view kBrokers = "/v1/brokers/";

template <class T>
bool ParseWhole(std::string_view text, T& out) {
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), out);
  return parsed.ec == std::errc{} && parsed.ptr == text.data() + text.size();
}

std::optional<std::string_view> QueryValue(const HttpRequest& request, std::string_view name) {
  for (auto rest = request.target.substr(request.path().size()); !rest.empty();) {
    rest.remove_prefix(1);  // '?' or '&'
    const std::string_view pair = rest.substr(0, rest.find('&'));
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('='))
      return pair.substr(name.size() + 1);
    rest.remove_prefix(pair.size());
  }
  return std::nullopt;
}

BodyFormat BodyFormatOf(const HttpRequest& request) {
  return QueryValue(request, "format") == "json" ? BodyFormat::kJson : BodyFormat::kText;
}

// Converts a successful report, now or when it is known.
HttpAnswer ReportAs(BodyFormat format, HttpAnswer report,
                    std::string (*to_json)(const std::string&)) {
  if (format == BodyFormat::kText || report.status != 200) return report;
  if (!report.later) return {.content_type = "application/json", .body = to_json(report.body)};
  return {.later = [=, later = std::move(report.later)](const Tell& tell) {
    later([=](HttpAnswer known) { tell(ReportAs(format, std::move(known), to_json)); });
  }};
}

// "N/verb?name=value&...", as it stands behind "/v1/brokers/".
class Question {
 public:
  explicit Question(const HttpRequest& request) : request_(request) {
    const std::string_view words = request.path().substr(kBrokers.size());
    if (!ParseWhole(words.substr(0, words.rfind('/')), broker_.value) || broker_.value < 0)
      broker_ = kNoBroker;
  }

  const metadata::Caller& caller() const { return request_.caller; }
  BodyFormat format() const { return BodyFormatOf(request_); }
  BrokerId broker() const { return broker_; }  // kNoBroker: no id was given

  std::optional<std::string_view> Value(std::string_view name) const {
    return QueryValue(request_, name);
  }

  // False if it is there and no number.
  bool ReadNumber(std::string_view name, std::uint32_t& out) const {
    const auto value = Value(name);
    return !value || ParseWhole(*value, out);
  }

 private:
  const HttpRequest& request_;
  BrokerId broker_ = kNoBroker;
};

HttpAnswer Refused(std::string_view why) {
  return {.status = 400, .body = std::string(why) + "\n"};
}

std::string_view OrNone(const std::string& text) {
  return text.empty() ? std::string_view("-") : text;
}

std::string LineOf(const BrokerEntry& broker) {
  const auto yes = [](bool is) { return is ? "yes" : "no"; };
  return fmt::format("{} {} {} {} {} {} {} {} {}\n", broker.id.value, OrNone(broker.address),
                     broker.state, yes(broker.alive), yes(broker.votes), broker.replicas,
                     broker.leads, broker.directory.ToString(), OrNone(broker.rack));
}

HttpAnswer State(const Question& question, const Source& source) {
  const auto state = source.StateOf(question.broker());
  if (!state) {
    if (const Readiness asked = source.Ready(); !asked.ready)
      return {.status = 503, .body = fmt::format("this broker is not ready: {}\n", asked.reason)};
    return {.status = 404, .body = fmt::format("there is no broker {}\n", question.broker().value)};
  }
  std::string out =
      fmt::format("state {}\nleads {}\nreplicas {}\nbytes {}\nstuck {}\nalone {}\n", state->state,
                  state->leads, state->replicas, state->bytes, state->stuck, state->alone);
  for (const auto& reason : state->reasons) out += reason + "\n";
  return {.body = std::move(out)};
}

HttpAnswer CanStop(const Question& question, const Source& source) {
  return source.CanStop(question.broker(), question.format(), question.caller());
}

HttpAnswer Add(const Question& question, const Source& source) {
  AdditionRequest wish{.broker = question.broker()};
  if (const auto named = question.Value("uuid")) {
    const auto directory = Uuid::Parse(*named);
    if (!directory) return Refused("uuid: expected the UUID of a data directory");
    wish.directory = *directory;
  }
  return source.AddBroker(wish, question.caller());
}

HttpAnswer Replace(const Question& question, const Source& source) {
  const auto directory = Uuid::Parse(question.Value("uuid").value_or(""));
  if (!directory) return Refused("uuid: expected the UUID of a data directory");
  ReplacementRequest wish{.broker = question.broker(), .directory = *directory};
  if (!question.ReadNumber("accept_loss", wish.losses_accepted))
    return Refused("accept_loss: a number of partitions is expected");
  return source.ReplaceBroker(wish, question.caller());
}

template <StateChange kChange>
HttpAnswer Change(const Question& question, const Source& source) {
  StateRequest wish{.broker = question.broker(), .change = kChange};
  if (!question.ReadNumber("accept_offline", wish.offline_accepted))
    return Refused("accept_offline: a number of partitions is expected");
  return source.ChangeState(wish, question.caller());
}

template <HttpAnswer (*kAnswer)(const Question&, const Source&)>
HttpAnswer AboutOne(const HttpRequest& request, const Source& source) {
  const Question question(request);
  if (question.broker() == kNoBroker)
    return Refused("expected a broker id of 0 or higher in the path");
  return kAnswer(question, source);
}

HttpAnswer AnswerBrokers(const HttpRequest&, const Source& source) {
  return {.later = [&source](Tell tell) {
    source.Brokers([tell = std::move(tell)](const Result<std::vector<BrokerEntry>>& brokers) {
      if (!brokers) return tell({.status = 503, .body = brokers.error().text + "\n"});
      HttpAnswer out;
      for (const auto& broker : *brokers) out.body += LineOf(broker);
      tell(std::move(out));
    });
  }};
}

bool ReadNumberBehind(std::string_view front, std::string_view text, std::uint64_t& out) {
  return text.starts_with(front) && ParseWhole(text.substr(front.size()), out);
}

HttpAnswer AnswerBeginCheck(const HttpRequest& request, const Source& source) {
  CheckRequest begin{.step = CheckRequest::Step::kBegin, .body = request.body};
  const std::string_view query = request.target.substr(request.path().size());
  if (!query.empty() && !ReadNumberBehind("?rate=", query, begin.number))
    return Refused("invalid query: only ?rate=BYTES_PER_SECOND is supported");
  return source.Check(begin);
}

HttpAnswer AnswerCheckReport(const HttpRequest& request, const Source& source) {
  CheckRequest report{.step = CheckRequest::Step::kReport};
  if (!ReadNumberBehind("/v1/check/", request.path(), report.number))
    return Refused("expected the numeric id of a check at the end of the path");
  return source.Check(report);
}

HttpAnswer AnswerDigest(const HttpRequest& request, const Source& source) {
  return source.Check({.step = CheckRequest::Step::kDigest, .body = request.body});
}

std::string_view LastWord(const HttpRequest& request) {
  return request.path().substr(request.path().rfind('/') + 1);
}

HttpAnswer AnswerBalance(const HttpRequest& request, const Source& source) {
  return ReportAs(BodyFormatOf(request), source.Balance({}, request.caller), &BalanceJson);
}

HttpAnswer AnswerBalanceMode(const HttpRequest& request, const Source& source) {
  return source.Balance({BalanceRequest::Step::kSetMode, std::string(LastWord(request))},
                        request.caller);
}

HttpAnswer AnswerRelease(const HttpRequest& request, const Source& source) {
  BalanceRequest release{BalanceRequest::Step::kRelease, std::string(request.body)};
  if (const auto query = request.target.substr(request.path().size()); !query.empty()) {
    std::uint64_t number = 0;
    if (!ReadNumberBehind("?partition=", query, number) || number > INT32_MAX)
      return Refused("invalid query: only ?partition=NUMBER is supported");
    release.partition = static_cast<std::int32_t>(number);
  }
  return source.Balance(release, request.caller);
}

HttpAnswer AnswerStorage(const HttpRequest& request, const Source& source) {
  return ReportAs(BodyFormatOf(request), source.Storage({}, request.caller), &StorageJson);
}

HttpAnswer AnswerClaimPreview(const HttpRequest& request, const Source& source) {
  return source.Storage({.step = StorageRequest::Step::kPreviewClaim}, request.caller);
}

template <StorageRequest::Step Step>
HttpAnswer AnswerClaim(const HttpRequest& request, const Source& source) {
  const std::string_view query = request.target.substr(request.path().size());
  if (!query.empty() && query != "?without-marks")
    return Refused("invalid query: only ?without-marks is supported");
  return source.Storage({.step = Step, .without_marks = !query.empty()}, request.caller);
}

HttpAnswer AnswerMirrorChange(const HttpRequest& request, const Source& source) {
  return source.ChangeMirrors(request.body, request.caller);
}

HttpAnswer AnswerSurvey(const HttpRequest& request, const Source& source) {
  return source.Recover({.step = RecoveryRequest::Step::kSurvey}, request.caller);
}

HttpAnswer AnswerHold(const HttpRequest& request, const Source& source) {
  RecoveryRequest hold{.step = RecoveryRequest::Step::kHold};
  if (!ParseWhole(LastWord(request), hold.generation.value))
    return Refused("expected the recovery's generation number at the end of the path");
  return source.Recover(hold, request.caller);
}

HttpAnswer AnswerPlan(const HttpRequest& request, const Source& source) {
  RecoveryRequest part{.step = RecoveryRequest::Step::kPlan, .bytes = request.body};
  if (!ParseWhole(LastWord(request), part.position))
    return Refused("expected a byte position in the recovery plan at the end of the path");
  return source.Recover(part, request.caller);
}

HttpAnswer AnswerBegin(const HttpRequest& request, const Source& source) {
  return source.Recover({.step = RecoveryRequest::Step::kBegin}, request.caller);
}

constexpr std::string_view kAnyMethod = "*";
constexpr std::nullptr_t kService = nullptr;

// The first row that matches decides. The console's other views are judged by the Kafka requests
// that they make for their visitor.
constexpr Route kRoutes[] = {
    {"GET", "/livez", Need::kNothing, &Live},
    {"GET", "/readyz", Need::kNothing, &Probe<&Source::Ready>},
    {"GET", "/readyz/replicas", Need::kNothing, &Probe<&Source::CaughtUp>},
    {"GET", "/metrics", Need::kDescribe, &Metrics},
    {"GET", "/metrics/clients", Need::kDescribe, &ClientMetrics},
    {"GET", "/v1/status", Need::kDescribe, &Describe},
    {"GET", "/v1/founding", Need::kAlter, &Founding},
    {"GET", "/v1/brokers", Need::kDescribe, &AnswerBrokers},
    {"GET", "/v1/brokers/*/state", Need::kDescribe, &AboutOne<State>},
    {"GET", "/v1/brokers/*/can-stop", Need::kDescribe, &AboutOne<CanStop>},
    {"POST", "/v1/brokers/*/add", Need::kAlter, &AboutOne<Add>},
    {"POST", "/v1/brokers/*/replace", Need::kAlter, &AboutOne<Replace>},
    {"POST", "/v1/brokers/*/drain", Need::kAlter, &AboutOne<Change<StateChange::kDrain>>},
    {"POST", "/v1/brokers/*/undrain", Need::kAlter, &AboutOne<Change<StateChange::kUndrain>>},
    {"POST", "/v1/brokers/*/decommission", Need::kAlter,
     &AboutOne<Change<StateChange::kDecommission>>},
    {"POST", "/v1/check", Need::kAlter, &AnswerBeginCheck},
    {"POST", "/v1/check/digest", Need::kRecover, &AnswerDigest},
    {"GET", "/v1/check/*", Need::kDescribe, &AnswerCheckReport},
    {"GET", "/v1/balance", Need::kDescribe, &AnswerBalance},
    {"POST", "/v1/balance/mode/*", Need::kAlter, &AnswerBalanceMode},
    {"POST", "/v1/balance/release", Need::kAlter, &AnswerRelease},
    {"GET", "/v1/storage", Need::kDescribe, &AnswerStorage},
    {"GET", "/v1/storage/losses", Need::kAlter, &AnswerClaimPreview},
    {"POST", "/v1/storage/claim", Need::kAlter, &AnswerClaim<StorageRequest::Step::kClaim>},
    {"POST", "/v1/storage/claim/own", Need::kAlter, &AnswerClaim<StorageRequest::Step::kClaimOwn>},
    {"GET", "/v1/mirror/status", Need::kDescribe, kService},
    {"POST", "/v1/mirror/change", Need::kAlter, &AnswerMirrorChange},
    {"POST", "/v1/mirror/promote", Need::kAlter, kService},
    {"POST", "/v1/mirror/inspect/*", Need::kAlter, kService},
    {"POST", "/v1/recovery/survey", Need::kRecover, &AnswerSurvey},
    {"POST", "/v1/recovery/hold/*", Need::kRecover, &AnswerHold},
    {"POST", "/v1/recovery/plan/*", Need::kRecover, &AnswerPlan},
    {"POST", "/v1/recovery/begin", Need::kRecover, &AnswerBegin},
    {"GET", "/", Need::kLogin, kService},
    {"GET", "/console", Need::kLogin, kService},
    {kAnyMethod, "/console/api/cluster", Need::kDescribe, kService},
    {kAnyMethod, "/console/api/mirrors", Need::kDescribe, kService},
    {kAnyMethod, "/console/*", Need::kLogin, kService},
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

HttpAnswer Answer(const HttpRequest& request, const Source& source, const Handler& services) {
  const Route* route = RouteOf(request);
  const bool served = route != nullptr && route->answer == kService && services;
  // The console has its own checks for requests from web pages and from other machines.
  if (served && !route->path.starts_with("/v1/")) return services(request);
  // Any web site can make a browser on this machine send a POST. Browsers add this header to it.
  if (request.method == "POST" && request.Header("Origin")) {
    return {.status = 403, .body = "a web page may not change the cluster; use `kronika broker`\n"};
  }
  if (route == nullptr || (route->answer == kService && !served)) {
    if (MethodOf(request) != "GET")
      return {.status = 405, .body = "this HTTP method is not supported for this path\n"};
    return {.status = 404, .body = "try /console/, /livez, /readyz, /v1/status or /metrics\n"};
  }
  if (request.method == "POST" && !request.from_this_machine && !request.authorized) {
    return {.status = 403,
            .body =
                "this request is accepted only from the broker's own machine, unless ACLs are "
                "enforced or you authenticate as a super user\n"};
  }
  return served ? services(request) : route->answer(request, source);
}

}  // namespace kronika::broker::admin
