// ShareSessions: what this broker remembers of share consumers between their requests.
//
// On the main loop; the shards know where a session has locks. Invariants:
// 1. A session belongs to one principal, group and member. Any connection may use it, as franz-go
//    acknowledges on another one than it fetches on.
// 2. It ends with the connection that opened it last (KAFKA-19950), or when its member closes it.
//    Its records are released then, which counts as a delivery (KAFKA-19972).
// 3. Opening it again forgets its partitions, and keeps its locks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/lifetime.h"
#include "broker/model/partition_id.h"
#include "broker/model/sharded.h"
#include "broker/partition/waiting/wait_list.h"
#include "broker/share/in_flight_records.h"

namespace kronika::broker {

class ShardShares;
enum class ShareFetchId : std::uint64_t;

struct ShareSessionKey {
  std::string principal;
  std::string group;
  std::string member;
  auto operator<=>(const ShareSessionKey&) const = default;
};

// Its owner is ShareSessions; a request that waits keeps a weak_ptr.
struct ShareSession {
  ShareSessionKey key;
  Holder holder{};
  std::int32_t next_epoch = 1;
  std::set<PartitionId> partitions = {};  // changed through ShareSessions only
  std::size_t fetches = 0;                // so that each partition gets to be the first
  // Has the fetch that waits answered without records.
  std::function<void()> end_fetch = nullptr;
};

class ShareSessions {
 public:
  static constexpr std::size_t kPartitionsMax = 1'000'000;  // of all sessions together

  ShareSessions(Sharded<ShardShares> shards, std::size_t sessions_max)
      : shards_(std::move(shards)), sessions_max_(sessions_max) {}

  // `connection` is woken with OnChanged when it ends. Null: there are too many.
  std::shared_ptr<ShareSession> Open(const ShareSessionKey& key, WaitList& connection);
  std::shared_ptr<ShareSession> Find(const ShareSessionKey& key) const;
  // False: the sessions have kPartitionsMax.
  bool Add(ShareSession& session, PartitionId partition);
  void Forget(ShareSession& session, PartitionId partition);
  void Close(const ShareSessionKey& key);
  void ExtendLocks(const ShareSession& session, Duration by) const;

  std::size_t size() const { return sessions_.size(); }
  const Sharded<ShardShares>& shards() const { return shards_; }
  // A request may outlive its broker, and must not use shards() then.
  Lifetime::Watch watch() const { return lifetime_.watch(); }
  ShareFetchId NextFetchId() { return ShareFetchId{++fetches_}; }

 private:
  class Place final : public Waiter {
   public:
    explicit Place(ShareSessions& owner) : owner_(owner) {}
    void OnAppended(std::uint64_t /*bytes*/) override {}
    void OnChanged() override { owner_.Close(ShareSessionKey(session_->key)); }
    const std::shared_ptr<ShareSession>& session() const { return session_; }

   private:
    ShareSessions& owner_;
    const std::shared_ptr<ShareSession> session_ = std::make_shared<ShareSession>();
  };

  const Sharded<ShardShares> shards_;
  const std::size_t sessions_max_;
  std::map<ShareSessionKey, Place> sessions_;
  std::size_t partitions_ = 0;
  std::uint64_t holders_ = 0;
  std::uint64_t fetches_ = 0;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
