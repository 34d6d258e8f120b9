// ShardCheckpoints: how a shard's entries leave its journal. It has the checkpointer and the sink
// for runs, and decides when a checkpoint has to wait and which groups it passes over.
//
// On the shard's loop (decision 0109). These groups are blocked:
// 1. A replica that waits for its folder. Once it is passed over, it refuses further entries.
// 2. A replica on a disk without room.
// 3. The metadata group, while a silent shard keeps the image from being stored.
#pragma once

#include <functional>
#include <set>

#include "broker/replicas/checkpointer.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/segment_sink.h"
#include "broker/shard/exchange.h"
#include "broker/shard/seams.h"

namespace kronika::broker {

struct ShardConfig;

// What only the main shard needs. It calls these directly.
struct MainShardHooks {
  // The coordinator's state for a partition of an internal topic; null for others.
  std::function<std::unique_ptr<PartitionState>(const metadata::PartitionRef&)> make_state;
  // Some shard may not have journaled all that the applied image asks of it (SAFETY A3).
  std::function<bool()> shards_are_behind;
  std::function<bool()> silent_shard_is_behind;
  // Called before the image is captured. The result runs once that is durable.
  std::function<Thunk()> on_image_captured;
};

class ShardCheckpoints {
 public:
  // All of it outlives the object.
  struct Environment {
    const BrokerSeams& seams;
    const ShardConfig& config;
    const MainShardHooks& hooks;
    const MainState& state;
    wal::Journal& journal;
    raft::GroupManager& groups;
    Replicas& replicas;
  };

  ShardCheckpoints(const Environment& environment, wal::CheckpointMark last);

  Checkpointer& checkpointer() { return checkpointer_; }
  const SegmentSink& segment_sink() const { return segment_sink_; }
  void OnImage(const metadata::Image& image, const metadata::Delta& delta);
  // The journal stays full, or a segment takes no run: other brokers should lead.
  bool HoldsUpWrites() const { return segment_sink_.Hangs() || checkpointer_.BlocksJournal(); }
  // Whether that replica takes no entries of a leader elsewhere.
  bool RefusesEntries(GroupId group) const;

 private:
  bool is_main() const;
  bool CreationsPending() const;
  Thunk OnCapture(GroupId group) const;
  bool IsBlocked(GroupId group) const;
  void MakeRoomBeside(const std::set<GroupId>& passed_over) const;

  const Environment environment_;
  Index own_groups_changed_at_;  // in the main shard: the last image that changed one
  Checkpointer checkpointer_;
  SegmentSink segment_sink_;
};

}  // namespace kronika::broker
