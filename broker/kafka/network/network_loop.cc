// See network_loop.h.
#include "broker/kafka/network/network_loop.h"

#include <utility>

#include "base/bytes.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {

bool NetworkLoop::IsServedApi(std::int16_t api_key) {
  return api_key == std::to_underlying(kafka::ApiKey::kProduce) ||
         api_key == std::to_underlying(kafka::ApiKey::kFetch);
}

// What is left out belongs to the main loop, and neither handler uses it.
void NetworkLoop::Serve(const Services& main, std::vector<Remote<ShardServices>> shards) {
  audit_.emplace(&loop_, *main.audit);
  dispatcher_.emplace(Services{.broker = main.broker,
                               .loop = &loop_,
                               .log = main.log,
                               .metadata = &view_,
                               .leadership = &view_,
                               .shards = {map_, std::move(shards)},
                               .wait_lists = &wait_lists_,
                               .confirmer = main.confirmer,
                               .fetch_sessions = main.fetch_sessions,
                               .quota_budgets = main.quota_budgets,
                               .settings = main.settings,
                               .audit = &*audit_,
                               .recent_rights = &recent_rights_,
                               .precise_now = main.precise_now,
                               .fetch_memory_bytes = main.fetch_memory_bytes});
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
  if (!IsServedApi(api_key)) return dispatcher_->HasGivenUp(peer.id);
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
  if (frame.size() >= sizeof(std::int16_t) && !IsServedApi(LoadBe<std::int16_t>(frame.data())))
    return done(net::Outcome::NoReply());  // the client has given it up
  view_.Refresh();
  dispatcher_->HandleAs(login->caller, peer, std::move(frame), std::move(done));
}

void NetworkLoop::OnClosed(const net::Peer& peer) {
  logins_.erase(peer.id);
  dispatcher_->OnClosed(peer);
}

}  // namespace kronika::broker
