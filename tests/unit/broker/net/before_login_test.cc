// What holds for a connection until it has logged in, and for all such connections together.
#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/net/newcomers.h"
#include "tests/unit/broker/net/connection_fakes.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net {
namespace {

using namespace std::chrono_literals;
using Ids = std::vector<std::uint64_t>;

class BeforeLogin : public testing::Test {
 protected:
  BeforeLogin() {
    connection->OnLogin([this] { ++logins; });
    connection->Start();
  }
  void Give(std::string_view bytes) { Feed(*connection, stream, bytes); }
  void Answer(std::size_t request, Outcome outcome) {
    sink.waiting.at(request)(std::move(outcome));
  }
  // The refusal, or "".
  std::string Come(const std::string& host) {
    std::string why = newcomers.Admit(host);
    if (!why.empty()) return why;
    const Peer peer{.id = ++last_id, .host = host, .listener = "SSL"};
    newcomers.Add(peer, [this, peer](const std::string&) {
      newcomers.Remove(peer);
      closed.push_back(peer.id);
    });
    return "";
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  FakeStream stream;
  FakeSink sink;
  std::shared_ptr<Connection> connection = std::make_shared<Connection>(
      ConnectionLimits{}, Peer{.protocol = SecurityProtocol::kSaslSsl}, &stream, &sink,
      std::make_shared<RequestMemory>(&loop, &NullLog(), RequestMemoryOptions{}));
  int logins = 0;
  Newcomers newcomers{&loop, {.per_host_max = 3, .rate_per_host_max = 5, .total_max = 4}};
  std::uint64_t last_id = 0;
  Ids closed;
};

TEST_F(BeforeLogin, NoRequestOvertakesAStepOfALogin) {
  const std::string produce = Framed(AsProduce("or a SASL message that begins like one"));
  Give(produce + produce + produce + Framed(WithKey(36)) + produce);
  ASSERT_EQ(sink.requests.size(), 1U);
  Answer(0, {});
  ASSERT_EQ(sink.requests.size(), 2U);
  Answer(1, {.logged_in = true});
  Answer(2, {});
  ASSERT_EQ(sink.requests.size(), 4U) << "up to the SaslAuthenticate of a second login";
  Answer(3, {.logged_in = true});
  EXPECT_EQ(sink.requests.size(), 5U);
  EXPECT_EQ(logins, 1);
}

TEST_F(BeforeLogin, AFrameAbove64KiBIsRefusedByItsSize) {
  Give(Framed(std::string(65'536, 'x')));
  Answer(0, {});
  Give(Framed(std::string(65'537, 'x')).substr(0, 4));
  EXPECT_TRUE(stream.reason.contains("sasl.server.max.receive.size")) << stream.reason;
}

TEST_F(BeforeLogin, ALargeFrameMayStandRightBehindTheLogin) {
  const std::string large = Framed(std::string(100'000, 'x'));
  Give(Framed("a") + large.substr(0, 100));
  Answer(0, {.logged_in = true});
  Give(large.substr(100));
  EXPECT_EQ(sink.requests.size(), 2U);
}

TEST_F(BeforeLogin, ALastReplyLeavesBeforeTheEnd) {
  Give(Framed("a") + Framed("b"));
  Answer(0, Outcome::LastReply({Slice::CopyOf("no")}, "refused"));
  EXPECT_EQ(stream.sent, Framed("no"));
  EXPECT_FALSE(stream.closed);
  connection->OnSent();
  EXPECT_EQ(stream.reason, "refused");
  EXPECT_EQ(sink.requests.size(), 1U);
}

TEST_F(BeforeLogin, TheSinkMayCloseAtAnyTime) {
  const auto close = connection->peer().close;
  close("revoked");
  connection.reset();
  close("again");
  EXPECT_EQ(stream.reason, "revoked");
  EXPECT_EQ(sink.closes, 1);
}

TEST_F(BeforeLogin, ANewcomerHas30Seconds) {
  EXPECT_EQ(Come("a") + Come("a"), "");
  scheduler.RunFor(29s);
  newcomers.Remove({.id = 1, .host = "a"});
  EXPECT_EQ(closed, Ids{});
  scheduler.RunFor(1s);
  EXPECT_EQ(closed, Ids{2});
  EXPECT_EQ(newcomers.stats().open, 0U);
}

TEST_F(BeforeLogin, TheAddressWithMostNewcomersMakesRoom) {
  for (const char* host : {"b", "a", "a", "a"}) EXPECT_EQ(Come(host), "");
  EXPECT_TRUE(Come("a").contains("logins_per_address"));
  EXPECT_FALSE(newcomers.MakeRoom("c", "OTHER"));
  EXPECT_EQ(Come("c"), "");
  EXPECT_NE(Come("a"), "");
  for (const char* host : {"d", "e"}) EXPECT_EQ(Come(host), "");
  EXPECT_EQ(closed, (Ids{2, 3, 1}));
}

TEST_F(BeforeLogin, EachAddressHasItsOwnRate) {
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(Come("a"), "");
    newcomers.Remove({.id = last_id, .host = "a"});
  }
  EXPECT_TRUE(Come("a").contains("login_rate_per_address"));
  EXPECT_EQ(Come("b"), "");
  scheduler.RunFor(1s);
  EXPECT_EQ(Come("a"), "");
}

}  // namespace
}  // namespace kronika::broker::net
