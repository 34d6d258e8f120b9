// Hidden topics: deleted for clients, and kept for a while so that the deletion can be undone.
//
//   there ── TopicHidden ──▶ hidden ── TopicDeleted ──▶ gone
//     ▲──── TopicUndeleted ────┘
//
// Pure functions; any thread. Source: decisions 0034 and 0037.
// 1. A hidden topic holds nothing up. It goes early if it is in the way of a disk or a broker that
//    leaves, and if nobody could lead one of its partitions.
// 2. Of one name kHiddenPerNameMax stay: the kHiddenLastKept that were deleted last, and the
//    earliest ones.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// A test suite deletes and creates one name all day long.
inline constexpr std::size_t kHiddenPerNameMax = 5;
inline constexpr std::size_t kHiddenLastKept = 2;

// Why the topic's records cannot be kept after its deletion, for people. Empty: they can.
std::string WhyNotKept(const ControllerView& view, const Topic& topic);

struct Removal {
  TopicPtr topic;
  std::string why;  // for people
};
// Hidden topics that are to go now, `topics_max` at most. To be asked now and then.
std::vector<Removal> DueRemovals(const ControllerView& view, std::size_t topics_max);

// The end of a hidden topic. Its hiding has raised the epoch floor.
inline TopicDeleted RemovalOf(const Topic& hidden) {
  return {.topic = hidden.id, .epoch_floor = {}};
}

// By name; of one name, the one that was deleted last comes first.
std::vector<TopicPtr> HiddenTopics(const Image& image);

// Whether the broker has a replica of the topic, or may have one.
bool HasReplicaOn(const Topic& topic, BrokerId broker);

}  // namespace kronika::metadata
