// What a broker can do, as it reports to the controller.
#pragma once

#include <cstdint>

namespace kronika::metadata {

struct BrokerAbilities {
  std::uint32_t metadata_version = 1;
  std::uint64_t batch_bytes_max = (std::uint64_t{8} << 20) - 4096;
};

}  // namespace kronika::metadata
