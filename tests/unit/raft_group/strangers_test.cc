// Peers that get no stream: releases that are too old, and callers that are no brokers.
#include <grpc/support/log.h>
#include <gtest/gtest.h>
#include <poll.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "raft/peers/grpc_streams.h"
#include "raft/peers/socket.h"
#include "tests/unit/raft_group/transport_ends.h"

namespace kronika::raft {
namespace {

// The preface and a hello of broker 2 without `loops`, written by hand as raft.proto says.
std::string HelloWithoutLoops(char cluster, std::string_view more_fields = "") {
  const std::string fields = std::string("\x08\x02\x12\x01") + cluster + "\x18\x02\x22\x10" +
                             std::string(16, '\0') + std::string(more_fields);
  const std::string hello = fields + '\x55' + LeWriter().Int(crc32c::Value(AsBytes(fields))).Take();
  return std::string("kronika\n\0\0\0", 11) + static_cast<char>(hello.size()) + hello;
}

class OlderPeers : public testing::Test {
 protected:
  using Signs = std::vector<std::pair<BrokerId, OlderSign>>;

  void SetUp() override {
    one_.on_older = [this](BrokerId peer, OlderSign sign) { signs_.emplace_back(peer, sign); };
    ASSERT_TRUE(one_.Start());
  }
  // Returns what broker 1 has said until it hung up.
  std::string Exchange(const Descriptor& socket, const std::string& bytes) {
    EXPECT_EQ(std::ssize(bytes), ::write(socket.get(), bytes.data(), bytes.size()));
    std::string heard;
    EXPECT_TRUE(RunUntil({&one_}, [&] {
      char byte = 0;
      const ssize_t count = ::recv(socket.get(), &byte, 1, MSG_DONTWAIT);
      if (count > 0) heard += byte;
      return count == 0 || (count < 0 && errno != EAGAIN);
    }));
    return heard;
  }
  std::string Call(const std::string& bytes) {
    return Exchange(ConnectTo(one_.address(), std::chrono::seconds(1)).value(), bytes);
  }
  // Returns why broker 1 does not reach broker 2.
  std::string AnswerDial(const std::string& bytes) {
    const std::string address = "127.0.0.1:" + std::to_string(FreePort());
    const auto listening = ListenAt(address).value();
    one_.transport->SetPeerAddress(kTwo, address);
    pollfd waiting{.fd = listening.front().get(), .events = POLLIN, .revents = 0};
    if (!RunUntil({&one_}, [&] { return ::poll(&waiting, 1, 0) == 1; })) return "not dialled";
    Exchange(Descriptor(::accept(waiting.fd, nullptr, nullptr)), bytes);
    EXPECT_TRUE(RunUntil({&one_}, [&] { return !signs_.empty(); }));
    return one_.transport->Reach(kTwo).problem;
  }

  static constexpr BrokerId kTwo{2};
  Signs signs_;
  End one_{1};
};

TEST_F(OlderPeers, ACallerIsReportedAndGetsNoAnswer) {
  EXPECT_EQ(Call(HelloWithoutLoops('d')), "kronika\n");
  EXPECT_EQ(signs_, Signs{}) << "it is of another cluster";
  EXPECT_EQ(Call(HelloWithoutLoops('c')), "kronika\n");
  EXPECT_EQ(signs_, (Signs{{kTwo, OlderSign::kHello}}));
  EXPECT_TRUE(one_.states.empty());
}

TEST_F(OlderPeers, ADialledOneIsReported) {
  EXPECT_TRUE(AnswerDial(HelloWithoutLoops('c')).contains("too old for a rolling upgrade"));
  EXPECT_EQ(signs_, (Signs{{kTwo, OlderSign::kHello}}));
  EXPECT_TRUE(one_.states.empty());
}

TEST_F(OlderPeers, AnAnswerInHttp2IsReported) {
  EXPECT_TRUE(AnswerDial({"\0\0\0\4\0\0\0\0\0", 9}).contains("responds with HTTP/2"));
  EXPECT_EQ(signs_, (Signs{{kTwo, OlderSign::kHttp2}}));
}

// The previous release names no loops while its data directory is empty.
TEST_F(OlderPeers, AnUnformattedBrokerIsNone) {
  EXPECT_NE(Call(HelloWithoutLoops('c', "\xF2\x01\x01r")), "kronika\n");
  EXPECT_EQ(signs_, Signs{});
}

// A client that was given the port for brokers: the log names it.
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
TEST(Grpc, TheReasonWhyItEndsTheProcessIsKept) {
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
