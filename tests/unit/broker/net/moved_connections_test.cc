// Connections that move between a listener and a network loop, over real sockets. Both sides share
// one thread here, and talk through a mailbox.
#include "broker/net/moved_connections.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/precise_clock.h"
#include "base/runtime/asio_loop.h"
#include "broker/net/listener.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/net/connection_fakes.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net {
namespace {

using namespace std::chrono_literals;

// Answers with its name and the request. The network loop's serves Produce, the other one the rest.
struct NamedSink final : RequestSink {
  explicit NamedSink(char own_name) : name(own_name) {}

  bool Serves(const Peer&, std::int16_t api_key) override {
    return !declines && (api_key == 0) == (name == 'N');
  }
  void Handle(const Peer& peer, Slice frame, Completion done) override {
    last_peer = peer;
    Outcome reply = Outcome::Reply({Slice::CopyOf(name + std::string(frame.text().substr(2, 8)))});
    if (!holds) return done(std::move(reply));
    held.emplace_back(
        [done = std::move(done), reply = std::move(reply)]() mutable { done(reply); });
  }
  void OnClosed(const Peer&) override { ++closes; }
  void OnHurry(const Peer&) override {}

  const char name;
  Peer last_peer;
  bool holds = false;
  bool declines = false;
  std::vector<Thunk> held;
  int closes = 0;
};

std::string ForNetwork(std::string_view text) {
  return Framed(AsProduce(text));
}

std::string ForMain(std::string_view text) {
  return Framed(WithKey(3, text));
}

class MovedConnectionsTest : public testing::Test {
 protected:
  ~MovedConnectionsTest() override {
    ends_.first->Close();
    ends_.second->Close();
  }
  SocketClient Connect(ListenerOptions options = {}) {
    options.host = "127.0.0.1";
    options.port = 0;
    listener_ = Listener::Open({.io = &loop_.context(),
                                .loop = &loop_,
                                .log = &log_,
                                .memory = main_memory_,
                                .network_loops = &network_loops_},
                               options)
                    .value();
    EXPECT_TRUE(listener_->Serve(main_));
    return SocketClient(listener_->port());
  }
  bool Until(const std::function<bool()>& condition) { return loop_.RunUntil(condition, 5s); }
  // Sends `request`, and waits until all that the client has received ends with `reply`.
  bool Ask(SocketClient& client, std::string_view request, const std::string& reply) {
    return Until([&] {
      request.remove_prefix(client.Send(request));
      return client.Receive().ends_with(reply);
    });
  }
  bool AllHasEnded() const {
    return main_.closes == 1 && network_.closes == 1 && listener_->stats().open == 0 &&
           moved_.stats().streams == 0;
  }
  std::shared_ptr<RequestMemory> MakeMemory() {
    return std::make_shared<RequestMemory>(&loop_, &log_, RequestMemoryOptions{});
  }

  AsioLoop loop_;
  LogLines log_{LogLevel::kInfo};
  const Mailbox::Ends ends_ = Mailbox::Connect(loop_, loop_);
  const std::shared_ptr<RequestMemory> main_memory_ = MakeMemory();
  const std::shared_ptr<RequestMemory> network_memory_ = MakeMemory();
  NamedSink main_{'M'};
  NamedSink network_{'N'};
  RequestTimes times_{&PreciseNow};
  FairScheduler scheduler_{loop_, {}};
  MovedConnections moved_{
      {{loop_.context(), loop_}, *ends_.second, network_, network_memory_, times_, scheduler_}};
  const std::vector<Remote<MovedConnections>> network_loops_{RemoteTo(*ends_.first, moved_)};
  std::unique_ptr<Listener> listener_;
};

TEST_F(MovedConnectionsTest, RequestsThatWereSentTogetherKeepTheirOrderAcrossMoves) {
  SocketClient client = Connect();
  const std::string sent = ForMain("1") + ForNetwork("2") + ForNetwork("3") + ForMain("4") +
                           ForNetwork(std::string(300'000, '5')) + ForMain("6");
  ASSERT_TRUE(Ask(client, sent, Framed("M6")));
  EXPECT_EQ(client.Receive(), Framed("M1") + Framed("N2") + Framed("N3") + Framed("M4") +
                                  Framed("N55555555") + Framed("M6"));
  EXPECT_EQ(moved_.stats().moves, 2U);
  EXPECT_EQ(listener_->stats().bytes_in + moved_.stats().bytes_in, sent.size());
  EXPECT_EQ(main_.closes + network_.closes, 0);
}

TEST_F(MovedConnectionsTest, ItMovesOnlyWhenAllRepliesHaveLeft) {
  SocketClient client = Connect();
  network_.holds = true;
  client.Send(ForNetwork("1") + ForNetwork("2") + ForMain("3"));
  ASSERT_TRUE(Until([&] { return network_.held.size() == 2; }));
  network_.held[1]();
  EXPECT_EQ(moved_.stats().streams, 1U);
  network_.held[0]();
  ASSERT_TRUE(Ask(client, "", Framed("M3")));
  EXPECT_EQ(client.Receive(), Framed("N1") + Framed("N2") + Framed("M3"));
}

TEST_F(MovedConnectionsTest, ALargeRequestIsChargedToTheLoopThatServesIt) {
  SocketClient client = Connect();
  const std::string request = ForNetwork(std::string(2 << 20, 'x'));
  std::string_view rest(request.data(), request.size() - 1);
  std::size_t main_charged_max = 0;
  EXPECT_TRUE(Until([&] {
    rest.remove_prefix(client.Send(rest));
    main_charged_max = std::max(main_charged_max, main_memory_->stats().charged);
    return network_memory_->stats().charged > 1 << 20;
  }));
  EXPECT_EQ(main_charged_max, 0U);
  network_.declines = true;
  EXPECT_TRUE(Ask(client, std::string(rest) + "x", Framed("Nxxxxxxxx")))
      << "it stays where it began";
}

TEST_F(MovedConnectionsTest, APauseOfTheLoopThatItHasLeftHoldsWhenItReturns) {
  SocketClient client = Connect();
  ASSERT_TRUE(Ask(client, ForNetwork("1") + ForMain("2"), Framed("M2")));
  network_.last_peer.set_paused(true);
  client.Send(ForNetwork("3"));
  ASSERT_TRUE(Until([&] { return moved_.stats().moves == 2; }));
  network_.holds = true;
  network_.last_peer.set_paused(false);
  EXPECT_EQ(network_.held.size(), 1U) << "it had not started before";
}

TEST_F(MovedConnectionsTest, TheMainLoopClosesItOnTheNetworkLoop) {
  SocketClient client = Connect();
  ASSERT_TRUE(Ask(client, ForMain("1") + ForNetwork("2"), Framed("N2")));
  main_.last_peer.close("the user was deleted");
  EXPECT_TRUE(Until([&] { return client.Closed() && AllHasEnded(); }));
}

TEST_F(MovedConnectionsTest, TheNetworkLoopClosesItOnTheMainLoop) {
  SocketClient client = Connect();
  ASSERT_TRUE(Ask(client, ForNetwork("1") + ForMain("2"), Framed("M2")));
  network_.last_peer.close("its response has stalled");
  EXPECT_TRUE(Until([&] { return client.Closed() && AllHasEnded(); }));
  EXPECT_EQ(listener_->stats().closed_by_us, 1U);
}

TEST_F(MovedConnectionsTest, AClientThatHangsUpEndsBothSides) {
  {
    SocketClient client = Connect();
    ASSERT_TRUE(Ask(client, ForNetwork("1"), Framed("N1")));
  }
  EXPECT_TRUE(Until([&] { return AllHasEnded(); }));
  EXPECT_EQ(listener_->stats().closed_by_us, 0U);
}

TEST_F(MovedConnectionsTest, AMalformedFrameOnTheNetworkLoopIsLogged) {
  SocketClient client = Connect();
  client.Send(ForNetwork("1") + "GET / HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(Until([&] { return client.Closed() && AllHasEnded(); }));
  EXPECT_EQ(client.Receive(), Framed("N1"));
  ASSERT_EQ(log_.lines.size(), 1U);
  EXPECT_TRUE(log_.lines[0].contains("after a malformed request")) << log_.lines[0];
}

TEST_F(MovedConnectionsTest, OnlyTheLoopThatHasItClosesItAsIdle) {
  SocketClient client = Connect({.idle_max = 50ms});
  ASSERT_TRUE(Ask(client, ForNetwork("1"), Framed("N1")));
  network_.last_peer.set_paused(true);
  EXPECT_FALSE(loop_.RunUntil([&] { return client.Closed(); }, 200ms));
  network_.last_peer.set_paused(false);
  EXPECT_TRUE(Until([&] { return client.Closed() && AllHasEnded(); }));
  EXPECT_EQ(listener_->stats().closed_by_us, 1U);
}

TEST_F(MovedConnectionsTest, ASuspendedListenerSilencesItBeforeItHangsUp) {
  SocketClient client = Connect();
  network_.holds = true;
  client.Send(ForNetwork("1"));
  ASSERT_TRUE(Until([&] { return network_.held.size() == 1; }));
  listener_->Suspend();
  ASSERT_TRUE(Until([&] { return network_.closes == 1; }));
  network_.held[0]();
  EXPECT_FALSE(client.Closed());
  EXPECT_TRUE(Until([&] { return client.Closed() && AllHasEnded(); }));
  EXPECT_EQ(client.Receive(), "");
}

}  // namespace
}  // namespace kronika::broker::net
