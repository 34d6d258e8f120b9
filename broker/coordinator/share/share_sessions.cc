// See share_sessions.h.
#include "broker/coordinator/share/share_sessions.h"

#include <utility>

#include "broker/share/share_leader.h"

namespace kronika::broker {

std::shared_ptr<ShareSession> ShareSessions::Open(const ShareSessionKey& key,
                                                  WaitList& connection) {
  if (sessions_.size() >= sessions_max_ && !sessions_.contains(key)) return nullptr;
  const auto [place, is_new] = sessions_.try_emplace(key, *this);
  connection.Join(place->second);
  ShareSession& session = *place->second.session();
  if (is_new) session = {.key = key, .holder = Holder{++holders_}};
  session.next_epoch = 1;
  partitions_ -= std::exchange(session.partitions, {}).size();
  return place->second.session();
}

std::shared_ptr<ShareSession> ShareSessions::Find(const ShareSessionKey& key) const {
  const auto found = sessions_.find(key);
  return found == sessions_.end() ? nullptr : found->second.session();
}

bool ShareSessions::Add(ShareSession& session, PartitionId partition) {
  if (session.partitions.contains(partition)) return true;
  if (partitions_ >= kPartitionsMax) return false;
  session.partitions.insert(partition);
  ++partitions_;
  return true;
}

void ShareSessions::Forget(ShareSession& session, PartitionId partition) {
  partitions_ -= session.partitions.erase(partition);
}

void ShareSessions::Close(const ShareSessionKey& key) {
  const std::shared_ptr<ShareSession> session = Find(key);
  if (!session) return;
  sessions_.erase(key);
  partitions_ -= std::exchange(session->partitions, {}).size();
  if (session->end_fetch) session->end_fetch();
  for (const PartitionId& id : session->acquired_from) {
    if (SharePartition* share = FindShare(key.group, id)) share->ReleaseAll(session->holder);
  }
}

void ShareSessions::ExtendLocks(const ShareSession& session, Duration by) const {
  for (const PartitionId& id : session.acquired_from) {
    if (SharePartition* share = FindShare(session.key.group, id))
      share->ExtendLocks(session.holder, by);
  }
}

SharePartition* ShareSessions::FindShare(const std::string& group, PartitionId id) const {
  Partition* partition = find_(id.topic, id.number);
  ShareLeader* leader = partition != nullptr ? partition->shares() : nullptr;
  return leader != nullptr ? leader->Find(group) : nullptr;
}

}  // namespace kronika::broker
