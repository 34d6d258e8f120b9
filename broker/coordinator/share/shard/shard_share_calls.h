// ShardShareCalls: the leaders of one shard answer a share group's coordinator, which describes,
// resets or deletes the group's offsets (share_calls.h).
//
// On the shard's loop. The partitions of hidden topics answer, too.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/coordinator/share/share_payloads.h"
#include "broker/partition/partition.h"

namespace kronika::broker {

class ShardShareCalls {
 public:
  ShardShareCalls(Loop& loop, std::function<Partitions&()> partitions)
      : partitions_(std::move(partitions)), scope_(loop) {}

  // `kind` is that of DescribeShares or ChangeShares, and `question` has targets. Within seconds
  // `done` gets a result for each.
  void Serve(CallKind kind, ShareQuestion question, Callback<std::vector<ShareProgress>> done);

 private:
  struct Gathered;
  ShareOffsets* FindOffsets(const PartitionId& id);
  void AddLagParts(const std::shared_ptr<Gathered>& gathered, std::size_t target);

  const std::function<Partitions&()> partitions_;
  Scope scope_;
};

}  // namespace kronika::broker
