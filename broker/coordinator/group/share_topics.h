// ShareTopics: the topics of one share group at its coordinator, and the resets and deletions that
// their partitions have to take (safety rule Q10).
//
//   call ─▶ record of the change ─▶ order ─▶ all have confirmed ─▶ record of its end ─▶ answer
//
// Pure; owned by a ShareGroup. It reads the applied map, so a step has at most one of its functions
// that give records.
// 1. A change is sent with the epoch of its record, also by the next coordinator.
// 2. One order holds all that is under way. A further change replaces it by a larger one.
// 3. A partition that refuses for good counts as one that has confirmed; the caller is told.
#pragma once

#include "broker/coordinator/group/group_queue.h"

namespace kronika::broker {

class ShareTopics {
 public:
  using Records = std::vector<GroupRecord>;

  ShareTopics(const GroupContext& context, GroupQueue& queue) : context_(context), queue_(queue) {}

  // Records the subscribed topics and their growth, and forgets topics that are gone.
  Records Review(const ByText<int>& subscribed) const;
  // These answer in `step` if there is nothing to wait for. The group has no members.
  Records Reset(Ticket ticket, const ResetSharesCall& call, InFlight& step);
  Records Delete(Ticket ticket, const DeleteSharesCall& call, InFlight& step);
  Records DeleteGroup(Ticket ticket, InFlight& step);
  // Once Confirmed(): ends all that was under way.
  Records Finish();

  // The outcome of any step of the group, and of the takeover.
  void OnApplied();
  void OnRefused(KafkaError error);
  void OnJobDone(std::uint64_t id);

  bool UnderWay() const { return order_ != nullptr; }
  bool Confirmed() const { return order_ && confirmed_; }

 private:
  // Their clients' time limits are not known here, so only the newest are kept.
  static constexpr std::size_t kWaitersMax = 100;
  struct Waiter {
    GroupAnswer answer;
    std::vector<PartitionId> partitions = {};  // of a reset: one for each error of the answer
  };

  const SharedTopics& stored() const;
  // As it is recorded, or would be now.
  SharedTopic Current(const metadata::Topic& topic) const;
  bool DeletingGroup() const;
  Records Change(const SharedTopics& next, Waiter waiter, InFlight& step);
  void Keep(Waiter waiter);
  void Send();

  const GroupContext& context_;
  GroupQueue& queue_;
  std::shared_ptr<ShareOrder> order_;
  bool confirmed_ = false;
  bool send_due_ = true;
  bool finishing_ = false;        // the records of Finish are in flight
  std::optional<Waiter> staged_;  // while the record of its change is in flight
  std::deque<Waiter> waiters_;
};

}  // namespace kronika::broker
