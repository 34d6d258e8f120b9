// Hidden topics: deleted for clients, and kept for a while so that the deletion can be undone.
//
//   there ── TopicHidden ──▶ hidden ── TopicDeleted ──▶ gone
//     ▲──── TopicUndeleted ────┘
//
// Pure functions; any thread. Source: decisions 0034 and 0037.
// The controller ends a hidden topic by itself only when its grace is over. The brokers know what
// justifies an earlier end, and ask for it (broker/replicas/discards.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// Hidden topics whose grace is over at `now_ms`, `topics_max` at most.
std::vector<TopicPtr> ExpiredTopics(const Image& image, std::int64_t now_ms,
                                    std::size_t topics_max);

// The end of a hidden topic. Its hiding has raised the epoch floor.
inline TopicDeleted RemovalOf(const Topic& hidden) {
  return {.topic = hidden.id, .epoch_floor = {}};
}

// By name; of one name, the one that was deleted last comes first.
std::vector<TopicPtr> HiddenTopics(const Image& image);

// For people: "orders-0", or "orders-0 of a deleted topic".
std::string PartitionLabel(const Topic& topic, const Partition& partition);

// Whether the broker has a replica of the topic, or may have one.
bool HasReplicaOn(const Topic& topic, BrokerId broker);

}  // namespace kronika::metadata
