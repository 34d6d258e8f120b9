// OffsetManager: the committed offsets of a coordinator's groups: it stores, removes and expires
// them, and deletes groups with their offsets.
//
// Pure; owned by a Coordinator, on the partition's loop. Requests come from a group whose queue is
// not busy. `classic` is that group's protocol if it is the classic one, and otherwise null: what
// matters of the consumer and streams protocols is in the applied map.
// 1. One sweep through all groups is under way at a time, and each step of it is bounded.
//
// Source: Kafka's group coordinator; KIP-211, KIP-447, KIP-496.
#pragma once

#include "broker/coordinator/group/classic_group.h"

namespace kronika::broker {

class OffsetManager {
 public:
  // What a sweep needs of the coordinator.
  class Groups {
   public:
    virtual const ClassicGroup* FindClassic(std::string_view group) const = 0;
    virtual void Submit(Ticket ticket, GroupCall call, GroupTime now) = 0;

   protected:
    ~Groups() = default;
  };

  OffsetManager(GroupContext& context, Groups& groups, GroupTime now);

  void Commit(GroupQueue& queue, ClassicGroup* classic, Commits commits, GroupTime now);
  void DeleteOffsets(GroupQueue& queue, const ClassicGroup* classic, Ticket ticket,
                     const DeleteOffsetsCall& call);
  void DeleteGroup(GroupQueue& queue, const ClassicGroup* classic, Ticket ticket);
  // Proposes the next part of a deletion.
  void GoOnDeleting(GroupQueue& queue, std::vector<GroupAnswer> answers);
  void Forget(GroupQueue& queue, const ForgetOffsetsCall& call, GroupTime now);

  // Topics that were deleted: their offsets go.
  void ForgetTopics(const std::set<Uuid>& topics, GroupTime now);
  void Tick(GroupTime now);
  std::int64_t NextDeadline() const {
    return sweeps_.empty() ? next_expiry_ms_ : std::min(next_expiry_ms_, next_sweep_ms_);
  }

 private:
  // A walk through all groups, in steps, for offsets that have to go.
  struct Sweep {
    std::set<Uuid> topics;  // that were deleted; empty: it looks for what has expired
    std::string from = {};  // the groups before it are done
  };

  struct Removal {
    std::vector<OffsetKey> keys;
    bool group_too = false;                   // if nothing of it is left then
    std::vector<GroupRecord> restamped = {};  // copied offsets whose retention period starts
  };

  void StartSweep(std::set<Uuid> topics, GroupTime now);
  void StepSweep(GroupTime now);
  // The offsets of `topics`, or without topics those that have expired.
  Removal Find(const std::string& name, const std::set<Uuid>& topics, GroupTime now) const;
  Removal FindExpired(const std::string& name, GroupTime now) const;
  std::vector<GroupRecord> ToTombstones(const std::string& name, const Removal& removal) const;

  const GroupContext& context_;
  const GroupMap& applied_;
  const GroupOptions& options_;
  CoordinatorCounters& counters_;
  Groups& groups_;
  std::int64_t next_expiry_ms_;
  std::deque<Sweep> sweeps_;  // the first is under way
  std::int64_t next_sweep_ms_ = 0;
};

}  // namespace kronika::broker
