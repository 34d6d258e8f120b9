// The goals of a plan (plan.h), in their order, each with the measure that its moves lower.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "metadata/balance/layout.h"

namespace kronika::metadata {

// Voters on the `replaced` brokers. This goal alone moves pinned partitions.
void ReplaceAbsent(Layout& layout, const std::vector<BrokerId>& replaced);
// Replicas that internal topics lack, and those made with the default number.
void CompleteReplicas(Layout& layout);
// RackOverlap() of all pairs of a partition's replicas.
void SpreadOverRacks(Layout& layout);
// Bytes above balance.disk.percent.
void RelieveDisks(Layout& layout);
// The sum of the squares of the brokers' replicas: of each topic, then of all topics.
void EvenReplicas(Layout& layout);
// The sum of the squares of the brokers' bytes.
void EvenBytes(Layout& layout);
// As EvenReplicas, of preferred leaders.
void EvenLeaders(Layout& layout);
// Learners that ReplaceAbsent left, on brokers that are back and in sync.
void DropSurplus(Layout& layout);

// Two brokers within a tenth of each other are even, and so are two that differ by `slack` at most.
template <class Number>
constexpr bool IsUneven(Number more, Number less, Number slack) {
  return more > less + slack && more - less > less / 10;
}

}  // namespace kronika::metadata
