// Decisions about a broker that its operator drains, takes back or takes out of the cluster.
//
//   serving ◀──drain, undrain──▶ drained
//      │  ▲                         │
//      │  └────undrain───┐          │
//      └─decommission─▶ leaving ◀───┘ ──nothing is on it any more (departures.h)──▶ gone
//
// Pure functions; any thread. Whether the other brokers can do without it is the business of
// broker/controller/absence_check.h.
// 1. A broker that is not serving leads nothing that another one can lead.
// 2. A drained broker keeps its replicas; it gets new ones only where there are not enough others.
//    It can be stopped at any time, so no partition is placed where it would then have no majority.
// 3. A broker that leaves gets no replica, and its partitions move away. It can be taken back until
//    the metadata group goes on without it, which is the last step.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "metadata/controller/controller.h"

namespace kronika::metadata {

enum class StateChange : std::uint8_t { kDrain, kUndrain, kDecommission };

// Nothing to change: no records. kNotFound; kInvalidArgument with the cause and the way out.
Result<Records> ChangeBrokerState(const ControllerView& view, BrokerId broker, StateChange change);

std::map<BrokerId, BrokerState> StatesOf(const Image& image);

// Whether an operator wants the broker to lead what it can.
bool ShouldLead(const Image& image, BrokerId broker);
// For people; empty: it should.
std::string WhyItLeadsNothing(const Image& image, BrokerId broker);
// Whether most of `places` are on brokers that are not drained.
bool MostStayOn(const Image& image, const std::vector<BrokerId>& places);
// Whether new replicas may be placed there.
bool TakesReplicas(const Broker& broker);
// Why none may; for people, as the end of a sentence about the broker.
std::string_view WhyNoReplicas(const Broker& broker);

}  // namespace kronika::metadata
