// ControllerParts: what answers the calls to the controller, and the checks that it makes with
// other brokers before it adds, replaces or removes one.
#pragma once

#include <functional>

#include "broker/controller/absence_inquiry.h"
#include "broker/controller/additions.h"
#include "broker/controller/applied_inquiry.h"
#include "broker/controller/controller_calls.h"
#include "broker/controller/replacement_inquiry.h"
#include "broker/membership/peer_memory.h"

namespace kronika::broker {

struct ControllerParts {
  struct Environment {
    Loop& loop;
    Rng& rng;
    raft::GroupManager& groups;  // for the peers and their calls
    Sharded<raft::GroupManager> shards;
    ControllerService& service;
    const JoinRequests& joins;
    const PeerMemory& peer_memory;
    std::function<metadata::ImagePtr()> image;
    const metadata::BrokerRegistered& self;
  };

  explicit ControllerParts(const Environment& environment);

  ReplacementInquiry replacements;
  Additions additions;
  AbsenceInquiry absences;
  AppliedInquiry applied;
  ControllerCalls calls;
};

}  // namespace kronika::broker
