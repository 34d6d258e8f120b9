// The goal that evens out the brokers' bytes; see goals.h. The numbers of replicas have to stay as
// even as they are, so a large replica is mostly swapped for a small one.
#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "metadata/balance/goals.h"

namespace kronika::metadata {
namespace {

constexpr std::uint64_t kEvenWithinBytes = std::uint64_t{64} << 20;

bool IsHeavier(const Layout::Node& heavy, const Layout::Node& light) {
  return IsUneven(heavy.bytes, light.bytes, kEvenWithinBytes);
}

// The moves between two brokers.
class ByteExchange {
 public:
  using Item = Layout::Item;
  using Node = Layout::Node;
  using Items = std::vector<Item*>;

  ByteExchange(Layout& layout, Node& heavy, Node& light)
      : layout_(layout), heavy_(heavy), light_(light) {}

  // Both are what the brokers had when the goal began, the largest first.
  void Run(const Items& of_heavy, const Items& of_light) {
    for (Item* item : of_light) {
      if (!MayGo(*item, light_, heavy_)) continue;
      by_topic_[item->topic].push_back(item);
      if (HasMore(item->topic, light_, heavy_)) spare_.push_back(item);
    }
    for (Item* item : of_heavy) {
      if (!IsHeavier(heavy_, light_)) return;
      if (item->bytes > 0 && MayGo(*item, heavy_, light_)) Offer(*item);
    }
  }

 private:
  bool MayGo(const Item& item, Node& from, const Node& to) const {
    return std::ranges::contains(item.places, &from) &&
           layout_.MayTake(item, from, to, MoveReason::kBytes);
  }
  bool HasMore(std::size_t topic, const Node& one, const Node& other) const {
    return layout_.CountsOf(topic, one).replicas > layout_.CountsOf(topic, other).replicas;
  }
  // More would hardly narrow the gap, and only turn it round.
  std::uint64_t ShiftMax() const { return (heavy_.bytes - light_.bytes) / 4 * 3; }

  void Offer(Item& large) {
    const bool spare = HasMore(large.topic, heavy_, light_);
    if (spare && heavy_.counts.replicas > light_.counts.replicas && large.bytes <= ShiftMax()) {
      layout_.MoveReplica(large, heavy_, light_, MoveReason::kBytes);
      return;
    }
    Item* small = TakePartner(large, by_topic_[large.topic]);
    if (!small && spare) small = TakePartner(large, spare_);
    if (!small) return;
    layout_.MoveReplica(large, heavy_, light_, MoveReason::kBytes).with_next = true;
    layout_.MoveReplica(*small, light_, heavy_, MoveReason::kBytes);
  }

  // The smallest that does not shift too much, unless it is nearly as large.
  Item* TakePartner(const Item& large, Items& candidates) const {
    auto end = std::ranges::partition_point(
        candidates, [&](const Item* small) { return small->bytes + ShiftMax() >= large.bytes; });
    while (end != candidates.begin()) {
      Item* small = *--end;
      if (!IsUneven<std::uint64_t>(large.bytes, small->bytes, 0)) break;
      end = candidates.erase(end);
      const bool keeps_topics =
          small->topic == large.topic || HasMore(small->topic, light_, heavy_);
      if (keeps_topics && MayGo(*small, light_, heavy_)) return small;
    }
    return nullptr;
  }

  Layout& layout_;
  Node& heavy_;
  Node& light_;
  // What the lighter broker can give in return, the largest first.
  std::map<std::size_t, Items> by_topic_;
  Items spare_;  // of topics that it has more replicas of
};

// The partitions that may move, by broker, the largest first.
std::map<BrokerId, ByteExchange::Items> MovableBySize(Layout& layout) {
  std::multimap<std::uint64_t, Layout::Item*, std::greater<>> by_size;
  for (Layout::Item& item : layout.items()) {
    if (item.movable && !layout.facts().resting.contains(item.partition->group))
      by_size.emplace(item.bytes, &item);
  }
  std::map<BrokerId, ByteExchange::Items> out;
  for (const auto& [bytes, item] : by_size) {
    for (const Layout::Node* node : item->places) out[node->id].push_back(item);
  }
  return out;
}

}  // namespace

void EvenBytes(Layout& layout) {
  Layout::Places nodes = layout.targets();
  std::ranges::sort(nodes, {},
                    [](const Layout::Node* node) { return std::pair(node->bytes, node->id); });
  if (nodes.empty() || !IsHeavier(*nodes.back(), *nodes.front())) return;
  const auto unled = std::ranges::find(layout.items(), false, &Layout::Item::led);
  if (unled != layout.items().end())
    return layout.Obstacle(
        "disk usage is not balanced while a partition has no leader to report its size", &*unled);
  auto movable = MovableBySize(layout);
  for (auto heavy = nodes.rbegin(); heavy != nodes.rend(); ++heavy) {
    for (Layout::Node* light : nodes) {
      if (IsHeavier(**heavy, *light))
        ByteExchange(layout, **heavy, *light).Run(movable[(*heavy)->id], movable[light->id]);
    }
  }
  if (layout.HasMoves()) return;
  layout.Obstacle(
      "disk usage remains uneven across brokers: no partition that can be reassigned now has a "
      "suitable size");
}

}  // namespace kronika::metadata
