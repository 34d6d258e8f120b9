// The founding nonce tells apart clusters that were created with the same cluster id. It is part of
// the UUID of each of their data directories, and so of identity files, metadata and hellos:
//
//   6 bytes that differ between directories, 0x80 0x4b, u64 nonce
//
// Pure; any thread. Source: decision 0068. Other directories have UUIDs of version 4, whose seventh
// byte is never 0x80. Their nonce is 0, which means unknown.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/ids.h"

namespace kronika::raft {

inline std::uint64_t FoundingNonceOf(const Uuid& directory) {
  if (directory.bytes[6] != 0x80 || directory.bytes[7] != 0x4b) return 0;
  return LoadLe<std::uint64_t>(reinterpret_cast<const std::byte*>(&directory.bytes[8]));
}

inline Uuid WithFoundingNonce(Uuid directory, std::uint64_t nonce) {
  if (nonce == 0) return directory;
  directory.bytes[6] = 0x80;
  directory.bytes[7] = 0x4b;
  StoreLe(reinterpret_cast<std::byte*>(&directory.bytes[8]), nonce);
  return directory;
}

inline bool OfDifferentFoundings(const Uuid& one, const Uuid& other) {
  const std::uint64_t first = FoundingNonceOf(one);
  const std::uint64_t second = FoundingNonceOf(other);
  return first != 0 && second != 0 && first != second;
}

}  // namespace kronika::raft
