// Finds leaders and coordinators; see cluster_caller.h.
#include "tests/sim/clients/cluster_caller.h"

#include <fmt/format.h>

#include "proto/kafka/find_coordinator.h"

namespace kronika::sim {

using kafka::KafkaError;

BrokerId SimCaller::BrokerOf(const Target& target) const {
  const auto known = routes_.find(target);
  return known == routes_.end() ? kNoBroker : known->second;
}

void SimCaller::Find(const Target& target, const std::function<void(BrokerId)>& found) {
  if (target.kind == Target::kAnyBroker) return found(world_.AnyBroker());
  if (target.kind == Target::kBroker) return found(BrokerId{target.number});
  if (const BrokerId known = BrokerOf(target); known != kNoBroker) return found(known);
  const auto learn = [this, target, found](BrokerId broker) {
    found(routes_[target] = broker.value < 0 ? kNoBroker : broker);
  };
  if (target.kind == Target::kLeader) {
    return client_.Refresh(target.name, [this, learn, partition = target.number] {
      const bool exists = client_.topic_error() == KafkaError::kNone;
      learn(exists ? client_.Leader(partition).broker : kNoBroker);
    });
  }
  kafka::FindCoordinatorRequest request;
  request.key_type = target.kind == Target::kGroup ? 0 : 1;
  request.coordinator_keys.push_back(target.name);
  client_.Ask(world_.AnyBroker(), request, world_.Version(4, 5), [learn](const auto& answer) {
    const bool named = answer && answer->coordinators.at(0).error_code == KafkaError::kNone;
    learn(named ? BrokerId{answer->coordinators[0].node_id} : kNoBroker);
  });
}

bool SimCaller::NoteFailure(const Target& target, std::string_view request, KafkaError error) {
  last_failure_ = fmt::format("{} {}", request, kafka::Name(error));
  if (error == KafkaError::kUnknownServerError || error == KafkaError::kInvalidRequest)
    world_.Violation(fmt::format("{} is answered: {}", name(), last_failure_));
  if (error == KafkaError::kConcurrentTransactions || error == KafkaError::kUnstableOffsetCommit)
    return true;
  if (!kafka::IsRetriable(error)) {
    world_.Count(last_failure_);
    return false;
  }
  routes_.erase(target);
  return true;
}

bool SimCaller::Traces() const {
  return world_.log && world_.log->Enabled(LogLevel::kDebug);
}

void SimCaller::Trace(BrokerId broker, std::string_view message, const std::string& json) const {
  world_.log->Debug("client {}, broker {}: {} {:.400}", name(), broker.value, message, json);
}

}  // namespace kronika::sim
