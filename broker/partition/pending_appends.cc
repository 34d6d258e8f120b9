#include "broker/partition/pending_appends.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/planted.h"

namespace kronika::broker {

void PendingAppends::Add(Pending pending) {
  KRONIKA_CHECK(pending_.empty() || pending_.back().index <= pending.index);
  KRONIKA_CHECK(pending.acks != Acks::kNone);
  pending_.push_back(std::move(pending));
}

void PendingAppends::AddRetry(Pending pending) {
  auto behind =
      std::upper_bound(pending_.begin(), pending_.end(), pending.index,
                       [](Index wanted, const Pending& item) { return wanted < item.index; });
  pending_.Insert(behind, std::move(pending));
}

void PendingAppends::Advance(const AppendProgress& progress) {
  const Index all = std::min(progress.applied, progress.replicated);
  const Index one = KRONIKA_PLANTED("acks-one-before-sync") ? Index{UINT64_MAX} : progress.durable;
  auto ready = [&](const Pending& pending) {
    if (pending.acks != Acks::kAll) return pending.index <= one;
    return pending.index <= (pending.needs_min_insync ? all : progress.applied);
  };
  std::size_t end = 0;
  while (end < pending_.size() && pending_[end].index <= std::max(progress.applied, one)) ++end;
  if (end == 1) {  // the usual case with many partitions, which needs no list
    if (!ready(pending_.front())) return;
    Pending only = std::move(pending_.front());
    pending_.pop_front();
    return only.done(std::move(only.result));
  }
  // From there back, so that what must wait moves up and what goes stands at the front.
  std::vector<Pending> answered;
  answered.reserve(end);
  std::size_t left = end;
  for (std::size_t at = end; at-- > 0;) {
    if (ready(pending_[at])) {
      answered.push_back(std::move(pending_[at]));
    } else if (--left != at) {
      pending_[left] = std::move(pending_[at]);
    }
  }
  for (; left > 0; --left) pending_.pop_front();
  for (auto& pending : std::views::reverse(answered)) pending.done(std::move(pending.result));
}

void PendingAppends::FailAll(KafkaError error, std::string_view text) {
  for (auto& pending : std::exchange(pending_, {}))
    pending.done({.error = error, .text = std::string(text), .may_be_in_log = true});
}

}  // namespace kronika::broker
