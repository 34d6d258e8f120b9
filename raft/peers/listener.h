// PeerListener: accepts the connections of other brokers on a thread of its own.
//
// Whoever is out of descriptors or memory lets callers wait and tries again; whoever hung up
// meanwhile, as the tries of a broker that stood still, is passed over.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/runtime/worker_pool.h"
#include "raft/peers/socket.h"

namespace kronika::raft {

class PeerListener {
 public:
  using Taker = std::function<void(Descriptor connected)>;  // on the listener's thread

  // As ListenAt().
  static Result<std::unique_ptr<PeerListener>> Start(const std::string& address, Taker take);
  // `take` runs no more.
  ~PeerListener();

  bool only_this_machine() const { return OnlyThisMachine(sockets_); }

 private:
  PeerListener(std::vector<Descriptor> sockets, Descriptor end, Taker take);
  void Run();
  void Accept(const Descriptor& socket);
  // Whether it is time to end.
  bool EndsWithin(std::chrono::milliseconds pause) const;

  const std::vector<Descriptor> sockets_;
  const Descriptor end_;  // an eventfd
  const Taker take_;
  WorkerPool thread_{"peer listener", 1};  // last, so that it ends first
};

}  // namespace kronika::raft
