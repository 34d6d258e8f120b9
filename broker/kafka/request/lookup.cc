// Topics, replicas and leaders; see lookup.h.
#include "broker/kafka/request/lookup.h"

#include <algorithm>

#include "metadata/controller/moves.h"

namespace kronika::broker {
namespace {

// A move of the balancer is not listed as a reassignment, so tools would take an added replica for
// a higher replication factor. Clients see the old replicas, then the new ones.
std::vector<BrokerId> ReplicasInBalancerMove(const metadata::GroupMembers& members,
                                             const PartitionLeadership& led) {
  const auto rank = [&](const std::vector<BrokerId>& brokers) {
    return std::pair(std::ranges::contains(brokers, led.leader),
                     std::ranges::count_if(brokers, [&](BrokerId id) {
                       return std::ranges::contains(led.in_sync, id);
                     }));
  };
  std::vector<BrokerId> out = metadata::BrokersOf(members.voters);
  if (members.wish)
    out = std::ranges::max(out, metadata::BrokersOf(members.wish->voters), {}, rank);
  if (led.leader != kNoBroker && !std::ranges::contains(out, led.leader)) out.push_back(led.leader);
  return out;
}

}  // namespace

const metadata::Listener* FindListener(const metadata::Image& image, BrokerId broker,
                                       std::string_view listener) {
  const metadata::Broker* found = image.FindBroker(broker);
  return found != nullptr && found->registered ? found->FindListener(listener) : nullptr;
}

bool IsLive(const RecordServices& services, BrokerId broker) {
  return broker == services.broker || services.leadership->IsLive(broker);
}

DescribedPartition DescribePartition(const RecordServices& services, const metadata::Image& image,
                                     std::string_view listener, const metadata::Topic& topic,
                                     const metadata::Partition& partition) {
  const PartitionLeadership led = services.leadership->Find(topic.id, partition.number);
  DescribedPartition out{.leader_epoch = led.leader_epoch};
  if (led.leader == kNoBroker || !IsLive(services, led.leader)) {
    out.error = KafkaError::kLeaderNotAvailable;
  } else if (FindListener(image, led.leader, listener) == nullptr) {
    out.error = KafkaError::kListenerNotFound;
  } else {
    out.leader = led.leader;
  }
  const bool unlisted = metadata::IsBalancerMove(partition.members);
  const std::vector<BrokerId> replicas = unlisted ? ReplicasInBalancerMove(partition.members, led)
                                                  : metadata::PlacesOf(partition.members).replicas;
  for (const BrokerId replica : replicas) {
    out.replicas.push_back(replica.value);
    if (!IsLive(services, replica) || std::ranges::contains(led.offline, replica))
      out.offline.push_back(replica.value);
  }
  for (const BrokerId broker : led.in_sync) {
    if (!unlisted || std::ranges::contains(replicas, broker)) out.in_sync.push_back(broker.value);
  }
  return out;
}

bool HasPartition(const metadata::Topic& topic, std::int32_t partition) {
  return partition >= 0 && static_cast<std::size_t>(partition) < topic.partitions.size();
}

std::vector<BrokerId> OtherBrokersInRack(const RecordServices& services,
                                         const RequestContext& context, std::string_view rack) {
  std::vector<BrokerId> out;
  if (rack.empty() || !services.settings.reads_in_rack) return out;
  const auto image = services.metadata->Image();
  const metadata::Broker* self = image->FindBroker(services.broker);
  if (self != nullptr && self->rack == rack) return out;
  image->brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
    if (broker.rack == rack && IsLive(services, id) &&
        FindListener(*image, id, context.listener) != nullptr)
      out.push_back(id);
  });
  return out;
}

bool IsEpochOfEarlierTopic(const metadata::Topic& topic, std::int32_t partition,
                           std::int32_t epoch) {
  if (epoch < 1 || !HasPartition(topic, partition)) return false;
  const Term term{static_cast<std::uint64_t>(epoch)};
  const bool while_hidden = topic.floor_when_hidden != Term{} && term > topic.floor_when_hidden &&
                            term <= topic.epoch_floor;
  return while_hidden || term <= topic.partitions[static_cast<std::size_t>(partition)]->epoch_floor;
}

KafkaError CheckLeaderEpoch(std::int32_t client, std::int32_t ours) {
  if (client < 0 || client == ours) return KafkaError::kNone;
  return client < ours ? KafkaError::kFencedLeaderEpoch : KafkaError::kUnknownLeaderEpoch;
}

}  // namespace kronika::broker
