// Options of consumer groups, under Kafka's names; see metadata/configs/broker_configs.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

struct GroupOptions {
  std::int32_t initial_rebalance_delay_ms = 3'000;
  std::int32_t session_timeout_min_ms = 6'000;
  std::int32_t session_timeout_max_ms = 1'800'000;
  std::int32_t members_max = INT32_MAX;  // group.max.size
  std::int64_t offsets_retention_ms = 7LL * 24 * 3600 * 1000;
  std::int64_t offsets_check_interval_ms = 600'000;
  // A member that was never part of a generation and waits to join is given up after this time.
  std::int32_t new_member_timeout_ms = 300'000;
  // Until a record that was refused for want of replicas or room is tried again.
  std::int32_t retry_ms = 500;
  // Of one proposal that removes offsets.
  std::size_t removals_per_proposal = 2'000;
  // That one step of a sweep through all groups looks at, roughly; a group is never divided.
  std::size_t offsets_per_step = 4'096;
  // Of commits that waited and go together: half of what a batch may have, so that nobody's commit
  // is refused because of others'.
  std::size_t commit_bytes_per_proposal = 512 << 10;

  // Groups of the consumer protocol: group.consumer.*.
  std::int32_t consumer_session_timeout_ms = 45'000;
  std::int32_t consumer_heartbeat_interval_ms = 5'000;
  std::int32_t consumer_members_max = INT32_MAX;
  std::vector<std::string> consumer_assignors = {"uniform", "range"};  // never empty
  bool consumer_upgrade = true;  // of a classic group that has members
  bool consumer_downgrade = true;

  metadata::StreamsSettings streams = {};  // group.streams.*

  // Share groups read group.share.* here, and resolve their own configs against it.
  metadata::BrokerSettings share_defaults = {};
};

}  // namespace kronika::broker
