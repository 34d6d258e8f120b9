// PeerGuard: decides whether another process is the broker that it says it is. On the broker's
// loop.
//
// Source: safety rule D-8; docs/decisions/0014. It refuses a process of another cluster or with
// this broker's own id, and one whose lives metadata::CheckLives refuses, by the image or by this
// broker's memory. It also refuses a directory whose journal ends before a point that the
// directory had told as durable. While the earlier process still speaks, a later life is refused,
// too: it is a copy that was started more often than the original.
#pragma once

#include <functional>
#include <map>

#include "broker/membership/peer_memory.h"
#include "metadata/image/directory_claim.h"
#include "raft/wire/peer_hello.h"

namespace kronika::broker {

// What this life says of itself.
raft::PeerHello HelloOf(const metadata::BrokerRegistered& self, const Uuid& cluster);

// kFenced: the directory lacks a life or a write that was seen of it.
Status CheckAgainstMemory(const RememberedPeer& seen, const metadata::DirectoryClaim& claim);

class PeerGuard {
 public:
  // What the metadata says of a broker; kUnavailable while it is not loaded.
  using Known = std::function<Status(const metadata::DirectoryClaim& claim)>;

  // Whether a stream with the broker stands and was heard on just now.
  using Speaks = std::function<bool(BrokerId peer)>;

  // `memory` outlives it.
  PeerGuard(raft::PeerHello self, PeerMemory& memory, Known known, Speaks speaks)
      : self_(std::move(self)),
        memory_(memory),
        known_(std::move(known)),
        speaks_(std::move(speaks)) {}

  // kFenced with one sentence for people; kUnavailable: ask again.
  Status Check(const raft::PeerHello& peer);
  // Before JudgeAgain. Whether a peer that was registered as it is remembered has registered a life
  // that was not heard here. Only the others' hellos tell whether that is a copy's (A18).
  bool NoteRegistrations(const metadata::Image& image);
  // Peers that an older image let in, and that this one takes for copies or has not let in. The
  // guard forgets those that were never registered so, and the caller closes their connections.
  std::map<BrokerId, Error> JudgeAgain(const metadata::Image& image);
  // A recovery takes the survivors as they are.
  void ForgetAll();
  const PeerMemory& memory() const { return memory_; }

 private:
  bool IsSucceeded(const RememberedPeer& seen, const metadata::Broker& known) const;

  const raft::PeerHello self_;
  PeerMemory& memory_;
  Known known_;
  Speaks speaks_;
  struct Registered {
    std::uint64_t newest = 0;      // the process that the last image named
    std::uint64_t remembered = 0;  // the last one of those that the memory had
  };
  std::map<BrokerId, Registered> registered_;
};

}  // namespace kronika::broker
