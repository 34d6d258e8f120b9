// The router of the admin port: what handlers get, and how their responses are rendered.
#include "broker/admin/routes.h"

#include <gtest/gtest.h>

#include <thread>

#include "base/runtime/asio_loop.h"
#include "broker/admin/parameters.h"
#include "broker/admin/router.h"
#include "broker/model/metrics.h"

namespace kronika::broker::admin {
namespace {

constexpr const char* kSomeUuid = "AgEAAAAAAAAAAAAAAAAAAA";

class AdminRoutes : public testing::Test {
 protected:
  // The route responds with `response`, and keeps its request in the result.
  template <class Request, class Response>
  std::shared_ptr<Request> Stub(const Route<Request, Response>& route, Response response = {}) {
    auto last = std::make_shared<Request>();
    router.Serve(route, [last, response](const auto& call) {
      *last = call.request;
      call.respond(response);
    });
    return last;
  }

  HttpAnswer Ask(const HttpRequest& request) {
    HttpAnswer out =
        router.Answer(request, [](const HttpRequest&) { return HttpAnswer{.body = "service"}; });
    if (const auto later = std::exchange(out.later, nullptr)) {
      bool known = false;
      later([&](HttpAnswer answer) {
        out = std::move(answer);
        known = true;
      });
      EXPECT_TRUE(known || loop.RunUntil([&] { return known; }, std::chrono::seconds(20)));
    }
    return out;
  }
  HttpAnswer Get(const std::string& target) { return Ask({"GET", target}); }
  HttpAnswer Post(const std::string& target) { return Ask({"POST", target, true}); }

  AsioLoop loop;
  Router router{loop};
};

TEST_F(AdminRoutes, ANegativeResponseHasItsOwnStatusInEitherFormat) {
  Stub(route::kReady, {.ready = false, .reason = "replaying the journal"});
  EXPECT_EQ(Get("/readyz?verbose").status, 503);
  EXPECT_EQ(Get("/readyz").body, "replaying the journal\n");
  EXPECT_EQ(Get("/readyz?format=json").status, 503);
  Stub(route::kReady, {.ready = true, .reason = "broker 2 is away"});
  EXPECT_EQ(Get("/readyz").status, 200);
  EXPECT_EQ(Get("/readyz").body, "ok\nbroker 2 is away\n");
  EXPECT_EQ(Ask({"HEAD", "/readyz"}).status, 200);
}

TEST_F(AdminRoutes, TheReleasedTextStaysTheDefault) {
  Stub(route::kReleasePins);
  const std::string json = "{\"notes\":[]}\n";
  EXPECT_EQ(Post("/v1/balance/release").body, "ok\n");
  EXPECT_EQ(Post("/v1/balance/release?format=json").body, json);
  EXPECT_EQ(Post("/v1/balance/release?format=json").content_type, "application/json");
  EXPECT_EQ(Ask({"POST", "/v1/balance/release", true, {{"accept", kAcceptJson}}}).body, json);
  EXPECT_EQ(Ask({"POST", "/v1/balance/release", true, {{"Accept", kJsonType}}}).body, "ok\n");
}

TEST_F(AdminRoutes, AnErrorIsTextInEitherFormat) {
  router.Serve(route::kStorage, [](const auto& call) { call.Refuse({503, "starting"}); });
  EXPECT_EQ(Get("/v1/storage?format=json").status, 503);
  EXPECT_EQ(Get("/v1/storage?format=json").body, "starting\n");
}

TEST_F(AdminRoutes, APartOfTheStatusCanBeAskedFor) {
  api::StatusQuery asked;
  router.Serve(route::kStatus, [&](const auto& call) {
    asked = call.request;
    call.respond(api::BrokerStatus{.brokers = {BrokerId{1}, BrokerId{2}}, .query = asked});
  });
  EXPECT_EQ(Get("/v1/status?only=brokers,controller").body,
            "{\"brokers\":[1,2],\"controller\":-1}\n");
  const std::string whole = Get("/v1/status").body;
  for (const char* target : {"/v1/status?", "/v1/status?only=", "/v1/status?_=1766080000&pretty"})
    EXPECT_EQ(Get(target).body, whole) << target;
  Get("/v1/status?topic=a&partition=3&limit=5&only=groups&after=70");
  EXPECT_TRUE(asked.WantsGroup(GroupId{71}, "a", 3));
  EXPECT_FALSE(asked.WantsGroup(GroupId{70}, "a", 3)) << "of the page before";
  EXPECT_FALSE(asked.WantsGroup(GroupId{71}, "b", 3));
  EXPECT_FALSE(asked.WantsGroup(GroupId{71}, "a", 2));
  EXPECT_EQ(asked.limit, 5U);
  Get("/v1/status?group=a%2Fb+c%");
  EXPECT_EQ(asked.consumer_group, "a/b c%");
}

TEST_F(AdminRoutes, AQueryThatMakesNoSenseIsRefusedWithTheReason) {
  Stub(route::kStatus);
  const std::pair<const char*, const char*> refused[] = {
      {"only=group", "only: unknown section 'group'; the valid sections are broker, brokers, "},
      {"partition=x", "partition: a number is expected, not 'x'"},
      {"limit=-1", "limit: a number is expected"},
      {"after=5", "requires only=groups or only=consumer_groups"},
      {"after=x&only=groups", "a numeric Raft group id is expected"}};
  for (const auto& [query, why] : refused) {
    const auto answer = Get(std::string("/v1/status?") + query);
    EXPECT_EQ(answer.status, 400) << query;
    EXPECT_NE(answer.body.find(why), std::string::npos) << answer.body;
  }
}

TEST_F(AdminRoutes, MetricsAreInPrometheusFormat) {
  MetricsText out;
  out.Family({"kronika_frames_total", MetricType::kCounter, "Frames."});
  out.Sample({{"lane", "da\"ta"}, {"peer", "2"}}, 3);
  out.Single({"kronika_up", MetricType::kGauge, "Up."}, 1);
  Stub(route::kMetrics, api::Document::Of(out.Take()));
  EXPECT_EQ(Get("/metrics").content_type, "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_EQ(Get("/metrics").body,
            "# HELP kronika_frames_total Frames.\n"
            "# TYPE kronika_frames_total counter\n"
            "kronika_frames_total{lane=\"da\\\"ta\",peer=\"2\"} 3\n"
            "# HELP kronika_up Up.\n"
            "# TYPE kronika_up gauge\n"
            "kronika_up 1\n");
}

TEST_F(AdminRoutes, OnlyALargeResponseIsRenderedInTheBackground) {
  const auto render = [test = std::this_thread::get_id()] {
    return std::this_thread::get_id() == test ? "on the loop" : "beside it";
  };
  Stub(route::kMetrics, {render, Router::kItemsOnLoopMax});
  EXPECT_EQ(Get("/metrics").body, "on the loop");
  Stub(route::kMetrics, {render, Router::kItemsOnLoopMax + 1});
  EXPECT_EQ(Get("/metrics").body, "beside it");
}

TEST_F(AdminRoutes, ALossThatIsAcceptedIsPassedOn) {
  const auto last = Stub(route::kReplaceBroker);
  const std::string replace = std::string("/v1/brokers/3/replace?uuid=") + kSomeUuid;
  EXPECT_EQ(Post(replace).body, "ok\n");
  EXPECT_EQ(last->broker, BrokerId{3});
  EXPECT_EQ(last->directory.ToString(), kSomeUuid);
  EXPECT_EQ(last->losses_accepted, 0U);
  Post(replace + "&accept_loss=12&accept_loss=13");
  EXPECT_EQ(last->losses_accepted, 12U);
  EXPECT_EQ(Post(replace + "&accept_loss=all").status, 400);
  EXPECT_EQ(Post("/v1/brokers/3/replace?uuid=short").status, 400);
  EXPECT_EQ(Post("/v1/brokers/3/replace").status, 400);
}

TEST_F(AdminRoutes, ABrokerThatIsAddedIsPassedOn) {
  const auto last = Stub(route::kAddBroker);
  EXPECT_EQ(Post("/v1/brokers/0/add").status, 200);
  EXPECT_EQ(last->broker, BrokerId{0});
  EXPECT_FALSE(last->directory);
  const std::string named = std::string("/v1/brokers/4/add?uuid=") + kSomeUuid;
  EXPECT_EQ(Ask({"POST", named}).status, 403) << "from another machine";
  EXPECT_FALSE(last->directory);
  EXPECT_EQ(Ask({.method = "POST", .target = named, .authorized = true}).status, 200);
  EXPECT_EQ(last->directory.value_or(Uuid{}).ToString(), kSomeUuid);
  for (const char* wrong : {"/v1/brokers/-2/add", "/v1/brokers/x/add", "/v1/brokers//add",
                            "/v1/brokers/4/add?uuid=short"})
    EXPECT_EQ(Post(wrong).status, 400) << wrong;
  EXPECT_EQ(Post("/v1/brokers/4/adds").status, 405);
}

TEST_F(AdminRoutes, AMistypedOptionOfAClaimIsNotIgnored) {
  const auto last = Stub(route::kClaim);
  EXPECT_EQ(Post("/v1/storage/claim?without-marks").status, 200);
  EXPECT_TRUE(last->without_marks);
  EXPECT_EQ(Post("/v1/storage/claim?without-marks=false").status, 200);
  EXPECT_FALSE(last->without_marks);
  EXPECT_EQ(Post("/v1/storage/claim?without-marks=0").status, 400);
  EXPECT_EQ(Post("/v1/storage/claim?without_marks").status, 400);
}

TEST_F(AdminRoutes, WhatACommandSendsIsWhatTheHandlerGets) {
  const auto last = Stub(route::kMirrors);
  const api::MirrorsRequest request{"a b&c=%41+"};
  ParameterWriter sent(route::kMirrors);
  api::MirrorsRequest::Parameters(sent, request);
  EXPECT_EQ(Get(sent.target()).status, 200);
  EXPECT_EQ(last->link, request.link);
}

TEST_F(AdminRoutes, RefusesWhatItDoesNotKnow) {
  Stub(route::kDrain);
  EXPECT_EQ(Get("/v2").status, 404);
  EXPECT_EQ(Post("/livez").status, 405);
  EXPECT_EQ(Post("/v1/brokers/2/drain").status, 200);
  EXPECT_EQ(Ask({"POST", "/v1/brokers/2/drain", true, {{"origin", "null"}}}).status, 403)
      << "a web page in a browser on this machine";
}

TEST_F(AdminRoutes, MirrorsAreChangedNeitherByWebPagesNorByStrangers) {
  for (const char* path : {"/v1/mirror/change", "/v1/mirror/promote", "/v1/mirror/inspect/hide"}) {
    EXPECT_EQ(Post(path).body, "service") << path;
    EXPECT_EQ(Ask({"POST", path, false}).status, 403) << path;
    EXPECT_EQ(Ask({"POST", path, true, {{"Origin", "null"}}}).status, 403);
  }
}

TEST_F(AdminRoutes, NoHandlerIsCalledAfterTheStop) {
  const auto last = Stub(route::kCheck);
  router.Stop();
  EXPECT_EQ(Get("/v1/check/5").status, 503);
  int status = 0;
  router.Call(route::kCheck, {{5}, {}, [&](const auto& outcome) {
                                status = outcome ? 200 : outcome.error().status;
                              }});
  EXPECT_EQ(status, 503);
  EXPECT_EQ(last->id, 0U);
}

}  // namespace
}  // namespace kronika::broker::admin
