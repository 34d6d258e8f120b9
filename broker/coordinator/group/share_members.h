// ShareMembers: the members of one share group, their time limits and their partitions.
//
//   members, subscriptions or topics change ─▶ group epoch + 1 ─▶ job ─▶ targets of that epoch
//
// Pure; owned by a ShareGroup, which drives it in steps: Begin, any number of heartbeats, End.
// 1. A member gets its target at its next heartbeat. Nothing is revoked: the partition's leader
//    locks the records.
// 2. A heartbeat that is repeated after a lost answer gets that answer again.
// 3. One job runs at a time. Targets that were computed for an older group epoch are dropped.
// 4. A heartbeat that changes nothing writes nothing and looks at no other member.
//
// Source: KIP-932 and Kafka's group coordinator.
#pragma once

#include "broker/coordinator/group/consumer_jobs.h"
#include "broker/coordinator/group/group_queue.h"
#include "broker/coordinator/group/state/consumer_draft.h"
#include "metadata/configs/group_configs.h"

namespace kronika::broker {

// The refusal of a heartbeat that is wrong whatever its group is like.
std::optional<ConsumerHeartbeatAnswer> CheckHeartbeat(const ShareHeartbeatCall& call,
                                                      const GroupOptions& options);
// What the member's record takes for it, roughly.
std::size_t RecordBytes(const ShareHeartbeatCall& call);

class ShareMembers {
 public:
  // As the map has them; a group that is not there is new. Their time limits begin at `now`.
  ShareMembers(GroupContext& context, GroupQueue& queue, GroupTime now);

  // Takes in the result of a job.
  void Begin(GroupTime now);
  ConsumerHeartbeatAnswer Heartbeat(const ShareHeartbeatCall& call);
  void RemoveExpired();
  // Raises the group's epoch if a subscribed topic has come, gone or grown.
  void FollowTopics();
  std::vector<GroupRecord> TakeRecords() {
    return draft_.TakeRecords(queue_.name(), &ShareRecordOf);
  }
  // If one is needed and none runs.
  void StartJob();
  // The step's records were refused.
  void RollBack();

  void OnJobDone(std::uint64_t id);
  // When it needs a step even without a request; may lie in the past.
  std::int64_t NextStepMs() const;
  bool empty() const { return stored().members.empty(); }
  const ConsumerDraft& draft() const { return draft_; }

 private:
  struct RunningJob {
    std::uint64_t id = 0;
    std::shared_ptr<AssignJob> assign = {};
    bool done = false;
    bool outdated = false;  // its group epoch was rolled back, and may be used again
  };

  const StoredConsumerGroup& stored() const { return draft_.stored(); }
  void ReadTimes();
  void Renew(const std::string& member);
  void Remove(const std::string& member);
  std::optional<ConsumerHeartbeatAnswer> Check(const ShareHeartbeatCall& call) const;
  // True if the member's details are new or have changed.
  bool Update(const ShareHeartbeatCall& call);
  // True if the member's assignment has changed.
  bool Reconcile(const std::string& member);
  std::int32_t IntervalMs() const;

  GroupContext& context_;
  GroupQueue& queue_;
  ConsumerDraft draft_;
  GroupTime now_;                                  // of the step
  metadata::SessionTimes times_;                   // the same
  ByText<std::int64_t> deadlines_ms_;              // one for each member
  ByText<std::int64_t> removed_;                   // in this step, for RollBack
  std::int64_t earliest_deadline_ms_ = INT64_MAX;  // no member's lies before it
  std::optional<RunningJob> job_;
};

}  // namespace kronika::broker
