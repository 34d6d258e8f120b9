// Clients without sockets on a RequestMemory of 8 MiB.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/net/request_memory.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/net/connection_fakes.h"

namespace kronika::broker::net::request_memory_test {

using std::chrono::seconds;

inline constexpr std::size_t kMiB = 1024 * 1024;
inline constexpr std::size_t kAllowance =
    FrameReader::kBlockBytesMin;  // of who sent nothing whole yet

// A client that has `to_send` for the broker, and its connection.
class Client {
 public:
  Client(std::uint64_t id, std::shared_ptr<RequestMemory> memory)
      : connection_(std::make_shared<Connection>(
            ConnectionLimits{}, Peer{.id = id, .address = "client:" + std::to_string(id)}, &stream,
            &sink, std::move(memory))) {
    connection_->Start();
  }
  // One read's worth of it; false: nothing is taken now.
  bool Send() {
    if (!stream.receiving) return false;
    const auto next = std::string_view(to_send).substr(sent, stream.room.size());
    const std::size_t taken = Feed(*connection_, stream, next);
    sent += taken;
    return taken > 0;
  }
  // `of_it` bytes, with the size field, of a request of `frame_bytes`.
  void Begin(std::size_t frame_bytes, std::size_t of_it) {
    to_send.assign(of_it, 'x');
    StoreBe(reinterpret_cast<std::byte*>(to_send.data()), static_cast<std::int32_t>(frame_bytes));
    sent = 0;
  }
  void Answer() {
    sink.Reply(sink.requests.size() - 1, "yes");
    FinishSend();
  }
  void FinishSend() {
    ASSERT_TRUE(stream.sending);
    stream.sending = false;
    connection_->OnSent();
  }
  void Lose() {
    connection_->OnLost();
    connection_.reset();
  }
  bool all_sent() const { return sent == to_send.size(); }

  FakeStream stream;
  FakeSink sink;
  std::string to_send;
  std::size_t sent = 0;

 private:
  std::shared_ptr<Connection> connection_;
};

class RequestMemoryTest : public testing::Test {
 protected:
  Client& Add() {
    clients.push_back(std::make_unique<Client>(clients.size(), memory));
    return *clients.back();
  }
  Client& AddAndSend(std::size_t frame_bytes, std::size_t of_it) {
    Client& client = Add();
    client.Begin(frame_bytes, of_it);
    SendAll();
    return client;
  }
  // Everybody sends in turn, until nothing more is taken; answers what is whole.
  void SendAll() {
    for (bool moved = true; moved;) {
      moved = false;
      for (auto& client : clients) {
        moved |= client->Send();
        charged_max = std::max(charged_max, memory->stats().charged);
        if (!client->sink.waiting.empty()) client->Answer();
      }
    }
  }
  std::size_t Arrived() const {
    std::size_t out = 0;
    for (const auto& client : clients) {
      if (!client->stream.closed && client->sink.requests.empty()) out += client->sent;
    }
    return out;
  }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  LogLines log{LogLevel::kWarn};
  std::shared_ptr<RequestMemory> memory = std::make_shared<RequestMemory>(
      &loop, &log, RequestMemoryOptions{.bytes_max = 8 * kMiB, .silence_max = seconds(10)});
  std::vector<std::unique_ptr<Client>> clients;
  std::size_t charged_max = 0;
};

}  // namespace kronika::broker::net::request_memory_test
