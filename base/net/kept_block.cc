#include "base/net/kept_block.h"

#include <bit>

#include "base/poison.h"

namespace kronika {

Slice KeptBlock::Take(std::size_t size, std::size_t alignment) {
  constexpr std::size_t kSmallBytesMax = 128 << 10;
  const bool lent = !block_.empty() && !block_.unique();
  if (size > bytes_max_ || lent) return Slice::Allocate(size, alignment);
  if (block_.size() < size + kPoolGuardBytes || alignment_ < alignment) {
    block_ = size > kSmallBytesMax
                 ? Slice::InHugePages(size + kPoolGuardBytes)
                 : Slice::Allocate(std::bit_ceil(size) + kPoolGuardBytes, alignment);
    alignment_ = alignment;
  }
  UnpoisonForReuse(block_, size);
  Slice out = block_.Sub(0, size);
  PoisonWhenReturned(block_, block_.size());
  return out;
}

}  // namespace kronika
