#include "metadata/controller/placement.h"

#include <algorithm>
#include <tuple>

#include "base/check.h"

namespace kronika::metadata {
namespace {

// Places one topic, a partition at a time. Every choice takes the broker that has the least, looked
// at in a fixed order of counts, and the lowest id among equals.
class TopicPlacer {
 public:
  TopicPlacer(const std::vector<PlacementBroker>& brokers, PlacementLoad& load)
      : brokers_(brokers), load_(load) {}

  std::vector<BrokerId> PlacePartition(std::int32_t factor) {
    std::vector<const PlacementBroker*> chosen = {ChooseLeader()};
    while (chosen.size() < static_cast<std::size_t>(factor))
      chosen.push_back(ChooseFollower(chosen));
    std::vector<BrokerId> out;
    for (const auto* broker : chosen) {
      out.push_back(broker->id);
      ++topic_[broker->id].replicas;
      ++load_[broker->id].replicas;
    }
    if (chosen.size() > 1) ++successors_[{chosen[0]->id, chosen[1]->id}];
    ++topic_[chosen.front()->id].leaders;
    ++load_[chosen.front()->id].leaders;
    return out;
  }

 private:
  const PlacementBroker* ChooseLeader() {
    // The topic's own evenness first: a broker that just joined must not lead all of the next
    // topic.
    return Least([&](const PlacementBroker& broker) {
      return std::tuple(Standing(broker), broker.unfit, topic_[broker.id].leaders,
                        load_[broker.id].leaders, load_[broker.id].replicas, broker.id);
    });
  }

  const PlacementBroker* ChooseFollower(const std::vector<const PlacementBroker*>& chosen) {
    // The second replica is the first to campaign when the leader dies: successions come before the
    // overall load, so that what a dead leader led is spread over all.
    return Least([&](const PlacementBroker& broker) {
      const bool taken = std::ranges::find(chosen, &broker) != chosen.end();
      return std::tuple(taken, Standing(broker), SharedRacks(chosen, broker), broker.unfit,
                        topic_[broker.id].replicas, successors_[{chosen.front()->id, broker.id}],
                        load_[broker.id].replicas, broker.id);
    });
  }

  // Live brokers come first, then drained ones, then those that are down.
  static int Standing(const PlacementBroker& broker) {
    return broker.live ? (broker.drained ? 1 : 0) : 2;
  }

  static std::int64_t SharedRacks(const std::vector<const PlacementBroker*>& chosen,
                                  const PlacementBroker& broker) {
    std::int64_t out = 0;
    for (const auto* other : chosen) out += RackOverlap(other->rack, broker.rack);
    return out;
  }

  template <class Key>
  const PlacementBroker* Least(Key&& key) const {
    return &*std::ranges::min_element(brokers_, {}, key);
  }

  const std::vector<PlacementBroker>& brokers_;
  PlacementLoad& load_;
  PlacementLoad topic_;
  std::map<std::pair<BrokerId, BrokerId>, std::int64_t> successors_;  // (first, second replica)
};

}  // namespace

std::int64_t RackOverlap(std::string_view one, std::string_view other) {
  constexpr std::int64_t kSameZone = 1 << 16;
  const auto zone = [](std::string_view rack) { return rack.substr(0, rack.rfind('/')); };
  if (one.empty() || other.empty() || zone(one) != zone(other)) return 0;
  return kSameZone + (one == other ? 1 : 0);
}

PlacementLoad LoadOf(const Image& image) {
  PlacementLoad load;
  image.topics.ForEach([&](const Uuid&, const TopicPtr& topic) {
    if (topic->hidden) return;
    for (const auto& partition : topic->partitions) {
      const auto& members = partition->members;
      const auto& voters = members.wish ? members.wish->voters : members.voters;
      for (const auto& replica : voters) ++load[replica.broker].replicas;
      ++load[voters.front().broker].leaders;
    }
  });
  return load;
}

std::vector<std::vector<BrokerId>> Place(const std::vector<PlacementBroker>& brokers,
                                         std::int32_t partitions, std::int32_t factor,
                                         PlacementLoad& load) {
  KRONIKA_CHECK(factor >= 1 && static_cast<std::size_t>(factor) <= brokers.size());
  TopicPlacer placer(brokers, load);
  std::vector<std::vector<BrokerId>> out;
  for (std::int32_t partition = 0; partition < partitions; ++partition)
    out.push_back(placer.PlacePartition(factor));
  return out;
}

}  // namespace kronika::metadata
