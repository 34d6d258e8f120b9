// peer_transport without TLS; peer_tls_test.cc has it with.
#include "tests/unit/raft_group/transport_ends.h"

namespace kronika::raft {
namespace {

TEST(TransportChoice, NeighboursReachEachOtherAsTheDiallerChooses) {
  using enum TransportChoice;
  for (const auto& [dials, accepts] : {std::pair{kSockets, kAcceptGrpc},
                                       {kAcceptGrpc, kSockets},
                                       {kAcceptGrpc, kGrpc},
                                       {kGrpc, kAcceptGrpc},
                                       {kGrpc, kGrpc}}) {
    End one(1), two(2);
    one.choice = dials;
    two.choice = accepts;
    ASSERT_TRUE(one.Start());
    ASSERT_TRUE(two.Start());
    one.transport->SetPeerAddress(two.broker, two.address());
    ASSERT_TRUE(RunUntil({&one, &two}, [&] { return one.AllUp(two.broker); }));
    EXPECT_EQ(dials == kGrpc ? 3U : 0U, one.transport->GrpcLanes());
    EXPECT_EQ(one.transport->GrpcLanes(), two.transport->GrpcLanes());
    ASSERT_TRUE(two.transport->Send(one.broker, Lane::kCatchUp, {"back", {}}));
    ASSERT_TRUE(RunUntil({&one, &two}, [&] { return !one.received.empty(); }));
    EXPECT_EQ("back", one.received.front().frame.header);
  }
}

TEST(TransportChoice, ALoopThatStandsStillHoldsBackASenderByGrpc) {
  constexpr std::size_t kFramesMax = 600;  // 150 MiB: far more than windows and sockets hold
  End one(1), two(2);
  one.choice = two.choice = TransportChoice::kGrpc;
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(two.Start());
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] { return one.AllUp(two.broker); }));
  const Slice payload = Pattern(256 << 10, 1);
  for (const auto& ends : {std::pair{&one, &two}, {&two, &one}}) {
    End& from = *ends.first;
    End& to = *ends.second;
    std::size_t sent = 0;
    const auto send = [&] {
      return from.transport->Send(to.broker, Lane::kData, {std::to_string(sent), {payload}});
    };
    bool taken = true;
    while (taken && sent < kFramesMax) {
      taken = false;
      if (RunFor({&from}, std::chrono::seconds(1), [&] { return taken = taken || send(); })) ++sent;
    }
    ASSERT_LT(sent, kFramesMax);
    ASSERT_TRUE(RunUntil({&from, &to}, [&] { return to.received.size() == sent; }));
    EXPECT_EQ(std::to_string(sent - 1), to.received.back().frame.header);
  }
}

TEST(TransportChoice, SocketsRefuseGrpcAndBothEndsSayWhy) {
  End one(1), two(2);
  one.choice = TransportChoice::kGrpc;
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(two.Start());
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] {
    return !one.up.empty() || one.transport->Reach(two.broker).problem.contains("peer_transport");
  }));
  EXPECT_TRUE(one.up.empty());
  EXPECT_TRUE(two.log.Say("it uses gRPC, but peer_transport is 'sockets' on this broker"));
}

}  // namespace
}  // namespace kronika::raft
