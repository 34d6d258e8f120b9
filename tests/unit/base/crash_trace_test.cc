// Real crashes, each in a child process. tests/clients/commands/test_package.py crashes a broker.
#include "base/runtime/crash_trace.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "base/check.h"
#include "base/runtime/worker_pool.h"

namespace kronika::crash_trace_test {
namespace {

class CrashTraceDeathTest : public testing::Test {
 protected:
  void SetUp() override { GTEST_FLAG_SET(death_test_style, "threadsafe"); }
};

void InstallWithoutCoreDumps() {
  const rlimit none{};
  ::setrlimit(RLIMIT_CORE, &none);
  InstallCrashTrace("test 1.0");
}

void WriteToProtectedPage() {
  *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) =
      1;
}

// NOLINTNEXTLINE(misc-no-recursion)
void Recurse(volatile std::uint64_t& depth) {
  volatile std::uint64_t next = depth + 1;
  if (next != 0) Recurse(next);
  depth = next;
}

TEST_F(CrashTraceDeathTest, AFailedCheckPrintsFileAndLineAndStillAborts) {
  const auto fail = [] {
    InstallWithoutCoreDumps();
    CheckFailed("a.cc", 1, "false", "");
  };
  EXPECT_EXIT(fail(), testing::KilledBySignal(SIGABRT),
              "test 1.0: fatal signal SIGABRT.*kronika::CheckFailed.*base/check.cc:[1-9]");
}

TEST_F(CrashTraceDeathTest, AFaultOnAPoolThreadIsTraced) {
  const auto fault = [] {
    InstallWithoutCoreDumps();
    WorkerPool pool("test", 1);
    pool.Submit(WriteToProtectedPage);
    pool.WaitUntilIdle();
  };
  EXPECT_EXIT(fault(), testing::KilledBySignal(SIGSEGV), "SIGSEGV.*worker_pool.cc:[1-9]");
}

TEST_F(CrashTraceDeathTest, NoOtherThreadRunsDuringTheTrace) {
  const auto fault = [] {
    InstallWithoutCoreDumps();
    WorkerPool pool("test", 1);
    pool.Submit(WriteToProtectedPage);
    // The trace begins by setting its timeout.
    struct sigaction timeout{};
    while (timeout.sa_handler == SIG_DFL) ::sigaction(SIGALRM, nullptr, &timeout);
    ::_exit(0);
  };
  EXPECT_EXIT(fault(), testing::KilledBySignal(SIGSEGV), "SIGSEGV");
}

TEST_F(CrashTraceDeathTest, AStackOverflowIsTraced) {
  const auto overflow = [] {
    InstallWithoutCoreDumps();
    const rlimit stack{.rlim_cur = 1 << 20, .rlim_max = 1 << 20};
    ::setrlimit(RLIMIT_STACK, &stack);
    volatile std::uint64_t depth = 0;
    Recurse(depth);
  };
  EXPECT_EXIT(overflow(), testing::KilledBySignal(SIGSEGV), "SIGSEGV.*#63 [^\n]*Recurse");
}

}  // namespace
}  // namespace kronika::crash_trace_test
