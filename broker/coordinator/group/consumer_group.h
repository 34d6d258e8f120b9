// ConsumerGroup: the leader's state machine of one group under the consumer protocol.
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
// 6. Another topic's change is no step. A pattern is tried on all topics when its subscribers or
//    their rights change, and otherwise only on the names that changed.
// 7. The first member gets the partitions of the topics that it names in the answer to its join.
//
// Source: KIP-848 and Kafka's group coordinator.
#pragma once

#include "broker/coordinator/group/consumer_draft.h"
#include "broker/coordinator/group/consumer_jobs.h"
#include "broker/coordinator/group/group_queue.h"
#include "metadata/configs/group_configs.h"

namespace kronika::broker {

// The refusal of a heartbeat that is wrong whatever its group is like.
std::optional<ConsumerHeartbeatAnswer> CheckHeartbeat(const ConsumerHeartbeatCall& call,
                                                      const GroupOptions& options);
// What the member's record takes for it, roughly.
std::size_t RecordBytes(const ConsumerHeartbeatCall& call);

class ConsumerGroup {
 public:
  // `options` and `image`, which is always the newest, outlive it. The members' time limits begin
  // at `now`.
  ConsumerGroup(std::string name, ConsumerDraft draft, const GroupOptions& options,
                const metadata::ImagePtr& image, GroupTime now);

  // Takes in the result of a job.
  void Begin(GroupTime now);
  ConsumerHeartbeatAnswer Heartbeat(const ConsumerHeartbeatCall& call);
  // Serves the members' requests at the front of the queue.
  std::vector<GroupAnswer> Serve(std::deque<GroupRequest>& waiting);
  // Removes members whose time is over, and returns their number; follows changes of topics.
  std::size_t End();

  // After End: whether the group should go on as a classic one.
  bool ShouldDowngrade() const;
  std::vector<GroupRecord> TakeRecords() { return draft_.TakeRecords(name_); }
  // The job that is to run under this id, if one is needed and none runs.
  std::optional<GroupJob> StartJob(std::uint64_t id);
  // The step's records were refused. What the group does by itself is tried again a moment later.
  void RollBack(const StoredConsumerGroup& applied, GroupTime now);

  void OnJobDone(std::uint64_t id);
  void OnTopicsChanged(const TopicChangesPtr& changes);
  // Of these principals; none: of anybody.
  void OnRightsChanged(const std::optional<Principals>& principals);
  // When it needs a step even without a request; may lie in the past.
  std::int64_t NextStepMs() const;
  const StoredConsumerGroup& stored() const { return draft_.stored(); }

 private:
  static constexpr std::int64_t kNever = INT64_MAX;
  // What is known of a member beside its records.
  struct Session {
    std::int64_t deadline_ms = 0;
    // To release partitions; of a classic member, to join or to sync.
    std::int64_t rebalance_deadline_ms = kNever;
    std::int64_t next_heartbeat_ms = 0;
    bool hurried = false;                    // it was last answered while the group had not settled
    bool knows_assignment = false;           // it has reported exactly what it is assigned
    std::optional<metadata::Caller> caller;  // of a member with a pattern
  };
  struct RunningJob {
    std::uint64_t id = 0;
    std::shared_ptr<MatchJob> match = {};  // or
    std::shared_ptr<AssignJob> assign = {};
    bool done = false;
    bool outdated = false;  // for a reason that the group's epoch does not show
  };

  // consumer_group.cc
  bool Pausing() const { return now_.steady_ms < pause_until_ms_; }
  metadata::SessionTimes Times() const;
  void StartSessions();
  Session& Renew(const std::string& member);
  void StartRebalanceTimer(const std::string& member);
  void Remove(const std::string& member);
  std::size_t RemoveExpired();
  ByText<PatternSubscribers> Subscribers() const;
  std::shared_ptr<MatchJob> MakeMatchJob(bool assign_due);
  std::shared_ptr<AssignJob> MakeAssignJob() const;
  void AssignIfAlone();

  // consumer_members.cc
  KafkaError Identify(std::string_view member, const std::optional<std::string>& instance) const;
  bool IsFullFor(std::string_view member, const std::optional<std::string>& instance) const;
  std::optional<ConsumerHeartbeatAnswer> CheckJoin(const ConsumerHeartbeatCall& call) const;
  std::optional<ConsumerHeartbeatAnswer> CheckMember(const ConsumerHeartbeatCall& call) const;
  void TakeInstance(const std::string& member, const std::optional<std::string>& instance);
  void Suspend(const std::string& member);
  // True if the member's details are new or have changed.
  bool Update(const ConsumerHeartbeatCall& call);
  Assignment SubscribedTarget(const std::string& member) const;
  // Moves the member towards its target. True if its assignment has changed.
  bool Reconcile(const std::string& member, const std::optional<Assignment>& owned);
  std::int32_t NextIntervalMs(Session& session);
  // With `news` the answer has the assignment in any case.
  ConsumerHeartbeatAnswer AnswerTo(const ConsumerHeartbeatCall& call, bool news);

  // Classic members; none of them leads. A join reports what the member owns and moves it towards
  // its target, a sync fetches its assignment, and a heartbeat tells it when to join again. Its
  // generation is its member epoch. An administrator's LeaveGroup removes any member.
  JoinAnswer Join(const JoinCall& call);
  SyncAnswer Sync(const SyncCall& call);
  KafkaError Heartbeat(const MemberRef& from);
  ManyAnswer Leave(const LeaveCall& call);
  bool SharesProtocol(const JoinCall& call) const;
  KafkaError CheckClassic(const MemberRef& from) const;
  bool CanTakeMore(const std::string& member) const;

  std::string name_;
  ConsumerDraft draft_;
  const GroupOptions& options_;
  const metadata::ImagePtr& image_;
  GroupTime now_;                               // of the step
  ByText<Session> sessions_;                    // one for each member
  ByText<Session> removed_;                     // in this step, for RollBack
  std::int64_t earliest_deadline_ms_ = kNever;  // no member's lies before it
  std::int64_t pause_until_ms_ = 0;
  std::int64_t changed_ms_ = now_.steady_ms;  // of the last step that had records
  std::uint16_t phase_ = 0;  // of the member that was last spread out, in 2^-16 intervals
  std::optional<RunningJob> job_;
  ByText<PatternSubscribers> matched_for_;
  bool review_due_ = true;           // the topics' hash, and whether to downgrade
  bool reviewed_ = false;            // in this step
  bool subscribers_changed_ = true;  // they may differ from matched_for_
  bool step_due_ = false;            // to start a job for one of the next two
  bool full_match_due_ = false;
  std::vector<TopicChangesPtr> unmatched_;  // since the image of the last match
};

}  // namespace kronika::broker
