// Members of the metadata group: the one place that decides which brokers vote and which learn.
// Only a new broker's first replica, a learner, is placed together with the broker
// (RegisterBroker, AddBroker).
//
//   a learner ──alive, and the number stays odd──▶ votes ──leaves, or its disk is lost──▶ a learner
//   ──leaves, and no partition is on it──▶ no member any more
//
// Pure; any thread. To be asked after each image and now and then, as brokers come and go in
// between. Source: safety rules A4 and A13.
// 1. An odd number votes where that can be had, kMetadataVotersMax at most. A broker loses its
//    vote only when it leaves, loses its disk or is replaced by the balancer, so a number that is
//    even for want of brokers stays even.
// 2. A vote is given only to a broker that is alive and serving. One that is drained keeps its own;
//    it gets one only where that makes the number odd, as the majority is then no larger: else the
//    next disk that is lost could end the group.
// 3. A broker that leaves gives its vote to a learner. If there is none, it votes until its last
//    partition has moved away, as three voters are better than two; the last voter always keeps
//    its vote.
// 4. A broker that is no member any more does not come back: its replica ends with its membership.
#pragma once

#include <optional>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// The next wish for the group's members; none while one is under way that can end well.
std::optional<MembershipWished> NextMetadataMembers(const ControllerView& view);

}  // namespace kronika::metadata
