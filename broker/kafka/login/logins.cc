// See logins.h.
#include "broker/kafka/login/logins.h"

#include <utility>

#include "base/check.h"
#include "broker/kafka/login/sasl_session.h"

namespace kronika::broker {

Logins::Logins(Realm realm, Dispatcher& dispatcher, NetworkLoops* network)
    : realm_(std::move(realm)), dispatcher_(dispatcher), network_(network) {}

Logins::~Logins() {
  realm_.services.loop->Cancel(timer_);
}

void Logins::Handle(const net::Peer& peer, Slice frame, net::Completion done) {
  if (UsesSasl(peer.protocol)) {
    if (const auto session = SessionOf(peer))
      return session->Handle(std::move(frame), std::move(done));
  } else if (CallerPtr caller = CallerOf(peer)) {
    return dispatcher_.HandleAs(std::move(caller), peer, std::move(frame), std::move(done));
  }
  realm_.Trace(AuditEvent::kLoginFailed, peer,
               {.principal = peer.certificate_principal, .reason = kBehindReason});
  done(net::Outcome::Close(std::string(kBehindReason)));
}

void Logins::OnClosed(const net::Peer& peer) {
  callers_.erase(peer.id);
  sessions_.erase(peer.id);
  dispatcher_.OnClosed(peer);
  if (network_ != nullptr) network_->OnClosed(peer.id);
}

bool Logins::Serves(const net::Peer& peer, std::int16_t api_key) {
  return network_ == nullptr || !IsRecordApi(api_key) || !network_->CanTake(peer.id) ||
         dispatcher_.HasGivenUp(peer.id) || !LoginOf(peer);
}

std::size_t Logins::OnMove(const net::Peer& peer) {
  std::optional<Login> login = LoginOf(peer);
  KRONIKA_CHECK(login.has_value());
  ClientIdentity client = dispatcher_.Identify(peer, *login->caller);
  return network_->Admit(peer.id, *std::move(login), std::move(client));
}

std::optional<Login> Logins::LoginOf(const net::Peer& peer) {
  if (UsesSasl(peer.protocol)) {
    const auto session = sessions_.find(peer.id);
    return session == sessions_.end() ? std::nullopt : session->second->login();
  }
  CallerPtr caller = CallerOf(peer);
  return caller ? std::optional(Login{std::move(caller)}) : std::nullopt;
}

std::shared_ptr<SaslSession> Logins::SessionOf(const net::Peer& peer) {
  if (const auto found = sessions_.find(peer.id); found != sessions_.end()) return found->second;
  if (realm_.IsBehind()) return nullptr;
  ReviewLater();
  return sessions_[peer.id] = std::make_shared<SaslSession>(realm_, dispatcher_, peer);
}

CallerPtr Logins::CallerOf(const net::Peer& peer) {
  if (const auto found = callers_.find(peer.id); found != callers_.end()) return found->second;
  const bool named = !peer.certificate_principal.empty();
  const CallerPtr caller =
      realm_.CallerOf(named ? peer.certificate_principal : std::string(metadata::kAnonymous), peer);
  const bool enforced = realm_.services.metadata->Image()->rights == metadata::RightsMode::kEnforce;
  if ((named || enforced) && !caller->super_user && realm_.IsBehind()) return nullptr;
  if (named) {
    realm_.Trace(
        AuditEvent::kLogin, peer,
        {.principal = caller->principal, .mechanism = "certificate", .admitted = caller.get()});
  }
  return callers_[peer.id] = caller;
}

void Logins::ReviewLater() {
  if (timer_.value != 0) return;
  timer_ = realm_.services.loop->RunAfter(std::chrono::seconds(1), [this] { Review(); });
}

void Logins::Review() {
  const metadata::ImagePtr image = realm_.services.metadata->Image();
  const auto keys = realm_.key_source != nullptr ? realm_.key_source->keys() : nullptr;
  const bool changed = image != reviewed_image_.lock() || keys != reviewed_keys_;
  reviewed_image_ = image;
  reviewed_keys_ = keys;
  ReviewFrom(0, changed);
}

void Logins::ReviewFrom(std::uint64_t first, bool changed) {
  auto next = sessions_.lower_bound(first);
  // A review may close connections, which takes them out of the map.
  for (std::size_t count = 0; count < kReviewsPerTurn && next != sessions_.end(); ++count) {
    const auto [id, session] = *next;
    session->Review(changed);
    if (network_ != nullptr && session->is_expired()) network_->Hurry(id);
    next = sessions_.upper_bound(id);
  }
  timer_ = {};
  if (next != sessions_.end()) {
    timer_ = realm_.services.loop->RunAfter(
        std::chrono::milliseconds(1),
        [this, id = next->first, changed] { ReviewFrom(id, changed); });
  }
  if (!sessions_.empty()) ReviewLater();
}

}  // namespace kronika::broker
