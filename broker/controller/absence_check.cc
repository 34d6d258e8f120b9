// The conditions and their words; see absence_check.h.
#include "broker/controller/absence_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/planted.h"
#include "base/plural.h"
#include "base/text/name_list.h"
#include "metadata/controller/hidden_topics.h"

namespace kronika::broker {
namespace {

using metadata::BrokerState;
using metadata::StateChange;

// Partitions without a majority, and whose return would give them one.
struct Offline {
  std::vector<std::string> partitions;
  std::set<BrokerId> others;  // of their voters, that are off as well
  bool only_copies = true;
};

// A move may end while they are off.
bool HoldsAfterMoving(const metadata::GroupMembers& members, const std::vector<BrokerId>& absent) {
  if (!members.wish) return true;
  const auto stay = std::ranges::count_if(members.wish->voters, [&](raft::ReplicaId voter) {
    return std::ranges::find(absent, voter.broker) == absent.end();
  });
  return static_cast<std::size_t>(stay) > members.wish->voters.size() / 2;
}

Offline OfflineWithout(const StateRequest& request, const metadata::Image& image,
                       const Absence& absence) {
  Offline out;
  const std::vector<BrokerId> absent = AbsentFor(request, image);
  image.groups.ForEach([&](GroupId id, const metadata::GroupPlace&) {
    const auto place = image.FindGroup(id);
    // A drain takes a hidden topic offline at worst, but a leaving broker has to hand it over.
    if (place.topic->hidden && request.change == StateChange::kDrain) return;
    const metadata::GroupMembers& members = place.partition->members;
    const bool holds = absence.safe.contains(id) && HoldsAfterMoving(members, absent);
    if (!members.ReplicaOf(request.broker).valid() || holds) return;
    const bool only_copy = members.voters.size() == 1;
    out.partitions.push_back(metadata::PartitionLabel(*place.topic, *place.partition) +
                             (only_copy ? " (its only replica)" : ""));
    out.only_copies = out.only_copies && only_copy;
    for (const auto& voter : members.voters) out.others.insert(voter.broker);
  });
  return out;
}

// What the operator can do about the others that are off; the sentences end with a space.
std::string WayOut(const StateRequest& request, const metadata::Image& image,
                   const Absence& absence, const std::set<BrokerId>& others) {
  std::string out;
  std::vector<std::int32_t> down;
  for (const BrokerId id : others) {
    if (id == request.broker) continue;
    const bool drained = image.FindBroker(id)->state == BrokerState::kDrained;
    if (!absence.live.contains(id)) {
      down.push_back(id.value);
    } else if (drained) {
      out += fmt::format("Return broker {0} to service first: `kronika broker undrain {0}`. ",
                         id.value);
    }
  }
  if (!down.empty())
    out += fmt::format("Start the offline brokers first: broker {}. ", fmt::join(down, ", "));
  return out;
}

std::set<BrokerId> MetadataVoters(const metadata::Image& image) {
  std::set<BrokerId> out;
  for (const auto& voter : image.metadata_group.voters) out.insert(voter.broker);
  return out;
}

// The broker and all drained ones: they may be off at the same time.
std::vector<BrokerId> OffWith(BrokerId broker, const metadata::Image& image) {
  std::vector<BrokerId> out{broker};
  if (KRONIKA_PLANTED("drained-brokers-count")) return out;
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker& other) {
    if (id != broker && other.state == BrokerState::kDrained) out.push_back(id);
  });
  return out;
}

// Whether the metadata group can go on when all leaving brokers have left, and all drained ones
// are off. A living learner may take a vote over.
bool MetadataGoesOn(const StateRequest& request, const metadata::Image& image,
                    const Absence& absence) {
  const std::vector<BrokerId> absent = OffWith(request.broker, image);
  const auto is_there = [&](BrokerId id) {
    return absence.live.contains(id) && std::ranges::find(absent, id) == absent.end();
  };
  const bool leaves = request.change == StateChange::kDecommission;
  std::size_t voters = 0, there = 0;
  for (const BrokerId voter : MetadataVoters(image)) {
    const BrokerState state = image.FindBroker(voter)->state;
    if (state == BrokerState::kLeaving || (leaves && voter == request.broker)) continue;
    ++voters;
    there += is_there(voter) ? 1 : 0;
  }
  for (const auto& learner : image.metadata_group.learners) {
    const bool may_vote = image.FindBroker(learner.broker)->state == BrokerState::kServing;
    if (!may_vote || !is_there(learner.broker)) continue;
    ++voters;
    ++there;
  }
  return there > voters / 2;
}

std::optional<Objection> EndsMetadata(const StateRequest& request, const metadata::Image& image,
                                      const Absence& absence) {
  // A leaving broker that answers takes part until others have its vote.
  const bool hands_over =
      request.change == StateChange::kDecommission && absence.live.contains(request.broker);
  const bool now = hands_over || absence.safe.contains(kMetadataGroup);
  if (now && MetadataGoesOn(request, image, absence)) {
    if (hands_over || HoldsAfterMoving(image.metadata_group, OffWith(request.broker, image)))
      return std::nullopt;
    return Objection{fmt::format("the voters of the metadata quorum are being reassigned, and it "
                                 "needs broker {} until that completes. Try again in a few seconds",
                                 request.broker.value),
                     true};
  }
  const std::string way_out = WayOut(request, image, absence, MetadataVoters(image));
  return Objection{
      fmt::format("without broker {} the metadata quorum would have no majority, and the cluster "
                  "would have no controller. {}",
                  request.broker.value, way_out.empty() ? "Add a broker first" : way_out),
      true};
}

std::optional<Objection> Drains(const StateRequest& request, const metadata::Image& image,
                                const Absence& absence) {
  Offline offline = OfflineWithout(request, image, absence);
  const std::size_t count = offline.partitions.size();
  if (count <= request.offline_accepted || KRONIKA_PLANTED("offline-partitions-not-counted"))
    return std::nullopt;
  return Objection{fmt::format("without broker {}, {} would have no majority of replicas and be "
                               "offline: {}. {}To proceed anyway, use --accept-offline {}",
                               request.broker.value, Plural(count, "partition"),
                               FirstNames(std::move(offline.partitions)),
                               WayOut(request, image, absence, offline.others), count),
                   !offline.only_copies};
}

std::optional<Objection> Leaves(const StateRequest& request, const metadata::Image& image,
                                const Absence& absence) {
  if (absence.live.contains(request.broker)) return std::nullopt;
  Offline offline = OfflineWithout(request, image, absence);
  if (offline.partitions.empty()) return std::nullopt;
  return Objection{
      fmt::format(
          "broker {0} is not responding, and partitions that have no majority without it cannot be "
          "reassigned: {1}. Start broker {0}. {2}If its disk is permanently lost, use `kronika "
          "topic delete --now`, or give it a new disk with `kronika broker replace {0}`",
          request.broker.value, FirstNames(std::move(offline.partitions)),
          WayOut(request, image, absence, offline.others)),
      true};
}

}  // namespace

std::vector<BrokerId> AbsentFor(const StateRequest& request, const metadata::Image& image) {
  if (request.change == StateChange::kDecommission) return {request.broker};
  return OffWith(request.broker, image);
}

std::optional<Objection> ObjectionTo(const StateRequest& request, const metadata::Image& image,
                                     const Absence& absence) {
  if (request.change == StateChange::kUndrain) return std::nullopt;
  if (auto ends = EndsMetadata(request, image, absence)) return ends;
  return request.change == StateChange::kDrain ? Drains(request, image, absence)
                                               : Leaves(request, image, absence);
}

}  // namespace kronika::broker
