// RequestMemory: the bound over all connections, who goes on at the bound, and who is closed.
#include "broker/net/request_memory.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/unit/broker/net/request_memory_fixture.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net::request_memory_test {
namespace {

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
}  // namespace kronika::broker::net::request_memory_test
