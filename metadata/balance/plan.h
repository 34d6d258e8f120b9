// PlanBalance: the reassignments that repair and balance a cluster, in the order of its goals.
//
// Pure; any thread, and not the loop's: it reads every partition. Source: decision 0046.
// 1. Each move, or swap of two, lowers the measure of its goal and raises that of no earlier one.
//    So plans end, also if only their first moves are made.
// 2. A disk is charged with all that is on its way there, and credited with nothing that leaves.
// 3. A replica that is replaced in its broker's absence stays as a learner (safety rule A20).
// 4. A move that keeps failing holds up no other. If it is the balancer's and no repair, it is
//    cancelled.
// 5. Evening out gives way to an operator's moves, and leaves a broker empty that they emptied.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "metadata/configs/broker_configs.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

struct DiskUse {
  std::uint64_t total_bytes = 0;
  std::uint64_t used_bytes = 0;
  std::uint64_t usable_bytes = 0;    // until disk_reserve_bytes is reached
  std::uint64_t uploaded_bytes = 0;  // of the used ones; the broker drops them when it needs room
};

struct BalanceFacts {
  ImagePtr image;  // not newer than the reports
  BrokerSettings settings = {};
  std::map<BrokerId, std::int64_t> away_ms = {};  // of every broker that is not live
  std::int64_t steady_ms = 0;      // since a broker came, went, restarted or changed its state
  std::set<GroupId> resting = {};  // moved for their size lately; sizes swing with retention
  std::set<BrokerId> unfit = {};   // decision 0058
  std::map<GroupId, std::string> set_aside = {};  // their moves failed lately, for these reasons
  // Moves of pinned partitions up to this metadata index no longer pause evening out.
  std::uint64_t settled_index = UINT64_MAX;
  std::set<BrokerId> returned = {};  // lately, after so long that repairs may have emptied them
  // From the brokers' reports:
  std::map<BrokerId, DiskUse> disks = {};
  std::map<GroupId, std::uint64_t> bytes = {};  // of the partitions that have a leader
  std::set<BrokerId> behind = {};               // a replica there is not in sync
  std::set<BrokerId> held = {};
  std::set<GroupId> differing = {};
  std::set<GroupId> damaged = {};
  std::map<GroupId, std::string> failing = {};  // moves under way, with the reasons
  bool first_copy = false;                      // a mirror has not caught up yet
};

struct PlannedMove {
  GroupId group;
  MoveReason reason = MoveReason::kNone;
  std::vector<BrokerId> from;
  std::vector<BrokerId> to;
  std::uint64_t bytes = 0;  // that are copied
  bool with_next = false;   // the first half of a swap
  bool stuck = false;       // it is under way, and keeps failing or must not end
  bool cancels = false;     // it takes a move under way back
};

enum class ObstacleKind : std::uint8_t { kBlockedRepair, kMoveSetAside, kThrottledRepair };

struct OperatorMoves {
  bool under_way = false;        // and not failing
  std::uint64_t last_index = 0;  // of the newest finished move of a pinned partition
};

struct BalancePlan {
  std::vector<PlannedMove> under_way;  // whoever began them
  std::vector<PlannedMove> moves;
  std::size_t ready = 0;           // so many of the first moves may begin
  std::string waits;               // why no more may; empty: all may
  std::vector<BrokerId> replaced;  // away for so long that others take their replicas and votes
  // What cannot be done and why, with the partitions that it concerns.
  std::map<std::string, std::vector<GroupId>> obstacles;
  // Those of them that health shows.
  std::map<std::string, ObstacleKind> warnings;
  std::vector<GroupId> pinned;
  OperatorMoves operator_moves;
};

// Those that have replicas or may get some: all but the ones that are gone, or were added and have
// never started.
std::vector<BrokerId> BalancedBrokers(const Image& image);

// In the mode `off` it plans as in `full`, and no move is ready.
BalancePlan PlanBalance(const BalanceFacts& facts);

}  // namespace kronika::metadata
