// See share_sessions.h.
#include "broker/coordinator/share/share_sessions.h"

#include <utility>

#include "broker/coordinator/share/shard/shard_shares.h"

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
  shards_.SendToRunning([group = session->key.group, holder = session->holder](ShardShares& shard) {
    shard.ReleaseAll(group, holder);
  });
}

void ShareSessions::ExtendLocks(const ShareSession& session, Duration by) const {
  shards_.SendToRunning([group = session.key.group, holder = session.holder,
                         by](ShardShares& shard) { shard.ExtendLocks(group, holder, by); });
}

}  // namespace kronika::broker
