// GroupRig: a Coordinator with its map, image and clock. The test decides when proposals are
// applied and when jobs run. There is one group, "g", and at first one topic, "t", with four
// partitions.
#pragma once

#include <deque>
#include <initializer_list>

#include "broker/coordinator/group/coordinator.h"
#include "metadata/image/image.h"

namespace kronika::broker {

using Numbers = std::set<std::int32_t>;  // of partitions of "t"

// The bytes that classic consumers exchange.
std::string SubscriptionBytes(const Numbers& owned, std::string_view user_data = {});
std::string AssignmentBytes(const Numbers& numbers, std::string_view user_data = {});
Numbers OwnedIn(std::string_view subscription);
Numbers AssignedIn(std::string_view assignment);

// First requests of members that subscribe to "t".
ConsumerHeartbeatCall Joining(const std::string& member, std::optional<std::string> instance = {});
JoinCall ClassicJoining(const std::string& member, const Numbers& owned = {});

class GroupRig {
 public:
  static constexpr std::int32_t kSessionMs = 10'000;
  static constexpr std::int32_t kRebalanceMs = 20'000;

  // A member of the consumer protocol: its next heartbeat, and what it was last assigned.
  struct Member {
    ConsumerHeartbeatCall next;
    Assignment assigned = {};
  };

  GroupRig();

  // Makes the topic, or gives it more partitions; 0 deletes it.
  void SetTopic(const std::string& name, std::size_t partitions);
  void PublishImage();
  Assignment Of(const Numbers& numbers, std::string_view topic = "t") const;
  CommitCall Committing(const std::string& member, std::int32_t epoch,
                        const Numbers& numbers) const;
  const StoredConsumerGroup* stored() const { return map.consumers().Find("g"); }
  std::string_view state() const { return coordinator->Describe("g").value().state_name(); }

  Ticket Send(GroupCall call) {
    coordinator->Submit(++last_ticket_, std::move(call), now);
    Collect();
    return last_ticket_;
  }
  // Sends, finishes everything and returns the answer.
  template <class Answer>
  Answer Ask(GroupCall call) {
    const Ticket ticket = Send(std::move(call));
    Finish();
    return std::get<Answer>(answers.at(ticket).what);
  }
  ConsumerHeartbeatAnswer Ask(const ConsumerHeartbeatCall& call);
  KafkaError Commit(const std::string& member, std::int32_t epoch, const Numbers& numbers);
  // One heartbeat that has to succeed. The next one will report what this one assigned.
  ConsumerHeartbeatAnswer Beat(Member& member);
  void Settle(std::initializer_list<Member*> members);

  // Each acts on the oldest proposal or job.
  void Apply();
  void Refuse(KafkaError error = KafkaError::kCoordinatorNotAvailable);
  void RunJob();
  // The newest order: every partition has taken it, or refused it.
  void Confirm(std::set<PartitionId> refused = {});
  // Applies and runs until nothing is left.
  void Finish();
  void Pass(std::int64_t ms);
  // A new coordinator with `options`, whose map is loaded from the stored pairs.
  void FailOver();

  GroupOptions options;
  GroupTime now{1'000, 1'000};
  metadata::Image image;
  GroupMap map;
  std::map<std::string, std::string> store;
  std::unique_ptr<Coordinator> coordinator;
  std::deque<GroupProposal> proposals;
  std::size_t proposals_max = 1;  // at a time
  std::deque<GroupJob> jobs;
  std::deque<std::weak_ptr<ShareOrder>> orders;
  ShareEpoch next_place{0, 0};  // in the log; each failover raises its leader epoch
  std::map<Ticket, GroupAnswer> answers;
  std::size_t batches = 0;  // applied

 private:
  void Collect();

  metadata::Image published_;
  Ticket last_ticket_ = 0;
  std::uint8_t last_topic_ = 0;
};

}  // namespace kronika::broker
