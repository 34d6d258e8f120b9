// RecoveryPlan: what becomes of each group when only some brokers are left, from their surveys.
//
//   surveys ──▶ the best metadata ──▶ each partition's fate ──▶ the new generation's first image
//
// Pure; any thread. Source: safety rule B14; docs/decisions/0033.
// 1. The best replica has the newest entry that any survivor applied; of those that do, it has the
//    newest log.
// 2. A partition whose majority is among the survivors stays as it is, unless they are doubted.
// 3. Survivors are doubted where their logs may not be of one history: then no replica is kept
//    beside the best one.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "broker/recovery/survey.h"

namespace kronika::broker {

struct GroupFate {
  enum class Kind : std::uint8_t {
    kWhole,    // its majority is there, and has all that was acknowledged
    kInDoubt,  // it goes on from `best`; more may have been acknowledged
    kEmpty,    // no survivor has a replica: it begins anew
  };
  GroupId group;
  Uuid topic_id = {};
  std::string topic = {};  // empty: the metadata group
  std::int32_t partition = -1;
  Kind kind = Kind::kEmpty;
  raft::ReplicaId best = {};
  std::vector<BrokerId> holders = {};  // of the last entry, the best one first
  LogPoint last = {};
  // Below the first, all that was acknowledged is kept. Up to the second the best replica has
  // records, in whose place the lost majority may have acknowledged others.
  std::int64_t committed_offset = 0;
  std::int64_t end_offset = 0;
  std::int32_t open_transactions = 0;
  // Survivors whose replica is not used because it is fenced, or although it is longer than the
  // best one.
  std::vector<BrokerId> dropped = {};
  bool has_offline_replica = false;  // among those; it may be intact

  std::string Name() const;
};

struct OfflineDirectory {
  BrokerId broker;
  std::string path;
  auto operator<=>(const OfflineDirectory&) const = default;
};

struct RecoveryPlan {
  std::vector<BrokerId> survivors;
  std::vector<BrokerId> given_up;             // their directories never come back
  std::vector<BrokerId> strangers;            // were asked, and are no members by the best metadata
  std::vector<BrokerId> unasked;              // a survivor hears them
  std::string doubt;                          // why the survivors are doubted; empty: they are not
  std::vector<GroupFate> groups;              // the metadata group first
  std::vector<std::string> forgotten_topics;  // that only other metadata than the best has
  // Those with replicas of partitions that are not whole. The operator has to bring each back, or
  // to abandon it (safety rule H4).
  std::set<OfflineDirectory> offline;
  bool needed = false;  // a group has no majority, or a survivor is held or doubted
  metadata::ImagePtr image;
};

// `rng` draws what stands for the directories that are given up. kInvalidArgument: the surveys are
// of two clusters, two are of one broker, none has metadata, or a later generation has left them
// behind.
Result<RecoveryPlan> PlanRecovery(const std::vector<Survey>& surveys, Generation generation,
                                  Rng& rng);

// Above every generation that one of them is of, or is held for.
Generation NextGeneration(const std::vector<Survey>& surveys);

// What `now` gives up that `confirmed` did not; empty: nothing.
std::string WhatGotWorse(const RecoveryPlan& confirmed, const RecoveryPlan& now);

}  // namespace kronika::broker
