// The real transport with TLS, in one process, so that the sanitizers see it. Whole brokers are in
// tests/chaos/test_peer_tls.py.
#include <fstream>

#include "cmd/kronika/security/cert_authority.h"
#include "raft/peers/peer_name.h"
#include "tests/unit/base/files_world.h"
#include "tests/unit/raft_group/transport_ends.h"

namespace kronika::raft {
namespace {

class PeerTlsTest : public testing::TestWithParam<TransportChoice> {
 protected:
  // Its hello says that it is `claims`.
  void Start(End& end, PeerTlsStep step, BrokerId claims) {
    const auto pair = authority_.Issue({.use = cmd::CertUse::kPeer,
                                        .common_name = "peer",
                                        .uri = PeerUri("c", end.broker),
                                        .days = 1});
    const std::string own = folder_.path() + "/" + std::to_string(end.port);
    std::ofstream(own) << pair->certificate << pair->key;
    std::ofstream(own + ".ca") << authority_.certificates();
    PeerHello hello = end.Hello();
    hello.broker = claims;
    auto made = PeerTransport::Start(
        end.loop, end.log,
        {.listen_address = end.address(),
         .self = end.broker,
         .tls = {.step = step,
                 .files = {.certificate = own, .key = own, .authority = own + ".ca"},
                 .cluster = "c"},
         .choice = GetParam()},
        {.hello = [hello] { return hello; }, .check = [](const PeerHello&) { return Status(); }});
    end.transport = std::move(made).value();
    end.transport->SetHandlers(
        [&end](BrokerId from, Lane lane, Frame frame) {
          end.received.push_back({from, lane, std::move(frame)});
        },
        [&end](PeerState state) { end.up[{state.peer, state.lane}] = state.up; });
  }

 private:
  TemporaryFolder folder_;
  cmd::CertAuthority authority_ = *cmd::CertAuthority::Open(*cmd::CertAuthority::Create("peers"));
};

TEST_P(PeerTlsTest, NeighbouringStepsReachEachOtherWhoeverDials) {
  using enum PeerTlsStep;
  for (const auto& steps : {std::pair{kOff, kAccept},
                            {kAccept, kOff},
                            {kAccept, kDial},
                            {kDial, kAccept},
                            {kDial, kRequire},
                            {kRequire, kDial}}) {
    End one{1}, two{2};
    Start(one, steps.first, one.broker);
    Start(two, steps.second, two.broker);
    one.transport->SetPeerAddress(two.broker, two.address());
    ASSERT_TRUE(RunUntil({&one, &two}, [&] { return one.AllUp(two.broker); }));
    EXPECT_EQ(steps.first < kDial ? 3U : 0U, two.transport->TlsState().plain_connections);
    EXPECT_EQ(GetParam() == TransportChoice::kGrpc ? 3U : 0U, two.transport->GrpcLanes());
    ASSERT_TRUE(one.transport->Send(two.broker, Lane::kData,
                                    {.header = "h", .payload = {Pattern(700'000, 1)}}));
    ASSERT_TRUE(RunUntil({&one, &two}, [&] { return !two.received.empty(); }));
    EXPECT_EQ(700'001U, two.received.front().frame.size());
  }
}

TEST_P(PeerTlsTest, AHelloHasToNameTheBrokerOfItsCertificate) {
  End one{1}, two{2};
  Start(one, PeerTlsStep::kRequire, BrokerId{3});
  Start(two, PeerTlsStep::kRequire, two.broker);
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] {
    return !two.up.empty() || two.log.Say("does not match its certificate");
  }));
  EXPECT_TRUE(two.up.empty());
}

// The end that dials holds the answer to the certificate, too.
TEST_P(PeerTlsTest, AnAnswerHasToNameTheBrokerOfItsCertificate) {
  End one{1}, two{2};
  Start(one, PeerTlsStep::kRequire, one.broker);
  Start(two, PeerTlsStep::kRequire, BrokerId{3});
  one.transport->SetPeerAddress(two.broker, two.address());
  ASSERT_TRUE(RunUntil({&one, &two}, [&] {
    return !one.up.empty() || one.log.Say("does not match its certificate");
  }));
  EXPECT_TRUE(one.up.empty());
}

INSTANTIATE_TEST_SUITE_P(Transports, PeerTlsTest,
                         testing::Values(TransportChoice::kSockets, TransportChoice::kGrpc));

}  // namespace
}  // namespace kronika::raft
