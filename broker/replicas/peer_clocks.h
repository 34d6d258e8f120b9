// How a ClockWatch hears of the other brokers' clocks, and answers them. On the main loop.
#pragma once

#include "broker/replicas/clock_watch.h"
#include "raft/group_manager.h"

namespace kronika::broker {

// These three are for ClockWatch::Environment.
std::vector<std::int64_t> ClocksAheadMs(const raft::GroupManager& groups);
std::vector<BrokerId> ConnectedPeers(const raft::GroupManager& groups);
void AskForClockDoubt(raft::Calls& calls, BrokerId peer, Done<Duration> done);

// `clock` lives for as long as calls arrive.
void ServeClockDoubt(raft::Calls& calls, ClockWatch& clock);

}  // namespace kronika::broker
