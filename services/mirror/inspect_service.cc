// See inspect_service.h.
#include "services/mirror/inspect_service.h"

#include <array>
#include <utility>

#include "broker/node/broker.h"
#include "broker/rpc/payload_fields.h"
#include "metadata/configs/live_configs.h"
#include "services/mirror/inspect_jobs.h"
#include "services/mirror/link_target.h"

namespace kronika::mirror {
namespace inspect {
namespace {

constexpr std::array kApis = {
    kafka::ApiKey::kApiVersions,        kafka::ApiKey::kMetadata,
    kafka::ApiKey::kListOffsets,        kafka::ApiKey::kFetch,
    kafka::ApiKey::kDeleteTopics,       kafka::ApiKey::kIncrementalAlterConfigs,
    kafka::ApiKey::kFindCoordinator,    kafka::ApiKey::kListGroups,
    kafka::ApiKey::kOffsetFetch,        kafka::ApiKey::kDescribeShareGroupOffsets,
    kafka::ApiKey::kListTransactions,   kafka::ApiKey::kDescribeTransactions,
    kafka::ApiKey::kDescribeGroups,     kafka::ApiKey::kConsumerGroupDescribe,
    kafka::ApiKey::kShareGroupDescribe, kafka::ApiKey::kStreamsGroupDescribe,
    kafka::ApiKey::kLeaveGroup,         kafka::ApiKey::kDescribeProducers};
constexpr host::ServiceSpec kSpec{.name = "mirror-inspect", .threads = 2, .apis = kApis};
constexpr std::size_t kJobsMax = 8;

template <class Request>
broker::admin::HttpAnswer Respond(const JobContext& context, const std::string& body) {
  const auto request = broker::ReadPayload<Request>(
      AsBytes(body), "malformed request; use `kronika mirror` of the broker's release");
  if (!request) return {.status = 400, .body = request.error().text + "\n"};
  const auto response = RunJob(context, *request);
  if (response)
    return {.content_type = "application/octet-stream", .body = broker::WritePayload(*response)};
  const Error& error = response.error();
  const bool retriable =
      error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kNotLeader;
  return {.status = retriable ? 503 : 409, .body = error.Describe() + "\n"};
}

}  // namespace
}  // namespace inspect

InspectService::InspectService(const host::Environment& environment, Parts parts)
    : Service(inspect::kSpec, environment), parts_(std::move(parts)) {}

void InspectService::Start() {
  running_ = true;
  ServeSwitchReports(parts_.broker);
}

void InspectService::Stop() {
  running_ = false;
  bridge().Close();
  for (auto& [job, tell] : std::exchange(waiting_, {}))
    tell({.status = 503, .body = "the broker is stopping\n"});
}

template <class Request>
broker::admin::HttpAnswer InspectService::StartJob(const broker::admin::HttpRequest& request) {
  auto start = [this, caller = request.caller,
                body = std::string(request.body)](broker::admin::Responder tell) {
    if (!running_) return tell({.status = 503, .body = "the broker is starting or stopping\n"});
    if (waiting_.size() >= inspect::kJobsMax)
      return tell({.status = 503, .body = "too many mirror commands are running\n"});
    const auto& config = parts_.broker.config();
    const metadata::Listener& listener = config.self.listeners.front();
    const metadata::ImagePtr image = parts_.broker.Image();
    inspect::JobContext context{
        .image = image,
        .topic_defaults =
            metadata::TopicDefaultsInForce(*image, config.self.broker, config.topic_defaults),
        .profiles_dir = parts_.profiles_dir,
        .local = {.brokers = {listener.address}, .relay = RelayAs(caller, listener.name)},
        .own = {.brokers = {listener.address},
                .relay = RelayAs(metadata::TheCluster(), listener.name)},
        .caller = caller,
        .target =
            std::make_shared<LinkTarget>(parts_.broker, bridge(), LinkTarget::Role::kAnyBroker)};
    waiting_[++last_job_] = std::move(tell);
    Submit(
        [context = std::move(context), body] { return inspect::Respond<Request>(context, body); },
        [this, job = last_job_](broker::admin::HttpAnswer answer) {
          waiting_.extract(job).mapped()(std::move(answer));
        });
  };
  return {.later = std::move(start)};
}

std::optional<broker::admin::HttpAnswer> InspectService::Answer(
    const broker::admin::HttpRequest& request) {
  if (request.method != "POST") return std::nullopt;
  const std::string_view path = request.target;
  if (path == inspect::CheckRequest::kPath) return StartJob<inspect::CheckRequest>(request);
  if (path == inspect::VerifyRequest::kPath) return StartJob<inspect::VerifyRequest>(request);
  if (path == inspect::EndsRequest::kPath) return StartJob<inspect::EndsRequest>(request);
  if (path == inspect::KeepRequest::kPath) return StartJob<inspect::KeepRequest>(request);
  if (path == inspect::MarkersRequest::kPath) return StartJob<inspect::MarkersRequest>(request);
  if (path == inspect::CompareRequest::kPath) return StartJob<inspect::CompareRequest>(request);
  if (path == inspect::AdoptRequest::kPath) return StartJob<inspect::AdoptRequest>(request);
  if (path == inspect::GrantsRequest::kPath) return StartJob<inspect::GrantsRequest>(request);
  if (path == inspect::RevokeRequest::kPath) return StartJob<inspect::RevokeRequest>(request);
  if (path == inspect::DoubtsRequest::kPath) return StartJob<inspect::DoubtsRequest>(request);
  if (path == inspect::SiteRequest::kPath) return StartJob<inspect::SiteRequest>(request);
  if (path == inspect::ClientsRequest::kPath) return StartJob<inspect::ClientsRequest>(request);
  return std::nullopt;
}

}  // namespace kronika::mirror
