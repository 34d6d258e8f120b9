#include "broker/leadership/new_groups.h"

#include <algorithm>

namespace kronika::broker {

void NewGroups::OnCreated(GroupId next, Instant now) {
  while (!creations_.empty() && creations_.front().at + kAgeMax <= now) creations_.pop_front();
  if (next > next_) creations_.push_back({.first = next_, .at = now});
  next_ = next;
}

void NewGroups::OnLoaded(GroupId next) {
  creations_.clear();
  next_ = next;
}

bool NewGroups::WasCreatedAfter(GroupId group, Instant moment) const {
  const auto oldest = std::ranges::upper_bound(creations_, moment, {}, &Creation::at);
  return oldest != creations_.end() && group >= oldest->first;
}

}  // namespace kronika::broker
