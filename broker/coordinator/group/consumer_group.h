// ConsumerGroup: the leader's state machine of one group under the consumer protocol. To the rules
// of reconciling_group.h it adds subscriptions, and members that speak the classic protocol.
//
// Pure; owned by a Group.
// 1. Another topic's change is no step. A pattern is tried on all topics when its subscribers or
//    their rights change, and otherwise only on the names that changed.
// 2. The first member gets the partitions of the topics that it names in the answer to its join.
//
// Source: KIP-848 and Kafka's group coordinator.
#pragma once

#include "broker/coordinator/group/reconciling_group.h"

namespace kronika::broker {

// The refusal of a heartbeat that is wrong whatever its group is like.
std::optional<ConsumerHeartbeatAnswer> CheckHeartbeat(const ConsumerHeartbeatCall& call,
                                                      const GroupOptions& options);

class ConsumerGroup final : public ReconcilingGroup {
 public:
  ConsumerGroup(std::string name, ConsumerDraft draft, const GroupOptions& options,
                const metadata::ImagePtr& image, GroupTime now);

  void Begin(GroupTime now) override;
  ConsumerHeartbeatAnswer Heartbeat(const ConsumerHeartbeatCall& call) override;
  std::size_t End() override;
  bool ShouldDowngrade() const override;
  std::optional<GroupJob> StartJob(std::uint64_t id) override;
  void RollBack(const StoredConsumerGroup& applied, GroupTime now) override;
  void OnTopicsChanged(const TopicChangesPtr& changes) override;
  void OnRightsChanged(const std::optional<Principals>& principals) override;
  std::int64_t NextStepMs() const override;

 private:
  // consumer_group.cc
  Limits CurrentLimits() const override;
  ByText<PatternSubscribers> Subscribers() const;
  std::shared_ptr<MatchJob> MakeMatchJob(bool assign_due);
  std::shared_ptr<AssignJob> MakeAssignJob() const;
  void AssignIfAlone();

  // consumer_members.cc
  // True if the member's details are new or have changed.
  bool Update(const ConsumerHeartbeatCall& call);
  Assignment UsableTarget(const std::string& member) const override;

  // Classic members; none of them leads. A join reports what the member owns and moves it towards
  // its target, a sync fetches its assignment, and a heartbeat tells it when to join again. Its
  // generation is its member epoch.
  GroupAnswer ServeClassic(const GroupRequest& request) override;
  JoinAnswer Join(const JoinCall& call);
  SyncAnswer Sync(const SyncCall& call);
  KafkaError ClassicHeartbeat(const MemberRef& from);
  bool SharesProtocol(const JoinCall& call) const;
  KafkaError CheckClassic(const MemberRef& from) const;
  bool CanTakeMore(const std::string& member) const;

  ByText<PatternSubscribers> matched_for_;
  bool reviewed_ = false;  // in this step: the topics' hash, and whether to downgrade
  bool step_due_ = false;  // to start a job for one of the next two
  bool full_match_due_ = false;
  std::vector<TopicChangesPtr> unmatched_;  // since the image of the last match
};

}  // namespace kronika::broker
