// ShareGroup: the leader's state machine of one share group. It takes all requests from the group's
// queue, and serves them in steps.
//
// Pure; owned by a Group. The records of a step are one batch. Its answers leave, and the next step
// begins, when that is applied.
// 1. A step has the heartbeats that wait, or one change of offsets, or the end of all changes.
// 2. Offsets change only in a group without members, and nobody joins until every partition has the
//    change. A deleted group keeps its name until then (safety rule Q10).
// 3. The group does not expire.
//
// Source: KIP-932 and Kafka's group coordinator.
#pragma once

#include "broker/coordinator/group/share_members.h"
#include "broker/coordinator/group/share_topics.h"

namespace kronika::broker {

// Whether the call makes a share group where there is no group.
bool MakesShareGroup(const GroupCall& call);

class ShareGroup {
 public:
  // As the map has it, and new if it has none. What was under way goes on.
  ShareGroup(GroupContext& context, GroupQueue& queue, GroupTime now);

  // The queue is not busy. False if there is nothing to do.
  bool Step(GroupTime now);
  void OnApplied(InFlight& done);
  // What the group does by itself is tried again a moment later.
  void OnRefused(const InFlight& refused, KafkaError error, GroupTime now);
  void OnJobDone(std::uint64_t id);
  void OnTopicsChanged(const TopicChanges& changes);

  // When it needs a step even without a request; may lie in the past.
  std::int64_t NextStepMs() const;
  // Whether it knows nothing that the map does not say.
  bool Idle() const { return members_.empty() && !topics_.UnderWay(); }

 private:
  // Nothing: the request at the front is no change of offsets that the group can take.
  std::optional<ShareTopics::Records> TakeChange(InFlight& step);
  void Serve(InFlight& step);
  ConsumerHeartbeatAnswer Heartbeat(const ShareHeartbeatCall& call);

  GroupContext& context_;
  GroupQueue& queue_;
  ShareMembers members_;
  ShareTopics topics_;
  std::int64_t pause_until_ms_ = 0;
  bool review_due_ = true;  // of the topics
};

}  // namespace kronika::broker
