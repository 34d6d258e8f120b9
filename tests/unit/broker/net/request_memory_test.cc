// RequestMemory: the bound over all connections, who goes on at the bound, and who is closed.
#include "broker/net/request_memory.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/net/connection_fakes.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net {
namespace {

using std::chrono::seconds;

constexpr std::size_t kMiB = 1024 * 1024;
constexpr std::size_t kAllowance = FrameReader::kBlockBytesMin;  // of who sent nothing whole yet

// A client that has `to_send` for the broker, and its connection.
class Client {
 public:
  Client(std::uint64_t id, std::shared_ptr<RequestMemory> memory)
      : connection_(std::make_shared<Connection>(
            ConnectionLimits{}, Peer{.id = id, .address = "client:" + std::to_string(id)}, &stream,
            &sink, std::move(memory))) {
    connection_->Start();
  }
  // One read's worth of it; false: nothing is taken now.
  bool Send() {
    if (!stream.receiving) return false;
    const auto next = std::string_view(to_send).substr(sent, stream.room.size());
    const std::size_t taken = Feed(*connection_, stream, next);
    sent += taken;
    return taken > 0;
  }
  // `of_it` bytes, with the size field, of a request of `frame_bytes`.
  void Begin(std::size_t frame_bytes, std::size_t of_it) {
    to_send.assign(of_it, 'x');
    StoreBe(reinterpret_cast<std::byte*>(to_send.data()), static_cast<std::int32_t>(frame_bytes));
    sent = 0;
  }
  void Answer() {
    sink.Reply(sink.requests.size() - 1, "yes");
    FinishSend();
  }
  void FinishSend() {
    ASSERT_TRUE(stream.sending);
    stream.sending = false;
    connection_->OnSent();
  }
  void Lose() {
    connection_->OnLost();
    connection_.reset();
  }
  bool all_sent() const { return sent == to_send.size(); }

  FakeStream stream;
  FakeSink sink;
  std::string to_send;
  std::size_t sent = 0;

 private:
  std::shared_ptr<Connection> connection_;
};

class RequestMemoryTest : public testing::Test {
 protected:
  Client& Add() {
    clients.push_back(std::make_unique<Client>(clients.size(), memory));
    return *clients.back();
  }
  Client& AddAndSend(std::size_t frame_bytes, std::size_t of_it) {
    Client& client = Add();
    client.Begin(frame_bytes, of_it);
    SendAll();
    return client;
  }
  // Everybody sends in turn, until nothing more is taken; answers what is whole.
  void SendAll() {
    for (bool moved = true; moved;) {
      moved = false;
      for (auto& client : clients) {
        moved |= client->Send();
        charged_max = std::max(charged_max, memory->stats().charged);
        if (!client->sink.waiting.empty()) client->Answer();
      }
    }
  }
  std::size_t Arrived() const {
    std::size_t out = 0;
    for (const auto& client : clients) {
      if (!client->stream.closed && client->sink.requests.empty()) out += client->sent;
    }
    return out;
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  LogLines log{LogLevel::kWarn};
  std::shared_ptr<RequestMemory> memory = std::make_shared<RequestMemory>(
      &loop, &log, RequestMemoryOptions{.bytes_max = 8 * kMiB, .silence_max = seconds(10)});
  std::vector<std::unique_ptr<Client>> clients;
  std::size_t charged_max = 0;
};

TEST_F(RequestMemoryTest, BegunRequestsHoldTheBudgetAndOneRequestMore) {
  constexpr std::size_t kFrame = 6 * kMiB;
  for (int i = 0; i < 30; ++i) Add().Begin(kFrame + 1, kFrame);
  SendAll();
  EXPECT_LE(charged_max, 8 * kMiB + kFrame + RequestMemory::kRoomBytesMax);
  EXPECT_LE(Arrived(), 8 * kMiB + kFrame + 30 * kAllowance);
  EXPECT_GE(Arrived(), 8 * kMiB) << "the budget is there to be used";
  EXPECT_GT(memory->stats().waiting, 0u);
  EXPECT_GT(memory->stats().waits, 0u);
  EXPECT_EQ(memory->stats().charged, charged_max);
}

TEST_F(RequestMemoryTest, ClientsThatGoOnAreAllServed) {
  for (int i = 0; i < 30; ++i) Add().Begin(6 * kMiB, 6 * kMiB + 4);
  SendAll();
  for (const auto& client : clients) {
    EXPECT_EQ(client->sink.requests.size(), 1u);
    EXPECT_FALSE(client->stream.closed);
  }
  EXPECT_LE(charged_max, 14 * kMiB + RequestMemory::kRoomBytesMax);
  EXPECT_EQ(memory->stats().charged, 0u);
  EXPECT_EQ(memory->stats().waiting, 0u);
}

TEST_F(RequestMemoryTest, SmallRequestsGoOnWithoutRoom) {
  for (int i = 0; i < 10; ++i) Add().Begin(6 * kMiB, 6 * kMiB);
  SendAll();
  ASSERT_GT(memory->stats().waiting, 0u);
  Client& late = Add();
  for (std::size_t i = 1; i <= 100; ++i) {
    late.Begin(kAllowance - 4, kAllowance);
    SendAll();
    EXPECT_EQ(late.sink.requests.size(), i);
  }
}

TEST_F(RequestMemoryTest, AsMuchAsItsLargestRequestIsAConnectionsOwn) {
  Client& known = Add();
  known.Begin(60'000, 60'004);
  SendAll();
  for (int i = 0; i < 10; ++i) Add().Begin(6 * kMiB, 6 * kMiB);
  SendAll();
  ASSERT_GT(memory->stats().waiting, 0u);
  known.Begin(60'000, 60'004);
  SendAll();
  EXPECT_EQ(known.sink.requests.size(), 2u);
}

// As behind a Fetch that waits for records.
TEST_F(RequestMemoryTest, ARequestThatWaitsForItsTurnIsChargedAndNotSilent) {
  Client& client = Add();
  client.Begin(10, 14);
  client.Send();
  const auto unanswered = std::exchange(client.sink.waiting, {});  // hidden from SendAll
  client.Begin(5 * kMiB, 5 * kMiB + 4);
  SendAll();
  ASSERT_EQ(client.sink.requests.size(), 1u);
  EXPECT_GE(memory->stats().charged, 4 * kMiB);
  for (int i = 0; i < 10; ++i) AddAndSend(7 * kMiB, 6 * kMiB);
  scheduler.RunFor(seconds(15));
  EXPECT_FALSE(client.stream.closed);
  EXPECT_GT(client.sink.hurries, 0);
  for (const auto& each : clients) each->Lose();
  EXPECT_EQ(memory->stats().charged, 10u) << "only the request that has started";
}

TEST_F(RequestMemoryTest, AnAnswerGivesTheBytesBackBeforeItIsSent) {
  Client& client = Add();
  client.Begin(5 * kMiB, 5 * kMiB + 4);
  while (client.Send()) {
  }
  ASSERT_EQ(client.sink.requests.size(), 1u);
  EXPECT_GE(memory->stats().charged, 4 * kMiB);
  client.sink.Reply(0, "yes");
  EXPECT_EQ(memory->stats().charged, 0u) << "a client that does not read its answers holds nothing";
}

TEST_F(RequestMemoryTest, ADeclaredLengthGetsNoRoom) {
  for (int i = 0; i < 1000; ++i) Add().Begin(100 * kMiB, 100);
  SendAll();
  EXPECT_EQ(memory->stats().charged, 0u);
  // Nor does a connection that was given as much before.
  Client& client = Add();
  client.Begin(30 * kMiB, 30 * kMiB + 4);
  SendAll();
  client.Begin(30 * kMiB, 10'000);
  SendAll();
  EXPECT_LE(memory->stats().charged, FrameReader::kIdleBlockBytesMax);
}

TEST_F(RequestMemoryTest, WhatOutlivesItsConnectionStaysCharged) {
  Client& client = Add();
  client.Begin(5 * kMiB, 5 * kMiB + 4);
  client.to_send += Framed(std::string(3 * kMiB, 'x')).substr(0, 2 * kMiB);
  while (client.Send()) {
  }
  EXPECT_GT(memory->stats().charged, 6 * kMiB);
  client.Lose();
  EXPECT_EQ(memory->stats().charged, 5 * kMiB) << "what it had begun is gone with it";
  client.sink.waiting.clear();
  EXPECT_EQ(memory->stats().charged, 0u);
}

TEST_F(RequestMemoryTest, WhoIsSilentWhileOthersWaitIsClosedTheOldestFirst) {
  Client& first = AddAndSend(7 * kMiB, 3 * kMiB);
  Client& second = AddAndSend(7 * kMiB, 3 * kMiB);
  Client& third = AddAndSend(7 * kMiB, 6 * kMiB);
  Client& honest = AddAndSend(2 * kMiB, 2 * kMiB + 4);
  EXPECT_EQ(memory->stats().waiting, 1u);
  scheduler.RunFor(seconds(5));
  for (Client* client : {&second, &third}) {
    client->to_send += std::string(kMiB / 2, 'x');
    SendAll();
    scheduler.RunFor(seconds(2));
  }
  EXPECT_EQ(memory->stats().closed, 0u);
  scheduler.RunFor(seconds(3));
  SendAll();
  EXPECT_TRUE(first.stream.closed);
  EXPECT_EQ(memory->stats().closed, 1u);
  EXPECT_TRUE(honest.sink.requests.empty()) << "what the first held was not enough";
  scheduler.RunFor(seconds(7));
  SendAll();
  EXPECT_EQ(honest.sink.requests.size(), 1u);
  EXPECT_TRUE(third.stream.closed);
  EXPECT_FALSE(second.stream.closed) << "it waited for room itself, and nobody waits any more";
  ASSERT_EQ(log.lines.size(), 2u);
  EXPECT_TRUE(log.lines[0].starts_with("closed connection 0 from client:0: ")) << log.lines[0];
  EXPECT_NE(log.lines[0].find("queued.max.request.bytes"), std::string::npos) << log.lines[0];
}

TEST_F(RequestMemoryTest, NobodyIsClosedWhileNobodyWaits) {
  Add().Begin(6 * kMiB, 6 * kMiB);
  SendAll();
  scheduler.RunFor(seconds(100));
  EXPECT_EQ(memory->stats().closed, 0u);
  EXPECT_EQ(scheduler.pending(), 0u) << "no timer while there is room";
}

TEST_F(RequestMemoryTest, SlowIsNotSilent) {
  Client& slow = AddAndSend(6 * kMiB, 3 * kMiB);
  Client& silent = AddAndSend(7 * kMiB, 6 * kMiB);
  Client& honest = AddAndSend(2 * kMiB, 2 * kMiB + 4);
  for (int second = 0; second < 30; ++second) {
    slow.to_send += std::string(30'000, 'x');
    SendAll();
    scheduler.RunFor(seconds(1));
  }
  EXPECT_FALSE(slow.stream.closed);
  EXPECT_TRUE(silent.stream.closed);
  EXPECT_EQ(honest.sink.requests.size(), 1u);
}

TEST_F(RequestMemoryTest, WhoWaitsIsNotToBlame) {
  constexpr std::size_t kFrame = 6 * kMiB;
  for (int i = 0; i < 4; ++i) Add().Begin(kFrame, kFrame + 4);
  clients[0]->Begin(kFrame, kFrame);  // silent in the end
  SendAll();
  for (int second = 0; second < 30; ++second) {
    scheduler.RunFor(seconds(1));
    SendAll();
  }
  EXPECT_LE(memory->stats().closed, 1u);
  for (std::size_t i = 1; i < clients.size(); ++i) {
    EXPECT_FALSE(clients[i]->stream.closed);
    EXPECT_EQ(clients[i]->sink.requests.size(), 1u);
  }
}

// A byte makes who holds the budget ask for room and wait for it: that is no reason to stay. Seen
// to fail when silence begins anew after each wait.
TEST_F(RequestMemoryTest, AByteNowAndThenIsSilence) {
  for (int i = 0; i < 2; ++i) AddAndSend(7 * kMiB, 7 * kMiB / 2);
  Client& slow = AddAndSend(6 * kMiB, 4);
  for (int second = 0; second < 30; ++second) {
    for (int i = 0; i < 2; ++i) clients[i]->to_send += 'x';
    slow.to_send += std::string(20'000, 'x');
    SendAll();
    scheduler.RunFor(seconds(1));
  }
  EXPECT_GE(memory->stats().closed, 1u);
  EXPECT_FALSE(slow.stream.closed);
}

// Nothing is read from a connection that has as much to send as it may have: what it has begun
// cannot get whole until its client takes the answers. Seen to fail when only those that are read
// from are looked at.
TEST_F(RequestMemoryTest, WhoLeavesItsAnswersIsSilent) {
  constexpr std::size_t kFrame = 6 * kMiB;
  for (int i = 0; i < 2; ++i) {
    Client& client = Add();
    client.Begin(100, 104);
    client.Send();
    ASSERT_EQ(client.sink.requests.size(), 1u);
    client.Begin(kFrame, kFrame);
    while (client.Send()) {
    }
    client.sink.Reply(0, std::string(11 * kMiB, 'a'));
    client.to_send += "x";
    ASSERT_TRUE(client.Send());
    ASSERT_FALSE(client.stream.receiving) << "11 MiB and 6 MiB are more than may be under way";
  }
  ASSERT_GT(memory->stats().charged, 8 * kMiB);
  Client& honest = AddAndSend(2 * kMiB, 2 * kMiB + 4);
  EXPECT_TRUE(honest.sink.requests.empty());
  scheduler.RunFor(seconds(12));
  SendAll();
  EXPECT_EQ(honest.sink.requests.size(), 1u);
}

// What was sent meanwhile is read only after the timers that are overdue (SAFETY B7). Seen to fail
// when silence is measured by the clock.
TEST_F(RequestMemoryTest, TimeThatTheProcessStoodStillIsNotSilence) {
  Client& slow = AddAndSend(7 * kMiB, 6 * kMiB);
  Client& honest = AddAndSend(7 * kMiB, 6 * kMiB);
  AddAndSend(2 * kMiB, 2 * kMiB + 4);
  ASSERT_EQ(memory->stats().waiting, 1u);
  scheduler.RunFor(seconds(3));
  loop.Pause();
  scheduler.RunFor(seconds(60));
  loop.Resume();
  scheduler.RunFor(seconds(5));
  EXPECT_EQ(memory->stats().closed, 0u);
  for (Client* client : {&slow, &honest}) client->to_send += std::string(kMiB + 4, 'x');
  SendAll();
  for (const auto& client : clients) EXPECT_EQ(client->sink.requests.size(), 1u);
}

// A fetch may wait for as long as its client says, and would hold the budget for that long.
TEST_F(RequestMemoryTest, WhoHoldsWholeRequestsIsToldWhileOthersWait) {
  std::vector<Client*> holders;
  for (int i = 0; i < 2; ++i) {
    for (Client* holder : holders) EXPECT_EQ(holder->sink.hurries, 0) << "nobody waits";
    holders.push_back(&Add());
    holders.back()->Begin(5 * kMiB, 5 * kMiB + 4);
    while (holders.back()->Send()) {
    }
    ASSERT_EQ(holders.back()->sink.waiting.size(), 1u);
    scheduler.RunFor(seconds(10));
  }
  Client& honest = Add();
  honest.Begin(2 * kMiB, 2 * kMiB + 4);
  while (honest.Send()) {
  }
  ASSERT_TRUE(honest.sink.requests.empty());
  scheduler.RunFor(seconds(2));
  for (Client* holder : holders) {
    EXPECT_GE(holder->sink.hurries, 1);
    EXPECT_FALSE(holder->stream.closed);
  }
  EXPECT_EQ(honest.sink.hurries, 0);
}

// `memory` and `second` belong to two loops, of which each has half a MiB for itself.
class SharedRequestMemoryTest : public RequestMemoryTest {
 protected:
  void SetUp() override {
    const SharedBytes budget(8 * kMiB, 2);
    memory->ShareAmong(2, budget, first_excess);
    second->ShareAmong(2, budget, second_excess);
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

TEST_F(RequestMemoryTest, PartsThatCameFromAnotherLoopDoNotBlockTheBudgetForEver) {
  Client& client = Add();
  RequestAccount arrived(memory, nullptr);
  arrived.Settle({.begun = 9 * kMiB});
  client.Begin(kMiB, kMiB + 4);
  SendAll();
  ASSERT_FALSE(client.all_sent());
  scheduler.RunFor(seconds(2));
  SendAll();
  EXPECT_EQ(client.sink.requests.size(), 1U);
}

}  // namespace
}  // namespace kronika::broker::net
