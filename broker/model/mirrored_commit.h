// The offsets that have a meaning of their own in a mirror link's commit (safety rule M5).
#pragma once

#include <cstdint>

namespace kronika::broker {

// Closes the group until the mirror ends, and keeps the offset that it has.
inline constexpr std::int64_t kReserveOffset = -1;
// Removes the offset if a link has copied it. From metadata version 17.
inline constexpr std::int64_t kRemoveCopiedOffset = -2;

}  // namespace kronika::broker
