// The choice, broker by broker; see voters.h.
#include "metadata/controller/voters.h"

#include <algorithm>
#include <tuple>

#include "metadata/controller/placement.h"
#include "metadata/image/losses.h"
#include "raft/core/membership.h"

namespace kronika::metadata {
namespace {

using Replicas = std::vector<raft::ReplicaId>;

class Electorate {
 public:
  explicit Electorate(const ControllerView& view)
      : view_(view), image_(view.image), members_(view.image.metadata_group) {}

  std::optional<MembershipWished> Next() {
    if (members_.wish && !Hopeless(*members_.wish)) return std::nullopt;
    Sort();
    MembershipWished next{.group = kMetadataGroup, .voters = {}, .learners = {}};
    const std::vector<BrokerId> voters = Choose();
    image_.brokers.ForEach([&](BrokerId id, const Broker& broker) {
      const raft::ReplicaId replica = Present(broker);
      if (!replica.valid()) return;
      if (std::ranges::contains(voters, id)) {
        next.voters.push_back(replica);
      } else if (!HasLeft(broker)) {
        next.learners.push_back(replica);
      }
    });
    if (next.voters.empty() || !MostAreLive(next.voters) || IsThere(next)) return std::nullopt;
    return next;
  }

 private:
  // The directory that held the replica was replaced since.
  bool Lost(raft::ReplicaId replica) const {
    return IsLost(*image_.FindBroker(replica.broker), replica);
  }

  // The broker's replica as the next wish has it; not valid() if it is no member.
  raft::ReplicaId Present(const Broker& broker) const {
    raft::ReplicaId replica = members_.ReplicaOf(broker.id);
    if (replica.valid() && Lost(replica)) replica.incarnation = kPlacedHere;
    return replica;
  }

  bool Votes(BrokerId broker) const {
    const raft::ReplicaId replica = members_.ReplicaOf(broker);
    return std::ranges::contains(members_.voters, replica) && !Lost(replica);
  }

  bool HasLeft(const Broker& broker) const {
    return broker.state == BrokerState::kLeaving && !image_.HasPartitionOn(broker.id);
  }

  // Whether a learner there may become a voter.
  bool Electable(const Broker& broker) const {
    if (!broker.registered || !members_.ReplicaOf(broker.id).valid()) return false;
    const bool live = std::ranges::contains(view_.live, broker.id);
    return live && (broker.state == BrokerState::kServing || broker.state == BrokerState::kDrained);
  }

  // It names a replica that is lost, or waits for a new voter that does not come.
  bool Hopeless(const MembershipWish& wish) const {
    const auto lost = [this](raft::ReplicaId replica) { return Lost(replica); };
    if (std::ranges::any_of(wish.voters, lost) || std::ranges::any_of(wish.learners, lost))
      return true;
    return std::ranges::any_of(wish.voters, [this](raft::ReplicaId voter) {
      return !std::ranges::contains(members_.voters, voter) &&
             !Electable(*image_.FindBroker(voter.broker));
    });
  }

  void Sort() {
    image_.brokers.ForEach([&](BrokerId id, const Broker& broker) {
      if (!Votes(id)) {
        const bool drained = broker.state == BrokerState::kDrained;
        if (Electable(broker)) (drained ? drained_ : learners_).push_back(id);
      } else if (broker.state != BrokerState::kLeaving) {
        const bool absent =
            std::ranges::contains(view_.replaced, id) && !std::ranges::contains(view_.live, id);
        (absent ? absent_ : staying_).push_back(id);
      } else if (!HasLeft(broker)) {
        leaving_.push_back(id);
      }
    });
  }

  std::size_t Seats() const {
    const std::size_t all = staying_.size() + learners_.size() + leaving_.size() + absent_.size();
    const std::size_t most = std::min(all, kMetadataVotersMax);
    return std::max(staying_.size(), most - (most > 0 && most % 2 == 0 ? 1 : 0));
  }

  std::vector<BrokerId> Choose() {
    std::vector<BrokerId> voters = staying_;
    const std::size_t seats = Seats();
    for (auto* from : {&learners_, &leaving_, &absent_}) {
      while (voters.size() < seats && !from->empty()) voters.push_back(TakeFrom(*from, voters));
    }
    const bool is_even = !voters.empty() && voters.size() % 2 == 0;
    if (is_even && !drained_.empty()) voters.push_back(TakeFrom(drained_, voters));
    return voters;
  }

  // Of a rack that has the fewest voters.
  BrokerId TakeFrom(std::vector<BrokerId>& from, const std::vector<BrokerId>& voters) const {
    const auto rack = [this](BrokerId id) { return image_.FindBroker(id)->rack; };
    const auto next = std::ranges::min_element(from, {}, [&](BrokerId id) {
      std::int64_t shared = 0;
      for (const BrokerId voter : voters) shared += RackOverlap(rack(voter), rack(id));
      return std::tuple(shared, id);
    });
    const BrokerId out = *next;
    from.erase(next);
    return out;
  }

  // Else the group would wait for brokers that are away, and nothing could be decided until then.
  bool MostAreLive(const Replicas& voters) const {
    const auto live = std::ranges::count_if(voters, [this](raft::ReplicaId voter) {
      return std::ranges::contains(view_.live, voter.broker);
    });
    return static_cast<std::size_t>(live) > voters.size() / 2;
  }

  bool IsThere(const MembershipWished& next) const {
    const Replicas& voters = members_.wish ? members_.wish->voters : members_.voters;
    const Replicas& learners = members_.wish ? members_.wish->learners : members_.learners;
    return raft::SameReplicas(next.voters, voters) && raft::SameReplicas(next.learners, learners);
  }

  const ControllerView& view_;
  const Image& image_;
  const GroupMembers& members_;
  std::vector<BrokerId> staying_;   // have a vote that is good
  std::vector<BrokerId> learners_;  // may get one
  std::vector<BrokerId> drained_;   // may get one that makes the number odd
  std::vector<BrokerId> leaving_;   // vote until somebody takes it over
  std::vector<BrokerId> absent_;    // the same
};

}  // namespace

std::optional<MembershipWished> NextMetadataMembers(const ControllerView& view) {
  return Electorate(view).Next();
}

}  // namespace kronika::metadata
