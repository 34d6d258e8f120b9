// Frames, states and lifetimes; see sasl_session.h.
#include "broker/kafka/login/sasl_session.h"

#include <algorithm>
#include <utility>

#include "proto/kafka/frame.h"
#include "proto/kafka/sasl_authenticate.h"
#include "proto/kafka/sasl_handshake.h"

namespace kronika::broker {
namespace {

using kafka::ApiKey;
using kafka::KafkaError;
using std::chrono::milliseconds;

constexpr Duration kRenewalIntervalMin = std::chrono::seconds(1);
// Clients and this broker count a lifetime in nanoseconds, which must not overflow.
constexpr std::int64_t kLifetimeMsMax = milliseconds(std::chrono::days(365)).count();
// The first byte of a GSSAPI token (RFC 2743, 3.1). No API key begins with it.
constexpr char kGssTokenTag = 0x60;

bool Is(const Slice& frame, ApiKey key) {
  return frame.size() >= 2 && LoadBe<std::int16_t>(frame.data()) == std::to_underlying(key);
}

std::string PrincipalOf(const std::string& user) {
  return user.empty() ? "" : "User:" + user;
}

std::string_view TokenIdOf(const Credential& credential) {
  return credential.delegation ? credential.delegation->id : std::string_view();
}

}  // namespace

SaslSession::SaslSession(const Realm& realm, Dispatcher& dispatcher, const net::Peer& peer)
    : realm_(realm), dispatcher_(dispatcher), peer_(peer) {}

SaslSession::~SaslSession() {
  realm_.services.loop->Cancel(delay_);
}

void SaslSession::Handle(Slice frame, net::Completion done) {
  switch (state_) {
    case State::kNew:
      if (Is(frame, ApiKey::kApiVersions)) {
        return dispatcher_.HandleBeforeLogin(peer_, std::move(frame), std::move(done));
      }
      path_.done = std::move(done);
      if (realm_.kerberos != nullptr && frame.text().starts_with(kGssTokenTag))
        return AuthenticateWithoutHandshake(std::move(frame));
      return Handshake(std::move(frame));
    case State::kExchange:
      path_.done = std::move(done);
      return Authenticate(std::move(frame));
    case State::kOpen:
      return HandleWhileOpen(std::move(frame), std::move(done));
    case State::kChecking:
    case State::kEnded:
      return done(net::Outcome::Close("the client sent a request without authenticating"));
  }
}

bool SaslSession::MayLogInAgain() const {
  return login_.expires && (!renewed_ || Now() - *renewed_ >= kRenewalIntervalMin);
}

// A handshake that begins no new login gets ILLEGAL_SASL_STATE from its handler.
void SaslSession::HandleWhileOpen(Slice frame, net::Completion done) {
  if (Is(frame, ApiKey::kSaslHandshake) && MayLogInAgain()) {
    renewed_ = Now();
    path_.done = std::move(done);
    return Handshake(std::move(frame));
  }
  if (is_expired()) return done(net::Outcome::Close(End("the session expired")));
  dispatcher_.HandleAs(login_.caller, peer_, std::move(frame), std::move(done));
}

template <class Request>
std::optional<Request> SaslSession::Read(Slice frame) {
  if (!Is(frame, Request::kApiKey)) return std::nullopt;
  auto split = kafka::SplitRequest(std::move(frame));
  if (!split || !split->api->serve.Contains(split->header.request_api_version)) return std::nullopt;
  path_.version = split->header.request_api_version;
  path_.correlation_id = split->header.correlation_id;
  auto request = Request::Decode(std::move(split->body), path_.version);
  if (!request) return std::nullopt;
  dispatcher_.CountRequest(Request::kApiKey);
  return std::move(*request);
}

void SaslSession::Handshake(Slice frame) {
  const auto request = Read<kafka::SaslHandshakeRequest>(std::move(frame));
  if (!request) return HangUp("expected SaslHandshake; check the client's security.protocol");
  kafka::SaslHandshakeResponse response;
  response.mechanisms = realm_.MechanismsFor(peer_);
  const std::string before = std::exchange(mechanism_, std::string(request->mechanism));
  if (std::ranges::find(response.mechanisms, mechanism_) == response.mechanisms.end()) {
    TraceFailure("this listener does not offer the mechanism");
    response.error_code = KafkaError::kUnsupportedSaslMechanism;
    dispatcher_.CountError(ApiKey::kSaslHandshake, response.error_code);
    return EndAfterDelay(net::Outcome::LastReply(
        kafka::EncodeResponse(response, path_.correlation_id, path_.version),
        "authentication failed"));
  }
  if (login_.caller != nullptr && mechanism_ != before) {
    TraceFailure("the session began with another mechanism");
    refusal_ = "Cannot change the SASL mechanism during re-authentication";
  }
  bare_messages_ = path_.version == 0;
  exchange_ = Exchange::Make(mechanism_, realm_, peer_.host);
  Answer(State::kExchange,
         net::Outcome::Reply(kafka::EncodeResponse(response, path_.correlation_id, path_.version)));
}

// Kerberos is older than SaslHandshake, and some Go clients still begin with their ticket.
void SaslSession::AuthenticateWithoutHandshake(Slice frame) {
  mechanism_ = "GSSAPI";
  bare_messages_ = true;
  exchange_ = Exchange::Make(mechanism_, realm_, peer_.host);
  Authenticate(std::move(frame));
}

void SaslSession::Authenticate(Slice frame) {
  // The connection applies this limit only until the first login.
  if (std::cmp_greater(frame.size(), realm_.services.settings.login_bytes_max))
    return HangUp("the message is larger than sasl.server.max.receive.size");
  if (!bare_messages_) {
    const auto request = Read<kafka::SaslAuthenticateRequest>(frame);
    if (!request) return HangUp("expected SaslAuthenticate");
    frame = request->auth_bytes;
  }
  if (!refusal_.empty()) return Refuse(refusal_);
  state_ = State::kChecking;
  const auto exchange = exchange_;  // Accept() lets go of it
  exchange->Take(frame.text(), [weak = weak_from_this()](ExchangeStep step) {
    const auto self = weak.lock();
    if (self != nullptr && self->state_ == State::kChecking) self->OnStep(std::move(step));
  });
}

void SaslSession::OnStep(ExchangeStep step) {
  // Before a refusal too: the password may be right, and newer than this broker's image.
  if (realm_.IsBehind()) return HangUp(kBehindReason);
  switch (step.kind) {
    case ExchangeStep::Kind::kRefused:
      TraceFailure(step.reason, step.credential.user);
      return Refuse(step.reply);
    case ExchangeStep::Kind::kRefuseNext:
      TraceFailure(step.reason);
      refusal_ = step.reply;
      return Answer(State::kExchange, Message(step.reply));
    case ExchangeStep::Kind::kBusy:
      return HangUp("too many logins wait for their check");
    case ExchangeStep::Kind::kNoKeys:  // Java would not retry after an error code.
      return HangUp("the token's key is unknown, and oauth_keys could not be fetched");
    case ExchangeStep::Kind::kBrokerFault:
      return HangUp(step.reason);
    case ExchangeStep::Kind::kChallenge:
      return Answer(State::kExchange, Message(step.reply));
    case ExchangeStep::Kind::kAccepted:
      return Accept(std::move(step));
  }
}

void SaslSession::Accept(ExchangeStep step) {
  // The exchange worked with a copy, for as long as the client liked.
  if (const std::string_view why = realm_.WhyRevoked(step.credential); !why.empty()) {
    TraceFailure(why, step.credential.user);
    return Refuse("");
  }
  if (login_.caller != nullptr && step.credential.user != credential_.user) {
    TraceFailure("the session began with another user", step.credential.user);
    return Refuse("Cannot change principals during re-authentication");
  }
  credential_ = std::move(step.credential);
  login_.caller = realm_.CallerOf(PrincipalOf(credential_.user), peer_, credential_);
  why_revoked_ = {};
  exchange_.reset();
  const std::int64_t lifetime_ms = LifetimeMs(credential_);
  login_.expires.reset();
  if (lifetime_ms > 0) login_.expires = Now() + milliseconds(lifetime_ms);
  realm_.Trace(AuditEvent::kLogin, peer_,
               {.principal = login_.caller->principal,
                .mechanism = mechanism_,
                .token = TokenIdOf(credential_),
                .admitted = login_.caller.get()});
  net::Outcome outcome = Message(step.reply, lifetime_ms);
  // The client speaks last in GSSAPI, and would take an empty frame for its next response.
  if (bare_messages_ && mechanism_ == "GSSAPI") outcome = {.bare = true};
  outcome.logged_in = true;
  Answer(State::kOpen, std::move(outcome));
}

// 0: without an end.
std::int64_t SaslSession::LifetimeMs(const Credential& credential) const {
  const std::int64_t setting = std::min(realm_.services.settings.reauth_ms_max, kLifetimeMsMax);
  if (!credential.token && !credential.delegation) return setting;
  const std::int64_t left =
      credential.token ? credential.token->expires_ms - realm_.services.loop->WallNowMs()
                       : credential.delegation->expires_ms - realm_.services.agreed_wall_ms();
  return std::clamp<std::int64_t>(left, 1, setting > 0 ? setting : kLifetimeMsMax);
}

net::Outcome SaslSession::Message(std::string_view bytes, std::int64_t lifetime_ms) const {
  if (bare_messages_) {
    net::Outcome outcome = net::Outcome::Reply({Slice::CopyOf(bytes)});
    outcome.bare = true;
    return outcome;
  }
  kafka::SaslAuthenticateResponse response;
  response.auth_bytes = Slice::CopyOf(bytes);
  response.session_lifetime_ms = lifetime_ms;
  return net::Outcome::Reply(kafka::EncodeResponse(response, path_.correlation_id, path_.version));
}

void SaslSession::TraceFailure(std::string_view reason, const std::string& user) {
  if (!refusal_.empty()) return;  // this login has its line
  const std::string principal = PrincipalOf(user.empty() ? credential_.user : user);
  realm_.Trace(AuditEvent::kLoginFailed, peer_,
               {.principal = principal, .mechanism = mechanism_, .reason = reason});
}

void SaslSession::Refuse(const std::string& text) {
  if (bare_messages_) return EndAfterDelay(net::Outcome::Close("authentication failed"));
  kafka::SaslAuthenticateResponse response;
  response.error_code = KafkaError::kSaslAuthenticationFailed;
  response.error_message = text;
  if (text.empty()) {
    response.error_message = fmt::format(
        "Authentication failed during {} due to invalid credentials with SASL mechanism {}",
        login_.caller != nullptr ? "re-authentication" : "authentication", mechanism_);
  }
  dispatcher_.CountError(ApiKey::kSaslAuthenticate, response.error_code);
  EndAfterDelay(
      net::Outcome::LastReply(kafka::EncodeResponse(response, path_.correlation_id, path_.version),
                              "authentication failed"));
}

void SaslSession::HangUp(std::string_view reason) {
  TraceFailure(reason);
  Answer(State::kEnded, net::Outcome::Close(std::string(reason)));
}

void SaslSession::EndAfterDelay(net::Outcome outcome) {
  state_ = State::kEnded;
  delay_ = realm_.services.loop->RunAfter(
      milliseconds(realm_.services.settings.failed_login_delay_ms),
      [this, outcome = std::move(outcome)]() mutable {
        shared_from_this()->Answer(State::kEnded, std::move(outcome));
      });
}

// The next frame may be handled from inside.
void SaslSession::Answer(State next, net::Outcome outcome) {
  state_ = next;
  std::exchange(path_.done, {})(std::move(outcome));
}

void SaslSession::Review(bool changed) {
  if (login_.caller == nullptr) return;
  // A delegation token also ends with time: its expiry may have been moved forward.
  if ((changed || credential_.delegation) && why_revoked_.empty()) {
    why_revoked_ = realm_.WhyRevoked(credential_);
    revoked_ = Now();
  }
  if (!why_revoked_.empty() && Now() - revoked_ >= kRevokedGrace)
    return peer_.close(End(why_revoked_));
  // A parked Fetch must not bring records that were written long after the expiry.
  if (is_expired()) dispatcher_.OnHurry(peer_);
}

std::string SaslSession::End(std::string_view reason) {
  state_ = State::kEnded;
  realm_.Trace(AuditEvent::kSessionEnded, peer_,
               {.principal = login_.caller->principal,
                .mechanism = mechanism_,
                .reason = reason,
                .token = TokenIdOf(credential_)});
  return std::string(reason);
}

}  // namespace kronika::broker
