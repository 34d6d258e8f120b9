// What the number of a seed decides about its cluster, before anything is drawn.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/ids.h"

namespace kronika::sim {

// Transactions come with the consumer groups of KIP-848, and with less of the plain load. Queues
// are transactions with share groups in the place of those.
enum class Workload { kPlain, kTransactions, kQueues };

struct Scenario {
  static constexpr std::size_t kBrokersThatStay = 3;

  std::uint64_t seed = 0;
  Workload workload = Workload::kPlain;
  bool balances = false;  // the balancer waits for seconds instead of minutes
  bool tiers = false;     // there is a bucket, and every topic is tiered

  // Two seeds of five have a compacted topic.
  bool keyed() const { return workload == Workload::kPlain && seed % 5 < 2; }
  // One of five has topics with retention, and clocks that jump.
  bool expires() const { return seed % 5 == 3; }
  // One of seven with queues begins at the metadata version before theirs.
  bool upgrades_to_queues() const { return workload == Workload::kQueues && seed % 7 == 1; }
  bool upgrades_to_tiering() const { return tiers && seed % 7 == 3; }
  // The faults begin when a catalog has nearly 256 extents, which takes a minute.
  bool has_long_catalogs() const { return tiers && seed % 29 == 6; }
  // With a bucket half as many do, which keeps the seeds cheap.
  bool may_resize() const { return !tiers || seed % 8 < 4; }
  // Brokers that join.
  std::size_t newcomers() const { return seed % 4 < (balances ? 3 : 1) && may_resize() ? 2 : 0; }
  // A fourth one leaves.
  std::size_t founders() const {
    return kBrokersThatStay + (seed % 4 == 3 && may_resize() ? 1 : 0);
  }
  // The broker that comes back at other addresses.
  BrokerId mover() const {
    return BrokerId{static_cast<std::int32_t>(1 + seed % kBrokersThatStay)};
  }
};

}  // namespace kronika::sim
