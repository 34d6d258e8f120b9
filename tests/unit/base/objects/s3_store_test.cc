// S3Store's threads and queues, against a store that hangs.
#include "base/objects/s3_store.h"

#include <sched.h>

#include <filesystem>

#include "tests/unit/base/objects/scripted_server.h"
#include "tests/unit/base/world.h"

namespace kronika {
namespace {

using namespace std::chrono_literals;

bool RequestsArrive(ScriptedServer& server, std::size_t count) {
  for (int i = 0; i < 2000 && server.Requests().size() < count; ++i)
    std::this_thread::sleep_for(5ms);
  return server.Requests().size() == count;
}

std::size_t BatchThreads() {
  std::size_t count = 0;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task"))
    count += ::sched_getscheduler(std::stoi(task.path().filename().string())) == SCHED_BATCH;
  return count;
}

TEST(S3Store, HangingCallsHoldUpNeitherOtherKindsNorItsEnd) {
  ScriptedServer server{{.status = 0}};
  AsioWorld world;
  auto store = std::make_unique<S3Store>(world.loop(), server.Options(10min));
  const auto never = [](const auto&) { ADD_FAILURE(); };
  for (int i = 0; i < 100; ++i) store->Put("k", {Slice::CopyOf("abc")}, never);
  for (int i = 0; i < 100; ++i) store->Get("k", {0, 1}, never);
  store->List({}, never);
  EXPECT_TRUE(RequestsArrive(server, S3Store::kPutThreads + S3Store::kGetThreads + 1));
  const auto begin = S3Client::Clock::now();
  store.reset();
  EXPECT_LT(S3Client::Clock::now() - begin, 3s);
  EXPECT_TRUE(world.Settle());
}

TEST(S3Store, OnlyUploadsGiveWay) {
  if (BatchThreads() > 0) GTEST_SKIP() << "the whole test runs as a batch";
  ScriptedServer server{{.status = 0}};
  AsioWorld world;
  S3Store store(world.loop(), server.Options());
  store.Put("k", {}, [](const auto&) {});
  store.Get("k", {0, 1}, [](const auto&) {});
  ASSERT_TRUE(RequestsArrive(server, 2));
  EXPECT_EQ(BatchThreads(), 1U);
}

TEST(S3Store, TheDeadlineIncludesTheQueue) {
  ScriptedServer server{{.status = 0}};
  AsioWorld world;
  S3Store store(world.loop(), server.Options(300ms));
  int timed_out = 0;
  for (int i = 0; i < 400; ++i) {
    store.Delete("k", [&](const Status& done) {
      timed_out += !done && done.error().code == ErrorCode::kTimedOut;
    });
  }
  EXPECT_TRUE(world.asio().RunUntil([&] { return timed_out == 400; }, 4s));
}

}  // namespace
}  // namespace kronika
