// AppliedInquiry: waits until all live brokers have applied the metadata that this one has. A
// broker that is not alive serves nothing before it has caught up. On the main loop.
#pragma once

#include <functional>

#include "broker/controller/live_inquiry.h"

namespace kronika::broker {

class AppliedInquiry {
 public:
  AppliedInquiry(Loop& loop, raft::GroupManager& groups, std::function<Index()> applied);

  // kTimedOut names a broker that is still behind.
  void Await(Duration patience, Callback<void> done);

 private:
  const std::function<Index()> applied_;
  LiveInquiry inquiry_;
};

}  // namespace kronika::broker
