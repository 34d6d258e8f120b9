// Which partition moves next, and where to; see departures.h.
#include "metadata/controller/brokers/departures.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/broker_states.h"
#include "metadata/controller/moves.h"
#include "metadata/controller/placement.h"

namespace kronika::metadata {
namespace {

class Departures {
 public:
  explicit Departures(const ControllerView& view) : view_(view) {
    view.image.brokers.ForEach([this](BrokerId id, const Broker& broker) {
      if (broker.state == BrokerState::kLeaving) leaving_.push_back(id);
    });
  }

  Records Next(std::size_t at_once_max) {
    Records out;
    for (const BrokerId id : leaving_) {
      if (!view_.image.HasReplicaOn(id))
        out.emplace_back(BrokerStateSet{.broker = id, .state = BrokerState::kGone});
    }
    if (leaving_.empty() || !out.empty()) return out;
    Sort();
    PlacementLoad load = waiting_.empty() ? PlacementLoad() : LoadOf(view_.image);
    for (const Partition* partition : waiting_) {
      if (copying_ >= at_once_max) break;
      const auto target = NewPlaces(partition->members, load);
      if (!target) continue;
      out.emplace_back(MoveTo(view_.image, *partition, *target));
      ++copying_;
    }
    return out;
  }

 private:
  static std::vector<BrokerId> Wished(const GroupMembers& members) {
    return BrokersOf(members.wish ? members.wish->voters : members.voters);
  }

  // A replica there is not to stay, or does not come to be.
  bool Unwanted(const GroupMembers& members, BrokerId broker) const {
    if (std::ranges::contains(leaving_, broker)) return true;
    return std::ranges::contains(view_.away, broker) &&
           !std::ranges::contains(BrokersOf(members.voters), broker);
  }

  bool LearnerLeaves(const GroupMembers& members) const {
    return std::ranges::any_of(members.wish ? members.wish->learners : members.learners,
                               [this](raft::ReplicaId learner) {
                                 return std::ranges::contains(leaving_, learner.broker);
                               });
  }

  // The partitions that have a replica on a leaving broker: on their way, or waiting for one.
  void Sort() {
    view_.image.topics.ForEach([this](const Uuid&, const TopicPtr& topic) {
      for (const auto& partition : topic->partitions) {
        const GroupMembers& members = partition->members;
        const auto is_on = [&](BrokerId id) { return members.ReplicaOf(id).valid(); };
        if (std::ranges::none_of(leaving_, is_on)) continue;
        const auto wished = Wished(members);
        if (LearnerLeaves(members) ||
            std::ranges::any_of(wished, [&](BrokerId id) { return Unwanted(members, id); })) {
          waiting_.push_back(partition.get());
        } else if (std::ranges::all_of(wished, [&](BrokerId id) {
                     return std::ranges::contains(view_.live, id);
                   })) {
          ++copying_;
        }
      }
    });
  }

  // None: nobody else can take anything over.
  std::optional<std::vector<BrokerId>> NewPlaces(const GroupMembers& members, PlacementLoad& load) {
    std::vector<BrokerId> places = Wished(members);
    bool changed = LearnerLeaves(members);
    for (BrokerId& place : places) {
      if (!Unwanted(members, place)) continue;
      const auto successor = Successor(members, places, place, load);
      if (!successor) continue;
      place = *successor;
      ++load[place].replicas;
      changed = true;
    }
    return changed ? std::optional(places) : std::nullopt;
  }

  std::optional<BrokerId> Successor(const GroupMembers& members,
                                    const std::vector<BrokerId>& places, BrokerId leaves,
                                    PlacementLoad& load) const {
    const auto rack = [this](BrokerId id) { return view_.image.FindBroker(id)->rack; };
    // A broker that already has a replica of the partition need not copy it again.
    std::optional<std::tuple<std::int64_t, bool, bool, std::int64_t, BrokerId>> best;
    for (const BrokerId id : view_.live) {
      if (!MayTakeOver(view_.image, places, leaves, id)) continue;
      const Broker* broker = view_.image.FindBroker(id);
      std::int64_t shared = 0;
      for (const BrokerId other : places)
        shared += other == leaves ? 0 : RackOverlap(rack(other), broker->rack);
      const std::tuple rank(shared, broker->state == BrokerState::kDrained,
                            !members.ReplicaOf(id).valid(), load[id].replicas, id);
      if (!best || rank < *best) best = rank;
    }
    if (!best) return std::nullopt;
    return std::get<BrokerId>(*best);
  }

  const ControllerView& view_;
  std::vector<BrokerId> leaving_;
  std::vector<const Partition*> waiting_;
  std::size_t copying_ = 0;
};

}  // namespace

bool MayTakeOver(const Image& image, std::vector<BrokerId> places, BrokerId leaves,
                 BrokerId successor) {
  const Broker* broker = image.FindBroker(successor);
  if (!broker || !TakesReplicas(*broker) || std::ranges::contains(places, successor)) return false;
  if (IsCordoned(image, successor)) return false;
  std::ranges::replace(places, leaves, successor);
  return broker->state != BrokerState::kDrained || MostStayOn(image, places);
}

Records PlanDepartures(const ControllerView& view, std::size_t at_once_max) {
  return Departures(view).Next(at_once_max);
}

}  // namespace kronika::metadata
