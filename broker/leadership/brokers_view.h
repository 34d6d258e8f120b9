// BrokersView: what the main loop knows of the brokers that might take over a leadership. Each
// shard chooses successors by its own copy, which is a part of the MainState (shard/exchange.h).
//
// A value. No safety property rests on it, so it may be out of date.
#pragma once

#include <map>
#include <set>

#include "broker/leadership/fitness.h"

namespace kronika::broker {

struct BrokersView {
  std::set<BrokerId> live = {};      // as the controller last said
  std::set<BrokerId> stopping = {};  // peers that have announced their shutdown
  // As each broker judges itself. A shard adds the disk room that its own frames report.
  std::map<BrokerId, UnfitReasons> unfit = {};
  // Known only while this broker has a problem with the bucket.
  std::set<BrokerId> can_use_bucket = {};
};

}  // namespace kronika::broker
