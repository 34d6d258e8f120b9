// See fair_scheduler.h.
#include "broker/net/fair_scheduler.h"

#include <algorithm>
#include <utility>

namespace kronika::broker::net {

FairScheduler::Principal FairScheduler::Join(const std::string& name) {
  Principal& principal = principals_[name];
  if (principal == nullptr) {
    principal = std::make_shared<PrincipalUsage>(
        PrincipalUsage{.name = name, .reserve_bytes = ReserveOf(name)});
  }
  ++principal->connections;
  return principal;
}

SharedCount FairScheduler::ReserveOf(const std::string& name) {
  return reserves_->With([&](Reserves& all) {
    if (all.by_principal.size() > all.sweep_at) {
      std::erase_if(all.by_principal, [](const auto& each) { return each.second.expired(); });
      all.sweep_at = 2 * all.by_principal.size();
    }
    SharedCount::weak_type& known = all.by_principal[name];
    SharedCount count = known.lock();
    if (!count) known = count = std::make_shared<std::atomic<std::size_t>>();
    return count;
  });
}

void FairScheduler::Leave(PrincipalUsage& principal) {
  if (--principal.connections == 0) principals_.erase(principal.name);
}

void FairScheduler::Wait(PrincipalUsage& principal, Thunk resume) {
  ++waits_;
  principal.waiting.push_back(std::move(resume));
}

void FairScheduler::Charge(const Principal& principal, Duration time) {
  if (!counts()) return;
  principal->loop_time = std::min(principal->loop_time + time, kOverdraftMax);
  PostRound(principal);
}

void FairScheduler::OnProduceStarted(const Principal& principal, Instant now) {
  if (produce_delay_max_ == Duration::zero()) return;
  several_produce_ = producers_->With([&](Producers& all) {
    if (all.last != principal->name) {
      if (!all.last.empty()) all.several_until = all.last_produced + ProduceWindow::kPeriod;
      all.last = principal->name;
    }
    all.last_produced = now;
    return now < all.several_until;
  });
}

void FairScheduler::OnProduceAnswered(PrincipalUsage& principal, Instant started,
                                      Instant now) const {
  if (several_produce_) principal.produce_window.Measure(started, now, produce_delay_max_);
}

void FairScheduler::PostRound(const Principal& principal) {
  if (MayStart(*principal) || std::exchange(principal->round_posted, true)) return;
  scope_.Post([this, principal] { BeginRound(principal); });
}

void FairScheduler::BeginRound(const Principal& principal) {
  principal->loop_time -= kQuantum;
  while (MayStart(*principal) && !principal->waiting.empty()) {
    Thunk resume = std::move(principal->waiting.front());
    principal->waiting.pop_front();
    resume();
  }
  principal->round_posted = false;
  PostRound(principal);
}

}  // namespace kronika::broker::net
