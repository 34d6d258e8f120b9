// The real transport with further links. Each shard has a thread, and reports what it sees to its
// broker's main loop, which runs on the test's thread.
#include <algorithm>
#include <cerrno>
#include <fstream>
#include <optional>
#include <set>
#include <utility>

#include "base/runtime/loop_thread.h"
#include "cmd/kronika/security/cert_authority.h"
#include "raft/peers/link_hello.h"
#include "raft/peers/peer_name.h"
#include "raft/peers/socket.h"
#include "raft/peers/socket_peer_stream.h"
#include "tests/unit/base/files_world.h"
#include "tests/unit/raft_group/transport_ends.h"

namespace kronika::raft::further_links_test {
namespace {

// Link and lane.
using Route = std::pair<LinkId, Lane>;

// Those of the main link, too.
std::vector<Route> RoutesOf(std::size_t further_links) {
  std::vector<Route> out;
  for (std::size_t link = 0; link <= further_links; ++link) {
    for (const Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp})
      out.emplace_back(static_cast<LinkId>(link), lane);
  }
  return out;
}

std::string NameOf(Route route) {
  return std::to_string(route.first) + "/" + std::to_string(std::to_underlying(route.second));
}

// A broker that has one peer.
class ShardedEnd {
 public:
  struct Arrival {
    std::size_t shard;
    Received received;
  };

  ShardedEnd(int id, std::size_t shards) : end(id), shards_(shards) {}
  ~ShardedEnd() {
    for (const auto& thread : threads_) thread->Stop();
    end.transport.reset();
  }

  void Start(PeerTlsOptions tls) {
    PeerHello hello = end.Hello();
    hello.process_nonce = nonce();
    hello.shards = shards_;
    auto made = PeerTransport::Start(
        end.loop, end.log,
        {.listen_address = end.address(), .self = end.broker, .tls = std::move(tls)},
        {.hello = [hello] { return hello; }, .check = [](const PeerHello&) { return Status(); }});
    end.transport = std::move(made).value();
    transports_.push_back(end.transport.get());
    for (std::size_t shard = 1; shard <= shards_; ++shard) {
      threads_.push_back(
          std::make_unique<LoopThread>("shard", AsioLoopOptions{.clock_of = &end.loop}));
      transports_.push_back(&end.transport->AddShard(threads_.back()->loop()));
    }
    for (std::size_t shard = 0; shard <= shards_; ++shard) SetHandlers(shard);
    for (const auto& thread : threads_) thread->Start();
  }
  // Runs `work` on the loop that has the link.
  void OnLoopOf(LinkId link, std::function<void(Transport&)> work) {
    const std::size_t shard = ShardOfLink(link, shards_);
    AsioLoop& loop = shard == 0 ? end.loop : threads_[shard - 1]->loop();
    loop.Post([transport = transports_[shard], work = std::move(work)] { work(*transport); });
  }
  bool AllUp(std::size_t further_links) {
    return std::ranges::all_of(RoutesOf(further_links), [this](Route route) { return up[route]; });
  }
  std::size_t shards() const { return shards_; }
  std::uint64_t nonce() const { return 100 + static_cast<std::uint64_t>(end.broker.value); }

  End end;
  std::vector<Arrival> arrivals;
  std::map<Route, bool> up;
  std::set<Route> fallen;

 private:
  void SetHandlers(std::size_t shard) {
    const auto on_frame = [this, shard](BrokerId from, Lane lane, Frame frame) {
      end.loop.Post([this, arrival = Arrival{shard, {from, lane, std::move(frame)}}] {
        arrivals.push_back(arrival);
      });
    };
    const auto on_peer = [this, shard](PeerState state) {
      end.loop.Post([this, shard, state] {
        EXPECT_EQ(shard, ShardOfLink(state.link, shards_));
        up[{state.link, state.lane}] = state.up;
        if (!state.up) fallen.emplace(state.link, state.lane);
      });
    };
    transports_[shard]->SetHandlers(on_frame, on_peer);
  }

  const std::size_t shards_;
  std::vector<std::unique_ptr<LoopThread>> threads_;
  std::vector<Transport*> transports_;  // by shard
};

class FurtherLinksTest : public testing::TestWithParam<PeerTlsStep> {
 protected:
  // Broker 1 dials.
  bool Connect(std::size_t shards_of_one, std::size_t shards_of_two) {
    one_ = std::make_unique<ShardedEnd>(1, shards_of_one);
    two_ = std::make_unique<ShardedEnd>(2, shards_of_two);
    links_ = std::max(shards_of_one, shards_of_two);
    one_->Start(TlsOf(one_->end));
    two_->Start(TlsOf(two_->end));
    one_->end.transport->SetPeerAddress(two_->end.broker, two_->end.address());
    return Await([this] { return AllUp(); });
  }
  bool AllUp() { return one_->AllUp(links_) && two_->AllUp(links_); }
  bool Await(const std::function<bool()>& condition) {
    return RunUntil({&one_->end, &two_->end}, condition);
  }

  // Sends a frame on every lane of every link.
  void ExpectFramesArrive(ShardedEnd& from, ShardedEnd& to) {
    constexpr std::size_t kPayloadBytes = 100'000;
    to.arrivals.clear();
    for (const Route& route : RoutesOf(links_)) {
      from.OnLoopOf(route.first, [route, peer = to.end.broker](Transport& transport) {
        Frame frame{
            .header = NameOf(route), .payload = {Pattern(kPayloadBytes, 1)}, .link = route.first};
        EXPECT_TRUE(transport.Send(peer, route.second, std::move(frame))) << NameOf(route);
      });
    }
    ASSERT_TRUE(Await([&] { return to.arrivals.size() == RoutesOf(links_).size(); }));
    for (const auto& [shard, received] : to.arrivals) {
      EXPECT_EQ(received.from, from.end.broker);
      EXPECT_EQ(received.frame.header, NameOf({received.frame.link, received.lane}));
      EXPECT_EQ(TotalSize(received.frame.payload), kPayloadBytes);
      EXPECT_EQ(shard, ShardOfLink(received.frame.link, to.shards()));
    }
  }

  // Calls broker 2 without TLS. False: it hangs up without a word.
  bool GetsStream(const LinkHello& hello) {
    const Descriptor socket = ConnectTo(two_->end.address(), std::chrono::seconds(5)).value();
    const std::string bytes = hello.Encode() + std::string(kPeerPreface);
    EXPECT_EQ(::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
    std::optional<bool> answered;
    EXPECT_TRUE(Await([&] {
      if (answered) return true;
      char first = 0;
      const auto count = ::recv(socket.get(), &first, 1, MSG_DONTWAIT);
      if (count >= 0 || errno != EAGAIN) answered = count > 0;
      return answered.has_value();
    }));
    return answered.value_or(false);
  }

  PeerTlsOptions TlsOf(const End& end) {
    if (GetParam() == PeerTlsStep::kOff) return {};
    const auto pair = authority_.Issue({.use = cmd::CertUse::kPeer,
                                        .common_name = "peer",
                                        .uri = PeerUri("c", end.broker),
                                        .days = 1});
    const std::string own = folder_.path() + "/" + std::to_string(end.port);
    std::ofstream(own) << pair->certificate << pair->key;
    std::ofstream(own + ".ca") << authority_.certificates();
    return {.step = GetParam(),
            .files = {.certificate = own, .key = own, .authority = own + ".ca"},
            .cluster = "c"};
  }

  TemporaryFolder folder_;
  cmd::CertAuthority authority_ = *cmd::CertAuthority::Open(*cmd::CertAuthority::Create("peers"));
  std::unique_ptr<ShardedEnd> one_, two_;
  std::size_t links_ = 0;
};

TEST_P(FurtherLinksTest, FramesReachTheShardOfTheirLink) {
  const std::pair<std::size_t, std::size_t> rows[] = {{0, 2}, {2, 0}, {2, 4}, {4, 2}};
  for (const auto& [of_one, of_two] : rows) {
    SCOPED_TRACE(std::to_string(of_one) + " and " + std::to_string(of_two) + " shards");
    ASSERT_TRUE(Connect(of_one, of_two));
    ExpectFramesArrive(*one_, *two_);
    ExpectFramesArrive(*two_, *one_);
  }
}

TEST_P(FurtherLinksTest, LinksFallWithTheMainLivenessLaneAndComeBack) {
  ASSERT_TRUE(Connect(2, 4));
  std::set<Route> expected{Route(kMainLink, Lane::kLiveness)};
  for (const Route& route : RoutesOf(links_)) {
    if (route.first != kMainLink) expected.insert(route);
  }
  one_->end.transport->Reset(two_->end.broker, kMainLink, Lane::kLiveness);
  ASSERT_TRUE(Await([&] { return one_->fallen == expected && two_->fallen == expected; }));
  ASSERT_TRUE(Await([&] { return AllUp(); }));
  ExpectFramesArrive(*one_, *two_);
}

TEST_P(FurtherLinksTest, ALaneThatTheAcceptorResetsIsDialledAgainAlone) {
  ASSERT_TRUE(Connect(2, 2));
  const Route reset(LinkId{2}, Lane::kData);
  two_->OnLoopOf(reset.first, [reset, peer = one_->end.broker](Transport& transport) {
    transport.Reset(peer, reset.first, reset.second);
  });
  ASSERT_TRUE(Await([&] { return !one_->fallen.empty() && !two_->fallen.empty() && AllUp(); }));
  ExpectFramesArrive(*two_, *one_);
  EXPECT_EQ(one_->fallen, std::set<Route>{reset});
  EXPECT_EQ(two_->fallen, std::set<Route>{reset});
}

TEST_P(FurtherLinksTest, OnlyAHelloThatFitsTheMainLinkGetsAStream) {
  ASSERT_TRUE(Connect(2, 2));
  const LinkHello right{one_->end.broker, one_->nonce(), two_->nonce(), 1, Lane::kData};
  std::vector<LinkHello> wrong(5, right);
  ++wrong[0].dialler_process;
  ++wrong[1].acceptor_process;
  wrong[2].dialler = BrokerId{3};
  wrong[3].link = 3;
  wrong[4].link = kMainLink;
  for (std::size_t i = 0; i < wrong.size(); ++i) EXPECT_FALSE(GetsStream(wrong[i])) << i;
  ExpectFramesArrive(*one_, *two_);
  EXPECT_TRUE(two_->fallen.empty());
  EXPECT_EQ(GetsStream(right), GetParam() == PeerTlsStep::kOff) << "TLS, if the main link has it";
}

// At kDial a caller without TLS passes the port, so the link itself has to refuse it.
INSTANTIATE_TEST_SUITE_P(Steps, FurtherLinksTest,
                         testing::Values(PeerTlsStep::kOff, PeerTlsStep::kDial));

TEST(LinkHelloBytes, ComeBack) {
  const LinkHello hello{BrokerId{7}, UINT64_MAX, 5, 64, Lane::kCatchUp};
  const std::string bytes = hello.Encode();
  EXPECT_EQ(bytes.size(), LinkHello::kBytes);
  EXPECT_EQ(bytes.front(), LinkHello::kFirstByte);
  const LinkHello decoded = LinkHello::Decode(bytes).value();
  EXPECT_EQ(decoded.dialler, hello.dialler);
  EXPECT_EQ(decoded.dialler_process, hello.dialler_process);
  EXPECT_EQ(decoded.acceptor_process, hello.acceptor_process);
  EXPECT_EQ(decoded.link, hello.link);
  EXPECT_EQ(decoded.lane, hello.lane);
}

TEST(LinkHelloBytes, AnotherSizeMagicOrLaneAndTheMainLinkAreRefused) {
  const std::string bytes = LinkHello{.dialler = BrokerId{7}, .link = 1}.Encode();
  ASSERT_TRUE(LinkHello::Decode(bytes));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(LinkHello::Decode(bytes.substr(0, size))) << size;
  EXPECT_FALSE(LinkHello::Decode(bytes + "x"));
  EXPECT_FALSE(LinkHello::Decode("Link2" + bytes.substr(5)));
  EXPECT_FALSE(LinkHello::Decode(bytes.substr(0, bytes.size() - 1) + static_cast<char>(kLanes)));
  EXPECT_FALSE(LinkHello::Decode(LinkHello{.dialler = BrokerId{7}}.Encode()));
}

}  // namespace
}  // namespace kronika::raft::further_links_test
