// See coordinator_batches.h.
#include "services/mirror/control/coordinator_batches.h"

#include "proto/kafka/find_coordinator.h"
#include "services/mirror/control/session.h"

namespace kronika::mirror::control {

KeysByCoordinator FindCoordinators(client::Cluster& cluster, const std::vector<std::string>& keys,
                                   client::CoordinatorOf kind) {
  constexpr std::size_t kKeysPerRequest = 500;
  constexpr kafka::VersionRange kManyKeysVersions{4, 6};
  KeysByCoordinator out;
  const auto find = [&](const std::vector<std::string>& chunk) -> Status {
    kafka::FindCoordinatorRequest request;
    request.key_type = std::to_underlying(kind);
    request.coordinator_keys.assign(chunk.begin(), chunk.end());
    KRONIKA_ASSIGN(const auto response,
                   cluster.CallAny(request, cluster.options().metadata_timeout, kManyKeysVersions));
    for (const auto& each : response.coordinators) {
      if (each.error_code == kafka::KafkaError::kNone) out[each.node_id].emplace_back(each.key);
    }
    return {};
  };
  IgnoreError(InChunks(keys, kKeysPerRequest, find), "the caller asks for each missing key");
  // A coordinator's address comes with the brokers.
  if (std::ranges::any_of(out,
                          [&](const auto& at) { return !cluster.brokers().contains(at.first); }))
    IgnoreError(cluster.DescribeBrokers(), "the caller's request then fails, and it asks for each");
  return out;
}

}  // namespace kronika::mirror::control
