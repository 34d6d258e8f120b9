// What several handlers look up: topics, replicas, leaders and where clients reach them.
//
// The request's loop; pure over RecordServices and one image.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/kafka/request/record_services.h"
#include "broker/kafka/request/repeats.h"
#include "broker/kafka/request/request.h"
#include "broker/model/kafka_error.h"

namespace kronika::broker {

// A broker as clients of one listener reach it; null if it is not registered or has no such
// listener. Good as long as the image.
const metadata::Listener* FindListener(const metadata::Image& image, BrokerId broker,
                                       std::string_view listener);

// Bits of Kafka's AclOperation numbers: all that apply to a topic (read, write, create, delete,
// alter, describe, configs) and to the cluster (create, alter, describe, cluster action, configs,
// idempotent writes).
inline constexpr std::int32_t kTopicOperations = 0x0DF8;
inline constexpr std::int32_t kClusterOperations = 0x1FA0;

// This broker counts itself live: it is answering.
bool IsLive(const RecordServices& services, BrokerId broker);

// A partition as clients are told of it. With an error it has no leader for them.
struct DescribedPartition {
  KafkaError error = KafkaError::kNone;  // kLeaderNotAvailable, kListenerNotFound
  BrokerId leader = kNoBroker;
  std::int32_t leader_epoch = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync;
  std::vector<std::int32_t> offline;
};
DescribedPartition DescribePartition(const RecordServices& services, const metadata::Image& image,
                                     std::string_view listener, const metadata::Topic& topic,
                                     const metadata::Partition& partition);

// The live brokers in the client's rack to which a leader may send it. Empty: it names no rack,
// consumers are not sent to followers, or this broker stands in that rack itself.
std::vector<BrokerId> OtherBrokersInRack(const RecordServices& services,
                                         const RequestContext& context, std::string_view rack);

bool HasPartition(const metadata::Topic& topic, std::int32_t partition);

// The client's idea of the leader epoch against ours; -1 is no idea.
KafkaError CheckLeaderEpoch(std::int32_t client, std::int32_t ours);

// Whether the epoch is that of a topic which had the name before this one, or while this one was
// hidden (safety rule C10).
bool IsEpochOfEarlierTopic(const metadata::Topic& topic, std::int32_t partition,
                           std::int32_t epoch);

// Of a broker in any response that names brokers.
template <class Endpoint>
void SetAddress(Endpoint& out, const metadata::Broker& broker, const metadata::Listener& listener) {
  out.host = listener.address.host;
  out.port = listener.address.port;
  if (!broker.rack.empty()) out.rack = broker.rack;
}

// Tells a client that asked the wrong broker who leads (KIP-951): fills `leader` and adds the
// leader's endpoint to `endpoints` once.
template <class Leader, class Endpoint>
void AddLeaderHint(const RecordServices& services, const RequestContext& context,
                   const PartitionLeadership& led, Leader& leader,
                   std::vector<Endpoint>& endpoints) {
  if (led.leader == kNoBroker) return;
  leader.leader_id = led.leader.value;
  leader.leader_epoch = led.leader_epoch;
  for (const auto& endpoint : endpoints) {
    if (endpoint.node_id == led.leader.value) return;
  }
  const auto image = services.metadata->Image();
  const metadata::Listener* listener = FindListener(*image, led.leader, context.listener);
  if (listener == nullptr) return;
  auto& endpoint = endpoints.emplace_back();
  endpoint.node_id = led.leader.value;
  SetAddress(endpoint, *image->FindBroker(led.leader), *listener);
}

}  // namespace kronika::broker
