// The console's view of mirrors, from a report to JSON.
#include <gtest/gtest.h>

#include <thread>

#include "base/runtime/asio_loop.h"
#include "services/console/api.h"

namespace kronika::web {
namespace {

// Partition 0 lags, 1 has no leader, and the problems of 58 and 59 lie beyond the first page.
std::string MirrorsViewFor(std::string form, bool may_describe = true) {
  broker::MirrorTopicReport topic{.name = "orders"};
  topic.partitions.resize(60, {.leader = 0, .copied_end = 5, .source_end = 5, .lag_ms = 0});
  topic.partitions[0].source_end = 12;
  topic.partitions[1] = {};
  topic.partitions[58].stop = broker::MirrorStop::kDiverged;
  topic.partitions[58].lost_records = 2;
  broker::MirrorReport report;
  report.links.push_back({.link = {.name = "east"}, .topics = {topic}});
  report.links[0].progress.late.push_back({"orders", 59, 5, 9});
  AsioLoop loop;
  broker::admin::Router router(loop);
  router.Serve(broker::admin::route::kMirrorReport,
               [&](const auto& call) { call.respond(report); });
  const client::Moment deadline = client::Now() + Job::kTimeMax;
  const Job job{.route = FindRoute("mirrors"),
                .form = std::move(form),
                .admin = {host::LoopBridge(loop), &router, {}, may_describe, deadline},
                .deadline = deadline};
  std::string body;
  bool done = false;
  const std::jthread console([&] {
    body = RunJob(job).answer.body;
    job.admin.bridge.Post([&] { done = true; });
  });
  EXPECT_TRUE(loop.RunUntil([&] { return done; }, 2 * Job::kTimeMax));
  return body;
}

TEST(MirrorsView, AVisitorWithoutTheRightGetsNoReport) {
  EXPECT_EQ(MirrorsViewFor("", false), "the cluster: you lack the DESCRIBE permission\n");
}

TEST(MirrorsView, ProblemsAreOnTheFirstPage) {
  const std::string json = MirrorsViewFor("");
  for (const char* text : {"stopped: diverged", "2 records lost", "offsets 5 to 8", "no leader"})
    EXPECT_TRUE(json.contains(text)) << text << " in " << json;
}

TEST(MirrorsView, UnknownNumbersAreNull) {
  const std::string json = MirrorsViewFor("");
  EXPECT_TRUE(json.contains(R"("lag_records":"7")")) << json;
  EXPECT_TRUE(json.contains(R"("lag_records":null)")) << json;
  EXPECT_FALSE(json.contains("-1")) << json;
}

TEST(MirrorsView, TheFilterMatchesTopicsAndLinks) {
  EXPECT_TRUE(MirrorsViewFor("filter=ord").contains("orders"));
  EXPECT_TRUE(MirrorsViewFor("filter=east").contains("orders"));
  EXPECT_FALSE(MirrorsViewFor("filter=west").contains("orders"));
}

}  // namespace
}  // namespace kronika::web
