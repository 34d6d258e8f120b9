#include "tests/sim/brokers/replica_levels.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::sim {
namespace {

constexpr int kLevelTicks = 20;

bool LevelAtLeader(const raft::NodeStatus& status) {
  return status.serving && !status.membership.joint() &&
         std::ranges::all_of(status.replicas, [&](const raft::ReplicaStatus& replica) {
           return replica.id == status.self ||
                  (replica.active && replica.ticks_since_caught_up <= kLevelTicks);
         });
}

}  // namespace

std::vector<GroupId> AllGroups(const metadata::Image& image) {
  std::vector<GroupId> out{kMetadataGroup};
  image.groups.ForEach([&](GroupId id, const metadata::GroupPlace&) { out.push_back(id); });
  return out;
}

bool MembersChange(const metadata::Image& image) {
  return std::ranges::any_of(AllGroups(image),
                             [&](GroupId id) { return image.FindMembers(id)->wish.has_value(); });
}

bool EveryReplicaLevel(const SimBrokers& brokers) {
  for (const auto& broker : brokers) {
    if (!broker->running() || broker->paused()) return false;
  }
  const auto image = brokers.front()->broker().Image();
  return std::ranges::all_of(AllGroups(*image), [&](GroupId id) {
    return std::ranges::any_of(brokers, [&](const auto& broker) {
      auto* group = broker->FindGroup(id);
      return group && LevelAtLeader(group->node().status());
    });
  });
}

std::optional<broker::ReadResult> AwaitRead(SimScheduler& scheduler, broker::Partition& replica,
                                            const broker::ReadRequest& request) {
  const auto read = std::make_shared<std::optional<broker::ReadResult>>();
  replica.Read(request, [read](broker::ReadResult result) { *read = std::move(result); });
  scheduler.RunUntilTrue([&] { return read->has_value(); }, std::chrono::seconds(10));
  return std::move(*read);
}

std::string DescribeGroups(const SimBrokers& brokers) {
  std::string state;
  for (auto& broker : brokers) {
    if (!broker->running()) {
      state +=
          fmt::format("\n  broker {} does not run: {}", broker->id().value, broker->end_reason());
      continue;
    }
    broker->ForEachGroup([&](raft::Group& group) {
      state += fmt::format("\n  broker {} group {}: {}", broker->id().value, group.id().value,
                           group.status().Describe());
    });
    if (auto why = broker->broker().readiness().NotReadyReason(); !why.empty()) {
      state += fmt::format("\n  broker {} is not ready: {}", broker->id().value, why);
    }
    for (const auto& [id, fenced] : broker->fenced()) {
      state += fmt::format("\n  broker {} group {} fenced: {}", broker->id().value, id.value,
                           fenced.why);
    }
  }
  return state;
}

bool Whole(const metadata::Image& image) {
  const auto& voters = image.metadata_group.voters;
  // A drained broker keeps its vote, and gets none.
  const auto counts = std::ranges::count_if(image.RegisteredBrokers(), [&](BrokerId id) {
    return image.FindBroker(id)->state == metadata::BrokerState::kServing ||
           std::ranges::find(voters, id, &raft::ReplicaId::broker) != voters.end();
  });
  const std::size_t most = std::min(static_cast<std::size_t>(counts), metadata::kMetadataVotersMax);
  return voters.size() + (most % 2 == 0 ? 1 : 0) >= most && !MembersChange(image);
}

bool Renewed(const metadata::Image& image, BrokerId broker, const Uuid& directory) {
  const auto* known = image.FindBroker(broker);
  if (!known || !known->registered || known->directory != directory || !Whole(image)) return false;
  return std::ranges::all_of(AllGroups(image), [&](GroupId id) {
    const raft::ReplicaId replica = image.FindMembers(id)->ReplicaOf(broker);
    return !replica.valid() || replica.incarnation.value > known->replaced_at.value;
  });
}

}  // namespace kronika::sim
