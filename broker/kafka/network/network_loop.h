// NetworkLoop: serves Produce and Fetch on a thread of its own, for the connections that the main
// loop moves to it (docs/decisions/0089). It has its own dispatcher, and its own mailboxes to all
// shards, so these requests never pass the main loop.
//
// Made on the main loop; afterwards on its own.
// 1. A connection has logged in on the main loop, which sends its Login ahead of each move. No
//    request is served after that has expired.
// 2. A connection's fetch session and throttle stay here while it is on the main loop.
// 3. It serves only while it hears from the main loop, since only that learns of revoked rights.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "broker/kafka/dispatcher.h"
#include "broker/kafka/network/shared_view.h"
#include "broker/kafka/rights/recent_rights.h"
#include "broker/model/audit_log.h"
#include "broker/partition/waiting/replica_watches.h"

namespace kronika::broker {

// Who sends the requests of a connection.
struct Login {
  std::shared_ptr<const metadata::Caller> caller;
  std::optional<Instant> expires = std::nullopt;

  bool IsExpired(Instant now) const { return expires && now > *expires; }
};

class NetworkLoop final : public net::RequestSink {
 public:
  static constexpr Duration kMainSilenceMax = std::chrono::seconds(5);

  NetworkLoop(Loop& loop, SharedView& shared, std::size_t shards)
      : loop_(loop), view_(shared), map_(shards, [this] { return view_.Image(); }) {}

  // On the main loop, before the first connection. `main` are that loop's services.
  void Serve(const RecordServices& main, std::vector<Remote<ShardServices>> shards);
  void Admit(std::uint64_t connection, Login login, ClientIdentity client);
  void OnMainLoopHeard(std::set<BrokerId> live);
  // A fetch that waits is answered with what there is.
  void Hurry(std::uint64_t connection) { dispatcher_->OnHurry({.id = connection}); }

  bool Serves(const net::Peer& peer, std::int16_t api_key) override;
  void Handle(const net::Peer& peer, Slice frame, net::Completion done) override;
  void OnClosed(const net::Peer& peer) override;
  void OnHurry(const net::Peer& peer) override { dispatcher_->OnHurry(peer); }

  NetworkView& view() { return view_; }
  WaitLists& wait_lists() { return wait_lists_; }
  Dispatcher& dispatcher() { return *dispatcher_; }

 private:
  const Login* FindValidLogin(const net::Peer& peer) const;

  Loop& loop_;
  NetworkView view_;
  const ShardMap map_;
  Instant main_heard_at_;
  WaitLists wait_lists_;
  RecentRights recent_rights_;
  std::optional<AuditLog> audit_;
  std::optional<Dispatcher> dispatcher_;
  std::unordered_map<std::uint64_t, Login> logins_;  // by connection id
};

}  // namespace kronika::broker
