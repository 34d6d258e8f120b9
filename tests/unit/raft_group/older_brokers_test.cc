// Brokers of earlier releases, which speak gRPC, and callers that are no brokers.
#include <grpc/support/log.h>
#include <gtest/gtest.h>

#include "raft/peers/grpc_streams.h"
#include "raft/peers/socket.h"
#include "tests/unit/raft_group/transport_ends.h"

namespace kronika::raft {
namespace {

// Whichever side dials, and whichever is the older one.
TEST(OlderBrokers, AreReachedByGrpc) {
  for (const bool older_dials : {true, false}) {
    for (const bool older_is_lower : {true, false}) {
      End older(older_is_lower ? 1 : 2), newer(older_is_lower ? 2 : 1);
      older.as_earlier_releases = older.may_hold_older_brokers = true;
      newer.may_hold_older_brokers = true;
      older.higher_id_waits = newer.higher_id_waits = Duration{};
      ASSERT_TRUE(older.Start());
      ASSERT_TRUE(newer.Start());
      End& dialler = older_dials ? older : newer;
      End& dialled = older_dials ? newer : older;
      dialler.transport->SetPeerAddress(dialled.broker, dialled.address());
      ASSERT_TRUE(RunUntil({&older, &newer},
                           [&] { return older.AllUp(newer.broker) && newer.AllUp(older.broker); }));
      const Slice big = Pattern(std::size_t{1} << 20, 3);
      ASSERT_TRUE(older.transport->Send(newer.broker, Lane::kData, {"to the newer", {big}}));
      ASSERT_TRUE(newer.transport->Send(older.broker, Lane::kData, {"to the older", {big}}));
      ASSERT_TRUE(RunUntil({&older, &newer}, [&] {
        return older.received.size() == 1 && newer.received.size() == 1;
      }));
      EXPECT_TRUE(big.text() == older.received.front().frame.payload.front().text());
      EXPECT_TRUE(big.text() == newer.received.front().frame.payload.front().text());
      EXPECT_FALSE(newer.log.Say("cannot be reached"));
    }
  }
}

// After its upgrade the same broker is reached without gRPC.
TEST(OlderBrokers, SpeakAsOthersAfterTheirUpgrade) {
  End one(1), older(2);
  older.as_earlier_releases = older.may_hold_older_brokers = one.may_hold_older_brokers = true;
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(older.Start());
  one.transport->SetPeerAddress(older.broker, older.address());
  ASSERT_TRUE(RunUntil({&one, &older}, [&] { return one.AllUp(older.broker); }));
  older.transport.reset();
  End upgraded(2, older.port);
  ASSERT_TRUE(upgraded.Start());
  bool sent = false;
  ASSERT_TRUE(RunUntil({&one, &upgraded}, [&] {
    sent = sent || (upgraded.AllUp(one.broker) &&
                    one.transport->Send(upgraded.broker, Lane::kData, {"upgraded", {}}));
    return sent;
  }));
  ASSERT_TRUE(RunUntil({&one, &upgraded}, [&] { return upgraded.received.size() == 1; }));
}

TEST(OlderBrokers, AreNotDialledByGrpcOnceTheClusterCanHoldNone) {
  End one(1), older(2);
  older.as_earlier_releases = true;
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(older.Start());
  one.transport->SetPeerAddress(older.broker, older.address());
  ASSERT_TRUE(RunUntil({&one, &older}, [&] {
    return !one.up.empty() ||
           one.transport->Reach(older.broker).problem.contains("responds with HTTP/2");
  }));
  EXPECT_TRUE(one.up.empty());
}

TEST(OlderBrokers, NoConnectionOfGrpcOutlastsTheUpgrade) {
  End one(1), older(2);
  older.as_earlier_releases = older.may_hold_older_brokers = one.may_hold_older_brokers = true;
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(older.Start());
  const auto stranger = ConnectTo(one.address(), std::chrono::seconds(1));
  ASSERT_TRUE(stranger);
  ASSERT_EQ(1, ::write(stranger->get(), "P", 1));
  one.transport->SetPeerAddress(older.broker, older.address());
  ASSERT_TRUE(RunUntil({&one, &older}, [&] { return one.AllUp(older.broker); }));
  one.may_hold_older_brokers = false;
  ASSERT_TRUE(RunUntil({&one, &older}, [&] { return one.transport->GrpcLanes() == 0; }));
  EXPECT_FALSE((one.up[{older.broker, Lane::kData}]));
  char byte = 0;
  ASSERT_TRUE(RunUntil({&one}, [&] {
    const ssize_t count = ::recv(stranger->get(), &byte, 1, MSG_DONTWAIT);
    return count == 0 || (count < 0 && errno == ECONNRESET);
  })) << "it is hung up on";
}

// A client that was given the port for brokers: whoever looks into the log finds it.
TEST(Strangers, AreNamedInTheLog) {
  End one(1);
  ASSERT_TRUE(one.Start());
  const auto stranger = ConnectTo(one.address(), std::chrono::seconds(1));
  ASSERT_TRUE(stranger);
  const std::string request(8, '\0');
  ASSERT_EQ(8, ::write(stranger->get(), request.data(), request.size()));
  ASSERT_TRUE(
      RunUntil({&one}, [&] { return one.log.Say("rejected 127.0.0.1, which is not a broker"); }));
  char byte = 0;
  ASSERT_TRUE(RunUntil({&one}, [&] {
    return ::recv(stranger->get(), &byte, 1, MSG_DONTWAIT) >= 0 || errno == ECONNRESET;
  })) << "it is hung up on";
}

// A length alone takes no memory, and no hello is as long as that.
TEST(Strangers, ThatBeginAsBrokersDoAreHungUpOn) {
  End one(1);
  ASSERT_TRUE(one.Start());
  const auto stranger = ConnectTo(one.address(), std::chrono::seconds(1));
  ASSERT_TRUE(stranger);
  const std::string_view begun("kronika\n\x03\0\0\0", 12);
  ASSERT_EQ(12, ::write(stranger->get(), begun.data(), begun.size()));
  std::string heard;
  ASSERT_TRUE(RunUntil({&one}, [&] {
    char byte = 0;
    const ssize_t count = ::recv(stranger->get(), &byte, 1, MSG_DONTWAIT);
    if (count > 0) heard += byte;
    return count == 0 || (count < 0 && errno == ECONNRESET);
  }));
  EXPECT_EQ("kronika\n", heard);
}

// Else nobody would know why the broker is gone.
TEST(OlderBrokers, TheReasonWhyGrpcEndsTheProcessIsKept) {
  AsioLoop loop;
  const auto streams = GrpcStreams::Start(loop, {}, {}, kNoBroker);
  ASSERT_TRUE(streams);
  testing::internal::CaptureStderr();
  gpr_log(GPR_ERROR, "assertion failed: %s", "fd > 0");
  gpr_log(GPR_ERROR, "something else");
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_NE(std::string::npos, said.find("assertion failed: fd > 0"));
  EXPECT_EQ(std::string::npos, said.find("something else"));
}

}  // namespace
}  // namespace kronika::raft
