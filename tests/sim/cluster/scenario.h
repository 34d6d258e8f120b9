// Scenario: which features the cluster of one seed has. It is fixed before the cluster is made.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/ids.h"
#include "base/loop.h"
#include "broker/mirror/source.h"
#include "metadata/image/format_version.h"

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

  bool keyed = false;    // there is a compacted topic
  bool trims = false;    // there is a topic whose oldest records are deleted on request
  bool expires = false;  // there are topics with retention
  bool adds_partitions = false;
  bool undeletes = false;
  bool has_little_memory = false;  // a read or two from the disk make other fetches wait
  bool has_several_disks = false;  // two of three brokers have further data directories
  bool jumps_clocks = false;       // beside every second fault
  // The faults begin when a catalog has nearly 256 extents, which takes a minute.
  bool has_long_catalogs = false;
  std::size_t founders = kBrokersThatStay;                    // a fourth one leaves
  std::size_t newcomers = 0;                                  // brokers that join
  std::int32_t first_id = 1;                                  // the brokers have consecutive ids
  std::uint32_t founding_version = metadata::kFormatVersion;  // below 17, the cluster migrates
  std::function<std::unique_ptr<broker::MirrorSource>(Loop&)> connect_to_source = nullptr;

  // The broker that comes back at other addresses.
  BrokerId mover() const { return IdAt(seed % kBrokersThatStay); }
  BrokerId IdAt(std::size_t index) const { return {first_id + static_cast<std::int32_t>(index)}; }
  std::size_t IndexOf(BrokerId id) const { return static_cast<std::size_t>(id.value - first_id); }
};

// Takes a scenario with its first four fields, and sets the others by the number of the seed.
Scenario CompleteByNumber(Scenario out);

}  // namespace kronika::sim
