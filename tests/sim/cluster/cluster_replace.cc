#include "tests/sim/cluster/cluster_replace.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/store/codec.h"
#include "tests/sim/brokers/replica_levels.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

bool VotesInGroupOf(std::size_t voters, SimBroker& broker) {
  const metadata::ImagePtr image = broker.broker().Image();
  return std::ranges::any_of(AllGroups(*image), [&](GroupId id) {
    const auto& all = image->FindMembers(id)->voters;
    return all.size() == voters &&
           std::ranges::find(all, broker.id(), &raft::ReplicaId::broker) != all.end();
  });
}

}  // namespace

// True once the controller has taken the operator's word.
bool Replacement::AskToReplace(BrokerId lost, const Uuid& directory) {
  std::vector<SimBroker*> asked = cluster_.Responsive();
  std::erase_if(asked, [&](const SimBroker* broker) { return broker->id() == lost; });
  if (asked.empty()) return false;
  metadata::Records word{metadata::BrokerReplaced{.broker = lost, .directory = directory}};
  const Status taken = cluster_.AskController(*asked.back(), broker::CallKind::kReplaceBroker,
                                              metadata::EncodeRecords(word));
  return taken || taken.error().code == ErrorCode::kAlreadyExists;
}

// The same log makes the same image, whatever a broker began with.
void Replacement::CheckImages() {
  auto applied = [this](std::size_t i) { return cluster_.brokers()[i]->broker().Image()->applied; };
  auto same_point = [&] {
    for (std::size_t i = 1; i < cluster_.brokers().size(); ++i) {
      if (applied(i) != applied(0)) return false;
    }
    return true;
  };
  // An install whose answer is lost is asked for again after 30 s.
  if (!cluster_.RunUntilTrue(same_point, seconds(40)))
    return cluster_.Violation("the metadata does not come to rest after a replacement:" +
                              cluster_.DescribeBrokers());
  const auto first = cluster_.brokers().front()->broker().Image();
  for (auto& broker : cluster_.brokers()) {
    if (!broker->broker().Image()->SameContent(*first))
      return cluster_.Violation(fmt::format("broker {} has another image than broker 1 at index {}",
                                            broker->id().value, first->applied.value));
  }
}

void Replacement::LoseDisk() {
  cluster_.HealFaults();
  cluster_.RunFor(seconds(1));
  cluster_.HealFaults();
  const auto level = [this] {
    return cluster_.Failed() || (cluster_.load().mover().rests() &&
                                 EveryReplicaLevel(cluster_.brokers()) && cluster_.NothingMoves());
  };
  if (!cluster_.RunUntilTrue(level, seconds(60)))
    return cluster_.Violation("not every replica was level before a disk was lost:" +
                              cluster_.DescribeBrokers());
  if (cluster_.Failed()) return;
  std::vector<SimBroker*> can_lose;
  for (auto& broker : cluster_.brokers()) {
    // A copy that nobody else has would be gone for good.
    if (!VotesInGroupOf(1, *broker)) can_lose.push_back(broker.get());
  }
  if (can_lose.empty()) return;
  SimBroker& victim = *can_lose[cluster_.rng().Below(can_lose.size())];
  // The mover may have missed a new partition, which takes its two replicas from the topic's first.
  // It would lose its majority with this disk, and the controller would refuse the replacement.
  if (VotesInGroupOf(2, victim)) {
    cluster_.Count("disk of one of two voters spared");
    return;
  }
  cluster_.Count("disk lost");
  Uuid directory;
  directory.bytes[0] = static_cast<std::uint8_t>(victim.id().value);
  directory.bytes[1] = static_cast<std::uint8_t>(++disks_lost_);
  victim.LoseDisk(directory);
  victim.Start();
  cluster_.RunFor(milliseconds(cluster_.rng().Below(2000)));
  if (victim.running() && victim.broker().groups().Find(kMetadataGroup))
    return cluster_.Violation("an empty directory took part before the operator's word");
  if (!cluster_.RunUntilTrue([&] { return AskToReplace(victim.id(), directory); }, seconds(30)))
    return cluster_.Violation("the replacement was not taken:" + cluster_.DescribeBrokers());
  for (std::uint64_t deaths = cluster_.rng().Below(3); deaths > 0; --deaths) {
    cluster_.RunFor(milliseconds(cluster_.rng().Below(1500)));
    SimBroker& other = cluster_.AnyBroker();
    cluster_.Count("kill during a replacement");
    other.Kill();
    cluster_.RunFor(milliseconds(cluster_.rng().Below(1500)));
    other.Start();
  }
  auto renewed = [&] {
    return cluster_.Failed() ||
           (EveryReplicaLevel(cluster_.brokers()) &&
            std::ranges::all_of(cluster_.brokers(), [&](auto& broker) {
              return Renewed(*broker->broker().Image(), victim.id(), directory);
            }));
  };
  if (!cluster_.RunUntilTrue(renewed, seconds(60)))
    return cluster_.Violation("the replacement did not end within 60 s:" +
                              cluster_.DescribeBrokers());
  if (!cluster_.Failed()) CheckImages();
  cluster_.Count("broker replaced");
}

}  // namespace kronika::sim
