// See candidates.h.
#include "metadata/controller/candidates.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/broker_states.h"

namespace kronika::metadata {

Candidates CandidatesFor(const ControllerView& view) {
  Candidates out;
  for (const auto id : view.image.ExpectedBrokers()) {
    const Broker& broker = *view.image.FindBroker(id);
    if (!WhyNoReplicas(broker).empty()) {
      out.left_out += fmt::format("; broker {} {}", id.value, WhyNoReplicas(broker));
      continue;
    }
    if (IsCordoned(view.image, id)) {
      out.left_out += fmt::format("; broker {} is cordoned ({})", id.value, kCordonConfig);
      ++out.cordoned;
      continue;
    }
    out.brokers.push_back({.id = id,
                           .rack = broker.rack,
                           .live = std::ranges::find(view.live, id) != view.live.end(),
                           .drained = broker.state == BrokerState::kDrained,
                           .unfit = std::ranges::contains(view.unfit, id)});
  }
  return out;
}

std::vector<PartitionPlaced> PlacedOn(const std::vector<std::vector<BrokerId>>& brokers,
                                      bool pinned) {
  std::vector<PartitionPlaced> out;
  for (const auto& replicas : brokers) {
    auto& partition =
        out.emplace_back(PartitionPlaced{.group = {}, .replicas = {}, .pinned = pinned});
    for (const auto id : replicas)
      partition.replicas.push_back({.broker = id, .incarnation = kPlacedHere});
  }
  return out;
}

}  // namespace kronika::metadata
