// RequestMemory on several loops: who borrows, who exceeds the budget, and who gives way.
#include <gtest/gtest.h>

#include "tests/unit/broker/net/request_memory_fixture.h"

namespace kronika::broker::net::request_memory_test {
namespace {

// `memory` and `second` belong to two loops, of which each has half a MiB for itself.
class SharedRequestMemoryTest : public RequestMemoryTest {
 protected:
  void SetUp() override {
    memory->Share(shared, first_excess);
    second->Share(shared, second_excess);
  }
  Client& SendToSecond(std::size_t frame_bytes) {
    Client& client = *clients.emplace_back(std::make_unique<Client>(clients.size(), second));
    client.Begin(frame_bytes, frame_bytes + 4);
    SendAll();
    return client;
  }
  void SendFor(seconds time) {
    for (Duration left = time; left > Duration(); left -= LoopBytes::kRetryPause) {
      scheduler.RunFor(LoopBytes::kRetryPause);
      SendAll();
    }
  }

  const RequestMemory::Shared shared{SharedBytes(8 * kMiB, 2)};
  const SharedUsage usage = SharedUsage::ForSeveralLoops();
  const std::shared_ptr<SharedLimit> first_excess = std::make_shared<SharedLimit>(loop, usage);
  const std::shared_ptr<SharedLimit> second_excess = std::make_shared<SharedLimit>(loop, usage);
  const std::shared_ptr<RequestMemory> second =
      std::make_shared<RequestMemory>(&loop, &log, RequestMemoryOptions{.bytes_max = 8 * kMiB});
};

TEST_F(SharedRequestMemoryTest, ALoopBorrowsWhatTheOtherLeaves) {
  for (int i = 0; i < 6; ++i) EXPECT_TRUE(AddAndSend(kMiB, kMiB).all_sent());
  EXPECT_EQ(memory->stats().waits, 0U);
  EXPECT_EQ(first_excess->Total().jobs, 0U);
}

TEST_F(SharedRequestMemoryTest, OneLoopAtATimeExceedsTheBudget) {
  Client& ahead = AddAndSend(12 * kMiB, 11 * kMiB);
  EXPECT_TRUE(ahead.all_sent());
  const Client& behind = SendToSecond(12 * kMiB);
  SendFor(seconds(1));
  EXPECT_LE(second->stats().charged, kMiB / 2);
  EXPECT_EQ(second->stats().waiting, 1U);
  EXPECT_EQ(SendToSecond(kAllowance / 2).sink.requests.size(), 1U);

  ahead.to_send.resize((12 * kMiB) + 4);
  SendFor(seconds(1));
  EXPECT_EQ(ahead.sink.requests.size(), 1U);
  EXPECT_EQ(behind.sink.requests.size(), 1U);
  EXPECT_EQ(first_excess->Total().jobs, 0U);
}

TEST_F(SharedRequestMemoryTest, ASilentClientIsClosedOnlyIfAnotherLoopWaits) {
  const Client& silent = AddAndSend(7 * kMiB, 6 * kMiB);
  SendFor(seconds(20));
  EXPECT_FALSE(silent.stream.closed);
  const Client& first = SendToSecond(4 * kMiB);
  SendFor(seconds(2));
  EXPECT_TRUE(silent.stream.closed);
  EXPECT_EQ(first.sink.requests.size(), 1U);
}

TEST_F(SharedRequestMemoryTest, AParkedRequestIsHurriedForAnotherLoop) {
  Client parked(9, memory);
  parked.Begin(17 * kMiB, (17 * kMiB) + 4);  // so large that nothing is read behind it
  while (parked.Send()) {
  }
  SendFor(seconds(2));
  EXPECT_EQ(parked.sink.hurries, 0);
  SendToSecond(kMiB);
  SendFor(seconds(1));
  EXPECT_EQ(parked.sink.hurries, 1);
}

TEST_F(SharedRequestMemoryTest, ALoopThatHasBorrowedStandsInLineWhileAnotherExceeds) {
  RequestAccount parked(second, nullptr);
  parked.Settle({.unanswered = 2 * kMiB});
  EXPECT_TRUE(AddAndSend(12 * kMiB, 11 * kMiB).all_sent());
  EXPECT_FALSE(SendToSecond(kMiB).all_sent());
  EXPECT_TRUE(first_excess->OthersWait());
}

}  // namespace
}  // namespace kronika::broker::net::request_memory_test
