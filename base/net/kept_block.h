// KeptBlock: a block for one large piece of work at a time, used again as soon as nobody refers to
// it. Fresh memory of that size is cleared by the kernel page by page each time.
//
// Belongs to one loop; what it gave may be let go on any thread.
#pragma once

#include "base/buffer.h"

namespace kronika {

class KeptBlock {
 public:
  // Larger pieces are given and not kept.
  explicit KeptBlock(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // As Slice::Allocate, with an alignment of at most 4 KiB. Large pieces lie in huge pages.
  Slice Take(std::size_t size, std::size_t alignment);

 private:
  const std::size_t bytes_max_;
  std::size_t alignment_ = 0;
  Slice block_;
};

}  // namespace kronika
