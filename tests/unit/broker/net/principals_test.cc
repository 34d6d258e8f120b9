// Principals beside each other: their shares of the loop and of memory, and paused connections.
#include <gtest/gtest.h>

#include <deque>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "tests/unit/broker/net/connection_fakes.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net::principals_test {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMemory = 16 << 20;

struct Tenant {
  std::size_t Send(std::string_view bytes) { return Feed(*connection, stream, bytes); }
  void SendRequests(int count) {
    std::string bytes;
    for (int i = 0; i < count; ++i) bytes += Framed(AsProduce("x"));
    Send(bytes);
  }

  FakeStream stream;
  FakeSink sink;
  std::shared_ptr<Connection> connection;
};

class Principals : public testing::Test {
 protected:
  ~Principals() override {
    for (const Tenant& tenant : tenants_) tenant.connection->OnLost();
  }
  // Each of its requests takes `time`, and adds the principal's name to `order_`.
  Tenant& Connect(const std::string& principal, Duration time = {}) {
    Tenant& added = tenants_.emplace_back();
    added.sink.while_handling = [=, this] {
      order_ += principal;
      clock_ = clock_ + time;
    };
    added.connection = std::make_shared<Connection>(ConnectionLimits{}, Peer{}, &added.stream,
                                                    &added.sink, memory_);
    added.connection->MeasureInto(&times_);
    added.connection->ScheduleBy(&fair_);
    added.connection->Start();
    added.connection->peer().set_principal(principal);
    return added;
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  Instant clock_;
  RequestTimes times_{[this] { return clock_; }};
  FairScheduler fair_{loop_, 3ms};
  std::shared_ptr<RequestMemory> memory_ =
      std::make_shared<RequestMemory>(&loop_, &NullLog(), RequestMemoryOptions::Dividing(kMemory));
  std::string order_;
  std::deque<Tenant> tenants_;
};

TEST_F(Principals, OneAloneNeverWaits) {
  Connect("a");
  Connect("gone").connection->OnLost();
  Connect("a", 1s).SendRequests(3);
  EXPECT_EQ(order_, "aaa");
}

TEST_F(Principals, MoreConnectionsGetNoMoreTime) {
  Tenant& single = Connect("b", FairScheduler::kQuantum);
  for (int i = 0; i < 3; ++i) Connect("a", FairScheduler::kQuantum).SendRequests(2);
  single.SendRequests(3);
  scheduler_.RunFor(1s);
  EXPECT_EQ(order_, "abababaaa");
}

TEST_F(Principals, ALongRequestCostsSeveralRounds) {
  Tenant& quick = Connect("b", FairScheduler::kQuantum);
  Connect("a", 3 * FairScheduler::kQuantum).SendRequests(3);
  quick.SendRequests(6);
  scheduler_.RunFor(1s);
  EXPECT_EQ(order_, "abbbabbba");
}

TEST_F(Principals, BesideAnotherProducerAFullWindowLeavesOneRequestAConnection) {
  const auto started_of_100 = [&] {
    Tenant& tenant = Connect("a");
    tenant.SendRequests(100);
    return tenant.sink.requests.size();
  };
  Connect("a");
  EXPECT_EQ(started_of_100(), 100U);
  tenants_.back().connection->OnLost();
  Connect("b").SendRequests(1);
  EXPECT_EQ(started_of_100(), ProduceWindow::kBytesMin / ProduceWindow::kRequestOverheadBytes);
  EXPECT_EQ(started_of_100(), 1U);
  clock_ = clock_ + 2 * ProduceWindow::kPeriod;
  EXPECT_EQ(started_of_100(), 100U);
}

// A bottleneck that serves a request a millisecond, and a network behind it.
TEST(ProduceWindows, KeepTheBottleneckBusyAndItsQueueShortAtAnyDistance) {
  for (const Duration distance : {1ms, 100ms}) {
    ProduceWindow window;
    std::deque<std::pair<Instant, Instant>> in_flight;  // started, answered
    Instant now;
    Instant busy_until;
    int served = 0;
    for (; now < Instant{60s}; ++served) {
      for (; !window.is_full(); window.Add(64 << 10)) {
        busy_until = std::max(busy_until, now) + 1ms;
        in_flight.emplace_back(now, busy_until + distance);
      }
      ASSERT_LT(busy_until - now, 10ms + 2 * distance);
      now = in_flight.front().second;
      window.Measure(in_flight.front().first, now, 3ms);
      window.Remove(64 << 10);
      in_flight.pop_front();
    }
    EXPECT_GT(served, 45'000) << "of 60,000";
  }
}

TEST_F(Principals, APausedConnectionAnswersButNeitherStartsNorReads) {
  Tenant& tenant = Connect("a");
  const Peer& peer = tenant.connection->peer();
  tenant.sink.while_handling = [&] { peer.set_paused(true); };
  tenant.SendRequests(2);
  tenant.sink.Reply(0, "answer");
  EXPECT_EQ(tenant.stream.sent, Framed("answer"));
  EXPECT_EQ(tenant.sink.requests.size(), 1U);
  peer.set_paused(false);
  EXPECT_EQ(tenant.sink.requests.size(), 2U);
  EXPECT_FALSE(tenant.stream.receiving) << "the end of the stream would drop a held request";
  peer.set_paused(false);
  EXPECT_TRUE(tenant.stream.receiving);
}

TEST_F(Principals, OneThatFillsTheMemoryKeepsNoOtherOut) {
  const std::string large = Framed(AsProduce(std::string(1 << 20, 'x')));
  const std::string small = Framed(AsProduce(std::string(200'000, 'x')));
  for (int i = 0; i < 30; ++i) Connect("a").Send(large);
  EXPECT_LT(Connect("a").Send(small), small.size());
  for (int i = 0; i < 3; ++i) {
    Tenant& other = Connect("b");
    ASSERT_EQ(other.Send(small), small.size());
    other.sink.Reply(0, "gives its part of the reserve back");
  }
  for (int i = 0; i < 100; ++i) Connect(std::to_string(i)).Send(large);
  EXPECT_LE(memory_->stats().charged, kMemory + large.size());
  for (Tenant& tenant : tenants_) {
    tenant.connection->OnLost();
    tenant.sink.waiting.clear();
  }
  tenants_.clear();
  EXPECT_EQ(memory_->stats().charged, 0U);
}

TEST_F(Principals, APrincipalHasOneShareOfTheReserveOnAllLoops) {
  FairScheduler other_loop(loop_, fair_);
  const FairScheduler::Principal here = fair_.Join("a");
  EXPECT_EQ(other_loop.Join("a")->reserve_bytes, here->reserve_bytes);
  EXPECT_NE(other_loop.Join("b")->reserve_bytes, here->reserve_bytes);
}

TEST_F(Principals, APausedConnectionIsNotTakenForSilent) {
  const std::string begun = Framed(AsProduce(std::string(kMemory, 'x'))).substr(0, kMemory - 1);
  Tenant& paused = Connect("a");
  paused.Send(begun);
  paused.connection->peer().set_paused(true);
  Connect("a").Send(begun);
  scheduler_.RunFor(1min);
  EXPECT_FALSE(paused.stream.closed);
  paused.connection->peer().set_paused(false);
  scheduler_.RunFor(1min);
  EXPECT_TRUE(paused.stream.closed);
}

TEST_F(Principals, AProducerOnAnotherLoopSwitchesTheWindowsOn) {
  FairScheduler other_loop(loop_, fair_);
  const FairScheduler::Principal flooding = fair_.Join("a");
  flooding->produce_window.Add(ProduceWindow::kBytesMin);
  fair_.OnProduceStarted(flooding, clock_);
  EXPECT_TRUE(fair_.MayPipeline(*flooding));
  other_loop.OnProduceStarted(other_loop.Join("b"), clock_);
  fair_.OnProduceStarted(flooding, clock_);
  EXPECT_FALSE(fair_.MayPipeline(*flooding));
}

}  // namespace
}  // namespace kronika::broker::net::principals_test
