// Logins: stands between the listeners and the dispatcher, and says who sent each request.
//
//   connection ──frame──> Logins ──frame, Caller──> dispatcher
//
// One loop.
// 1. The caller is the user of a SASL login (sasl_session.h), else the certificate's principal,
//    else User:ANONYMOUS.
// 2. A broker that is behind closes a new connection at its first frame (safety rule C12). Exempt
//    are those whom the metadata does not judge: super users without SASL, and anonymous clients
//    unless rights are enforced. Open connections go on.
// 3. Sessions are reviewed every second, in steps; without a session there is no timer.
// 4. After its login, a connection moves to a network loop for Produce and Fetch, if there is one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "broker/kafka/dispatcher.h"
#include "broker/kafka/login/realm.h"
#include "broker/kafka/network/network_loops.h"
#include "broker/net/request_sink.h"

namespace kronika::broker {

class SaslSession;

class Logins final : public net::RequestSink {
 public:
  static constexpr std::size_t kReviewsPerTurn = 500;

  // The dispatcher, the network loops and what the realm points to outlive it.
  Logins(Realm realm, Dispatcher& dispatcher, NetworkLoops* network = nullptr);
  ~Logins() override;
  Logins(const Logins&) = delete;
  Logins& operator=(const Logins&) = delete;

  void Handle(const net::Peer& peer, Slice frame, net::Completion done) override;
  void OnClosed(const net::Peer& peer) override;
  void OnHurry(const net::Peer& peer) override { dispatcher_.OnHurry(peer); }
  bool Serves(const net::Peer& peer, std::int16_t api_key) override;
  std::size_t OnMove(const net::Peer& peer) override;
  Duration ThrottleNewConnection(std::string_view host) override {
    return dispatcher_.ThrottleNewConnection(host);
  }

  const Realm& realm() const { return realm_; }

 private:
  // Both are null while the broker is behind.
  std::shared_ptr<SaslSession> SessionOf(const net::Peer& peer);
  CallerPtr CallerOf(const net::Peer& peer);
  // Nothing: a request would be refused now.
  std::optional<Login> LoginOf(const net::Peer& peer);
  void ReviewLater();
  void Review();
  void ReviewFrom(std::uint64_t first, bool changed);

  const Realm realm_;
  Dispatcher& dispatcher_;
  NetworkLoops* const network_;
  std::map<std::uint64_t, CallerPtr> callers_;  // of connections without SASL
  std::map<std::uint64_t, std::shared_ptr<SaslSession>> sessions_;
  std::weak_ptr<const metadata::Image> reviewed_image_;
  std::shared_ptr<const SigningKeys> reviewed_keys_;
  TimerId timer_;
};

}  // namespace kronika::broker
