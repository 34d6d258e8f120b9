// What a broker can do, as it reports to the controller.
#pragma once

#include <cstdint>

namespace kronika::metadata {

// Batch size of a broker that does not tell its own: earlier programs take that with a journal of
// the default size.
inline constexpr std::uint64_t kBatchBytesUnsaid = (std::uint64_t{8} << 20) - 4096;

// Abilities that a broker tells of itself; earlier programs tell fewer, or none.
struct BrokerAbilities {
  std::uint32_t metadata_version = 1;
  std::uint64_t batch_bytes_max = kBatchBytesUnsaid;
};

}  // namespace kronika::metadata
