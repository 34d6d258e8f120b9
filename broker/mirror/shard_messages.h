// What ShardMirrors, in a shard, and BrokerMirrors, on the main loop, send each other.
//
// Plain values; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/mirror/link_summary.h"
#include "broker/mirror/shard/partition_copy.h"
#include "broker/model/sharded.h"

namespace kronika::broker {

// Names one PartitionCopy in its shard. A later copy of the partition has another serial number, so
// it never gets a response that was meant for this one (safety rule M1).
struct CopyKey {
  PartitionId partition = {};
  std::uint64_t serial = 0;
};

// The main loop's handle to a PartitionCopy.
struct RemoteCopy {
  ShardId shard = kMainShard;
  CopyKey key = {};
  Uuid link = {};
  std::string topic = {};
  // As of its last step (copy_steps.h). Only a step changes it, but it may be over at any time.
  PartitionCopy::State state = {};
};

// What a shard has found in one pass over its mirrored partitions.
struct MirrorPass {
  std::map<Uuid, CopyTotals> totals = {};  // by link
  bool is_last = true;                     // no other follows until the metadata changes
};

// A mirrored partition that this broker leads. Brokers also send it to each other.
struct LedMirror {
  PartitionId id = {};
  std::uint32_t period = 0;
  MirrorPartitionReport report = {};
  static void Fields(auto& io, auto& self) { io(self.id, self.period, self.report); }
};

}  // namespace kronika::broker
