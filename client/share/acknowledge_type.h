// What a share consumer says of a record that it holds. The numbers are the protocol's.
//
// Any thread. Source: KIP-932.
#pragma once

#include <cstdint>

namespace kronika::client {

enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3 };

}  // namespace kronika::client
