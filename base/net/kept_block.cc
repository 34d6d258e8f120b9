#include "base/net/kept_block.h"

#include <algorithm>
#include <bit>

#include "base/poison.h"

namespace kronika {

Slice KeptBlock::Take(std::size_t size, std::size_t alignment) {
  if (size > bytes_max_) return Slice::Allocate(size, alignment);
  const bool fits = block_.size() >= size + kPoolGuardBytes && alignment_ >= alignment;
  if (!fits || !block_.unique()) {
    block_ =
        Slice::Allocate(std::min(std::bit_ceil(size), bytes_max_) + kPoolGuardBytes, alignment);
    alignment_ = alignment;
  }
  UnpoisonForReuse(block_, size);
  Slice out = block_.Sub(0, size);
  PoisonWhenReturned(block_, block_.size());
  return out;
}

}  // namespace kronika
