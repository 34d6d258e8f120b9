// StreamsGroup: the leader's state machine of one group of a Kafka Streams application. To the
// rules of reconciling_group.h it adds the topology, standby tasks, statuses and query endpoints.
//
// Pure; owned by a Group.
// 1. The first member brings the topology, which stays until the group is deleted or changes its
//    type. While topics are missing or wrongly partitioned, all targets are empty.
// 2. A member gets a task only when no other member of its process holds it in any role (K6).
// 3. A member is served only while its caller may describe all topics of the topology (K7).
// 4. A request to shut down and the members' local state are not written, as in Kafka. Members
//    repeat the first, and the second only guides the assignor.
//
// Source: KIP-1071 and Kafka's group coordinator.
#pragma once

#include "broker/coordinator/group/reconciling_group.h"
#include "broker/coordinator/group/state/task_assignor.h"

namespace kronika::broker {

// The refusal of a heartbeat that is wrong whatever its group is like.
std::optional<ConsumerHeartbeatAnswer> CheckStreamsHeartbeat(const ConsumerHeartbeatCall& call,
                                                             const GroupOptions& options);

class StreamsGroup final : public ReconcilingGroup {
 public:
  // The draft has a topology. Without members, the initial rebalance delay begins.
  StreamsGroup(std::string name, ConsumerDraft draft, const GroupOptions& options,
               const metadata::ImagePtr& image, GroupTime now);

  void Begin(GroupTime now) override;
  ConsumerHeartbeatAnswer Heartbeat(const ConsumerHeartbeatCall& call) override;
  std::size_t End() override;
  std::optional<GroupJob> StartJob(std::uint64_t id) override;
  void OnTopicsChanged(const TopicChangesPtr& changes) override;
  void OnRightsChanged(const std::optional<Principals>& principals) override;
  std::int64_t NextStepMs() const override;

 private:
  Limits CurrentLimits() const override;
  GroupAnswer ServeClassic(const GroupRequest& request) override;
  Assignment UsableTarget(const std::string& member) const override;
  bool IsFree(const std::string& member, const HeldPartitions::key_type& task) const override;
  bool IsSettled() const override;

  const StreamsTopology& topology() const { return *stored().topology; }
  bool Lacks(StreamsStatus::Code topics) const;
  // Follows the topics and the group's configs.
  void Review();
  std::optional<ConsumerHeartbeatAnswer> CheckTopology(const ConsumerHeartbeatCall& call) const;
  bool MayDescribeTopics(const ConsumerHeartbeatCall& call) const;
  // True if the member's details are new or have changed.
  bool Update(const ConsumerHeartbeatCall& call);
  std::vector<StreamsStatus> StatusesFor(const ConsumerHeartbeatCall& call) const;
  void RefreshEndpoints();

  metadata::StreamsSettings settings_;
  StreamsLayout layout_;
  std::int64_t delay_until_ms_ = 0;  // of the first assignment; 0 when it has passed
  std::string shutdown_by_;          // a member id; empty: nobody has asked
  std::shared_ptr<const QueryEndpoints> endpoints_;
  std::int64_t next_endpoints_ms_ = 0;
};

}  // namespace kronika::broker
