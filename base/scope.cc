// A scope's timers and inner scopes; see scope.h.
#include "base/scope.h"

#include <utility>

namespace kronika {
namespace {

// A timer's place in its scope's list. It lives in the timer's thunk, so the place is given up
// whether the timer fires, is cancelled or goes with its loop.
class ListedTimer {
 public:
  using List = std::list<TimerId>;
  ListedTimer(std::weak_ptr<List> list, List::iterator place)
      : list_(std::move(list)), place_(place) {}
  ListedTimer(ListedTimer&&) = default;
  ~ListedTimer() {
    if (const auto list = list_.lock()) list->erase(place_);
  }

 private:
  std::weak_ptr<List> list_;
  List::iterator place_;
};

}  // namespace

Scope::Scope(Loop& loop) : loop_(loop), outer_(dynamic_cast<Scope*>(&loop)) {
  if (outer_ == nullptr) return;
  outer_->inner_.push_back(this);
  if (outer_->ended()) End();
}

void Scope::End() {
  Lifetime::End();
  if (Scope* outer = std::exchange(outer_, nullptr)) std::erase(outer->inner_, this);
  while (!inner_.empty()) inner_.back()->End();
  if (!timers_) return;
  const std::list<TimerId> timers = std::move(*timers_);
  timers_.reset();
  for (const TimerId timer : timers) loop_.Cancel(timer);
}

void Scope::Post(Thunk thunk, Origin origin) {
  if (ended()) return;
  CheckOnLoop(loop_, origin);
  loop_.Post(Guard(std::move(thunk)), origin);
}

TimerId Scope::RunAt(Instant when, Thunk thunk, Origin origin) {
  if (ended()) return {};
  if (!timers_) timers_ = std::make_shared<std::list<TimerId>>();
  const auto place = timers_->emplace(timers_->end());
  const TimerId id = loop_.RunAt(
      when, [listed = ListedTimer(timers_, place), thunk = std::move(thunk)]() mutable { thunk(); },
      origin);
  // A loop that has ended drops the thunk at once, and with it the place.
  if (id.value != 0) *place = id;
  return id;
}

void Scope::Background(Thunk work, Thunk done, Origin origin) {
  if (ended()) return;
  CheckOnLoop(loop_, origin);
  loop_.Background(std::move(work), Guard(std::move(done)), origin);
}

}  // namespace kronika
