// ReviewSchedule: which replicas a broker reviews in each period of its timer. A review does what
// depends on time alone, such as shrinking the ISR or noticing that a write has failed.
//
// Pure. A replica is active while its group is awake or it has bytes that are in no segment yet.
// 1. A replica that is due is reviewed in the next period.
// 2. Active replicas are reviewed in rounds. A round takes one period if they are few, and at most
//    kRoundPeriodsMax. Kafka, too, checks an ISR only twice per replica.lag.time.max.ms.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <unordered_set>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

class ReviewSchedule {
 public:
  static constexpr std::size_t kActivePerPeriodMin = 100;
  static constexpr std::size_t kRoundPeriodsMax = 16;

  // Each asks for one review, however often it is called before that.
  void MarkDue(GroupId group) { due_.push_back(group); }
  void MarkActive(GroupId group) {
    if (is_active_.insert(group).second) active_.push_back(group);
  }

  bool period_is_done() const { return current_.empty(); }
  // Only when the last period is done.
  void BeginPeriod() {
    current_.swap(due_);
    if (round_left_ == 0) round_left_ = round_size_ = active_.size();
    const std::size_t pace = std::max(kActivePerPeriodMin, round_size_ / kRoundPeriodsMax + 1);
    for (std::size_t left = std::min(pace, round_left_); left > 0; --left, --round_left_) {
      current_.push_back(active_.front());
      is_active_.erase(active_.front());
      active_.pop_front();
    }
    std::ranges::sort(current_, std::greater{});
    current_.erase(std::ranges::unique(current_).begin(), current_.end());
  }
  // In the order of their ids. Only while the period is not done.
  GroupId TakeNext() {
    const GroupId next = current_.back();
    current_.pop_back();
    return next;
  }

 private:
  std::vector<GroupId> due_;
  std::deque<GroupId> active_;  // the longest waiting first
  std::unordered_set<GroupId> is_active_;
  std::size_t round_size_ = 0;
  std::size_t round_left_ = 0;    // at the front of `active_`
  std::vector<GroupId> current_;  // what is left of this period, descending
};

}  // namespace kronika::broker
