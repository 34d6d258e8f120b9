// LeaderWait: after a start, the wait until the partitions that can elect a leader have one.
//
// On the main loop; asked by /readyz. Clients are served meanwhile.
// 1. It ends kLimit after its construction at the latest, and does not begin again.
// 2. All questions together look at each partition twice, and each one at a single partition more.
// 3. One question looks at kPartitionsPerQuestion at most; the next partition counts as awaited.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "broker/model/leadership_view.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class LeaderWait {
 public:
  static constexpr Duration kLimit = std::chrono::seconds(10);
  static constexpr int kPartitionsPerQuestion = 10'000;

  // `runs` tells whether a broker does, perhaps before the controller has said so.
  LeaderWait(Loop& loop, const LeadershipView& leadership, std::function<bool(BrokerId)> runs)
      : loop_(loop), leadership_(leadership), runs_(std::move(runs)) {}

  // A partition that is waited for, as "orders-3". Empty: the wait is over.
  std::string Awaited(const metadata::Image& image);

 private:
  bool IsAwaited(const metadata::Image& image, const metadata::PartitionRef& place) const;

  Loop& loop_;
  const LeadershipView& leadership_;
  const std::function<bool(BrokerId)> runs_;
  const Instant until_ = loop_.Now() + kLimit;
  std::vector<GroupId> unseen_;  // in this pass
  // The second pass finds the partitions whose brokers started during the first.
  int passes_left_ = 2;
};

}  // namespace kronika::broker
