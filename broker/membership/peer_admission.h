// PeerAdmission: which peers the metadata image lets in, and who asks to join. Its PeerGuard adds
// what this broker remembers of them. On the broker's loop.
//
// Source: safety rule D-8. A peer that was let in is judged again when the image's brokers change.
#pragma once

#include <functional>
#include <vector>

#include "broker/controller/join_requests.h"
#include "broker/membership/peer_guard.h"
#include "metadata/identity/identity.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class PeerAdmission {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;
    raft::Transport& transport;
    PeerMemory& memory;
    std::function<metadata::ImagePtr()> image;
    const std::vector<metadata::FoundingVoter>& founders;   // empty: this broker joins
    const std::vector<metadata::FoundingBroker>& contacts;  // of the founding text
    // A broker that the image does not have was let in.
    std::function<void(BrokerId)> on_stranger;
  };

  PeerAdmission(Environment environment, raft::PeerHello self);
  PeerAdmission(const PeerAdmission&) = delete;
  PeerAdmission& operator=(const PeerAdmission&) = delete;

  // Closes the streams of peers that an older image let in and this one does not.
  void OnBrokersChanged(const metadata::Image& image);
  // By the founding text. Those beyond the voters are nobody until they registered.
  bool IsNamed(BrokerId broker) const;
  PeerGuard& guard() { return guard_; }
  JoinRequests& join_requests() { return join_requests_; }

 private:
  Status CheckPeer(const metadata::DirectoryClaim& claim);
  Status CheckStranger(const metadata::DirectoryClaim& claim, const metadata::Image& image);

  Environment environment_;
  PeerGuard guard_;
  JoinRequests join_requests_;
};

}  // namespace kronika::broker
