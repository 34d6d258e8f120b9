// ReconcilingGroup: what consumer groups and streams groups have in common at their leader. The
// coordinator computes a target for each member, and the members move to their targets one by one.
// "Partition" stands for a task as well.
//
//   members, subscriptions or topics change ─▶ group epoch + 1 ─▶ job ─▶ targets of that epoch
//   each member, by its heartbeats:  release ─▶ take the target's epoch ─▶ take what is free
//
// Pure; owned by a Group, which drives it in steps: Begin, any number of requests, End. The records
// of a step are one batch. Its answers leave, and the next step begins, when that is applied.
// 1. A member gets a partition only when no other member holds it. A member holds a partition until
//    it reports that it has released it, leaves or is removed.
// 2. A heartbeat that is repeated after a lost answer gets that answer again.
// 3. One job runs at a time. Targets that were computed for an older group epoch are dropped.
// 4. A heartbeat that changes nothing writes nothing and looks at no other member.
// 5. A request that is answered with an error has changed no record.
//
// Source: KIP-848, KIP-1071 and Kafka's group coordinator.
#pragma once

#include <fmt/core.h>

#include "broker/coordinator/group/consumer_jobs.h"
#include "broker/coordinator/group/group_queue.h"
#include "broker/coordinator/group/state/consumer_draft.h"
#include "metadata/configs/group_configs.h"

namespace kronika::broker {

struct TaskJob;

template <class... Arguments>
ConsumerHeartbeatAnswer RefuseHeartbeat(KafkaError error, fmt::format_string<Arguments...> text,
                                        Arguments&&... arguments) {
  return {.error = error, .text = fmt::format(text, std::forward<Arguments>(arguments)...)};
}
// The group exists, but is not of the heartbeat's type.
ConsumerHeartbeatAnswer RefuseOtherType(const ConsumerHeartbeatCall& call);
// What is wrong with the fields that both protocols have; empty if nothing is.
std::string_view MemberFormFault(const ConsumerHeartbeatCall& call);
// What the member's record takes for it, roughly.
std::size_t RecordBytes(const ConsumerHeartbeatCall& call);

class ReconcilingGroup {
 public:
  ReconcilingGroup(const ReconcilingGroup&) = delete;
  ReconcilingGroup& operator=(const ReconcilingGroup&) = delete;
  virtual ~ReconcilingGroup() = default;

  // Takes in the result of a job.
  virtual void Begin(GroupTime now) = 0;
  // The call is of the group's type.
  virtual ConsumerHeartbeatAnswer Heartbeat(const ConsumerHeartbeatCall& call) = 0;
  // Serves the members' requests at the front of the queue.
  std::vector<GroupAnswer> Serve(std::deque<GroupRequest>& waiting);
  // Removes members whose time is over, and returns their number; follows changes of topics.
  virtual std::size_t End() = 0;

  // After End: whether the group should go on as a classic one.
  virtual bool ShouldDowngrade() const { return false; }
  std::vector<GroupRecord> TakeRecords();
  // The job that is to run under this id, if one is needed and none runs.
  virtual std::optional<GroupJob> StartJob(std::uint64_t id) = 0;
  // The step's records were refused. What the group does by itself is tried again a moment later.
  virtual void RollBack(const StoredConsumerGroup& applied, GroupTime now);

  // A heartbeat renews its session even while it waits, however long the proposal in flight takes.
  void OnQueued(const GroupCall& call, GroupTime now);
  void OnJobDone(std::uint64_t id);
  virtual void OnTopicsChanged(const TopicChangesPtr& changes) = 0;
  // Of these principals; none: of anybody.
  virtual void OnRightsChanged(const std::optional<Principals>& principals) = 0;
  // When it needs a step even without a request; may lie in the past.
  virtual std::int64_t NextStepMs() const;
  const StoredConsumerGroup& stored() const { return draft_.stored(); }
  LocalState LocalStateOf(std::string_view member) const;

 protected:
  static constexpr std::int64_t kNever = INT64_MAX;
  // What is known of a member beside its records.
  struct Session {
    std::int64_t deadline_ms = 0;
    // To release partitions; of a classic member, to join or to sync.
    std::int64_t rebalance_deadline_ms = kNever;
    std::int64_t next_heartbeat_ms = 0;
    bool hurried = false;           // it was last answered while the group had not settled
    bool knows_assignment = false;  // it has reported exactly what it is assigned
    // Of a member with a pattern, or of one that may describe the topology's topics.
    std::optional<metadata::Caller> caller;
    LocalState state;
  };
  // It has one of the three jobs.
  struct RunningJob {
    std::uint64_t id = 0;
    std::shared_ptr<MatchJob> match = {};
    std::shared_ptr<AssignJob> assign = {};
    std::shared_ptr<TaskJob> tasks = {};
    bool done = false;
    bool outdated = false;  // for a reason that the group's epoch does not show
  };
  struct Limits {
    metadata::SessionTimes times;
    std::int32_t members_max = 0;
  };

  // `options` and `image`, which is always the newest, outlive it. A subclass ends its constructor
  // with StartSessions: the members' time limits begin at `now`.
  ReconcilingGroup(std::string name, ConsumerDraft draft, const GroupOptions& options,
                   const metadata::ImagePtr& image, GroupTime now);

  virtual Limits CurrentLimits() const = 0;
  // JoinGroup, SyncGroup and Heartbeat.
  virtual GroupAnswer ServeClassic(const GroupRequest& request) = 0;
  // The member's target, without what has become unusable since it was computed.
  virtual Assignment UsableTarget(const std::string& member) const = 0;
  // Whether the member may get a partition of its target. It has released all that it had to.
  virtual bool IsFree(const std::string& member, const HeldPartitions::key_type& partition) const;
  // False: members are asked to come back soon.
  virtual bool IsSettled() const { return draft_.Settled(); }

  bool Pausing() const { return now_.steady_ms < pause_until_ms_; }
  metadata::SessionTimes Times() const;
  // Returns the job that has ended, if its result counts; otherwise an empty one.
  RunningJob BeginStep(GroupTime now);
  void StartSessions();
  Session& Renew(const std::string& member);
  void StartRebalanceTimer(const std::string& member);
  std::size_t RemoveExpired();
  // For assignors: the member that asks first should be first to get a free partition.
  std::int64_t NextHeartbeatInMs(const std::string& member) const;

  KafkaError Identify(std::string_view member, const std::optional<std::string>& instance) const;
  bool IsFullFor(std::string_view member, const std::optional<std::string>& instance) const;
  // The refusal of a member that may not join, is unknown or is fenced.
  std::optional<ConsumerHeartbeatAnswer> Check(const ConsumerHeartbeatCall& call) const {
    return call.epoch == kJoinEpoch ? CheckJoin(call) : CheckMember(call);
  }
  void TakeInstance(const std::string& member, const std::optional<std::string>& instance);
  // Serves a heartbeat with a negative epoch.
  ConsumerHeartbeatAnswer Depart(const ConsumerHeartbeatCall& call);
  // Serves any other, once its details are stored; `updated`: those are new or have changed.
  ConsumerHeartbeatAnswer Advance(const ConsumerHeartbeatCall& call, bool updated);
  // Moves the member towards its target. True if its assignment has changed.
  bool Reconcile(const std::string& member, const std::optional<Assignment>& owned);

  std::string name_;
  ConsumerDraft draft_;
  const GroupOptions& options_;
  const metadata::ImagePtr& image_;
  GroupTime now_;             // of the step
  ByText<Session> sessions_;  // one for each member
  std::int64_t pause_until_ms_ = 0;
  std::optional<RunningJob> job_;
  bool review_due_ = true;       // of the topics
  bool members_changed_ = true;  // since the subclass last cleared this

 private:
  std::optional<ConsumerHeartbeatAnswer> CheckJoin(const ConsumerHeartbeatCall& call) const;
  std::optional<ConsumerHeartbeatAnswer> CheckMember(const ConsumerHeartbeatCall& call) const;
  void Remove(const std::string& member);
  void Suspend(const std::string& member);
  // An administrator's LeaveGroup removes any member.
  ManyAnswer Leave(const LeaveCall& call);
  std::int32_t NextIntervalMs(Session& session);
  // With `news` the answer has the assignment in any case.
  ConsumerHeartbeatAnswer AnswerTo(const ConsumerHeartbeatCall& call, bool news);

  ByText<Session> removed_;                     // in this step, for RollBack
  std::int64_t earliest_deadline_ms_ = kNever;  // no member's lies before it
  std::int64_t changed_ms_ = now_.steady_ms;    // of the last step that had records
  std::uint16_t phase_ = 0;  // of the member that was last spread out, in 2^-16 intervals
};

}  // namespace kronika::broker
