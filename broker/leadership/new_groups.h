// NewGroups: the Raft groups that were created so recently that their first election may still run.
//
// On the main loop. Ids of groups only rise, so a creation of any size takes one entry.
#pragma once

#include <chrono>
#include <deque>

#include "base/ids.h"
#include "base/loop.h"

namespace kronika::broker {

class NewGroups {
 public:
  static constexpr Duration kAgeMax = std::chrono::seconds(10);

  // The groups below `next` exist now.
  void OnCreated(GroupId next, Instant now);
  // The same for groups that a starting broker reads of: they are old.
  void OnLoaded(GroupId next);
  // `moment` is at most kAgeMax ago.
  bool WasCreatedAfter(GroupId group, Instant moment) const;

 private:
  struct Creation {
    GroupId first;
    Instant at;
  };

  std::deque<Creation> creations_;
  GroupId next_;
};

}  // namespace kronika::broker
