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

// The sentence for people about such a partition, with the way out.
std::string LostText();

}  // namespace kronika::metadata
