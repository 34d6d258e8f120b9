// The assignors of consumer groups: which member should read which partition.
//
// Pure, so they may run on any thread. Equal input gives equal output.
// 1. Every partition of a topic with a subscriber goes to one of its subscribers.
// 2. `uniform`: no member holds a partition that a member with two fewer could take. If all members
//    have the same subscription, it moves as few partitions as possible. Of members with equally
//    many, the first in the input gets the next partition.
// 3. `range`: each topic is cut into consecutive ranges. Topics with equal partition counts and
//    subscribers are cut alike. Static members keep their ranges when their member ids change.
// 4. `simple`, of share groups, is `uniform`. Only here, members that are left without a partition
//    join one that has the fewest members, and if they can, the one that they had. Those beyond a
//    multiple of the partitions are spread over several each, so that all partitions gain alike.
//
// Source: KIP-848, KIP-932.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

inline constexpr std::string_view kRangeAssignor = "range";
inline constexpr std::string_view kShareAssignor = "simple";

// Partitions by topic id. No topic stands in it without a partition.
using Assignment = std::map<Uuid, std::set<std::int32_t>>;

struct AssignorMember {
  std::string id;
  std::optional<std::string> instance = {};
  std::set<Uuid> topics = {};  // those without a partition count are ignored
  Assignment previous = {};    // its last target; may name partitions that it cannot keep
};

struct AssignorInput {
  std::map<Uuid, std::int32_t> partition_counts;
  std::vector<AssignorMember> members;
};

// Each gives one assignment for each member, in the order of `input.members`.
std::vector<Assignment> AssignUniform(const AssignorInput& input);
std::vector<Assignment> AssignRange(const AssignorInput& input);
std::vector<Assignment> AssignShared(const AssignorInput& input);

}  // namespace kronika::broker
