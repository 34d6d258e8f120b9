// Which shard has a Raft group, and which link carries its messages (decision 0088). Pure.
//
// A *link* is a set of three connections between two brokers. The *main link* joins their main
// loops, and carries the metadata group, the internal topics and the calls. Brokers with shards
// have as many *further links* as the larger of their two shard counts. Counts are powers of two,
// so all groups of a link lie in one shard on either side.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "base/ids.h"

namespace kronika::raft {

using LinkId = std::uint8_t;
inline constexpr LinkId kMainLink = 0;

// Also the largest number of shards.
inline constexpr std::size_t kSlots = 64;

// Of the shards beside the main one.
constexpr bool IsShardCount(std::size_t count) {
  return count == 0 || (count >= 2 && count <= kSlots && std::has_single_bit(count));
}

// The second term spreads the groups of topics whose size is a multiple of the number of shards.
constexpr std::size_t SlotOf(GroupId group) {
  return (group.value + (group.value / kSlots)) % kSlots;
}

// Of a group that is not internal. Number 0 is the main shard.
constexpr std::size_t ShardOfGroup(GroupId group, std::size_t shards) {
  return shards == 0 ? 0 : 1 + (SlotOf(group) % shards);
}

constexpr LinkId LinkOfGroup(GroupId group, std::size_t further_links) {
  return static_cast<LinkId>(ShardOfGroup(group, further_links));
}

constexpr std::size_t ShardOfLink(LinkId link, std::size_t shards) {
  return shards == 0 || link == kMainLink ? 0 : 1 + ((link - 1U) % shards);
}

}  // namespace kronika::raft
