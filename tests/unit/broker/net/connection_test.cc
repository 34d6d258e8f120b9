// Connection: order of requests and replies, bounds, and every way in which a connection ends.
#include "broker/net/connection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "tests/unit/broker/net/connection_fakes.h"
#include "tests/unit/broker/net/socket_client.h"

namespace kronika::broker::net {
namespace {

std::string Produce(std::string_view text) {
  return Framed(AsProduce(text));
}

class ConnectionTest : public testing::Test {
 protected:
  void Open(ConnectionLimits limits = {}) {
    connection = std::make_shared<Connection>(limits, Peer{.id = 1}, &stream, &sink, memory);
    connection->MeasureInto(&times);
    connection->Start();
  }
  std::size_t Give(std::string_view bytes) { return Feed(*connection, stream, bytes); }
  void Pass(int seconds) { now = now + std::chrono::seconds(seconds); }
  // The parts and then the total, summed over the requests of one API.
  std::vector<double> SecondsOf(std::int16_t api_key) const {
    const ApiTimes& api = times.by_api().at(api_key);
    std::vector<double> out;
    for (const auto& part : api.parts) out.push_back(part.sum_seconds);
    out.push_back(api.total.sum_seconds);
    return out;
  }
  void FinishSend() {
    ASSERT_TRUE(stream.sending);
    stream.sending = false;
    connection->OnSent();
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  std::shared_ptr<RequestMemory> memory =
      std::make_shared<RequestMemory>(&loop, &NullLog(), RequestMemoryOptions{});
  Instant now;
  RequestTimes times{[this] { return now; }};
  FakeStream stream;
  FakeSink sink;
  std::shared_ptr<Connection> connection;
};

// Seen to fail when replies are sent in the order of completion.
TEST_F(ConnectionTest, RepliesLeaveInTheOrderOfTheRequests) {
  Open();
  Give(Produce("a") + Produce("b") + Produce("c"));
  EXPECT_EQ(sink.requests, (std::vector{AsProduce("a"), AsProduce("b"), AsProduce("c")}));
  sink.Reply(2, "C");
  sink.Reply(1, "B");
  EXPECT_EQ(stream.sent, "");
  sink.Reply(0, "A");
  EXPECT_EQ(stream.sent, Framed("A") + Framed("B") + Framed("C"));
  EXPECT_EQ(stream.sends, 1) << "due replies share one write";
}

TEST_F(ConnectionTest, SmallRequestsThatHaveArrivedAreReadTogether) {
  Open();
  std::string bytes;
  for (int i = 0; i < 200; ++i) bytes += Produce(std::string(1000, static_cast<char>(i)));
  std::vector<std::size_t> reads;
  for (std::string_view left = bytes; !left.empty(); left.remove_prefix(reads.back())) {
    reads.push_back(std::min(left.size(), stream.room.size()));
    stream.arrived = left.size() - reads.back();
    Give(left.substr(0, reads.back()));
  }
  EXPECT_EQ(std::ranges::max(reads), ConnectionLimits().read_bytes_max);
  EXPECT_LT(reads.size(), 10U);
  ASSERT_EQ(sink.requests.size(), 200U);
  EXPECT_EQ(sink.requests[77], AsProduce(std::string(1000, 77)));
  EXPECT_EQ(stream.room.size(), FrameReader::kBlockBytesMin) << "a silent client has a small block";
}

TEST_F(ConnectionTest, ARequestWaitsForAllOverlappingOnesBeforeIt) {
  Open();
  Give(Produce("a") + Produce("b") + Framed(WithKey(2)) + Produce("c"));
  sink.Reply(1, "B");
  EXPECT_EQ(sink.requests.size(), 2u);
  EXPECT_FALSE(stream.receiving) << "the end of the stream would drop the requests that wait";
  sink.Reply(0, "A");
  EXPECT_EQ(sink.requests.size(), 2u) << "no handler runs inside another's completion";
  FinishSend();
  EXPECT_EQ(sink.requests.size(), 3u) << "nor does a write overtake the read";
  sink.Reply(2, "C");
  FinishSend();
  EXPECT_EQ(sink.requests.size(), 4u);
  EXPECT_TRUE(stream.receiving);
}

TEST_F(ConnectionTest, NothingStartsBehindARequestThatClosesTheConnection) {
  Open();
  Give(Framed(WithKey(3)) + Produce("a"));
  sink.waiting.at(0)(Outcome::Close("bad request"));
  EXPECT_TRUE(stream.closed);
  EXPECT_EQ(sink.requests.size(), 1u);
}

TEST_F(ConnectionTest, AnswersFromInsideHandle) {
  sink.answer_at_once = true;
  Open();
  Give(Produce("a") + Produce("b"));
  EXPECT_EQ(stream.sent, Produce("a") + Produce("b"));
  FinishSend();
  EXPECT_EQ(connection->requests_in_flight(), 0u);
  EXPECT_EQ(connection->bytes_in_flight(), 0u);
  EXPECT_TRUE(stream.receiving);
}

TEST_F(ConnectionTest, StopsReadingAtTheBoundOfRequests) {
  Open({.requests_in_flight_max = 2});
  Give(Produce("a") + Produce("b") + Produce("c"));
  EXPECT_EQ(sink.requests.size(), 2u);
  EXPECT_FALSE(stream.receiving);
  sink.Reply(0, "A");
  EXPECT_EQ(sink.requests.size(), 2u) << "room is made by sending, not by completing";
  FinishSend();
  EXPECT_EQ(sink.requests.size(), 3u);
  EXPECT_FALSE(stream.receiving);
  sink.Reply(1, "B");
  FinishSend();
  EXPECT_TRUE(stream.receiving);
}

TEST_F(ConnectionTest, FewerCommitsThanProducesAreUnderWay) {
  Open({});
  std::string commits;
  for (int i = 0; i < 70; ++i) commits += Framed(WithKey(8));
  Give(commits);
  EXPECT_EQ(sink.requests.size(), 64U);
  sink.Reply(0, "A");
  FinishSend();
  EXPECT_EQ(sink.requests.size(), 65U);
}

TEST_F(ConnectionTest, StopsReadingAtTheBoundOfBytesButTakesOneFrameOfAnySize) {
  Open({.bytes_in_flight_max = 100});
  const std::string large(5000, 'x');
  EXPECT_EQ(Give(Framed(large)), large.size() + 4);
  ASSERT_EQ(sink.requests.size(), 1u);
  EXPECT_FALSE(stream.receiving);
  sink.Reply(0, large);
  FinishSend();
  Give(Produce("b"));
  EXPECT_EQ(sink.requests.size(), 2u);
}

TEST_F(ConnectionTest, UnsentRepliesCountAgainstTheBound) {
  Open({.bytes_in_flight_max = 100});
  Give(Produce("a"));
  sink.Reply(0, std::string(200, 'x'));
  Give(Produce("b"));
  EXPECT_EQ(sink.requests.size(), 1u)
      << "a client that does not read its replies starts nothing more";
  FinishSend();
  EXPECT_EQ(sink.requests.size(), 2u);
}

TEST_F(ConnectionTest, NoReplyLeavesNothingAndMakesRoom) {
  Open({.requests_in_flight_max = 1});
  Give(Produce("a") + Produce("b"));
  EXPECT_EQ(sink.requests.size(), 1u);
  sink.waiting.at(0)(Outcome::NoReply());
  EXPECT_EQ(sink.requests.size(), 2u);
  sink.Reply(1, "B");
  EXPECT_EQ(stream.sent, Framed("B"));
}

TEST_F(ConnectionTest, ManyUnansweredRequestsInOneReadAllStart) {
  Open({.requests_in_flight_max = 1});
  sink.answer_at_once = true;
  std::string bytes;
  for (int i = 0; i < 50; ++i) bytes += Framed("request");
  Give(bytes);
  for (int i = 0; i < 49; ++i) FinishSend();
  EXPECT_EQ(sink.requests.size(), 50u);
}

TEST_F(ConnectionTest, CloseWaitsForTheRepliesBeforeIt) {
  Open();
  Give(Produce("a") + Produce("b") + Produce("c"));
  sink.waiting.at(1)(Outcome::Close("bad request"));
  EXPECT_FALSE(stream.closed);
  EXPECT_TRUE(stream.receiving);
  sink.Reply(0, "A");
  EXPECT_EQ(stream.sent, Framed("A"));
  EXPECT_FALSE(stream.closed);
  FinishSend();
  EXPECT_TRUE(stream.closed);
  EXPECT_EQ(stream.reason, "bad request");
  EXPECT_EQ(sink.closes, 1);
}

TEST_F(ConnectionTest, AReplyThatFitsIntoNoFrameClosesAfterTheRepliesBeforeIt) {
  Open({.reply_bytes_max = 3});
  Give(Produce("a") + Produce("b"));
  sink.Reply(1, "four");
  EXPECT_FALSE(stream.closed);
  sink.Reply(0, "yes");
  EXPECT_EQ(stream.sent, Framed("yes"));
  FinishSend();
  EXPECT_TRUE(stream.closed);
  EXPECT_NE(stream.reason.find("maximum response size"), std::string::npos);
}

TEST_F(ConnectionTest, AMalformedFrameClosesAfterTheRepliesBeforeIt) {
  Open();
  Give(Produce("a") + std::string("\xff\xff\xff\xff rest"));
  EXPECT_FALSE(stream.closed);
  sink.Reply(0, "A");
  FinishSend();
  EXPECT_TRUE(stream.closed);
  EXPECT_NE(stream.reason.find("-1"), std::string::npos);
}

TEST_F(ConnectionTest, AMalformedFirstFrameClosesAtOnce) {
  Open({.frame_bytes_max = 10});
  Give(Framed("GET / HTTP/1.1"));
  EXPECT_TRUE(stream.closed);
  EXPECT_EQ(sink.requests.size(), 0u);
}

TEST_F(ConnectionTest, ADroppedRequestClosesTheConnection) {
  Open();
  Give(Produce("a"));
  sink.waiting.clear();
  EXPECT_TRUE(stream.closed);
}

TEST_F(ConnectionTest, CompletionsAfterTheEndDoNothing) {
  Open();
  Give(Produce("a") + Produce("b"));
  connection->OnLost();
  EXPECT_EQ(sink.closes, 1);
  sink.Reply(0, "A");
  EXPECT_EQ(stream.sent, "");
  connection.reset();
  sink.Reply(1, "B");
  EXPECT_EQ(stream.sent, "");
  EXPECT_FALSE(stream.closed);
}

TEST_F(ConnectionTest, LargeRepliesAreSentOneByOne) {
  Open();
  Give(Produce("a") + Produce("b"));
  const std::string large(900'000, 'x');
  sink.Reply(1, large);
  sink.Reply(0, large);
  EXPECT_EQ(stream.sends, 1);
  EXPECT_EQ(stream.sent.size(), large.size() + 4);
  FinishSend();
  EXPECT_EQ(stream.sends, 2);
}

TEST_F(ConnectionTest, ARequestsTimeIsSplitIntoItsParts) {
  Open();
  sink.while_handling = [this] { Pass(1); };
  Pass(100);
  Give(Produce("a") + Produce("b") + Framed(WithKey(3)));
  Pass(2);
  sink.Reply(1, "B");
  Pass(4);
  sink.Reply(0, "A");
  Pass(8);
  FinishSend();
  EXPECT_EQ(SecondsOf(0), (std::vector<double>{0 + 1, 1 + 1, 7 + 2, 0 + 4, 8 + 8, 16 + 16}));
  sink.Reply(2, "C");
  FinishSend();
  EXPECT_EQ(SecondsOf(3), (std::vector<double>{16, 1, 0, 0, 0, 17}));
}

TEST_F(ConnectionTest, ARequestWithoutAReplyIsTimedAndARefusedOneIsNot) {
  Open();
  Give(Framed(WithKey(0)) + Framed(WithKey(500)));
  Pass(3);
  sink.waiting.at(0)(Outcome::NoReply());
  sink.waiting.at(1)(Outcome::Close("an unknown key"));
  EXPECT_EQ(SecondsOf(0), (std::vector<double>{0, 0, 3, 0, 0, 3}));
  EXPECT_EQ(times.by_api().size(), 1u);
}

}  // namespace
}  // namespace kronika::broker::net
