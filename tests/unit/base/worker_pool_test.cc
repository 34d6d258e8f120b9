// WorkerPool: it has as many threads as its work needs.
#include "base/runtime/worker_pool.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <latch>
#include <string>
#include <thread>

namespace kronika::worker_pool_test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kName = "counted-pool";

std::ptrdiff_t CountThreads() {
  return std::ranges::count_if(std::filesystem::directory_iterator("/proc/self/task"),
                               [](const std::filesystem::path& task) {
                                 std::string name;
                                 std::ifstream(task / "comm") >> name;
                                 return name == kName;
                               });
}

TEST(WorkerPool, ThreadsStartForWorkThatWaitsAndEndWhenIdle) {
  constexpr int kThreads = 8;
  WorkerPool pool(kName, kThreads, 20ms);
  for (int round = 0; round < 3; ++round) {
    const auto deadline = std::chrono::steady_clock::now() + 20s;
    while (CountThreads() != 1 && std::chrono::steady_clock::now() < deadline)
      std::this_thread::yield();
    ASSERT_EQ(CountThreads(), 1);
    std::latch running(kThreads + 1);
    std::latch counted(1);
    for (int i = 0; i < kThreads; ++i) pool.Submit([&] { running.count_down(), counted.wait(); });
    pool.Submit([] {});
    running.arrive_and_wait();
    EXPECT_EQ(CountThreads(), kThreads);
    counted.count_down();
    pool.WaitUntilIdle();
  }
}

}  // namespace
}  // namespace kronika::worker_pool_test
