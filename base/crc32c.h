// CRC-32C (Castagnoli, reflected, as in iSCSI and in Kafka's record batches).
//
// Three implementations agree in a test: portable (table), hardware (SSE4.2 or ARMv8) and ISA-L,
// which is what Extend() uses where it was linked.
#pragma once

#include <cstdint>

#include "base/buffer.h"

namespace kronika::crc32c {

// Continues `crc` (0 to begin with) over `bytes`.
std::uint32_t Extend(std::uint32_t crc, Bytes bytes);
inline std::uint32_t Value(Bytes bytes) {
  return Extend(0, bytes);
}
// The same as Extend() over bytes of which only their own Value() and their count are known.
struct Summed {
  std::uint32_t crc = 0;
  std::uint32_t size = 0;
};
std::uint32_t Combine(std::uint32_t crc, Summed next);
// Reads `bytes` only if `known`, their own Value(), is kUnknown.
inline constexpr std::uint32_t kUnknown = 0;
inline std::uint32_t Extend(std::uint32_t crc, Bytes bytes, std::uint32_t known) {
  if (known == kUnknown) return Extend(crc, bytes);
  return Combine(crc, {.crc = known, .size = static_cast<std::uint32_t>(bytes.size())});
}

std::uint32_t ExtendPortable(std::uint32_t crc, Bytes bytes);
bool HardwareAvailable();
std::uint32_t ExtendHardware(std::uint32_t crc, Bytes bytes);  // only if HardwareAvailable()

}  // namespace kronika::crc32c
