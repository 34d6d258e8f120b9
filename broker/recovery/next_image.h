// The first image of a new generation, and what a survivor reads from it. It is all that a survivor
// is told of a recovery.
//
// Pure; any thread. With X its applied index, far above all that a survivor has seen:
// 1. A partition that goes on from one replica has it as its only voter, confirmed at X - 1, and a
//    wish X for the brokers that it had. One that begins anew is created at X - 1.
// 2. A broker that is given up has a directory that never starts, since X - 1. `kronika broker
//    replace` and `decommission` take it from there.
// 3. The epoch floor is the term in which the generation begins.
// 4. Each partition of rule 1 has a truncation at X - 1, which lowers the offsets of groups.
#pragma once

#include <vector>

#include "broker/recovery/plan.h"

namespace kronika::broker {

using Survivors = std::vector<const Survey*>;

// Lost brokers may have gone further than any survivor knows. Clients have seen their leader epochs
// and producer ids, and records of coordinators name their metadata indexes.
inline constexpr std::uint64_t kIndexMargin = 1'000'000;
inline constexpr std::uint64_t kTermMargin = 1'000;
inline constexpr std::int64_t kProducerIdMargin = std::int64_t{1} << 32;

// `best`: the metadata that goes on. `plan` is whole but for its image.
metadata::ImagePtr NextImage(const metadata::Image& best, const RecoveryPlan& plan,
                             const Survivors& survivors, Generation generation, Rng& rng);

// The replicas on `broker` that are to go on alone, and the number that their groups' logs give to
// that membership.
std::vector<std::pair<GroupId, raft::ReplicaId>> GoOnAloneAt(const metadata::Image& first,
                                                             BrokerId broker);
std::uint64_t NumberOfGoingOnAlone(const metadata::Image& first);
// Where the metadata group's log begins.
raft::LogStart MetadataStartOf(const metadata::Image& first);

}  // namespace kronika::broker
