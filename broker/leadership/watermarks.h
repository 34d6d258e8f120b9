// Watermarks: the high watermarks and log start offsets of partitions that other brokers lead,
// asked of their leaders, so that a coordinator's broker can tell a consumer group's lag.
//
// On the main loop. For reports only: no decision rests on it.
// 1. A leader is asked at most once in kEvery, for all its partitions together (kPerCall in one
//    call), over the data lane. No leader is asked while no lag is wanted.
// 2. Each watermark carries the time at which its leader told it; one that is not wanted any more
//    is forgotten.
// 3. One turn looks at kPerStep partitions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/loop.h"
#include "base/scope.h"
#include "broker/model/leadership_view.h"
#include "broker/model/sharded.h"
#include "broker/partition/partition.h"
#include "broker/rpc/calls.h"
#include "raft/calls.h"

namespace kronika::broker {

struct KnownWatermark {
  std::int64_t high_watermark = 0;
  Instant at;
  std::int64_t log_start = 0;
};

class Watermarks {
 public:
  static constexpr Duration kEvery = std::chrono::seconds(10);
  static constexpr Duration kPatience = std::chrono::seconds(5);
  static constexpr std::size_t kPerCall = 10'000;
  static constexpr std::size_t kPerStep = 1'000;

  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    BrokerId self;
    const LeadershipView& leadership;
    Sharded<Partitions> partitions;
    // The partitions whose high watermarks matter here at present: in order, the first
    // `limit` that are not below `from`.
    std::function<std::vector<PartitionId>(const PartitionId& from, std::size_t limit)> wanted;
  };

  explicit Watermarks(Environment environment) : environment_(std::move(environment)) {}

  // Answers other brokers, and asks them from now on.
  void Start();
  // Null: nobody has said it yet.
  const KnownWatermark* Find(const PartitionId& partition) const;

 private:
  // One pass through all that are wanted.
  struct Round {
    PartitionId from = {};
    std::map<BrokerId, std::vector<PartitionId>> to_ask = {};
  };

  void OnTimer();
  // True: the round is over.
  bool Step(Round& round);
  void Ask(BrokerId leader, std::vector<PartitionId> partitions);
  void Take(const std::vector<PartitionId>& partitions, const std::vector<std::int64_t>& offsets);
  // The response of rpc::OffsetRanges: -1 where this broker does not lead.
  void AskShards(std::vector<PartitionId> partitions,
                 Callback<std::vector<std::int64_t>> done) const;

  Environment environment_;
  std::map<PartitionId, KnownWatermark> known_;
  bool in_round_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
