// See network_loop.h.
#include "broker/kafka/network/network_loop.h"

#include <utility>

#include "base/bytes.h"

namespace kronika::broker {

void NetworkLoop::Serve(const RecordServices& main, std::vector<Remote<ShardServices>> shards) {
  audit_.emplace(&loop_, *main.audit);
  const CommonServices& common = main;
  dispatcher_.emplace(RecordServices{common,
                                     &loop_,
                                     &view_,
                                     &view_,
                                     {map_, std::move(shards)},
                                     &wait_lists_,
                                     &*audit_,
                                     &recent_rights_});
  dispatcher_->traffic() = TopicTraffic(SIZE_MAX);  // the main loop's has the limit
}

void NetworkLoop::Admit(std::uint64_t connection, Login login, ClientIdentity client) {
  main_heard_at_ = loop_.Now();
  logins_.insert_or_assign(connection, std::move(login));
  dispatcher_->Adopt(connection, std::move(client));
}

void NetworkLoop::OnMainLoopHeard(std::set<BrokerId> live) {
  main_heard_at_ = loop_.Now();
  view_.Refresh();
  view_.SetLive(std::move(live));
}

// The main loop ends a session that has expired, and writes the audit line.
bool NetworkLoop::Serves(const net::Peer& peer, std::int16_t api_key) {
  const Login* login = FindValidLogin(peer);
  if (login == nullptr || loop_.Now() - main_heard_at_ > kMainSilenceMax) return false;
  if (!IsRecordApi(api_key)) return dispatcher_->HasGivenUp(peer.id);
  // Before the request is read, which may need the principal's reserve of memory.
  peer.set_principal(login->caller->principal);
  return true;
}

const Login* NetworkLoop::FindValidLogin(const net::Peer& peer) const {
  const auto found = logins_.find(peer.id);
  return found == logins_.end() || found->second.IsExpired(loop_.Now()) ? nullptr : &found->second;
}

void NetworkLoop::Handle(const net::Peer& peer, Slice frame, net::Completion done) {
  const Login* login = FindValidLogin(peer);
  if (login == nullptr) return done(net::Outcome::Close("the session expired"));
  if (frame.size() >= sizeof(std::int16_t) && !IsRecordApi(LoadBe<std::int16_t>(frame.data())))
    return done(net::Outcome::NoReply());  // the client has given it up
  view_.Refresh();
  dispatcher_->HandleAs(login->caller, peer, std::move(frame), std::move(done));
}

void NetworkLoop::OnClosed(const net::Peer& peer) {
  logins_.erase(peer.id);
  dispatcher_->OnClosed(peer);
}

}  // namespace kronika::broker
