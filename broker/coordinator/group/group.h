// Group: one group at its coordinator: a queue, and the protocol that its members speak. It gives
// each request to that protocol or to the OffsetManager, and changes the protocol.
//
// Pure; owned by a Coordinator, on the partition's loop.
// 1. A group has the records of one protocol at a time: a change of protocol is one proposal, and
//    the old protocol stays until that is applied. A group without members is a ClassicGroup,
//    unless it is a share group: that neither comes from another protocol nor turns into one.
// 2. Under the consumer and streams protocols, the members' requests that wait become one step.
//    A group turns into a streams group, or back, only while it has no members.
// 3. A refused proposal leaves the group as it was. A member that asked for it gets an error; a
//    step that a timer asked for is tried again.
//
// Source: KIP-848, online migration.
#pragma once

#include "broker/coordinator/group/offset_manager.h"
#include "broker/coordinator/group/reconciling_group.h"
#include "broker/coordinator/group/share_group.h"

namespace kronika::broker {

class Group {
 public:
  // A classic or share group as the map has it. The members' time limits begin at `now_ms`.
  Group(const std::string& name, GroupContext& context, GroupEffects& effects,
        OffsetManager& offsets, std::int64_t now_ms);
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  // Goes on with the members that an earlier leader wrote.
  void TakeOver(GroupTime now);
  void Submit(GroupRequest request, GroupTime now);
  void OnApplied(std::uint64_t proposal, GroupTime now);
  void OnRefused(std::uint64_t proposal, KafkaError error, GroupTime now);
  void OnJobDone(std::uint64_t job, GroupTime now);
  void OnDeadline(GroupTime now);
  // Whether it knows nothing that the map does not say.
  bool Idle();

  GroupQueue& queue() { return queue_; }
  // Each is null under another protocol. While an upgrade is in flight the group has both.
  ClassicGroup* classic() { return std::get_if<ClassicGroup>(&protocol_); }
  const ClassicGroup* classic() const { return std::get_if<ClassicGroup>(&protocol_); }
  ReconcilingGroup* reconciling() const {
    const auto* present = std::get_if<ReconcilingPtr>(&protocol_);
    return present ? present->get() : upgrade_.get();
  }
  ShareGroup* share() { return std::get_if<ShareGroup>(&protocol_); }

 private:
  using ReconcilingPtr = std::unique_ptr<ReconcilingGroup>;

  // A streams group if the draft has a topology.
  ReconcilingPtr MakeReconciling(ConsumerDraft draft, GroupTime now) const;
  void Handle(GroupRequest request, GroupTime now);
  void Drain(GroupTime now);
  void Join(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);
  void FirstHeartbeat(const ClassicGroup& group, Ticket ticket, const ConsumerHeartbeatCall& call,
                      GroupTime now);
  // A call for share groups, while this is none.
  void FirstShareCall(GroupRequest request, GroupTime now);
  // The outcome of a share group's step is known.
  void AfterShareStep(GroupTime now);
  // False if the group has nothing to do as a ReconcilingGroup.
  bool Step(GroupTime now);
  void EndStep(ReconcilingGroup& group, InFlight step);
  void ProposeDowngrade(InFlight step);
  void StepRefused(const InFlight& refused, KafkaError error, GroupTime now);
  const StoredConsumerGroup* stored_members() const {
    return context_.applied.FindReconciling(queue_.name());
  }

  GroupContext& context_;
  OffsetManager& offsets_;
  GroupQueue queue_;
  std::variant<ClassicGroup, ReconcilingPtr, ShareGroup> protocol_;
  ReconcilingPtr upgrade_;  // the next protocol, while its records are in flight
};

}  // namespace kronika::broker
