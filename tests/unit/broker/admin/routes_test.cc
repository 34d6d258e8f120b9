// Routes, the status JSON and the metrics text: names that others rely on.
#include "broker/admin/routes.h"

#include <gtest/gtest.h>
#include "broker/admin/report_json.h"

namespace kronika::broker::admin {
namespace {

struct FakeSource : Source {
  Readiness Ready() const override { return readiness; }
  Readiness CaughtUp() const override { return {}; }
  HttpAnswer CanStop(BrokerId, BodyFormat, const metadata::Caller&) const override {
    return {.status = 503};
  }
  HttpAnswer Describe(const StatusQuery& query) const override {
    asked = query;
    return StatusAnswer(status, query);
  }
  HttpAnswer Metrics() const override {
    MetricsText out;
    out.Family({"kronika_frames_total", MetricType::kCounter, "Frames."});
    out.Sample({{"lane", "da\"ta"}, {"peer", "2"}}, 3);
    out.Single({"kronika_up", MetricType::kGauge, "Up."}, 1);
    return MetricsAnswer(std::move(out));
  }
  HttpAnswer ClientMetrics() const override { return MetricsAnswer({}); }
  HttpAnswer FoundingText() const override { return {.status = 503}; }
  void Brokers(Done<std::vector<BrokerEntry>> done) const override {
    done(Fail(ErrorCode::kUnavailable, "not while starting"));
  }
  HttpAnswer AddBroker(const AdditionRequest&, const metadata::Caller&) const override {
    return {.status = 503};
  }
  std::optional<StateSummary> StateOf(BrokerId) const override { return std::nullopt; }
  HttpAnswer ChangeState(const StateRequest&, const metadata::Caller&) const override {
    return {.status = 503};
  }
  HttpAnswer ReplaceBroker(const ReplacementRequest&, const metadata::Caller&) const override {
    return {.status = 503};
  }
  HttpAnswer Check(const CheckRequest&) const override { return {.status = 503}; }
  HttpAnswer Balance(const BalanceRequest& request, const metadata::Caller&) const override {
    return {.body = request.name + " " + std::to_string(request.partition)};
  }
  HttpAnswer Storage(const StorageRequest&, const metadata::Caller&) const override {
    return {.later = [this](const Tell& tell) { tell(storage); }};
  }
  HttpAnswer Recover(const RecoveryRequest&, const metadata::Caller&) const override {
    return {.status = 503};
  }
  HttpAnswer ChangeMirrors(std::string_view, const metadata::Caller&) const override { return {}; }
  HttpAnswer storage;
  Readiness readiness;
  BrokerStatus status;
  mutable StatusQuery asked;
};

TEST(AdminRoutes, LivenessNeedsNothing) {
  FakeSource source;
  EXPECT_EQ(Answer({"GET", "/livez"}, source).status, 200);
}

TEST(AdminRoutes, ReadinessSaysWhyNot) {
  FakeSource source;
  source.readiness = {.ready = false, .reason = "replaying the journal"};
  const auto answer = Answer({"GET", "/readyz?verbose"}, source);
  EXPECT_EQ(answer.status, 503);
  EXPECT_EQ(answer.body, "replaying the journal\n");
  source.readiness.ready = true;
  EXPECT_EQ(Answer({"GET", "/readyz"}, source).status, 200);
  EXPECT_EQ(Answer({"GET", "/readyz"}, source).body, "ok\nreplaying the journal\n");
}

// The names are documented and tests outside rely on them.
TEST(AdminRoutes, StatusHasTheDocumentedNames) {
  FakeSource source;
  source.status.broker = {.id = BrokerId{1}, .version = "0.1.0", .state = "running"};
  source.status.peers = {{.id = BrokerId{2}, .connected = true, .last_beat_ms = 12}};
  source.status.groups = {{.id = GroupId{5},
                           .topic = "t",
                           .partition = 0,
                           .role = "leader",
                           .term = Term{3},
                           .leader = BrokerId{1},
                           .members = {{.id = BrokerId{1}, .isr = true}}}};
  source.status.consumer_groups = {{.id = "g",
                                    .state = "Stable",
                                    .protocol_type = "consumer",
                                    .protocol = "range",
                                    .generation = 4,
                                    .members = 2,
                                    .partitions = 6,
                                    .partitions_known = 5,
                                    .lag = 12,
                                    .lag_max = 7,
                                    .lag_age_ms = 900}};
  source.status.metadata_version = 2;
  source.status.moves = {{.topic = "t",
                          .partition = 0,
                          .adding = {BrokerId{4}},
                          .removing = {BrokerId{3}},
                          .entries_left = 17}};
  source.status.set_aside = {{.id = BrokerId{3},
                              .state = "leaving",
                              .replicas = 5,
                              .bytes = 77,
                              .stuck = 1,
                              .reasons = {"t-0: why"}}};
  source.status.catching_up = {{BrokerId{2}, 6, 900, 100, 9}};
  const auto answer = Answer({"GET", "/v1/status"}, source);
  EXPECT_EQ(answer.content_type, "application/json");
  EXPECT_EQ(
      answer.body,
      R"({"broker":{"id":1,"uuid":"AAAAAAAAAAAAAAAAAAAAAA","cluster":"AAAAAAAAAAAAAAAAAAAAAA",)"
      R"("version":"0.1.0","state":"running"},"brokers":[],"controller":-1,"journal":{"io":"","commits":0,)"
      R"("bytes_written":0,"files":0,"files_free":0,"files_recycled":0,"bytes_unreleased":0},)"
      R"("checkpoints":{"completed":0,"given_up":0},"peers":[{"id":2,"connected":true,"last_beat_ms":12,)"
      R"("frames_in":0,"frames_out":0,"undecodable":0,"damaged":0,"misdirected":0,"not_yet":0,)"
      R"("address":"","problem":""}],"groups":[)"
      R"({"id":5,"topic":"t","partition":0,"role":"leader","term":3,"leader":1,"last":0,"commit":0,)"
      R"("applied":0,"durable":0,"members":[{"id":1,"incarnation":0,"match":0,"lag_ms":-1,)"
      R"("isr":true}]}],"generation":1,)"
      R"("metadata_version":2,"moves":[{"topic":"t","partition":0,"adding":[4],)"
      R"("removing":[3],"entries_left":17}],"consumer_groups":[{"id":"g","state":"Stable","protocol_type":"consumer",)"
      R"("protocol":"range","generation":4,"members":2,"partitions":6,"partitions_known":5,"lag":12,)"
      R"("lag_max":7,"lag_age_ms":900}],"set_aside":[{"id":3,"state":"leaving","leads":0,"replicas":5,)"
      R"("bytes":77,"stuck":1,"alone":0,"reasons":["t-0: why"]}],"catching_up":[{"broker":2,)"
      R"("partitions":6,"bytes_left":900,"bytes_per_second":100,"seconds_left":9}]})"
      "\n");
}

TEST(AdminRoutes, APartOfTheStatusCanBeAskedFor) {
  FakeSource source;
  source.status.brokers = {BrokerId{1}, BrokerId{2}};
  EXPECT_EQ(Answer({"GET", "/v1/status?only=brokers,controller"}, source).body,
            "{\"brokers\":[1,2],\"controller\":-1}\n");
  const std::string whole = Answer({"GET", "/v1/status"}, source).body;
  for (const char* target : {"/v1/status?", "/v1/status?only=", "/v1/status?_=1766080000&pretty"})
    EXPECT_EQ(Answer({"GET", target}, source).body, whole) << target;
  Answer({"GET", "/v1/status?topic=a&partition=3&limit=5&only=groups&after=70"}, source);
  EXPECT_TRUE(source.asked.WantsGroup(GroupId{71}, "a", 3));
  EXPECT_FALSE(source.asked.WantsGroup(GroupId{70}, "a", 3)) << "of the page before";
  EXPECT_FALSE(source.asked.WantsGroup(GroupId{71}, "b", 3));
  EXPECT_FALSE(source.asked.WantsGroup(GroupId{71}, "a", 2));
  EXPECT_EQ(source.asked.limit, 5U);
  Answer({"GET", "/v1/status?group=a%2Fb+c%"}, source);
  EXPECT_EQ(source.asked.consumer_group, "a/b c%");
}

TEST(AdminRoutes, AQuestionThatMakesNoSenseIsRefusedWithTheReason) {
  const FakeSource source;
  const std::pair<const char*, const char*> refused[] = {
      {"only=group", "only: unknown section 'group'; the valid sections are broker, brokers, "},
      {"partition=x", "partition: a number is expected, not 'x'"},
      {"limit=-1", "limit: a number is expected"},
      {"after=5", "requires only=groups or only=consumer_groups"},
      {"after=x&only=groups", "a numeric Raft group id is expected"}};
  for (const auto& [question, why] : refused) {
    const auto answer = Answer({"GET", std::string("/v1/status?") + question}, source);
    EXPECT_EQ(answer.status, 400) << question;
    EXPECT_NE(answer.body.find(why), std::string::npos) << answer.body;
  }
}

TEST(AdminRoutes, MetricsAreInPrometheusFormat) {
  FakeSource source;
  EXPECT_EQ(Answer({"GET", "/metrics"}, source).body,
            "# HELP kronika_frames_total Frames.\n"
            "# TYPE kronika_frames_total counter\n"
            "kronika_frames_total{lane=\"da\\\"ta\",peer=\"2\"} 3\n"
            "# HELP kronika_up Up.\n"
            "# TYPE kronika_up gauge\n"
            "kronika_up 1\n");
}

TEST(AdminRoutes, ALossThatIsAcceptedIsPassedOn) {
  struct Taking final : FakeSource {
    HttpAnswer ReplaceBroker(const ReplacementRequest& request,
                             const metadata::Caller&) const override {
      return {.body = std::to_string(request.broker.value) + " " + request.directory.ToString() +
                      " " + std::to_string(request.losses_accepted)};
    }
  } source;
  const std::string replace = "/v1/brokers/3/replace?uuid=AgEAAAAAAAAAAAAAAAAAAA";
  EXPECT_EQ(Answer({"POST", replace, true}, source).body, "3 AgEAAAAAAAAAAAAAAAAAAA 0");
  EXPECT_EQ(Answer({"POST", replace + "&accept_loss=12", true}, source).body,
            "3 AgEAAAAAAAAAAAAAAAAAAA 12");
  EXPECT_EQ(Answer({"POST", replace + "&accept_loss=all", true}, source).status, 400);
}

TEST(AdminRoutes, BrokersAreToldInAFixedOrder) {
  struct Telling final : FakeSource {
    void Brokers(Done<std::vector<BrokerEntry>> done) const override {
      done(std::vector<BrokerEntry>{{.id = BrokerId{1},
                                     .address = "h:9092",
                                     .state = "serving",
                                     .alive = true,
                                     .votes = true,
                                     .replicas = 7,
                                     .leads = 3,
                                     .rack = "row 4"},
                                    {.id = BrokerId{4}, .state = "joining"}});
    }
  } source;
  const auto told_by = [](const Source& asked) {
    HttpAnswer out;
    Answer({"GET", "/v1/brokers"}, asked).later([&](HttpAnswer told) { out = std::move(told); });
    return out;
  };
  EXPECT_EQ(told_by(source).body,
            "1 h:9092 serving yes yes 7 3 AAAAAAAAAAAAAAAAAAAAAA row 4\n"
            "4 - joining no no 0 0 AAAAAAAAAAAAAAAAAAAAAA -\n");
  EXPECT_EQ(told_by(FakeSource()).status, 503) << "not while starting";
}

TEST(AdminRoutes, ABrokerThatIsAddedIsPassedOn) {
  struct Taking final : FakeSource {
    HttpAnswer AddBroker(const AdditionRequest& request, const metadata::Caller&) const override {
      return {.body = std::to_string(request.broker.value) + " " + request.directory.ToString()};
    }
  } source;
  EXPECT_EQ(Answer({"POST", "/v1/brokers/4/add", true}, source).body, "4 AAAAAAAAAAAAAAAAAAAAAA");
  const std::string named = "/v1/brokers/4/add?uuid=AgEAAAAAAAAAAAAAAAAAAA";
  EXPECT_EQ(Answer({"POST", named, true}, source).body, "4 AgEAAAAAAAAAAAAAAAAAAA");
  EXPECT_EQ(Answer({"POST", named}, source).status, 403) << "from another machine";
  EXPECT_EQ(Answer({.method = "POST", .target = named, .authorized = true}, source).status, 200);
  EXPECT_EQ(Answer({"POST", "/v1/brokers/0/add", true}, source).body, "0 AAAAAAAAAAAAAAAAAAAAAA");
  for (const char* wrong : {"/v1/brokers/-2/add", "/v1/brokers/x/add", "/v1/brokers//add",
                            "/v1/brokers/4/add?uuid=short"})
    EXPECT_EQ(Answer({"POST", wrong, true}, source).status, 400) << wrong;
  EXPECT_EQ(Answer({"POST", "/v1/brokers/4/adds", true}, source).status, 405);
}

TEST(AdminRoutes, ABrokersStateIsToldAndChanged) {
  struct : FakeSource {
    std::optional<StateSummary> StateOf(BrokerId broker) const override {
      if (broker != BrokerId{4}) return std::nullopt;
      return StateSummary{.id = broker, .state = "leaving", .replicas = 2, .reasons = {"a", "b"}};
    }
    HttpAnswer ChangeState(const StateRequest& request, const metadata::Caller&) const override {
      return {.body = std::to_string(request.broker.value) + " " +
                      std::to_string(std::to_underlying(request.change)) + " " +
                      std::to_string(request.offline_accepted)};
    }
  } source;
  EXPECT_EQ(Answer({"GET", "/v1/brokers/4/state"}, source).body,
            "state leaving\nleads 0\nreplicas 2\nbytes 0\nstuck 0\nalone 0\na\nb\n");
  source.readiness = {.ready = false, .reason = "not registered yet"};
  EXPECT_EQ(Answer({"GET", "/v1/brokers/5/state"}, source).body,
            "this broker is not ready: not registered yet\n");
  source.readiness = {.ready = true, .reason = ""};
  EXPECT_EQ(Answer({"GET", "/v1/brokers/5/state"}, source).status, 404);
  EXPECT_EQ(Answer({"GET", "/v1/brokers/x/state"}, source).status, 400);
  const auto change = [&](const std::string& what, bool here = true) {
    return Answer({"POST", "/v1/brokers/" + what, here}, source);
  };
  EXPECT_EQ(change("4/drain").body, "4 0 0");
  EXPECT_EQ(change("4/drain?accept_offline=12").body, "4 0 12");
  EXPECT_EQ(change("4/undrain").body, "4 1 0");
  EXPECT_EQ(change("4/decommission").body, "4 2 0");
  EXPECT_EQ(change("4/drain", false).status, 403);
  EXPECT_EQ(change("x/drain").status, 400);
  EXPECT_EQ(change("4/drain?accept_offline=all").status, 400);
  EXPECT_EQ(change("4/dry").status, 405);
}

TEST(AdminRoutes, RefusesWhatItDoesNotKnow) {
  FakeSource source;
  EXPECT_EQ(Answer({"GET", "/v2"}, source).status, 404);
  EXPECT_EQ(Answer({"POST", "/v1/brokers/2/drain", true, {{"origin", "null"}}}, source).status, 403)
      << "a web page in a browser on this machine";
  EXPECT_EQ(Answer({"GET", "/v1/founding"}, source).status, 503) << "not while starting";
  EXPECT_EQ(Answer({"POST", "/livez"}, source).status, 405);
  const std::string replace = "/v1/brokers/3/replace?uuid=AgEAAAAAAAAAAAAAAAAAAA";
  EXPECT_EQ(Answer({"POST", replace}, source).status, 403) << "from another machine";
  EXPECT_EQ(Answer({"POST", replace, true}, source).status, 503) << "taken, but not while starting";
  EXPECT_EQ(
      Answer({"POST", "/v1/brokers/x/replace?uuid=AgEAAAAAAAAAAAAAAAAAAA", true}, source).status,
      400);
  EXPECT_EQ(Answer({"POST", "/v1/brokers/3/replace?uuid=short", true}, source).status, 400);
  EXPECT_EQ(Answer({"HEAD", "/livez"}, source).status, 200);
}

TEST(AdminRoutes, MirrorsAreChangedNeitherByWebPagesNorByStrangers) {
  const FakeSource source;
  const Handler services = [](const HttpRequest&) { return HttpAnswer{}; };
  for (const char* path : {"/v1/mirror/change", "/v1/mirror/promote", "/v1/mirror/inspect/hide"}) {
    EXPECT_EQ(Answer({"POST", path, true}, source, services).status, 200) << path;
    EXPECT_EQ(Answer({"POST", path, false}, source, services).status, 403) << path;
    EXPECT_EQ(Answer({"POST", path, true, {{"Origin", "null"}}}, source, services).status, 403);
  }
  EXPECT_EQ(Answer({"GET", "/v1/mirror/status?link=a"}, source, services).status, 200);
}

TEST(AdminRoutes, TheStorageReportIsJsonOnRequest) {
  FakeSource source;
  const auto get = [&](std::string_view target) {
    HttpAnswer out;
    Answer({"GET", target}, source).later([&](HttpAnswer known) { out = std::move(known); });
    return out;
  };
  source.storage.body =
      "cluster c 1\nmarked\norigin o 2 yes no not yet\nreleased p/\n"
      "broker 1 - - - - - - - it \"hangs\"\nbroker 12 s3://b yes no 3 4 5 6 \nstate 12 yes 7 -\n";
  EXPECT_EQ(get("/v1/storage").body, source.storage.body);
  EXPECT_EQ(get("/v1/storage?x&format=json").content_type, "application/json");
  EXPECT_EQ(get("/v1/storage?format=json").body,
            R"({"cluster":"c","released_count":1,"marked":true,"brokers":[{"broker":1,)"
            R"("location":null,"may_upload":null,"may_delete":null,"remote_bytes":null,)"
            R"("pending_bytes":null,"upload_lag_ms":null,"errors":null,"why_not":"it \"hangs\"",)"
            R"("uploads":null,"bucket_only_offsets":null,"lost_objects":null,"problem":null},)"
            R"({"broker":12,"location":"s3://b","may_upload":true,"may_delete":false,)"
            R"("remote_bytes":3,"pending_bytes":4,"upload_lag_ms":5,"errors":6,"why_not":null,)"
            R"("uploads":true,"bucket_only_offsets":7,"lost_objects":null,"problem":null}],)"
            R"("origins":[{"cluster":"o","folders":2,"claimed":true,"may_delete":false,)"
            R"("why_not":"not yet"}],"released":["p/"]})"
            "\n");
  source.storage = {.status = 503, .body = "starting\n"};
  EXPECT_EQ(get("/v1/storage?format=json").body, "starting\n");
}

TEST(AdminRoutes, TheBalanceJsonHasTheDocumentedNames) {
  EXPECT_EQ(BalanceJson("mode full\nmoving 1\nplanned 2\npinned 0\nbytes_left 9\nfuture x\n"
                        "broker 1 2 3 4 5 -\nmove - 0 1,2 3 9 rack moving\nobstacle no space\n"),
            R"({"mode":"full","waits":null,"moving":1,"planned":2,"pinned":0,"bytes_left":9,)"
            R"("seconds_left":null,"pinned_topic":null,"obstacles":["no space"],"brokers":[)"
            R"({"broker":1,"replicas":2,"learners":3,"preferred_leaders":4,"bytes":5,)"
            R"("disk_percent":null}],"moves":[{"topic":"-","partition":0,"from":[1,2],"to":[3],)"
            R"("bytes":9,"reason":"rack","state":"moving"}]})"
            "\n");
}

}  // namespace
}  // namespace kronika::broker::admin
