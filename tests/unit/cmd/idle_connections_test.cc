// Connections that a Cluster keeps, and that the broker closes while they are idle.
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <mutex>
#include <thread>

#include "base/bytes.h"
#include "base/descriptor.h"
#include "client/admin/configs.h"
#include "proto/kafka/describe_configs.h"
#include "tests/unit/cmd/fake_broker.h"

namespace kronika::client {
namespace {

// A FakeBroker behind a port, with a thread for each connection.
class IdleConnections : public testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    ASSERT_EQ(::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    ASSERT_EQ(::listen(listener_.get(), 8), 0);
    broker_.emplace(ntohs(address.sin_port));
    broker_->Serve<kafka::DescribeConfigsRequest>([](const auto&, auto&) {});
    acceptor_ = std::jthread([this] { Accept(); });
  }
  void TearDown() override {
    ::shutdown(listener_.get(), SHUT_RDWR);
    acceptor_ = {};
    CloseAll();
  }

  // Returns how many connections there were.
  std::size_t CloseAll() {
    const std::scoped_lock lock(mutex_);
    for (const Descriptor& each : sockets_) ::shutdown(each.get(), SHUT_RDWR);
    threads_.clear();
    return std::exchange(sockets_, {}).size();
  }

  std::optional<FakeBroker> broker_;

 private:
  void Accept() {
    for (int socket = 0; (socket = ::accept(listener_.get(), nullptr, nullptr)) >= 0;) {
      const std::scoped_lock lock(mutex_);
      sockets_.emplace_back(socket);
      threads_.emplace_back([this, socket] { Talk(socket); });
    }
  }
  void Talk(int socket) {
    std::array<std::byte, 4> size{};
    while (::recv(socket, size.data(), size.size(), MSG_WAITALL) == std::ssize(size)) {
      Slice request = Slice::Allocate(LoadBe<std::uint32_t>(size.data()));
      if (::recv(socket, request.mutable_bytes().data(), request.size(), MSG_WAITALL) <= 0) return;
      const Slice answer = broker_->Answer(std::move(request));
      StoreBe(size.data(), static_cast<std::uint32_t>(answer.size()));
      const Slice frame = Flatten({Slice::CopyOf(size), answer});
      ::send(socket, frame.data(), frame.size(), MSG_NOSIGNAL);
    }
  }

  const Descriptor listener_{::socket(AF_INET, SOCK_STREAM, 0)};
  std::mutex mutex_;
  std::vector<Descriptor> sockets_;
  std::vector<std::jthread> threads_;
  std::jthread acceptor_;
};

TEST_F(IdleConnections, AClosedOneIsReplacedAndAnOpenOneKept) {
  Cluster cluster({.brokers = {broker_->address()}});
  for (int round = 0; round < 2; ++round) {
    for (int request = 0; request < 2; ++request) {
      EXPECT_TRUE(cluster.Describe(std::nullopt));
      EXPECT_TRUE(DescribeConfigs(cluster, ConfigOwner::Broker(1)));
    }
    EXPECT_EQ(CloseAll(), 2U) << "one to any broker, one to broker 1";
  }
}

TEST_F(IdleConnections, OneThatWasUnusedForTooLongIsReplaced) {
  Cluster cluster({.brokers = {broker_->address()}, .idle_max = Milliseconds(0)});
  EXPECT_TRUE(cluster.Describe(std::nullopt));
  EXPECT_TRUE(cluster.Describe(std::nullopt));
  EXPECT_EQ(CloseAll(), 2U);
}

// A producer with acks 0 learns in no other way that its leader has moved.
TEST_F(IdleConnections, ClosingAfterAnUnansweredRequestIsReportedOnce) {
  Cluster cluster({.brokers = {broker_->address()}});
  ASSERT_TRUE(cluster.Describe(std::nullopt));
  ASSERT_TRUE(cluster.To(1).value()->Send(kafka::MetadataRequest(), 12, Now(), false));
  CloseAll();
  EXPECT_FALSE(cluster.To(1));
  EXPECT_TRUE(cluster.To(1));
}

}  // namespace
}  // namespace kronika::client
