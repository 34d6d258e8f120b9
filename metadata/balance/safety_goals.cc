// The goals that keep records safe: enough replicas, in different racks, on disks with room; see
// goals.h.
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <tuple>

#include "metadata/balance/goals.h"

namespace kronika::metadata {
namespace {

// The best broker to join `places`, in the place of `leaves` if that is not null. Null: no other
// one has room.
Layout::Node* BestTarget(const Layout& layout, const Layout::Item& item,
                         const Layout::Places& places, const Layout::Node* leaves,
                         MoveReason reason) {
  Layout::Node* best = nullptr;
  std::tuple<std::int64_t, bool, bool, std::int64_t, std::int64_t> best_rank;
  for (Layout::Node* node : layout.targets()) {
    const std::int64_t overlap = Layout::Overlap(places, leaves, *node);
    if (best && overlap > std::get<0>(best_rank)) continue;
    if (std::ranges::contains(places, node) || !layout.HasRoom(*node, item, reason)) continue;
    const std::tuple rank(overlap, node->unfit, !Layout::Stores(*node, item),
                          layout.CountsOf(item.topic, *node).replicas, node->counts.replicas);
    if (!best || rank < best_rank) std::tie(best, best_rank) = std::tie(node, rank);
  }
  return best;
}

// Null: the replica on `absent` stays for now.
Layout::Node* Substitute(Layout& layout, const Layout::Item& item, const Layout::Places& places,
                         const Layout::Node& absent) {
  const GroupMembers& members = item.partition->members;
  // A move that needs nothing of the absent broker ends first.
  if (members.wish && std::ranges::contains(members.voters, members.ReplicaOf(absent.id)))
    return nullptr;
  std::string_view why = "no other available broker has enough disk space; add a broker";
  if (!item.led) {
    why = "the partition has no leader; bring that broker back, or see docs/operate/recover.md";
  } else if (layout.facts().differing.contains(item.partition->group)) {
    why = "the replicas differ; run `kronika cluster check`";
  } else if (members.wish && members.wish->reason == MoveReason::kOperator &&
             item.partition->pinned) {
    why = "a manual reassignment is moving the partition to that broker; cancel it";
  } else if (auto* target = BestTarget(layout, item, places, &absent, MoveReason::kRepair)) {
    return target;
  } else if (layout.targets().size() < layout.serving().size()) {
    why =
        "no uncordoned broker with enough disk space is available; add one, or reset "
        "cordoned.log.dirs";
  }
  layout.Warn(ObstacleKind::kBlockedRepair,
              fmt::format("a replica on broker {} cannot be replaced: {}", absent.id.value, why),
              item);
  return nullptr;
}

// 0: somebody chose its number of replicas.
std::size_t FullReplicas(const Topic& topic, const BrokerSettings& settings) {
  std::int32_t factor = 0;
  if (topic.internal()) {
    factor = topic.name == "__consumer_offsets" ? settings.offsets_replication_factor
                                                : settings.transaction_replication_factor;
  } else if (topic.default_replicas) {
    factor = settings.replication_factor > 0 ? settings.replication_factor : kDefaultReplicas;
  }
  return static_cast<std::size_t>(factor);
}

void SpreadOne(Layout& layout, Layout::Item& item) {
  Layout::Places places = item.places;
  bool blocked = false;
  Layout::Places fullest_first = places;
  std::ranges::sort(fullest_first, std::greater{}, [](const Layout::Node* node) {
    return std::pair(node->counts.replicas, node->id);
  });
  for (Layout::Node* from : fullest_first) {
    const std::int64_t now = Layout::Overlap(places, from, *from);
    const auto is_better = [&](Layout::Node* to) {
      return Layout::Overlap(places, from, *to) < now && !std::ranges::contains(places, to);
    };
    if (now == 0 || std::ranges::none_of(layout.targets(), is_better)) continue;
    Layout::Node* to = BestTarget(layout, item, places, from, MoveReason::kRacks);
    blocked = !to || !is_better(to);
    if (!blocked) std::ranges::replace(places, from, to);
  }
  if (places != item.places) layout.Move(item, std::move(places), MoveReason::kRacks);
  if (blocked)
    layout.Obstacle("replicas share a rack: no broker in another rack has enough disk space",
                    &item);
}

}  // namespace

void ReplaceAbsent(Layout& layout, const std::vector<BrokerId>& replaced) {
  if (replaced.empty()) return;
  for (Layout::Item& item : layout.items()) {
    Layout::Places places = item.places;
    for (Layout::Node*& place : places) {
      if (!std::ranges::contains(replaced, place->id)) continue;
      if (auto* target = Substitute(layout, item, places, *place)) place = target;
    }
    if (places != item.places) layout.Move(item, std::move(places), MoveReason::kRepair);
  }
}

// All at once: two replicas stop at the loss of either.
void CompleteReplicas(Layout& layout) {
  for (const Layout::TopicItems& topic : layout.topics()) {
    const std::size_t full = FullReplicas(*topic.topic, layout.facts().settings);
    if (full > layout.targets().size()) continue;
    for (Layout::Item& item : topic.items) {
      if (item.places.size() >= full) continue;
      if (item.partition->pinned)
        layout.Obstacle(
            "replicas are missing: the partition is pinned; unpin it with `kronika cluster balance "
            "--release`",
            &item);
      if (!item.movable) continue;
      Layout::Places places = item.places;
      while (places.size() < full && places.back())
        places.push_back(BestTarget(layout, item, places, nullptr, MoveReason::kFactor));
      if (places.back()) {
        layout.Move(item, std::move(places), MoveReason::kFactor);
      } else {
        layout.Obstacle("replicas are missing: too few brokers have disk space for them", &item);
      }
    }
  }
}

void SpreadOverRacks(Layout& layout) {
  for (Layout::Item& item : layout.items()) {
    if (item.movable) SpreadOne(layout, item);
  }
}

// What is on its way to a disk does not count here: a part of it is in `used_bytes` already.
void RelieveDisks(Layout& layout) {
  const auto percent = static_cast<std::uint64_t>(layout.facts().settings.balance_disk_percent);
  const auto is_full = [percent](const Layout::Node* node) {
    return node->disk.used_bytes > node->disk.total_bytes / 100 * percent + node->outgoing_bytes;
  };
  if (std::ranges::none_of(layout.serving(), is_full)) return;
  std::vector<Layout::Item*> largest_first;
  for (Layout::Item& item : layout.items()) {
    if (item.movable && item.bytes > 0) largest_first.push_back(&item);
  }
  std::ranges::sort(largest_first, std::greater{}, [](const Layout::Item* item) {
    return std::pair(item->bytes, item->partition->group);
  });
  for (Layout::Item* item : largest_first) {
    for (Layout::Node* from : Layout::Places(item->places)) {
      if (!is_full(from)) continue;
      Layout::Node* to = BestTarget(layout, *item, item->places, from, MoveReason::kDisk);
      if (to && layout.MayTake(*item, *from, *to, MoveReason::kDisk))
        layout.MoveReplica(*item, *from, *to, MoveReason::kDisk);
    }
  }
  for (const Layout::Node* node : layout.serving()) {
    if (!is_full(node)) continue;
    layout.Obstacle(
        fmt::format("the disk of broker {} stays above {} %: no other broker can take "
                    "more of its replicas; add one, or lower retention",
                    node->id.value, percent));
  }
}

void DropSurplus(Layout& layout) {
  const BalanceFacts& facts = layout.facts();
  const auto is_checked = [&](raft::ReplicaId learner) {
    return !facts.away_ms.contains(learner.broker) && !facts.behind.contains(learner.broker);
  };
  for (Layout::Item& item : layout.items()) {
    const GroupMembers& members = item.partition->members;
    if (members.learners.empty() || members.wish || item.planned || !item.led) continue;
    if (facts.differing.contains(item.partition->group)) continue;
    if (std::ranges::all_of(members.learners, is_checked))
      layout.Move(item, item.places, MoveReason::kSurplus);
  }
}

}  // namespace kronika::metadata
