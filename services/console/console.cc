// See console.h.
#include "services/console/console.h"

#include <array>

#include "broker/handlers/handlers.h"
#include "broker/model/audit_log.h"
#include "broker/node/broker.h"
#include "metadata/image/rights.h"
#include "proto/kafka/constants.h"
#include "services/console/access.h"
#include "services/console/api.h"
#include "services/console/page_files.h"
#include "services/registry/registry.h"

namespace kronika::web {
namespace {

using broker::admin::HttpAnswer;
using kafka::ApiKey;

constexpr std::array kConsoleApis = {
    host::kBrokerQueries, ApiKey::kApiVersions, ApiKey::kMetadata, ApiKey::kDescribeCluster,
    ApiKey::kDescribeConfigs, ApiKey::kDescribeLogDirs, ApiKey::kListPartitionReassignments,
    ApiKey::kListOffsets, ApiKey::kFetch, ApiKey::kFindCoordinator, ApiKey::kListGroups,
    ApiKey::kDescribeGroups, ApiKey::kOffsetFetch, ApiKey::kConsumerGroupDescribe,
    ApiKey::kListTransactions, ApiKey::kDescribeTransactions, ApiKey::kDescribeAcls,
    ApiKey::kDescribeUserScramCredentials, ApiKey::kShareGroupDescribe,
    ApiKey::kDescribeShareGroupOffsets, ApiKey::kStreamsGroupDescribe,
    ApiKey::kDescribeClientQuotas,
    // These change the cluster. DeleteTopics also lists the deleted ones.
    ApiKey::kCreateTopics, ApiKey::kCreatePartitions, ApiKey::kIncrementalAlterConfigs,
    ApiKey::kDeleteTopics, ApiKey::kProduce, ApiKey::kOffsetCommit, ApiKey::kAlterShareGroupOffsets,
    ApiKey::kDeleteRecords, ApiKey::kDeleteGroups, ApiKey::kCreateAcls, ApiKey::kDeleteAcls,
    ApiKey::kAlterClientQuotas, ApiKey::kInitProducerId};
constexpr host::ServiceSpec kConsoleSpec{.name = "console", .threads = 4, .apis = kConsoleApis};

constexpr std::size_t kRequestsMax = 16;
constexpr std::string_view kRoot = "/console/";
constexpr std::string_view kApi = "api/";

constexpr std::pair<std::string_view, std::string_view> kContentTypes[] = {
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".css", "text/css; charset=utf-8"},
    {".svg", "image/svg+xml"}};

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
std::vector<HostPort> WhomToAsk(const config::Options& options, const broker::api::Brokers& others,
                                bool relayed) {
  HostPort own = (relayed ? options.advertised_listeners : options.listeners).front().address;
  if (own.wildcard()) own.host = own.host == "::" ? "::1" : "127.0.0.1";
  std::vector<HostPort> out{own};
  for (const auto& broker : others.brokers) {
    const auto address = HostPort::Parse(broker.address);
    if (address && broker.alive && broker.id != options.node_id) out.push_back(*address);
  }
  return out;
}

}  // namespace

Console::Console(const host::Environment& environment, Parts parts)
    : Service(kConsoleSpec, environment), parts_(parts) {}

Console::~Console() {
  for (const auto& [id, each] : waiting_) Audit(each, {.outcome = "unknown"});
}

std::optional<HttpAnswer> Console::Answer(const HttpRequest& request) {
  std::string_view path = request.path();
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (path == "/" || path == "/console") {
    // Relative, like every address of the page, so that a proxy can put a path in front.
    return HttpAnswer{.status = 302,
                      .body = "try /console/, /livez, /readyz, /v1/status or /metrics\n",
                      .headers = {{"Location", "console/"}}};
  }
  if (!path.starts_with(kRoot)) return std::nullopt;
  path.remove_prefix(kRoot.size());
  if (const auto why = WhyRefused(request, parts_.options)) return Refusal(403, *why);
  if (!WhyNoPage().empty()) return Refusal(501, WhyNoPage());
  if (path.starts_with(kApi))
    return AnswerRoute(path.substr(kApi.size()), request, parts_.broker.Image().get());
  if (!reads) return Refusal(405, "Only GET is supported here.");
  return AnswerFile(path.empty() ? "index.html" : path);
}

HttpAnswer Console::AnswerRoute(std::string_view name, const HttpRequest& request,
                                const metadata::Image* image) {
  const Route* route = FindRoute(name);
  if (route == nullptr) return Refusal(404, "There is no such view. Reload the page.");
  // Browsers let no other site add a header. Otherwise it could time a filter to guess records.
  if (request.method != "POST" || !request.Header("X-Kronika-Console"))
    return Refusal(403, "A POST with the header X-Kronika-Console is expected.");
  Visitor visitor = VisitorOf(request, image);
  if (route->kind != Route::Kind::kView) {
    const auto& why = route->target == Route::Target::kRegistry ? visitor.why_no_schema_changes
                                                                : visitor.why_no_changes;
    if (why) return Refusal(403, *why);
    visitor.relays_all = true;  // so that the controller's audit line names the visitor
  }
  if (waiting_.size() >= kRequestsMax) return TooBusy();
  const auto readiness = parts_.handlers.Ready();
  LocalFacts local{.self = parts_.options.node_id,
                   .version = parts_.version,
                   .ready = readiness.ready,
                   .reason = readiness.reason,
                   .rights = image != nullptr ? NameOf(image->rights) : ""};
  const client::Moment deadline = client::Now() + Job::kTimeMax;
  AdminCalls admin{bridge(), &parts_.handlers.router(), request.caller, visitor.sees_cluster,
                   deadline};
  Job job{.route = route,
          .form = std::string(request.body),
          .local = std::move(local),
          .visitor = std::move(visitor),
          .admin = std::move(admin),
          .deadline = deadline};
  return {.later = [this, job = std::move(job)](const Responder& tell) {
    const auto start =
        [this, job,
         tell](const std::expected<broker::api::Brokers, broker::admin::HttpError>& all) {
          if (waiting_.size() >= kRequestsMax) return tell(TooBusy());  // others came meanwhile
          Job next = job;
          next.brokers = WhomToAsk(parts_.options, all.value_or(broker::api::Brokers{}),
                                   job.visitor.relays_all);
          StartJob(std::move(next), tell);
        };
    // The list takes the loop a walk through all partitions, so it is made only where it is used.
    if (job.local.ready) return start({});
    parts_.handlers.router().Call(broker::admin::route::kBrokers, {{}, job.visitor.caller, start});
  }};
}

Visitor Console::VisitorOf(const HttpRequest& request, const metadata::Image* image) {
  const metadata::Caller& caller = request.caller;
  const std::string& listener = parts_.options.listeners.front().name;
  // Without security it connects as any client does, which allows larger fetches than the relay.
  const bool secured = parts_.options.ProtocolOf(listener) != SecurityProtocol::kPlaintext ||
                       (image != nullptr && image->rights != metadata::RightsMode::kOff);
  const auto sees = [&](metadata::Resource resource) {
    return image == nullptr || IsAllowed(*image, caller, metadata::Operation::kDescribe, resource);
  };
  return {.caller = caller,
          .why_no_changes = WhyNoChanges(request, parts_.options, parts_.dev),
          .why_no_schema_changes = WhyNoSchemaChanges(request, parts_.options, parts_.dev),
          .relay = RelayAs(caller, listener),
          .relays_all = secured,
          .sees_cluster = sees(metadata::kClusterResource),
          .sees_all_topics = sees({metadata::ResourceType::kTopic, metadata::kWildcard}),
          .sees_offsets_topic =
              sees({metadata::ResourceType::kTopic, std::string(kafka::kOffsetsTopic)}),
          .schemas = SchemaAccessOf(caller, image)};
}

// Another registry knows only the console's login, so the visitor's rights are checked here.
SchemaAccess Console::SchemaAccessOf(const metadata::Caller& caller, const metadata::Image* image) {
  const config::ExternalRegistry& other = parts_.options.console_schema_registry;
  if (other.url.empty()) return {.built_in = parts_.registry.ClientFor(caller)};
  const auto may = [&](metadata::Operation operation) {
    return image != nullptr && IsAllowed(*image, caller, operation, metadata::kClusterResource);
  };
  return {.url = other.url,
          .login_file = other.login_file,
          .ca_file = other.ca_file,
          .may_browse = may(metadata::Operation::kDescribe),
          .may_change = may(metadata::Operation::kAlter)};
}

void Console::StartJob(Job job, Responder tell) {
  const std::uint64_t id = ++last_request_;
  waiting_[id] = {.route = job.route, .caller = job.visitor.caller, .tell = std::move(tell)};
  Submit([job = std::move(job)] { return RunJob(job); },
         [this, id](JobResult result) {
           const Waiting request = std::move(waiting_.extract(id).mapped());
           Audit(request, result);
           request.tell(std::move(result.answer));
         });
}

void Console::Audit(const Waiting& request, const JobResult& result) const {
  if (request.route->kind != Route::Kind::kChange || result.outcome.empty()) return;
  parts_.broker.audit().Write(broker::AuditEvent::kChange, {{"principal", request.caller.principal},
                                                            {"address", request.caller.address},
                                                            {"api", "console"},
                                                            {"change", request.route->name},
                                                            {"topic", result.topic},
                                                            {"group", result.group},
                                                            {"subject", result.subject},
                                                            {"outcome", result.outcome}});
}

}  // namespace kronika::web
