// Testimony: what one broker knows that speaks for or against giving up another one's directory:
// the evidence of replacement_check.h.
//
// On the main loop; the bytes are as those of calls.h. A broker testifies for all its shards or not
// at all: a group that is left out would read as one without a majority, whose loss an operator is
// then asked to accept.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/controller/join_requests.h"
#include "broker/model/sharded.h"
#include "broker/rpc/calls.h"
#include "raft/group_manager.h"

namespace kronika::broker {

struct Testimony {
  std::int64_t heard_ms = -1;        // since the broker was last heard here; -1: never
  std::vector<JoinRequest> joins;    // what asked to join here lately
  std::vector<GroupId> led_without;  // groups led here whose other voters are a live majority
  bool operator==(const Testimony&) const = default;

  static void Fields(auto& io, auto& self) { io(self.heard_ms, self.joins, self.led_without); }
};

// Whether the voters of the group that this leader leads are a majority without `absent`, counting
// who answered within an election timeout.
bool KeepsMajority(const raft::NodeStatus& leader, std::span<const BrokerId> absent);
// The groups led here of which that is so. It fails if a shard does not answer, as does Testify().
// Both may answer inside the call.
void LedWithout(const Sharded<raft::GroupManager>& shards, std::vector<BrokerId> absent,
                Callback<std::vector<GroupId>> done);

void Testify(const Sharded<raft::GroupManager>& shards, const raft::PeerTable& peers,
             std::vector<JoinRequest> joins, BrokerId about, Callback<Testimony> done);

// Merges the lists of all shards, which are ordered by id. It fails if one of them is missing.
Result<std::vector<GroupId>> MergeGroups(const std::vector<Result<std::vector<GroupId>>>& lists);

void Fields(PayloadWriter& out, const JoinRequest& join);
void Fields(PayloadReader& in, JoinRequest& join);

}  // namespace kronika::broker
