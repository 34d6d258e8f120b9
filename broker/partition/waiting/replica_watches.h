// How a fetch on the main loop, or on a network loop, waits for a replica in a shard. A read begins
// a *watch* of its replica, which forwards the replica's notifications to a wait list on that loop.
//
//   replica's WaitList ─▶ ReplicaWatches ── mailbox ──▶ WaitLists ─▶ fetches and their sessions
//
// 1. Notifications keep their order with the shard's answers. So a fetch that joins when it gets
//    the answer to its read misses nothing that happened after that read.
// 2. Only the shard ends a watch: when the replica changes, or has not been read for many appends.
//    The list then wakes its waiters and is removed, and their next read begins a new watch.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>

#include "base/mailbox.h"
#include "broker/model/partition_id.h"
#include "broker/partition/waiting/wait_list.h"

namespace kronika::broker {

// On the loop of the fetches.
class WaitLists {
 public:
  // Only in the turn that brings the answer to a read which has watched the partition.
  WaitList& Of(const PartitionId& partition) { return lists_[partition]; }
  std::size_t size() const { return lists_.size(); }
  // The shards are gone.
  void EndAll();

 private:
  friend class ReplicaWatches;
  WaitList* Find(const PartitionId& partition);
  void End(const PartitionId& partition, bool has_changed);

  std::unordered_map<PartitionId, WaitList> lists_;
};

// On the shard's loop.
class ReplicaWatches {
 public:
  // A consumer that has left costs so many messages for each of its partitions.
  static constexpr int kUnreadNotificationsMax = 1024;

  explicit ReplicaWatches(Remote<WaitLists> lists) : lists_(std::move(lists)) {}

  // In the turn that reads the replica and answers.
  void Watch(const PartitionId& partition, WaitList& replica);
  std::size_t size() const { return watches_.size(); }

 private:
  class Forwarder final : public Waiter {
   public:
    Forwarder(ReplicaWatches* owner, const PartitionId& partition)
        : owner_(owner), partition_(partition) {}

    void OnAppended(std::uint64_t bytes) override;
    void OnUnstableAppended(std::uint64_t bytes) override;
    void OnStableMoved() override;
    void OnChanged() override { owner_->End(partition_, /*has_changed=*/true); }
    void OnRead() { unread_ = 0; }

   private:
    template <class Notify>
    void Forward(Notify notify);

    ReplicaWatches* const owner_;
    const PartitionId partition_;
    int unread_ = 0;
  };

  void End(PartitionId partition, bool has_changed);

  const Remote<WaitLists> lists_;
  std::unordered_map<PartitionId, Forwarder> watches_;
};

}  // namespace kronika::broker
