// Copying a span of bytes. Any thread.
#pragma once

#include <cstring>

#include "base/buffer.h"

namespace kronika {

// std::ranges::copy of g++ 12 goes byte by byte, and memcpy must not be given an empty span's null.
inline void CopyBytes(Bytes from, std::byte* to) {
  if (!from.empty()) std::memcpy(to, from.data(), from.size());
}

}  // namespace kronika
