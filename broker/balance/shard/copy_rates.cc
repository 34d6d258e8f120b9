// See copy_rates.h.
#include "broker/balance/shard/copy_rates.h"

#include <utility>

namespace kronika::broker {

void ApplyCopyRates(const metadata::Image& image, BrokerId self,
                    const metadata::BrokerSettings& node_file, raft::SnapshotRouter& snapshots) {
  raft::MoveRates rates{.all = metadata::NumberInForce(image, self, metadata::kSendingRate,
                                                       node_file.move_bytes_sent_per_second)};
  for (const BrokerId peer : image.RegisteredBrokers()) {
    const auto rate = metadata::NumberInForce(image, peer, metadata::kReceivingRate,
                                              node_file.move_bytes_received_per_second);
    if (peer != self && rate != raft::kNoRate) rates.to[peer] = rate;
  }
  snapshots.move_limit().Set(std::move(rates));
  const metadata::BrokerSettings in_force = metadata::SettingsInForce(image, self, node_file);
  snapshots.SetCatchUpRate(in_force.catch_up_bytes_per_second);
  snapshots.ExemptRepairs(!in_force.balance_repair_throttled);
}

}  // namespace kronika::broker
