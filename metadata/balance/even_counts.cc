// The goals that even out numbers: of replicas, and of preferred leaders; see goals.h.
#include <algorithm>
#include <functional>
#include <optional>
#include <tuple>

#include "metadata/balance/goals.h"

namespace kronika::metadata {
namespace {

// Evens out one number, of one topic or of all. A pass moves each partition once at most, so that
// the moves that follow each other in the plan can run side by side.
class CountEvener {
 public:
  using Item = Layout::Item;
  using Node = Layout::Node;

  CountEvener(Layout& layout, MoveReason reason, std::optional<std::size_t> topic)
      : layout_(layout), reason_(reason), topic_(topic) {}

  // Whether the brokers are even afterwards.
  bool Run() {
    const auto items = topic_ ? layout_.topics()[*topic_].items : layout_.items();
    for (bool moved = true; moved;) {
      if (SortTargets()) return true;
      moved = false;
      // First what a broker has kept from before its absence: that is not copied again.
      for (const bool kept : {true, false}) {
        for (Item& item : items) {
          const bool has_learner = !item.partition->members.learners.empty();
          if (item.movable && has_learner == kept) moved = MoveOne(item) || moved;
        }
      }
    }
    return false;
  }

 private:
  bool of_leaders() const { return reason_ == MoveReason::kLeaders; }
  std::int64_t Of(const Layout::Counts& counts) const {
    return of_leaders() ? counts.leaders : counts.replicas;
  }
  // The number that is evened out, then what decides among equals.
  using Rank = std::tuple<std::int64_t, std::int64_t, BrokerId>;
  using Ranked = std::pair<Rank, Node*>;
  Ranked RankOf(Node* node) const {
    return {
        {Of(topic_ ? layout_.CountsOf(*topic_, *node) : node->counts), Of(node->counts), node->id},
        node};
  }
  std::vector<Ranked> Ascending(const Layout::Places& nodes) const {
    std::vector<Ranked> out;
    out.reserve(nodes.size());
    for (Node* node : nodes) out.push_back(RankOf(node));
    std::ranges::sort(out, {}, &Ranked::first);
    return out;
  }
  static bool Exceeds(const Ranked& more, const Ranked& less) {
    return IsUneven<std::int64_t>(std::get<0>(more.first), std::get<0>(less.first), 1);
  }

  // Whether they are even.
  bool SortTargets() {
    targets_ = Ascending(layout_.targets());
    return targets_.empty() || !Exceeds(targets_.back(), targets_.front());
  }

  bool KeepsTopicEven(const Item& item, const Node& from, const Node& to) const {
    return Of(layout_.CountsOf(item.topic, from)) > Of(layout_.CountsOf(item.topic, to));
  }

  bool MoveOne(Item& item) { return of_leaders() ? MoveLeader(item) : MoveReplica(item); }

  bool MoveLeader(Item& item) {
    const Ranked from = RankOf(item.places.front());
    for (const Ranked& to : Ascending(item.places)) {
      if (to.second->unfit || !Exceeds(from, to) || !KeepsTopicEven(item, *from.second, *to.second))
        continue;
      Layout::Places places = item.places;
      std::iter_swap(places.begin(), std::ranges::find(places, to.second));
      layout_.Move(item, std::move(places), reason_);
      return true;
    }
    return false;
  }

  bool MoveReplica(Item& item) {
    const std::vector<Ranked> sources = Ascending(item.places);
    for (auto from = sources.rbegin(); from != sources.rend(); ++from) {
      for (const Ranked& to : targets_) {
        if (!Exceeds(*from, to)) break;
        if (!layout_.MayTake(item, *from->second, *to.second, reason_) ||
            !KeepsTopicEven(item, *from->second, *to.second))
          continue;
        layout_.MoveReplica(item, *from->second, *to.second, reason_);
        SortTargets();
        return true;
      }
    }
    return false;
  }

  Layout& layout_;
  const MoveReason reason_;
  const std::optional<std::size_t> topic_;
  std::vector<Ranked> targets_;  // ascending
};

bool EvenCounts(Layout& layout, MoveReason reason) {
  for (std::size_t topic = 0; topic < layout.topics().size(); ++topic) {
    if (layout.topics()[topic].items.size() > 1) CountEvener(layout, reason, topic).Run();
  }
  return CountEvener(layout, reason, std::nullopt).Run();
}

}  // namespace

void EvenReplicas(Layout& layout) {
  if (EvenCounts(layout, MoveReason::kReplicas) || layout.HasMoves()) return;
  layout.Obstacle(
      "replica counts remain uneven across brokers: racks, pinned partitions or full disks prevent "
      "further reassignments");
}

void EvenLeaders(Layout& layout) {
  EvenCounts(layout, MoveReason::kLeaders);
}

}  // namespace kronika::metadata
