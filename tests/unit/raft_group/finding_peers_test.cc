// How two real transports find each other when only one of them knows where the other is, when both
// dial at once, and what is said of a peer that is not there.
#include <gtest/gtest.h>
#include <netinet/tcp.h>
#include <sys/resource.h>

#include "raft/peers/socket.h"
#include "tests/unit/raft_group/transport_ends.h"

namespace kronika::raft {
namespace {

using std::chrono::milliseconds;

bool AllUp(End& one, End& two) {
  return one.AllUp(two.broker) && two.AllUp(one.broker);
}

TEST(FindingPeers, TheHigherIdDialsWhomNobodyElseReaches) {
  End one(1), two(2);
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(two.Start());
  one.transport->SetPeerAddress(two.broker, "127.0.0.1:1");  // where it was
  two.transport->SetPeerAddress(one.broker, one.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] { return AllUp(one, two); }));
  ASSERT_TRUE(two.transport->Send(one.broker, Lane::kData, {"here", {}}));
  ASSERT_TRUE(one.transport->Send(two.broker, Lane::kData, {"there", {}}));
  ASSERT_TRUE(
      RunUntil({&one, &two}, [&] { return one.received.size() == 1 && two.received.size() == 1; }));
}

// The node file is right, and what the cluster remembers is not.
TEST(FindingPeers, EveryKnownAddressIsTried) {
  End one(1), two(2);
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(two.Start());
  one.transport->SetPeerAddress(two.broker, "127.0.0.1:1", AddressFrom::kNodeFile);
  one.transport->SetPeerAddress(two.broker, one.address(), AddressFrom::kCluster);
  one.transport->SetPeerAddress(two.broker, two.address(), AddressFrom::kFounding);
  ASSERT_TRUE(RunUntil({&one, &two}, [&] { return AllUp(one, two); }));
  EXPECT_FALSE(one.log.Say("rejected")) << "that it reached itself is nobody's fault";
}

// Whoever dials at which moment: soon there is one stream a lane, and it stays.
TEST(FindingPeers, WhoDialAtOnceDoNotCutEachOtherOff) {
  for (int round = 0; round < 5; ++round) {
    End one(1), two(2);
    one.higher_id_waits = two.higher_id_waits = milliseconds(round);
    ASSERT_TRUE(one.Start());
    ASSERT_TRUE(two.Start());
    two.transport->SetPeerAddress(one.broker, one.address());
    RunFor({&two}, milliseconds(round / 2), [] { return false; });
    one.transport->SetPeerAddress(two.broker, two.address());
    ASSERT_TRUE(RunUntil({&one, &two}, [&] { return AllUp(one, two); }));
    RunFor({&one, &two}, milliseconds(100), [] { return false; });
    ASSERT_TRUE(RunUntil({&one, &two}, [&] { return AllUp(one, two); }));
    const std::size_t changes = one.states.size() + two.states.size();
    EXPECT_FALSE(RunFor({&one, &two}, milliseconds(200),
                        [&] { return one.states.size() + two.states.size() != changes; }))
        << "round " << round;
  }
}

// What the higher id dialled at the same moment may come late: the lower id's stream stays. Later
// it means that the other side has lost that one.
TEST(FindingPeers, ALateStreamOfTheHigherIdTakesNoPlace) {
  End one(1), two(2), late(2);  // the last two stand for one process
  late.higher_id_waits = Duration{};
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(two.Start());
  ASSERT_TRUE(late.Start());
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] { return AllUp(one, two); }));
  late.transport->SetPeerAddress(one.broker, one.address());
  EXPECT_FALSE(RunFor({&one, &two, &late}, milliseconds(500),
                      [&] { return late.up[{one.broker, Lane::kData}]; }));
  EXPECT_EQ(3U, one.states.size()) << "nothing happened to the streams that were there";
  EXPECT_TRUE(RunUntil({&one, &two, &late}, [&] { return late.AllUp(one.broker); }));
}

TEST(FindingPeers, WhyAPeerIsNotReachedIsSaid) {
  End one(1), two(2), three(3);
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(three.Start());
  const auto says = [&](std::string_view what) {
    return RunUntil({&one, &three}, [&] {
      return one.transport->Reach(two.broker).problem.find(what) != std::string::npos;
    });
  };
  one.transport->SetPeerAddress(two.broker, two.address());
  EXPECT_TRUE(says(two.address() + ": connection refused"));
  one.transport->SetPeerAddress(two.broker, "no..name:9192");
  EXPECT_TRUE(says("unknown host 'no..name'"));
  one.transport->SetPeerAddress(two.broker, one.address());
  EXPECT_TRUE(says("this address is this broker's own peer_listener"));
  one.transport->SetPeerAddress(two.broker, three.address());
  EXPECT_TRUE(says("broker 3 responded at the address of broker 2"));
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(two.Start(
      [](const PeerHello&) -> Status { return Fail(ErrorCode::kFenced, "an unwelcome guest"); }));
  EXPECT_TRUE(RunUntil({&one, &two}, [&] {
    return one.transport->Reach(two.broker).problem.find("an unwelcome guest") != std::string::npos;
  }));
}

// Accepting fails for a moment: whoever waits is taken afterwards, and so is everybody later.
TEST(FindingPeers, ALackOfDescriptorsPasses) {
  End one(1), two(2);
  ASSERT_TRUE(one.Start());
  ASSERT_TRUE(two.Start());
  const Descriptor caller(socket(AF_INET, SOCK_STREAM, 0));
  rlimit before{};
  ASSERT_EQ(0, getrlimit(RLIMIT_NOFILE, &before));
  rlimit none = before;
  none.rlim_cur = static_cast<rlim_t>(caller.get()) + 1;
  std::vector<Descriptor> lower;
  while (lower.empty() || lower.back().get() < caller.get()) lower.emplace_back(dup(0));
  ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &none));
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(two.port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(0, connect(caller.get(), reinterpret_cast<sockaddr*>(&to), sizeof to));
  two.loop.RunUntil([] { return false; }, milliseconds(50));
  ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &before));
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] { return AllUp(one, two); }));
}

TEST(FindingPeers, ASilentConnectionHasAnEnd) {
  const auto listening = ListenAt("127.0.0.1:0");
  ASSERT_TRUE(listening);
  sockaddr_in at{};
  socklen_t size = sizeof at;
  ASSERT_EQ(0, getsockname(listening->front().get(), reinterpret_cast<sockaddr*>(&at), &size));
  const auto connected =
      ConnectTo("127.0.0.1:" + std::to_string(ntohs(at.sin_port)), milliseconds(1000));
  ASSERT_TRUE(connected) << connected.error().Describe();
  int silence_ms = 0;
  int asks = 0;
  size = sizeof silence_ms;
  getsockopt(connected->get(), IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, &size);
  getsockopt(connected->get(), SOL_SOCKET, SO_KEEPALIVE, &asks, &size);
  EXPECT_EQ(6000, silence_ms);
  EXPECT_EQ(1, asks);
}

TEST(FindingPeers, AWildcardIsOfItsOwnFamily) {
  const auto four = ListenAt("0.0.0.0:0");
  ASSERT_TRUE(four);
  ASSERT_EQ(1U, four->size());
  sockaddr_storage at{};
  socklen_t size = sizeof at;
  getsockname(four->front().get(), reinterpret_cast<sockaddr*>(&at), &size);
  EXPECT_EQ(AF_INET, at.ss_family);
  EXPECT_FALSE(OnlyThisMachine(*four));
  EXPECT_TRUE(OnlyThisMachine(*ListenAt("localhost:0")));
  EXPECT_EQ(ErrorCode::kInvalidArgument, ListenAt("192.0.2.1:9192").error().code);
}

}  // namespace
}  // namespace kronika::raft
