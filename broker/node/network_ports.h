// NetworkPorts: gives each network loop its sockets and its part of the memory for requests, and
// brings what the loops have counted to the main loop, whose metrics show the broker as a whole.
//
// On the main loop. It is destroyed after the network loops have stopped.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "base/runtime/asio_loop.h"
#include "base/scope.h"
#include "broker/kafka/network/network_loops.h"
#include "broker/net/moved_connections.h"

namespace kronika::broker {

// What a loop that serves clients holds now, and has counted since the start.
struct ClientLoad {
  net::MovedConnections::Stats moved = {};
  net::RequestMemoryStats request_memory = {};
  net::FetchMemoryStats fetch_memory = {};
  std::uint64_t deferred = 0;  // as FairScheduler::waits()

  void Add(const ClientLoad& other);
};

class NetworkPorts {
 public:
  // All of it outlives this object. The last four belong to the main loop.
  struct Environment {
    Loop& loop;
    Log& log;
    NetworkLoops& network;
    std::function<AsioLoop&(std::size_t position)> loop_at;
    net::RequestMemoryOptions memory_options;
    net::RequestMemory& memory;
    const net::FairScheduler& scheduler;
    net::RequestTimes& times;
    Dispatcher& dispatcher;
  };

  explicit NetworkPorts(Environment environment);
  ~NetworkPorts();

  std::vector<Remote<net::MovedConnections>> connections() const;
  // Adds the loops' requests, errors, times and traffic to the main loop's. That also happens every
  // second by itself. `done` may run inside the call, and does not wait long for a stalled loop.
  void Gather(Thunk done);
  // By position, as last gathered.
  const std::vector<ClientLoad>& loads() const { return loads_; }

 private:
  struct Port;

  void GatherRegularly();

  const Environment environment_;
  std::shared_ptr<SharedLimit> main_excess_;
  std::vector<std::unique_ptr<Port>> ports_;
  std::vector<ClientLoad> loads_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
