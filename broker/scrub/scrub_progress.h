// ScrubProgress: keeps one ScrubRecord for the scrubbers of all shards, so that what is stored does
// not depend on the number of shards.
//
// On the main loop.
// 1. The stored record is as far as the slowest shard. After a restart others may read replicas
//    again, but none is skipped.
// 2. The broker has finished a pass when each shard has finished one.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/disk/kv.h"
#include "base/log.h"
#include "broker/model/sharded.h"
#include "broker/scrub/scrub_record.h"

namespace kronika::broker {

// What a shard's pass has read since the broker started.
struct ScrubPassTotals {
  std::uint64_t replicas = 0;
  std::uint64_t bytes = 0;
};

// For one shard's Scrubber. The functions are called on the shard's loop.
struct ScrubProgressLink {
  ScrubRecord stored;  // with the findings about this shard's groups
  std::function<void(const ScrubRecord&)> store;
  std::function<void(const ScrubPassTotals&)> on_pass_end;
};

class ScrubProgress {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    Log& log;
    const ShardMap& shards;
    std::function<bool()> may_store;
  };

  // Reads the store. The object outlives the messages of its links.
  explicit ScrubProgress(Environment environment);

  // `to_main` is the shard's end of its mailbox.
  ScrubProgressLink LinkTo(ShardId shard, Mailbox& to_main);

 private:
  void Store();
  void OnPassEnd(ShardId shard, const ScrubPassTotals& totals);

  const Environment environment_;
  std::vector<ScrubRecord> records_;                   // by shard
  std::vector<std::optional<ScrubPassTotals>> ended_;  // by shard, since the broker's last pass
};

}  // namespace kronika::broker
