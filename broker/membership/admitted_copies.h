// Whether the cluster has let in an older copy of a data directory, by what a peer says of it.
//
// Pure; any thread. Source: safety rule A18; docs/decisions/0038. Only registered lives are passed
// on: a copy whose hello was merely taken has had no say in any partition.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/membership/peer_memory.h"
#include "metadata/image/image.h"
#include "raft/wire/peer_hello.h"

namespace kronika::broker {

// For a hello: each remembered directory, with its lives up to the one that the image names.
std::vector<raft::AdmittedDirectory> AdmittedDirectories(
    const std::map<BrokerId, RememberedPeer>& memory, const metadata::Image& image);

enum class Fork : std::uint8_t {
  kNone,         // one line of lives, as far as this broker can tell
  kLacksWrites,  // what was let in lacks writes that this broker was told of as durable
  kOtherLife,    // it lacks none, but each side has registered a life that the other does not know
};

Fork FindFork(const raft::AdmittedDirectory& admitted, const RememberedPeer* seen,
              const metadata::Image& image);

}  // namespace kronika::broker
