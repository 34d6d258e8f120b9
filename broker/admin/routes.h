// The routes of the admin port. Each is declared here once, with its method, path, right, request
// and response. The guard, the router, the commands, the console and the OpenAPI document all go
// by these declarations. See "Adding an admin route" in broker/README.md.
#pragma once

#include <tuple>

#include "broker/admin/route.h"
#include "broker/api/balance.h"
#include "broker/api/brokers.h"
#include "broker/api/check.h"
#include "broker/api/health.h"
#include "broker/api/mirrors.h"
#include "broker/api/recovery.h"
#include "broker/api/status.h"
#include "broker/api/storage.h"
#include "broker/mirror/report.h"

namespace kronika::broker::admin::route {

inline constexpr std::string_view kPrometheusType = "text/plain; version=0.0.4; charset=utf-8";
inline constexpr std::string_view kPlainTextType = "text/plain; charset=utf-8";
inline constexpr std::string_view kChangeErrors =
    "409: the change is rejected. 503: there is no controller.";
inline constexpr std::string_view kClaimErrors =
    "409: the claim is rejected. 503: there is no controller, or the bucket cannot be listed or "
    "written; try again.";

// Probes, metrics and status.
inline constexpr Route<api::NoParameters, api::Readiness> kLive{
    "GET",
    "/livez",
    Need::kNothing,
    {.name = "isLive", .summary = "Succeeds while the broker's event loop is running."}};
inline constexpr Route<api::NoParameters, api::Readiness> kReady{
    "GET",
    "/readyz",
    Need::kNothing,
    {.name = "isReady",
     .summary = "Succeeds when the broker serves clients. After startup it also waits up to 10 s "
                "for partitions with a running quorum to elect leaders. Either response lists "
                "unreachable brokers, with address and cause, to callers who may read /metrics.",
     .negative_status = 503}};
inline constexpr Route<api::NoParameters, api::Readiness> kCaughtUp{
    "GET",
    "/readyz/replicas",
    Need::kNothing,
    {.name = "isCaughtUp",
     .summary = "Like /readyz, but fails until the broker's voting replicas are in sync and have "
                "caught up with what their leaders had committed after it started. Leaderless "
                "partitions delay this by 10 s. It then succeeds, even without a quorum, until the "
                "broker stops, is quarantined or decommissioned, or its disk hangs.",
     .negative_status = 503}};
inline constexpr Route<api::NoParameters, api::Document> kMetrics{
    "GET",
    "/metrics",
    Need::kDescribe,
    {.name = "getMetrics",
     .summary = "The broker's metrics, in Prometheus text format.",
     .media_type = kPrometheusType}};
inline constexpr Route<api::NoParameters, api::Document> kClientMetrics{
    "GET",
    "/metrics/clients",
    Need::kDescribe,
    {.name = "getClientMetrics",
     .summary = "The metrics that clients pushed to this broker, in Prometheus text format.",
     .media_type = kPrometheusType}};
inline constexpr Route<api::NoParameters, api::Document> kOpenApi{
    "GET",
    "/v1/openapi.json",
    Need::kLogin,
    {.name = "getOpenApi",
     .summary = "The OpenAPI document of the admin port.",
     .media_type = kJsonType}};
inline constexpr Route<api::StatusQuery, api::BrokerStatus> kStatus{
    "GET",
    "/v1/status",
    Need::kDescribe,
    {.name = "getStatus",
     .summary =
         "The state of this broker. Lists are collected in steps, so their items are not from a "
         "single instant. On a large broker the full response is several megabytes."}};
inline constexpr Route<api::NoParameters, api::ClusterHealth> kHealth{
    "GET",
    "/v1/health",
    Need::kDescribe,
    {.name = "getHealth",
     .summary = "The health of the whole cluster, as `kronika cluster health --format json` prints "
                "it. The status is 200 for an unhealthy cluster, too. It asks every broker, so do "
                "not use it as a probe.",
     .errors = "503: this broker does not serve clients, and so cannot judge the cluster."}};

// Brokers.
inline constexpr Route<api::NoParameters, api::Founding> kFounding{
    "GET",
    "/v1/founding",
    Need::kAlter,
    {.name = "getFounding",
     .summary = "The cluster's current founding text (`kronika cluster founding`)."}};
inline constexpr Route<api::NoParameters, api::Brokers> kBrokers{
    "GET",
    "/v1/brokers",
    Need::kDescribe,
    {.name = "listBrokers", .summary = "The brokers of the cluster (`kronika broker list`)."}};
inline constexpr Route<api::BrokerRequest, api::StateSummary> kBrokerState{
    "GET",
    "/v1/brokers/*/state",
    Need::kDescribe,
    {.name = "getBrokerState",
     .summary = "The progress of draining or decommissioning a broker. Any broker can be asked.",
     .errors = "404: there is no such broker. 503: the queried broker is starting."}};
inline constexpr Route<api::BrokerRequest, api::StopVerdict> kCanStop{
    "GET",
    "/v1/brokers/*/can-stop",
    Need::kDescribe,
    {.name = "canStopBroker",
     .summary = "Whether a broker can stop without making a partition unavailable (`kronika broker "
                "can-stop`).",
     .errors = "404: there is no such broker. 503: the queried broker is not ready, or there is no "
               "controller.",
     .negative_status = 409}};
inline constexpr Route<api::AddRequest, api::Addition> kAddBroker{
    "POST",
    "/v1/brokers/*/add",
    Need::kAlter,
    {.name = "addBroker",
     .summary = "Admits a data directory as a new broker (`kronika broker add`).",
     .errors = kChangeErrors}};
inline constexpr Route<api::ReplaceRequest, api::Replacement> kReplaceBroker{
    "POST",
    "/v1/brokers/*/replace",
    Need::kAlter,
    {.name = "replaceBroker",
     .summary = "Replaces a broker's lost data directory (`kronika broker replace`).",
     .errors = kChangeErrors}};
inline constexpr Route<api::StateChangeRequest, api::Accepted> kDrain{
    "POST",
    "/v1/brokers/*/drain",
    Need::kAlter,
    {.name = "drainBroker",
     .summary = "Begins to transfer leadership away from a broker (`kronika broker drain`).",
     .errors = kChangeErrors}};
inline constexpr Route<api::StateChangeRequest, api::Accepted> kUndrain{
    "POST",
    "/v1/brokers/*/undrain",
    Need::kAlter,
    {.name = "undrainBroker",
     .summary =
         "Returns a broker to service, or cancels its decommission (`kronika broker undrain`).",
     .errors = kChangeErrors}};
inline constexpr Route<api::StateChangeRequest, api::Accepted> kDecommission{
    "POST",
    "/v1/brokers/*/decommission",
    Need::kAlter,
    {.name = "decommissionBroker",
     .summary = "Begins to remove a broker from the cluster (`kronika broker decommission`).",
     .errors = kChangeErrors}};

// Checks of replicas.
inline constexpr Route<api::BeginCheckRequest, api::ReplicaCheck> kBeginCheck{
    "POST",
    "/v1/check",
    Need::kAlter,
    {.name = "beginCheck",
     .summary = "Starts a check of the replicas on all brokers (`kronika cluster check`).",
     .errors =
         "400: the rate is too low. 409: this broker is quarantined. 410: there is no such topic.",
     .invalid_query = api::BeginCheckRequest::kInvalidQuery}};
inline constexpr Route<api::OpaqueRequest, api::Document> kDigest{
    "POST",
    "/v1/check/digest",
    Need::kRecover,
    {.name = "getDigest", .summary = "Internal: one step of `kronika cluster check --held`."}};
inline constexpr Route<api::CheckRequest, api::ReplicaCheck> kCheck{
    "GET",
    "/v1/check/*",
    Need::kDescribe,
    {.name = "getCheck", .summary = "The progress and the findings of a check."}};

// The balancer.
inline constexpr Route<api::NoParameters, api::BalancePlan> kBalance{
    "GET",
    "/v1/balance",
    Need::kDescribe,
    {.name = "getBalance",
     .summary = "The balancer's plan (`kronika cluster balance`).",
     .errors = "503: there is no controller."}};
inline constexpr Route<api::BalanceModeRequest, api::Accepted> kSetBalanceMode{
    "POST",
    "/v1/balance/mode/*",
    Need::kAlter,
    {.name = "setBalanceMode", .summary = "Sets the balancer's mode.", .errors = kChangeErrors}};
inline constexpr Route<api::ReleaseRequest, api::Accepted> kReleasePins{
    "POST",
    "/v1/balance/release",
    Need::kAlter,
    {.name = "releasePins",
     .summary = "Lets the balancer move a topic's manually assigned partitions.",
     .errors = kChangeErrors,
     .invalid_query = api::ReleaseRequest::kInvalidQuery}};

// Tiered storage.
inline constexpr Route<api::NoParameters, api::Storage> kStorage{
    "GET",
    "/v1/storage",
    Need::kDescribe,
    {.name = "getStorage",
     .summary = "What each broker may do to the bucket (`kronika storage status`)."}};
inline constexpr Route<api::NoParameters, api::ClaimLosses> kClaimLosses{
    "GET",
    "/v1/storage/losses",
    Need::kAlter,
    {.name = "getClaimLosses",
     .summary = "The records that a claim would hide from a restore.",
     .errors =
         "409: a claim through this broker would be refused. 503: the bucket cannot be read."}};
inline constexpr Route<api::ClaimRequest, api::Accepted> kClaim{
    "POST",
    "/v1/storage/claim",
    Need::kAlter,
    {.name = "claimStorage",
     .summary =
         "Makes this cluster the owner of its objects and of those that it was restored from "
         "(`kronika storage claim`). It is rejected if /v1/storage/losses lists anything.",
     .errors = kClaimErrors,
     .invalid_query = api::ClaimRequest::kInvalidQuery}};
inline constexpr Route<api::ClaimRequest, api::Accepted> kClaimOwn{
    "POST",
    "/v1/storage/claim/own",
    Need::kAlter,
    {.name = "claimOwnStorage",
     .summary = "Claims only this cluster's own objects (`kronika storage claim --own-only`), with "
                "the same check for losses.",
     .errors = kClaimErrors,
     .invalid_query = api::ClaimRequest::kInvalidQuery}};

// Mirrors. services/mirror responds to the last two.
inline constexpr Route<api::MirrorsRequest, api::Mirrors> kMirrors{
    "GET",
    "/v1/mirrors",
    Need::kDescribe,
    {.name = "getMirrors",
     .summary =
         "The state of the mirror links, as `kronika mirror status --format json` prints it.",
     .errors = "404: there is no such link."}};
inline constexpr Route<api::MirrorsRequest, MirrorReport> kMirrorReport{
    "GET",
    "/v1/mirror/status",
    Need::kDescribe,
    {.name = "getMirrorReport",
     .summary = "Internal: all that `kronika mirror` has to know about the links.",
     .invalid_query = api::MirrorsRequest::kInvalidQuery}};
inline constexpr Route<api::OpaqueRequest, api::Document> kChangeMirrors{
    "POST",
    "/v1/mirror/change",
    Need::kAlter,
    {.name = "changeMirrors",
     .summary = "Internal: creates, changes or deletes a link.",
     .media_type = kPlainTextType}};
inline constexpr Route<api::OpaqueRequest, api::Document> kPromote{
    "POST",
    "/v1/mirror/promote",
    Need::kAlter,
    {.name = "promoteMirror", .summary = "Internal: `kronika mirror promote` and `failover`."}};
inline constexpr Route<api::InspectionRequest, api::Document> kInspect{
    "POST",
    "/v1/mirror/inspect/*",
    Need::kAlter,
    {.name = "inspectMirror",
     .summary = "Internal: the steps of `kronika mirror` that ask the source or read records."}};

// The steps of `kronika cluster recover`, in their order. All are POST, because a survey
// has users' verifiers.
inline constexpr Route<api::NoParameters, api::Document> kSurvey{
    "POST",
    "/v1/recovery/survey",
    Need::kRecover,
    {.name = "surveyBroker", .summary = "Internal: what this broker has on its disk."}};
inline constexpr Route<api::HoldRequest, api::Accepted> kHold{
    "POST",
    "/v1/recovery/hold/*",
    Need::kRecover,
    {.name = "holdBroker",
     .summary = "Internal: quarantines this broker until a generation begins."}};
inline constexpr Route<api::PlanPart, api::Accepted> kUploadPlan{
    "POST",
    "/v1/recovery/plan/*",
    Need::kRecover,
    {.name = "uploadRecoveryPlan",
     .summary = "Internal: a part of that generation's first metadata."}};
inline constexpr Route<api::NoParameters, api::Accepted> kBeginGeneration{
    "POST",
    "/v1/recovery/begin",
    Need::kRecover,
    {.name = "beginGeneration", .summary = "Internal: this broker goes on with that metadata."}};

// The guard responds to this one; see sasl_logins.h.
inline constexpr RouteSpec kSaslLogin{"POST", "/v1/login/*", Need::kNothing};

// services/console responds to these. Its other views are judged by the requests that they
// make for their visitor.
inline constexpr RouteSpec kRoot{"GET", "/", Need::kLogin};
inline constexpr RouteSpec kConsole{"GET", "/console", Need::kLogin};
inline constexpr RouteSpec kClusterView{kAnyMethod, "/console/api/cluster", Need::kDescribe};
inline constexpr RouteSpec kMirrorsView{kAnyMethod, "/console/api/mirrors", Need::kDescribe};
inline constexpr RouteSpec kConsolePath{kAnyMethod, "/console/*", Need::kLogin};

// The first route that matches a request decides.
inline constexpr auto kAll =
    std::tie(kLive, kReady, kCaughtUp, kMetrics, kClientMetrics, kOpenApi, kStatus, kHealth,
             kFounding, kBrokers, kBrokerState, kCanStop, kAddBroker, kReplaceBroker, kDrain,
             kUndrain, kDecommission, kBeginCheck, kDigest, kCheck, kBalance, kSetBalanceMode,
             kReleasePins, kStorage, kClaimLosses, kClaim, kClaimOwn, kMirrors, kMirrorReport,
             kChangeMirrors, kPromote, kInspect, kSurvey, kHold, kUploadPlan, kBeginGeneration,
             kSaslLogin, kRoot, kConsole, kClusterView, kMirrorsView, kConsolePath);

// Calls `visit(route)` for each route that has a request and a response.
void ForEachTyped(auto visit) {
  const auto one = [&]<class T>(const T& each) {
    if constexpr (!std::same_as<T, RouteSpec>) visit(each);
  };
  std::apply([&](const auto&... all) { (one(all), ...); }, kAll);
}

}  // namespace kronika::broker::admin::route
