// SegmentRepairs: damage that a read has found in this shard's segments is repaired from the other
// replicas (wal/log/scrub/repair.h), and theirs from here.
//
//   each live peer in turn ─▶ repaired
//                          ─▶ only a new copy helps: it is fenced, if the others stay a majority
//                          ─▶ none has them now: tried again, less and less often
//
// Meanwhile the rest of the replica is served, also where it has no peer at all.
//
// On the shard's loop.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "base/scope.h"
#include "broker/scrub/shard/fence_check.h"
#include "broker/scrub/shard/scrub_environment.h"

namespace kronika::broker {

class SegmentRepairs {
 public:
  static constexpr std::size_t kAtOnceMax = 4;
  enum class FoundBy : std::uint8_t { kScrubber, kReader };

  explicit SegmentRepairs(const ScrubEnvironment& environment);

  // `done` runs after the next attempt. kCorruption: damage is left.
  void Repair(GroupId group, FoundBy found_by, Done<void> done = nullptr);

  // For the repairs of other brokers.
  void ReadForPeer(const RangeQuestion& question, Callback<RangeAnswer> answer);
  const FenceCheck& fence_check() const { return fence_check_; }

  // Told of a replica whose log was closed or replaced before its damage was repaired.
  void SetOnUnsettled(std::function<void(GroupId)> told) { on_unsettled_ = std::move(told); }

  // Chunks, side files and whole segments.
  std::uint64_t repaired() const { return repaired_; }
  std::size_t damaged_replicas() const { return damaged_.size(); }
  std::vector<GroupId> DamagedGroups(std::size_t limit) const;
  // What is damaged now, and the last repairs behind the first `known`.
  std::vector<Finding> Findings(std::uint64_t known) const;

 private:
  struct Damaged {
    FoundBy found_by = FoundBy::kScrubber;
    std::vector<Done<void>> waiting = {};
    Finding finding = {};
    std::uint64_t repaired = 0;                      // by this attempt
    std::int64_t from = 0;                           // it has tried what lies below
    std::optional<Error> unrepaired = std::nullopt;  // of that
    std::int64_t offset = 0;                         // of the damage in hand
    std::vector<BrokerId> untried = {};
    bool needs_new_copy = false;      // by the word of every peer that was tried
    BrokerId sound_peer = kNoBroker;  // has the range, which only a new copy could take from it
    std::weak_ptr<const void> log = {};
    Duration pause = {};
    TimerId retry = {};  // set while it neither runs nor is queued
  };

  void StartQueued();
  void NextDamage(GroupId group);
  void TryNextPeer(GroupId group);
  void OnTried(GroupId group, BrokerId peer, const Status& outcome);
  bool HasSameLog(GroupId group) const;
  void FenceOrSkip(GroupId group, const Error& why);
  void SkipDamage(GroupId group, const Error& why);
  Error Unrepaired(GroupId group, const Error& why) const;
  void TryLater(GroupId group, const Error& why);
  void EndAttempt(GroupId group, const Status& outcome, bool again);
  wal::RepairSources SourcesOf(GroupId group, BrokerId peer);

  const ScrubEnvironment& environment_;
  FenceCheck fence_check_;
  std::map<GroupId, Damaged> damaged_;
  std::function<void(GroupId)> on_unsettled_;
  std::deque<GroupId> queued_;
  std::size_t running_ = 0;
  std::uint64_t repaired_ = 0;
  std::deque<std::pair<std::uint64_t, Finding>> last_repairs_;  // with repaired_ behind each
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
