// The admin API's reports about the health of a broker and of its cluster. Plain values; see
// members.h.
#pragma once

#include <cstdint>

#include "broker/api/members.h"

namespace kronika::broker::api {

struct Readiness {
  bool ready = false;
  std::string reason = {};

  bool positive() const { return ready; }

  static constexpr std::string_view kTypeName = "Readiness";
  static void Members(auto& member, auto& self) {
    member("ready", self.ready, "Whether the probe succeeds.");
    member("reason", self.reason, "Why not. A ready broker names the peers that it cannot reach.");
  }
};

struct PartitionProblem {
  std::string topic = {};
  std::int32_t partition = 0;
  std::string problem = {};

  static constexpr std::string_view kTypeName = "PartitionProblem";
  static void Members(auto& member, auto& self) {
    member("topic", self.topic, "The topic's name.");
    member("partition", self.partition, "The partition's number.");
    member("problem", self.problem, "Why it cannot be written, or which replicas are missing.");
  }
};

struct BrokerCatchingUp {
  std::int32_t broker = 0;
  std::int64_t partitions = 0;
  std::int64_t bytes_left = 0;
  std::int64_t seconds_left = -1;

  static constexpr std::string_view kTypeName = "BrokerCatchingUp";
  static void Members(auto& member, auto& self) {
    member("broker", self.broker, "The broker's id.");
    member("partitions", self.partitions, "Partitions that it still has to copy from leaders.");
    member("bytes_left", self.bytes_left, "Estimated bytes remaining.");
    member("seconds_left", self.seconds_left,
           "Estimated time remaining; -1 if not yet known, or if producers write faster.");
  }
};

struct ClusterHealth {
  bool is_healthy = false;
  std::vector<std::string> reasons = {};
  std::int32_t controller = -1;
  std::vector<std::int32_t> brokers_missing = {};
  std::vector<std::int32_t> brokers_short_of_disk = {};
  std::vector<PartitionProblem> partitions = {};
  std::vector<BrokerCatchingUp> catching_up = {};
  std::vector<std::string> warnings = {};

  std::size_t items() const { return partitions.size() + warnings.size(); }

  static constexpr std::string_view kTypeName = "ClusterHealth";
  static void Members(auto& member, auto& self) {
    member("is_healthy", self.is_healthy, "Whether `unhealthy_reasons` is empty.");
    member("unhealthy_reasons", self.reasons, "What is wrong, with the next step.");
    member("controller", self.controller, "The controller's id; -1 if there is none.");
    member("brokers_missing", self.brokers_missing, "Brokers that are away or do not respond.");
    member("brokers_short_of_disk", self.brokers_short_of_disk,
           "Brokers that reject writes for lack of disk space.");
    member("partitions", self.partitions, "The partitions that have a problem.");
    member("catching_up", self.catching_up, "Brokers that copy what they missed; no fault.");
    member("warnings", self.warnings, "What needs attention, but leaves the cluster healthy.");
  }
};

}  // namespace kronika::broker::api
