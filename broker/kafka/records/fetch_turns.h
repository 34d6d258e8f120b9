// FetchTurns: the order in which the fetches of one connection read their partitions, with or
// without a session. Only the first partition with records may exceed a fetch's limits, and the
// first ones use them up, so the order decides who gets anything.
//
//   passed over, longest first | all others, as the request has them | served, and still behind
//
// On the request's loop. Invariants:
// 1. A partition that was passed over is read before all that were served since. So each of n
//    partitions with records at hand gives some within n fetches, whatever the limits are.
// 2. Of those that were served and are behind, the first becomes the last, so that none has to
//    live on what the others leave of the limit.
// 3. Only the last fetch is remembered, and nothing of a consumer that has caught up.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <span>
#include <vector>

#include "broker/model/partition_id.h"

namespace kronika::broker {

class FetchTurns {
 public:
  // The partitions in which a fetch left records, in the order in which it read them.
  void Remember(std::span<const PartitionId> passed_over, std::span<const PartitionId> served) {
    ranks_.clear();
    std::ptrdiff_t rank = -std::ssize(passed_over);
    for (const PartitionId& id : passed_over) ranks_[id] = rank++;
    for (const PartitionId& id : served) ranks_[id] = ++rank;
    if (!served.empty()) ranks_[served.front()] = ++rank;
  }

  // `Target` has a PartitionRead `read`.
  template <class Target>
  void Sort(std::vector<Target>& targets) const {
    if (ranks_.empty()) return;
    std::vector<std::pair<std::ptrdiff_t, std::size_t>> order;  // rank, and position in `targets`
    order.reserve(targets.size());
    for (const Target& target : targets) {
      const auto found = ranks_.find(target.read.partition);
      order.emplace_back(found == ranks_.end() ? 0 : found->second, order.size());
    }
    std::ranges::sort(order);
    const std::vector<Target> asked = targets;
    for (std::size_t i = 0; i < order.size(); ++i) targets[i] = asked[order[i].second];
  }

 private:
  std::map<PartitionId, std::ptrdiff_t> ranks_;  // the lowest is read first; all others have 0
};

}  // namespace kronika::broker
