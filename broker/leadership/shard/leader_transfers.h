// LeaderTransfers: hands the leadership of a shard's groups to other brokers, and reports how that
// ended.
//
//   ElectLeaders (elections.h) ─ here or by a call ┐
//   preferred returns (preferred_returns.h) ───────┼─▶ Start ─▶ raft ─▶ the other broker leads
//   a broker that stops (hand_over.h) ─────────────┤
//   a broker that should not lead (relief.h) ──────┘
//
// On the shard's loop.
// 1. A transfer ends when another leader is known here, when the group gives it up (an election
//    timeout), when the other broker stops or is lost, or after kPatience. At most kAtOnceMax are
//    under way.
// 2. Nothing is handed to a broker that has announced its shutdown (broker_hand_over.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "base/loop.h"
#include "base/scope.h"
#include "broker/leadership/brokers_view.h"
#include "broker/leadership/leader_choice.h"
#include "broker/model/partition_id.h"
#include "broker/rpc/calls.h"
#include "metadata/image/image.h"
#include "raft/group_manager.h"

namespace kronika::broker {

enum class TransferReason : std::uint8_t { kElection, kReturn, kStop, kDisk, kDrain, kUnfit };
inline constexpr std::size_t kTransferReasons = 6;
std::string_view Name(TransferReason reason);

struct TransferCounters {
  std::uint64_t completed[kTransferReasons] = {};  // by reason
  std::uint64_t failed = 0;
};

class LeaderTransfers {
 public:
  static constexpr std::size_t kAtOnceMax = 64;
  static constexpr Duration kPatience = std::chrono::seconds(3);
  static constexpr Duration kPoll = std::chrono::milliseconds(20);  // while one is under way

  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;
    const BrokersView& brokers;  // the owner keeps it up to date
    std::function<metadata::ImagePtr()> image;
    BrokerId self;
    std::int64_t in_sync_ticks = 0;  // replica.lag.time.max.ms
    std::function<bool(GroupId)> is_tiered;
  };

  explicit LeaderTransfers(Environment environment) : environment_(std::move(environment)) {}

  // kStarted also if it is under way already.
  TransferAnswer Start(GroupId group, BrokerId to, TransferReason reason);
  // To the first replica of its assignment.
  TransferAnswer StartPreferred(const PartitionId& partition);
  bool UnderWay(GroupId group) const { return under_way_.contains(group); }
  std::size_t under_way(TransferReason reason) const;
  std::size_t under_way() const { return under_way_.size(); }
  // A broker that is more impaired than `tolerated` is not suited.
  SuccessorRules RulesFor(GroupId group, Impairment tolerated = Impairment::kNone) const;
  Impairment ImpairmentOf(UnfitReasons reasons, GroupId group) const;
  UnfitReasons FitnessOf(BrokerId broker) const;
  UnfitReasons OwnFitness() const { return FitnessOf(environment_.self); }
  bool CanUseBucket(BrokerId peer) const {
    return environment_.brokers.can_use_bucket.contains(peer);
  }

  const TransferCounters& counters() const { return counters_; }

 private:
  struct Transfer {
    BrokerId to;
    TransferReason reason;
    Instant until;
  };
  bool Reachable(BrokerId broker) const;
  bool MayLead(BrokerId broker) const;
  void Look();
  void LookLater();
  // Whether it has ended; counted then.
  bool Ended(GroupId id, const Transfer& transfer);

  Environment environment_;
  std::map<GroupId, Transfer> under_way_;
  TransferCounters counters_;
  std::optional<TimerId> timer_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
