// See console.h.
#include "cmd/web/console.h"

#include <future>

#include "cmd/web/access.h"
#include "cmd/web/page_files.h"
#include "cmd/web/views.h"
#include "metadata/image/rights.h"

namespace kronika::web {
namespace {

using broker::admin::HttpAnswer;

constexpr std::size_t kThreads = 4;
constexpr std::size_t kRequestsMax = 16;
constexpr client::Milliseconds kRequestTimeMax{10'000};
constexpr std::string_view kRoot = "/console/";
constexpr std::string_view kApi = "api/";

struct Route {
  std::string_view name;
  View view;
};
constexpr Route kRoutes[] = {
    {"cluster", &ShowCluster},       {"configs", &ShowConfigs}, {"topics", &ShowTopics},
    {"partitions", &ShowPartitions}, {"records", &ShowRecords}, {"record", &ShowRecord},
    {"groups", &ShowGroups},         {"group", &ShowGroup},     {"members", &ShowMembers}};

constexpr std::pair<std::string_view, std::string_view> kContentTypes[] = {
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".css", "text/css; charset=utf-8"},
    {".svg", "image/svg+xml"}};

// With these headers a browser asks nobody but this broker, and never turns a string into markup.
HttpAnswer Guarded(HttpAnswer answer) {
  answer.headers = {{"Content-Security-Policy",
                     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
                     "connect-src 'self'; base-uri 'none'; form-action 'none'; "
                     "frame-ancestors 'none'; require-trusted-types-for 'script'"},
                    {"X-Content-Type-Options", "nosniff"},
                    {"Cross-Origin-Resource-Policy", "same-origin"},
                    {"Referrer-Policy", "no-referrer"}};
  return answer;
}

HttpAnswer Refusal(int status, std::string_view why) {
  return Guarded({.status = status, .body = ToUtf8(why) + "\n"});
}

HttpAnswer Refusal(const Error& error) {
  if (error.code == ErrorCode::kInvalidArgument) return Refusal(400, Sentence(error));
  if (error.code == ErrorCode::kDenied) return Refusal(403, Sentence(error));
  return Refusal(error.code == ErrorCode::kNotFound ? 404 : 503, Sentence(error));
}

HttpAnswer TooBusy() {
  return Refusal(503, "The console has too many requests. Try again in a moment.");
}

HttpAnswer AnswerFile(std::string_view name) {
  const auto content = PageFile(name);
  if (!content) return Refusal(404, "There is no such file. The console is at /console/.");
  HttpAnswer out{.body = std::string(*content)};
  for (const auto& [suffix, type] : kContentTypes) {
    if (name.ends_with(suffix)) out.content_type = type;
  }
  return Guarded(std::move(out));
}

// This broker first; the others are for when it does not serve clients.
std::vector<HostPort> WhomToAsk(const config::Options& options, const LocalFacts& local,
                                bool relayed) {
  HostPort own = (relayed ? options.advertised_listeners : options.listeners).front().address;
  if (own.wildcard()) own.host = own.host == "::" ? "::1" : "127.0.0.1";
  std::vector<HostPort> out{own};
  for (const auto& broker : local.brokers) {
    const auto address = HostPort::Parse(broker.address);
    if (address && broker.alive && broker.id != local.self) out.push_back(*address);
  }
  return out;
}

// One request for a view, with all that its thread needs.
struct Job {
  View view;
  std::string form;
  LocalFacts local;
  std::vector<HostPort> brokers;
  Visitor visitor;
  client::Moment deadline = client::Now() + kRequestTimeMax;

  HttpAnswer operator()() const {
    if (client::Now() >= deadline) return TooBusy();
    auto parsed = ParseForm(form);
    if (!parsed) return Refusal(parsed.error());
    Inquiry inquiry(brokers, deadline, visitor);
    Json out;
    const Status shown = view({.form = std::move(*parsed), .local = local}, inquiry, out);
    if (!shown) return Refusal(shown.error());
    out.Set("notes", inquiry.notes());
    return Guarded({.content_type = "application/json", .body = out.Take()});
  }
};

}  // namespace

void Console::Attach(Loop& loop, const broker::admin::Source& source, broker::ConsoleRelay& relay) {
  relay_ = &relay;
  source_ = &source;
  const std::lock_guard lock(mutex_);
  loop_ = &loop;
}

void Console::Detach() {
  source_ = nullptr;
  relay_ = nullptr;
  waiting_.clear();
  const std::lock_guard lock(mutex_);
  loop_ = nullptr;
}

HttpAnswer Console::Answer(const HttpRequest& request, const metadata::Image* image) {
  std::string_view path = request.path();
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!path.starts_with(kRoot)) {
    // Relative, like every address of the page, so that a proxy can put a path in front.
    return HttpAnswer{.status = 302,
                      .body = "try /console/, /livez, /readyz, /v1/status or /metrics\n",
                      .headers = {{"Location", "console/"}}};
  }
  path.remove_prefix(kRoot.size());
  if (const auto why = WhyRefused(request, options_)) return Refusal(403, *why);
  if (!WhyNoPage().empty()) return Refusal(501, WhyNoPage());
  if (path.starts_with(kApi))
    return AnswerView(path.substr(kApi.size()), request, VisitorOf(request.caller, image));
  if (!reads) return Refusal(405, "Only GET is answered here.");
  return AnswerFile(path.empty() ? "index.html" : path);
}

HttpAnswer Console::AnswerView(std::string_view name, const HttpRequest& request, Visitor visitor) {
  const auto* route = std::ranges::find(kRoutes, name, &Route::name);
  if (route == std::end(kRoutes))
    return Refusal(404, "There is no such view. Load the page again.");
  // Browsers let no other site add a header. Otherwise it could time a filter to guess records.
  if (request.method != "POST" || !request.Header("X-Kronika-Console"))
    return Refusal(403, "A POST with the header X-Kronika-Console is expected.");
  if (waiting_.size() >= kRequestsMax) return TooBusy();
  const auto readiness = source_->Ready();
  LocalFacts local{.self = options_.node_id,
                   .version = version_,
                   .ready = readiness.ready,
                   .reason = readiness.reason};
  Job job{.view = route->view,
          .form = std::string(request.body),
          .local = std::move(local),
          .visitor = std::move(visitor)};
  return {.later = [this, job = std::move(job)](Tell tell) mutable {
    // The list takes the loop a walk through all partitions, so it is made only where it is used.
    const bool lists = job.view == &ShowCluster || !job.local.ready;
    auto start = [this, job = std::move(job), tell = std::move(tell)](
                     Result<std::vector<broker::admin::BrokerEntry>> brokers) mutable {
      if (waiting_.size() >= kRequestsMax) return tell(TooBusy());  // others came meanwhile
      if (brokers) job.local.brokers = std::move(*brokers);
      job.brokers = WhomToAsk(options_, job.local, job.visitor.relay != nullptr);
      Start(std::move(job), std::move(tell));
    };
    lists ? source_->Brokers(std::move(start)) : start({});
  }};
}

Visitor Console::VisitorOf(const metadata::Caller& caller, const metadata::Image* image) {
  const std::string& listener = options_.listeners.front().name;
  // Brokers of earlier releases have no relay, and may be in such a cluster.
  if (options_.ProtocolOf(listener) == SecurityProtocol::kPlaintext &&
      (image == nullptr || image->rights == metadata::RightsMode::kOff))
    return {};
  const auto sees = [&](metadata::Resource resource) {
    return image == nullptr || IsAllowed(*image, caller, metadata::Operation::kDescribe, resource);
  };
  const auto relay = [this, caller, listener](const HostPort& to, const Slices& frame,
                                              client::Moment deadline) {
    return Relay(to, {.caller = caller, .listener = listener, .frame = Flatten(frame)}, deadline);
  };
  return {.relay = relay,
          .sees_cluster = sees(metadata::kClusterResource),
          .sees_all_topics = sees({metadata::ResourceType::kTopic, metadata::kWildcard}),
          .sees_offsets_topic = sees({metadata::ResourceType::kTopic, kOffsetsTopic})};
}

Result<Slice> Console::Relay(const HostPort& to, broker::RelayedRequest request,
                             client::Moment deadline) {
  // Held here, too: a promise that the loop drops would make the future throw.
  const auto promise = std::make_shared<std::promise<Result<Slice>>>();
  auto answer = promise->get_future();
  {
    const std::lock_guard lock(mutex_);
    if (loop_ == nullptr) return Fail(ErrorCode::kShutdown, "the broker is stopping");
    loop_->Post([this, to, request = std::move(request), deadline, promise]() mutable {
      if (relay_ == nullptr) return;
      relay_->Ask(to, std::move(request), client::Left(deadline),
                  [promise](Result<Slice> frame) { promise->set_value(std::move(frame)); });
    });
  }
  if (answer.wait_until(deadline) == std::future_status::ready) return answer.get();
  return Fail(ErrorCode::kTimedOut, "no answer in time");
}

void Console::Start(std::function<HttpAnswer()> work, Tell tell) {
  const std::uint64_t id = ++last_request_;
  waiting_[id] = std::move(tell);
  ++unfinished_;
  if (!threads_) threads_.emplace("console", kThreads);
  threads_->Submit([this, id, work = std::move(work)] {
    HttpAnswer answer = work();
    const std::lock_guard lock(mutex_);
    --unfinished_;
    if (loop_ == nullptr) return;
    loop_->Post([this, id, answer = std::move(answer)]() mutable {
      if (auto found = waiting_.extract(id)) found.mapped()(std::move(answer));
    });
  });
}

}  // namespace kronika::web
