#include "broker/cluster/broker_list.h"

#include <algorithm>
#include <map>

namespace kronika::broker {
namespace {

struct Counts {
  std::size_t replicas = 0;
  std::size_t leads = 0;
};

std::map<BrokerId, Counts> CountPartitions(const metadata::Image& image,
                                           const LeadershipView& leadership) {
  std::map<BrokerId, Counts> out;
  image.topics.ForEach([&](const Uuid& id, const metadata::TopicPtr& topic) {
    if (topic->hidden) return;
    for (const auto& partition : topic->partitions) {
      for (const auto& replica : partition->members.voters) ++out[replica.broker].replicas;
      ++out[leadership.Find(id, partition->number).leader].leads;
    }
  });
  return out;
}

std::string StateOf(const metadata::Broker& broker) {
  const bool joins = !broker.registered && broker.state == metadata::BrokerState::kServing;
  return joins ? "joining" : std::string(NameOf(broker.state));
}

}  // namespace

std::vector<admin::BrokerEntry> ListBrokers(const metadata::Image& image,
                                            const LeadershipView& leadership) {
  const auto counts = CountPartitions(image, leadership);
  const auto& voters = image.metadata_group.voters;
  std::vector<admin::BrokerEntry> out;
  image.brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
    const auto counted = counts.find(id);
    const Counts has = counted == counts.end() ? Counts{} : counted->second;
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
