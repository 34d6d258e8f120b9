// FindCoordinator (key 10), versions 0-6: which broker coordinates a group or transactional id.
//
//   v0      groups only
//   v0-v3   one key, and the answer at the top
//   v4      a list of keys
//
// A group belongs to a partition of __consumer_offsets, chosen by Java's hash of its id, and its
// coordinator is that partition's leader. The topic is made at the first use; until it has leaders
// the answer is COORDINATOR_NOT_AVAILABLE and the client asks again. The same goes for
// transactional ids and __transaction_state.
#include "proto/kafka/find_coordinator.h"

#include "broker/controller/topic_creator.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"
#include "broker/model/java_hash.h"

namespace kronika::broker {
namespace {

using kafka::FindCoordinatorRequest;
using kafka::FindCoordinatorResponse;
using FoundCoordinator = FindCoordinatorResponse::Coordinator;

constexpr std::int8_t kGroup = 0;
constexpr std::int8_t kTransaction = 1;
constexpr std::int8_t kShare = 2;
constexpr std::int16_t kListFirstVersion = 4;

FoundCoordinator Failed(KafkaError error, std::string_view text) {
  FoundCoordinator out;
  out.node_id = kNoBroker.value;
  out.port = -1;
  out.error_code = error;
  out.error_message = std::string(text);
  return out;
}

FoundCoordinator FindOne(const Services& services, const RequestContext& context,
                         std::string_view topic_name, std::string_view key) {
  const auto image = services.metadata->Image();
  const auto topic = image->FindTopic(topic_name);
  if (topic == nullptr || topic->partitions.empty()) {
    services.creator->Want(topic_name, image->ExpectedBrokers().size(), metadata::TheCluster());
    return Failed(KafkaError::kCoordinatorNotAvailable,
                  "the coordinator's internal topic is being created; retry");
  }
  const std::int32_t partition =
      PartitionOfText(key, static_cast<std::int32_t>(topic->partitions.size()));
  const PartitionLeadership led = services.leadership->Find(topic->id, partition);
  const metadata::Listener* listener = FindListener(*image, led.leader, context.listener);
  if (listener == nullptr) {
    return Failed(KafkaError::kCoordinatorNotAvailable,
                  "the coordinator's partition has no leader; retry");
  }
  FoundCoordinator out;
  out.node_id = led.leader.value;
  out.host = listener->address.host;
  out.port = listener->address.port;
  out.error_message.reset();
  return out;
}

FoundCoordinator FindFor(const Services& services, const RequestContext& context, std::int8_t type,
                         std::string_view key) {
  if (type == kGroup) return FindOne(services, context, kOffsetsTopic, key);
  if (type == kShare) {
    return Failed(KafkaError::kInvalidRequest,
                  "Kronika has no share coordinator: each partition's leader keeps the state of "
                  "share groups");
  }
  if (type != kTransaction)
    return Failed(KafkaError::kInvalidRequest, "unknown coordinator key type");
  return FindOne(services, context, kTransactionTopic, key);
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<FindCoordinatorRequest> request, Reply<FindCoordinatorResponse> reply) {
  FindCoordinatorResponse response;
  if (context.version >= kListFirstVersion) {
    for (const auto key : request->coordinator_keys) {
      response.coordinators.push_back(FindFor(services, context, request->key_type, key));
      response.coordinators.back().key = key;
    }
    return reply(response);
  }
  FoundCoordinator found = FindFor(services, context, request->key_type, request->key);
  response.error_code = found.error_code;
  response.error_message = std::move(found.error_message);
  response.node_id = found.node_id;
  response.host = std::move(found.host);
  response.port = found.port;
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(FindCoordinator, &broker::Answer)
