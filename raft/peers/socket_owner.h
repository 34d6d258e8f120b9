// Which user of this machine has the other end of a connection on loopback, as the kernel knows it
// (sock_diag(7)). Without TLS nothing else separates a broker from another user's program.
//
// Any thread.
#pragma once

#include <cstdint>

#include "base/descriptor.h"
#include "base/result.h"

namespace kronika::raft {

// For a connection that this process dialled, the other end is the listening socket.
enum class OtherEnd : std::uint8_t { kCaller, kListener };

// kDenied unless that end belongs to this process's user or to root, or is not on loopback.
Status CheckOwnUser(const Descriptor& connected, OtherEnd end);

}  // namespace kronika::raft
