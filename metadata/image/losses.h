// Partitions that lost their last copy with the directory of a replaced broker.
//
// Pure; any thread. Source: safety rule A4: a replica that was placed before its broker got another
// directory has lost its data, and its incarnation never speaks again.
#pragma once

#include <string>

#include "metadata/image/image.h"

namespace kronika::metadata {

// `replica` is one of `broker`.
bool IsLost(const Broker& broker, raft::ReplicaId replica);

// No majority of the voters is left: nobody leads the group again.
bool IsLost(const Image& image, const GroupMembers& members);

// The metadata quorum still counts the lost directory of `broker`, so the broker has no vote.
bool AwaitsMetadataVote(const Image& image, BrokerId broker);

// The sentence for people about such a partition, with the way out.
std::string LostText();

}  // namespace kronika::metadata
