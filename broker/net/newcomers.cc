// Counting, timing and displacing; see newcomers.h.
#include "broker/net/newcomers.h"

#include <fmt/format.h>

#include "base/plural.h"

namespace kronika::broker::net {

std::size_t Newcomers::CountOf(const std::string& host) const {
  const auto own = by_host_.find(host);
  return own == by_host_.end() ? 0 : own->second.size();
}

std::string Newcomers::Admit(const std::string& host) {
  if (CountOf(host) >= limits_.per_host_max)
    return fmt::format("this address already has {} (logins_per_address)",
                       Plural(CountOf(host), "unauthenticated connection"));
  if (loop_->Now() >= second_ends_) {
    second_ends_ = loop_->Now() + std::chrono::seconds(1);
    begun_this_second_.clear();
  }
  if (++begun_this_second_[host] > limits_.rate_per_host_max)
    return fmt::format("this address opened more than {} in one second (login_rate_per_address)",
                       Plural(limits_.rate_per_host_max, "connection"));
  if (stats_.open >= limits_.total_max && !MakeRoom(host))
    return fmt::format("the broker has reached its limit of {}",
                       Plural(stats_.open, "unauthenticated connection"));
  return "";
}

void Newcomers::Add(const Peer& peer, Close close) {
  const TimerId timer = loop_->RunAfter(limits_.time_max, [this, close] {
    ++stats_.timed_out;
    close(
        fmt::format("the client did not complete the handshake and authentication within {} s "
                    "(login_timeout_seconds)",
                    limits_.time_max / std::chrono::seconds(1)));
  });
  OfHost& own = by_host_[peer.host];
  if (!own.empty()) ranking_.erase(RankOf(own));
  own[peer.id] = {.listener = peer.listener, .close = std::move(close), .timer = timer};
  ranking_[RankOf(own)] = &own;
  ++stats_.open;
}

void Newcomers::Remove(const Peer& peer) {
  const auto found = by_host_.find(peer.host);
  if (found == by_host_.end() || !found->second.contains(peer.id)) return;
  OfHost& own = found->second;
  ranking_.erase(RankOf(own));
  loop_->Cancel(own.extract(peer.id).mapped().timer);
  if (own.empty()) {
    by_host_.erase(found);
  } else {
    ranking_[RankOf(own)] = &own;
  }
  --stats_.open;
}

bool Newcomers::MakeRoom(const std::string& host, std::string_view listener) {
  if (ranking_.empty()) return false;
  const OfHost& most = *ranking_.begin()->second;
  const Newcomer oldest = most.begin()->second;  // a copy: closing removes it
  if (most.size() <= CountOf(host) || (!listener.empty() && oldest.listener != listener))
    return false;
  ++stats_.displaced;
  oldest.close(
      "a connection limit was reached, so this unauthenticated connection was dropped for a client "
      "from another address");
  return true;
}

}  // namespace kronika::broker::net
