// SaslSession: one connection of a SASL listener, from its first frame to its end.
//
//   new ──SaslHandshake──> exchange <──> checking ──> open ──SaslHandshake──> exchange ...
//
// One loop.
// 1. The dispatcher gets ApiVersions before the handshake, and anything else only while the session
//    is open and has not expired. A frame out of turn closes the connection.
// 2. A connection has one attempt: a refusal is answered after a delay, and closes it.
// 3. What is not the client's fault (a broker that is behind or busy) closes the connection without
//    an error code. Clients give up on a code; after a lost connection they try another broker.
// 4. A session with a lifetime may log in again, once a second, as the same user and with the same
//    mechanism. It may do so after its expiry, too.
// Source: KIP-43 (after version 0 of the handshake, frames are bare messages), KIP-152, KIP-368.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/kafka/dispatcher.h"
#include "broker/kafka/login/exchange.h"
#include "broker/kafka/login/realm.h"
#include "broker/kafka/network/network_loop.h"

namespace kronika::broker {

class SaslSession : public std::enable_shared_from_this<SaslSession> {
 public:
  // A revoked session lasts this long, so that a user who changes the own password gets the answer.
  static constexpr Duration kRevokedGrace = std::chrono::seconds(3);

  // All three outlive it. Any call may end the connection: the caller holds a reference meanwhile.
  SaslSession(const Realm& realm, Dispatcher& dispatcher, const net::Peer& peer);
  ~SaslSession();
  SaslSession(const SaslSession&) = delete;
  SaslSession& operator=(const SaslSession&) = delete;

  void Handle(Slice frame, net::Completion done);
  // Once a second. `changed`: users or signing keys may be others than at the last call.
  void Review(bool changed);

  bool is_expired() const { return login_.IsExpired(Now()); }
  // Nothing, unless the dispatcher would get a request now.
  std::optional<Login> login() const {
    if (state_ != State::kOpen || is_expired()) return std::nullopt;
    return login_;
  }

 private:
  enum class State { kNew, kExchange, kChecking, kOpen, kEnded };

  Instant Now() const { return realm_.services.loop->Now(); }
  bool MayLogInAgain() const;
  void HandleWhileOpen(Slice frame, net::Completion done);
  template <class Request>
  std::optional<Request> Read(Slice frame);
  void Handshake(Slice frame);
  void AuthenticateWithoutHandshake(Slice frame);
  void Authenticate(Slice frame);
  void OnStep(ExchangeStep step);
  void Accept(ExchangeStep step);
  std::int64_t LifetimeMs(const Credential& credential) const;
  net::Outcome Message(std::string_view bytes, std::int64_t lifetime_ms = 0) const;
  void TraceFailure(std::string_view reason, const std::string& user = {});
  void Refuse(const std::string& text);
  void HangUp(std::string_view reason);
  void EndAfterDelay(net::Outcome outcome);
  void Answer(State next, net::Outcome outcome);
  // Gives the reason back, for whoever closes the connection.
  std::string End(std::string_view reason);

  const Realm& realm_;
  Dispatcher& dispatcher_;
  const net::Peer& peer_;
  State state_ = State::kNew;
  std::string mechanism_;

  // The login that is under way.
  std::shared_ptr<Exchange> exchange_;
  bool bare_messages_ = false;
  std::string refusal_;  // not empty: the next message gets this error
  ReplyPath path_;
  TimerId delay_;

  // The last login that succeeded.
  Login login_;
  Credential credential_;
  std::optional<Instant> renewed_;
  std::string_view why_revoked_;
  Instant revoked_;
};

}  // namespace kronika::broker
