#include "broker/handlers/broker_list.h"

#include <algorithm>

namespace kronika::broker {
namespace {

std::string StateOf(const metadata::Broker& broker) {
  const bool joins = !broker.registered && broker.state == metadata::BrokerState::kServing;
  return joins ? "joining" : std::string(NameOf(broker.state));
}

}  // namespace

void BrokerList::Count(const metadata::Topic& topic,
                       std::span<const metadata::PartitionPtr> partitions,
                       const LeadershipView& leadership) {
  for (const auto& partition : partitions) {
    for (const auto& replica : partition->members.voters) ++counts_[replica.broker].replicas;
    for (const auto& replica : partition->members.learners) ++counts_[replica.broker].replicas;
    ++counts_[leadership.Find(topic.id, partition->number).leader].leads;
  }
}

std::vector<api::BrokerEntry> BrokerList::Entries(const metadata::Image& image,
                                                  const LeadershipView& leadership) const {
  const auto& voters = image.metadata_group.voters;
  std::vector<api::BrokerEntry> out;
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
    const auto counted = counts_.find(id);
    const Counts has = counted == counts_.end() ? Counts{} : counted->second;
    out.push_back(
        {.id = id,
         .address = broker.listeners.empty() ? "" : broker.listeners.front().address.Describe(),
         .state = StateOf(broker),
         .alive = leadership.IsLive(id),
         .votes = std::ranges::find(voters, id, &raft::ReplicaId::broker) != voters.end(),
         .replicas = has.replicas,
         .leads = leadership.IsLive(id) ? has.leads : 0,
         .directory = broker.directory,
         .rack = broker.rack});
  });
  return out;
}

}  // namespace kronika::broker
