// See replica_watches.h.
#include "broker/partition/waiting/replica_watches.h"

namespace kronika::broker {

WaitList* WaitLists::Find(const PartitionId& partition) {
  const auto found = lists_.find(partition);
  return found == lists_.end() ? nullptr : &found->second;
}

void WaitLists::End(const PartitionId& partition, bool has_changed) {
  const auto ended = lists_.extract(partition);
  if (!ended) return;
  // Unlike a change, this lets a fetch wait on if it still finds too little.
  has_changed ? ended.mapped().NotifyChanged() : ended.mapped().NotifyAppended(kWakesEveryFetch);
  ended.mapped().Clear();
}

void WaitLists::EndAll() {
  for (auto& [partition, list] : lists_) list.Clear();
  lists_.clear();
}

void ReplicaWatches::Watch(const PartitionId& partition, WaitList& replica) {
  Forwarder& watch = watches_.try_emplace(partition, this, partition).first->second;
  watch.OnRead();
  replica.Join(watch);
}

void ReplicaWatches::End(PartitionId partition, bool has_changed) {
  watches_.erase(partition);
  lists_.Send([partition, has_changed](WaitLists& lists) { lists.End(partition, has_changed); });
}

template <class Notify>
void ReplicaWatches::Forwarder::Forward(Notify notify) {
  if (++unread_ > kUnreadNotificationsMax) return owner_->End(partition_, /*has_changed=*/false);
  owner_->lists_.Send([partition = partition_, notify](WaitLists& lists) {
    if (WaitList* list = lists.Find(partition)) notify(*list);
  });
}

void ReplicaWatches::Forwarder::OnAppended(std::uint64_t bytes) {
  Forward([bytes](WaitList& list) { list.NotifyAppended(bytes); });
}

void ReplicaWatches::Forwarder::OnUnstableAppended(std::uint64_t bytes) {
  Forward([bytes](WaitList& list) { list.NotifyUnstableAppended(bytes); });
}

void ReplicaWatches::Forwarder::OnStableMoved() {
  Forward([](WaitList& list) { list.NotifyStableMoved(); });
}

}  // namespace kronika::broker
