// See registry.h.
#include "services/registry/registry.h"

#include <fmt/format.h>

#include "base/plural.h"
#include "broker/node/broker.h"
#include "broker/rpc/controller_link.h"
#include "services/registry/scheduler.h"

namespace kronika::registry {
namespace {

using kafka::ApiKey;

constexpr std::array kRegistryApis = {ApiKey::kApiVersions,
                                      ApiKey::kMetadata,
                                      ApiKey::kFetch,
                                      ApiKey::kListOffsets,
                                      ApiKey::kProduce,
                                      ApiKey::kCreateTopics,
                                      ApiKey::kIncrementalAlterConfigs};
constexpr host::ServiceSpec kRegistrySpec{
    .name = "registry", .threads = Follower::kThreads + Scheduler::kThreads, .apis = kRegistryApis};

// A parsed schema takes many times the memory of its text, by which their cache is measured.
constexpr std::size_t kParsedSchemasShare = 16;

// Until a registry that cannot read its topic shows in the health report.
constexpr Duration kStaleViewAge = std::chrono::seconds(30);

constexpr broker::admin::MetricFamily kRegistryRequests{
    "kronika_schema_registry_requests_total", broker::admin::MetricType::kCounter,
    "Schema registry requests of authenticated callers, by the class of their HTTP status."};
constexpr std::string_view kStatusClasses[] = {"2xx", "4xx", "5xx"};

void AskConfirmedIndex(broker::Broker& broker, Instant deadline, Callback<Index> done) {
  broker.controller().Ask(broker::CallKind::kConfirmedIndex, Slice(), deadline,
                          [done = std::move(done)](Result<Slice> answer) mutable {
                            done(answer ? broker::DecodePayload<Index>(answer->bytes())
                                        : std::unexpected(answer.error()));
                          });
}

}  // namespace

Registry::Registry(const host::Environment& environment, Parts parts)
    : Service(kRegistrySpec, environment), parts_(std::move(parts)) {
  if (!is_on()) return;
  broker::Broker& broker = parts_.broker;
  const metadata::Listener& own = broker.config().self.listeners.front();
  const client::ClientOptions client{.brokers = {own.address},
                                     .request_timeout = kTopicRequestTimeout,
                                     .relay = RelayAs(metadata::TheCluster(), own.name)};
  const Jobs jobs([this](Thunk job, Thunk done) {
    Submit(
        [job = std::move(job)]() mutable {
          job();
          return true;
        },
        [done = std::move(done)](bool) mutable { done(); });
  });
  const auto image = [&broker] { return broker.Image(); };
  follower_ = std::make_unique<Follower>(
      Follower::Environment{broker.loop(), parts_.log, jobs, client, broker.config().topic_defaults,
                            image, std::bind_front(&AskConfirmedIndex, std::ref(broker)),
                            parts_.schema_bytes_max / kParsedSchemasShare,
                            [&broker] { broker.shards().PublishState(); }});
  scheduler_ = std::make_unique<Scheduler>(Scheduler::Environment{broker.loop(),
                                                                  broker.audit(),
                                                                  *follower_,
                                                                  jobs,
                                                                  client,
                                                                  image,
                                                                  parts_.schema_bytes_max,
                                                                  {parts_.version, parts_.commit}});
  port_ = std::make_unique<HttpPort>(*parts_.port, broker.audit(),
                                     std::bind_front(&Registry::Serve, this));
}

Registry::~Registry() = default;

Status Registry::Listen() {
  return is_on() ? port_->Listen() : Status();
}

void Registry::Start() {
  started_ = true;
  if (is_on()) follower_->Start();
}

void Registry::Stop() {
  bridge().Close();
  if (!is_on()) return;
  scheduler_->Stop();
  follower_->Stop();
  port_->Stop();
}

void Registry::Collect(broker::admin::MetricsText& out) const {
  const State empty;
  const State& state = is_on() && follower_->view() ? follower_->view()->state() : empty;
  const Duration age = is_on() ? follower_->ViewAge() : Duration::zero();
  out.Gauge("kronika_schema_registry_schemas", state.schema_count(),
            "Schema ids in the registry, including soft-deleted ones.");
  out.Gauge("kronika_schema_registry_subjects", state.subject_count(),
            "Subjects in the registry, including soft-deleted ones.");
  out.Gauge("kronika_schema_registry_unreadable_records", state.unreadable_count(),
            "Records of _schemas that the registry cannot read.");
  out.Gauge("kronika_schema_registry_ignored_records", state.ignored_count(),
            "Records of _schemas for unsupported features, such as associations.");
  out.Gauge("kronika_schema_registry_read_age_seconds", std::chrono::duration<double>(age).count(),
            "Time since the registry last read _schemas; about a second at most when healthy.");
  out.Counter("kronika_schema_registry_write_conflicts_total",
              is_on() ? scheduler_->conflicts() : 0,
              "Registry writes that were decided again because another broker wrote first.");
  out.Family(kRegistryRequests);
  for (std::size_t i = 0; i < responses_.size(); ++i)
    out.Sample({{"status", kStatusClasses[i]}}, static_cast<double>(responses_[i]));
}

std::string Registry::Problem() const {
  if (!is_on()) return {};
  if (follower_->ViewAge() > kStaleViewAge && !follower_->trouble().empty())
    return "cannot read its topic, and serves only known schemas: " + follower_->trouble();
  const std::size_t unreadable =
      follower_->view() ? follower_->view()->state().unreadable_count() : 0;
  if (unreadable == 0) return {};
  return fmt::format("skips {} of _schemas; `kronika schema adopt --dry-run` lists them",
                     Plural(unreadable, "unreadable record"));
}

client::RegistryTransport Registry::ClientFor(metadata::Caller caller) {
  if (!is_on()) return {};
  return [this, to_loop = bridge(), caller = std::move(caller)](
             std::string method, std::string target, std::string body, client::Moment deadline) {
    HttpCall call{std::move(method), std::move(target), std::move(body), caller};
    // The bridge runs this only while the service exists.
    return to_loop.Call<Reply>(
        [this, call = std::move(call)](Callback<Reply> done) mutable {
          Serve(std::move(call), std::move(done));
        },
        deadline);
  };
}

std::shared_ptr<const broker::SchemaTable> Registry::table() const {
  return follower_->view();
}

void Registry::Confirm(Callback<void> done) {
  follower_->Confirm(parts_.broker.loop().Now() + Scheduler::kRequestTimeMax, std::move(done));
}

bool Registry::enforces_acls() const {
  return parts_.broker.Image()->rights == metadata::RightsMode::kEnforce;
}

void Registry::Serve(HttpCall call, std::move_only_function<void(Reply)> respond) {
  auto counted = [this, respond = std::move(respond)](Reply reply) mutable {
    ++responses_[reply.status < 400 ? 0 : reply.status < 500 ? 1 : 2];
    respond(std::move(reply));
  };
  if (!started_) return counted(ErrorReply({Code::kBusy, "The broker is starting; retry later"}));
  auto request = RouteRequest(call.method, call.target);
  if (!request) return counted(ErrorReply(request.error()));
  request->body = std::move(call.body);
  request->caller = std::move(call.caller);
  scheduler_->Submit(std::move(*request), std::move(counted));
}

}  // namespace kronika::registry
