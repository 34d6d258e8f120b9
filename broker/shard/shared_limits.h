// SharedLimits: what holds for all shards of a broker together (base/limits/shared_limit.h).
//
// Any thread; copies refer to the same limits. The default value is for a broker with one shard.
#pragma once

#include <memory>
#include <optional>

#include "broker/kafka/request/early_refusals.h"
#include "broker/replicas/replicas.h"
#include "broker/scrub/shard/scrub_environment.h"
#include "broker/tiering/tiering.h"
#include "raft/snapshot_router.h"

namespace kronika::broker {

struct SharedLimits {
  static SharedLimits ForSeveralShards() {
    const auto usage = SharedUsage::ForSeveralLoops;
    return {.copies = {.installs = {.has_several_shards = true}},
            .replicas = {.compactions = usage(),
                         .unchecked_batches = usage(),
                         .heavy_checks = usage(),
                         .held_schema_batches = usage(),
                         .counted_schema_batches = usage()},
            .scrub = {.replicas = usage()},
            .tiering = {.uploads = usage(),
                        .upkeep = usage(),
                        .audit_requests = usage(),
                        .rechecks = usage(),
                        .comparisons = usage()},
            .share_windows = usage(),
            .dead_letter_batches = usage()};
  }

  raft::CopyLimits copies = {};
  ReplicaLimits replicas = {};
  ScrubLimits scrub = {};
  TieringLimits tiering = {};
  SharedUsage share_windows = {};
  SharedUsage dead_letter_batches = {};
  SharedPace dir_moves = {};
  // None: the journals' own limits keep them within the budget.
  std::optional<SharedBytes> uncommitted_entries = std::nullopt;
  std::shared_ptr<EarlyRefusals> early_refusals = std::make_shared<EarlyRefusals>();
};

}  // namespace kronika::broker
