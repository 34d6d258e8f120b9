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
  EXPECT_TRUE(two.log.Say("it speaks gRPC, and peer_transport is 'sockets' here"));
}

}  // namespace
}  // namespace kronika::raft
