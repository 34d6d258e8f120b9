// Listener over real sockets: replies, caps, the idle limit, and the end.
#include "broker/net/listener.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/fake/sim_loop.h"
#include "base/runtime/asio_loop.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net {
namespace {

constexpr Duration kLimit = std::chrono::seconds(5);

// Answers each frame with itself.
struct EchoSink final : RequestSink {
  void Handle(const Peer& peer, Slice frame, Completion done) override {
    host = peer.host;
    ids.push_back(peer.id);
    last_peer = peer;
    if (pauses) peer.set_paused(true);
    done(Outcome::Reply(Slices(copies, frame)));
  }
  void OnClosed(const Peer&) override { ++closes; }
  void OnHurry(const Peer&) override {}
  std::string host;
  std::vector<std::uint64_t> ids;
  Peer last_peer;
  std::size_t copies = 1;
  bool pauses = false;
  int closes = 0;
};

class ListenerTest : public testing::Test {
 protected:
  void Open(ListenerOptions options = {}) {
    Open(options, listener);
    ASSERT_TRUE(listener->Serve(sink));
  }
  void Open(ListenerOptions options, std::unique_ptr<Listener>& out) {
    options.host = "127.0.0.1";
    options.port = 0;
    auto opened = Listener::Open({.io = &loop.context(),
                                  .loop = clock,
                                  .log = &log,
                                  .memory = memory,
                                  .descriptors = descriptors},
                                 options);
    ASSERT_TRUE(opened.has_value()) << opened.error().Describe();
    out = std::move(*opened);
  }
  bool Until(const std::function<bool()>& condition) { return loop.RunUntil(condition, kLimit); }

  AsioLoop loop;
  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop simulated{scheduler};
  Loop* clock = &loop;  // of the listener's timers
  std::shared_ptr<RequestMemory> memory =
      std::make_shared<RequestMemory>(&loop, &NullLog(), RequestMemoryOptions{});
  std::shared_ptr<ClientDescriptors> descriptors = std::make_shared<ClientDescriptors>();
  LogLines log{LogLevel::kInfo};
  EchoSink sink;
  std::unique_ptr<Listener> listener;
};

TEST_F(ListenerTest, CarriesFramesBothWays) {
  Open();
  SocketClient client(listener->port());
  const std::string sent = Framed("one") + Framed(std::string(300'000, 'x'));
  std::size_t taken = 0;
  EXPECT_TRUE(Until([&] {
    taken += client.Send(std::string_view(sent).substr(taken));
    return client.Receive().size() == sent.size();
  }));
  EXPECT_EQ(client.Receive(), sent);
  EXPECT_EQ(sink.host, "127.0.0.1");
  EXPECT_EQ(listener->stats().bytes_in, sent.size());
  EXPECT_TRUE(Until([&] { return listener->stats().bytes_out == sent.size(); }));
}

TEST_F(ListenerTest, ConnectionsOfTwoListenersHaveDifferentIds) {
  Open();
  std::unique_ptr<Listener> other;
  Open({}, other);
  ASSERT_TRUE(other->Serve(sink));
  SocketClient first(listener->port()), second(other->port());
  first.Send(Framed("a"));
  second.Send(Framed("b"));
  ASSERT_TRUE(Until([&] { return sink.ids.size() == 2; }));
  EXPECT_NE(sink.ids[0], sink.ids[1]);
}

TEST_F(ListenerTest, ClosesAMalformedConnectionAndKeepsTheOthers) {
  Open();
  SocketClient good(listener->port());
  SocketClient bad(listener->port());
  bad.Send("GET / HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(Until([&] { return bad.Closed(); }));
  good.Send(Framed("still here"));
  EXPECT_TRUE(Until([&] { return good.Receive() == Framed("still here"); }));
  EXPECT_EQ(listener->stats().closed_by_us, 1u);
  EXPECT_EQ(listener->stats().open, 1u);
  SocketClient again(listener->port());
  again.Send("GET / HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(Until([&] { return again.Closed(); }));
  ASSERT_EQ(log.lines.size(), 1U) << "told once, then rarely";
  EXPECT_TRUE(log.lines[0].contains("after a malformed request")) << log.lines[0];
}

// Seen to fail when the cap compares with > instead of >=.
TEST_F(ListenerTest, RefusesConnectionsAboveTheCaps) {
  Open({.connections_max = 3, .connections_per_host_max = 2});
  std::vector<SocketClient> clients;
  for (int i = 0; i < 3; ++i) clients.emplace_back(listener->port());
  EXPECT_TRUE(Until([&] { return listener->stats().refused == 1; }));
  EXPECT_TRUE(Until([&] { return clients.back().Closed(); }));
  EXPECT_EQ(listener->stats().open, 2u);
  clients.clear();
  EXPECT_TRUE(Until([&] { return listener->stats().open == 0; }));
  SocketClient again(listener->port());
  again.Send(Framed("x"));
  EXPECT_TRUE(Until([&] { return again.Receive() == Framed("x"); }));
}

TEST_F(ListenerTest, RefusesOnAllListenersWhatDescriptorsAreNotLeftFor) {
  descriptors->connections_max = 2;
  Open();
  std::unique_ptr<Listener> other;
  Open({.name = "OTHER"}, other);
  ASSERT_TRUE(other->Serve(sink));
  const SocketClient first(listener->port());
  auto second = std::make_unique<SocketClient>(other->port());
  ASSERT_TRUE(Until([&] { return descriptors->open == 2; }));
  for (int i = 0; i < 5; ++i) {
    SocketClient refused(other->port());
    EXPECT_TRUE(Until([&] { return refused.Closed(); }));
  }
  EXPECT_EQ(other->stats().refused, 5U);
  ASSERT_EQ(log.lines.size(), 1U) << "told once, then rarely";
  EXPECT_NE(log.lines[0].find("LimitNOFILE="), std::string::npos) << log.lines[0];
  second.reset();
  ASSERT_TRUE(Until([&] { return descriptors->open == 1; }));
  SocketClient again(listener->port());
  again.Send(Framed("x"));
  EXPECT_TRUE(Until([&] { return again.Receive() == Framed("x"); }));
}

TEST_F(ListenerTest, ClosesWhatIsIdleForTooLong) {
  Open({.idle_max = std::chrono::milliseconds(50)});
  SocketClient idle(listener->port());
  EXPECT_TRUE(Until([&] { return idle.Closed(); }));
  EXPECT_EQ(sink.closes, 1);
}

TEST_F(ListenerTest, AClientThatReadsALargeAnswerIsIdleOnlyWhenItStops) {
  clock = &simulated;
  Open({.idle_max = std::chrono::seconds(10)});
  sink.copies = 50'000;
  SocketClient client(listener->port());
  client.Send(Framed(std::string(8'000, 'x')));
  for (int step = 0; step < 3; ++step) {
    std::size_t left = 48 << 20;  // more than the sockets hold
    ASSERT_TRUE(Until([&] {
      loop.Post([] {});  // the client reads on even if the broker has nothing to do
      left -= client.Skip(std::min<std::size_t>(left, 256 << 10));
      return left == 0;
    }));
    scheduler.RunFor(std::chrono::seconds(6));
    ASSERT_EQ(sink.closes, 0);
  }
  scheduler.RunFor(std::chrono::seconds(6));
  EXPECT_EQ(sink.closes, 1);
}

TEST_F(ListenerTest, ASuspendedOneFallsSilentBeforeItHangsUpAndCanServeAgain) {
  clock = &simulated;
  Open();
  SocketClient client(listener->port());
  client.Send(Framed("a"));
  ASSERT_TRUE(Until([&] { return client.Receive() == Framed("a"); }));
  listener->Suspend();
  EXPECT_EQ(sink.closes, 1);
  EXPECT_FALSE(SocketClient(listener->port()).connected());
  client.Send(Framed("b"));

  ASSERT_TRUE(listener->Serve(sink));
  SocketClient next(listener->port());
  next.Send(Framed("c"));
  ASSERT_TRUE(Until([&] { return next.Receive() == Framed("c"); }));
  EXPECT_FALSE(client.Closed());
  scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_TRUE(Until([&] { return client.Closed(); }));
  EXPECT_EQ(client.Receive(), Framed("a"));
}

TEST_F(ListenerTest, APausedConnectionCanTellThatItsClientHungUp) {
  Open();
  sink.pauses = true;
  auto client = std::make_unique<SocketClient>(listener->port());
  client->Send(Framed("x"));
  ASSERT_TRUE(Until([&] { return client->Receive() == Framed("x"); }));
  client->Send(Framed("unread"));
  EXPECT_FALSE(sink.last_peer.has_hung_up());
  client.reset();
  EXPECT_TRUE(Until(sink.last_peer.has_hung_up));
  EXPECT_EQ(sink.closes, 0);
}

TEST_F(ListenerTest, NamesAPortInUse) {
  Open();
  const auto second =
      Listener::Open({.io = &loop.context(), .loop = &loop, .log = &NullLog(), .memory = memory},
                     {.host = "127.0.0.1", .port = listener->port()});
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().code, ErrorCode::kBusy);
}

TEST_F(ListenerTest, RefusesWhoConnectsBeforeItServes) {
  auto opened =
      Listener::Open({.io = &loop.context(), .loop = &loop, .log = &NullLog(), .memory = memory},
                     {.host = "127.0.0.1", .port = 0});
  ASSERT_TRUE(opened.has_value());
  EXPECT_FALSE(SocketClient((*opened)->port()).connected());
  ASSERT_TRUE((*opened)->Serve(sink));
  EXPECT_TRUE(SocketClient((*opened)->port()).connected());
}

TEST_F(ListenerTest, StopEndsEverything) {
  Open();
  SocketClient client(listener->port());
  client.Send(Framed("x"));
  EXPECT_TRUE(Until([&] { return !client.Receive().empty(); }));
  listener->Stop();
  EXPECT_EQ(sink.closes, 1);
  EXPECT_TRUE(Until([&] { return client.Closed(); }));
  listener.reset();
  loop.RunUntil([] { return false; }, std::chrono::milliseconds(20));
}

}  // namespace
}  // namespace kronika::broker::net
