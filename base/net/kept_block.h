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

  // As Slice::Allocate.
  Slice Take(std::size_t size, std::size_t alignment);
  // Gives the memory back, now or when it is let go.
  void Forget() { block_ = Slice(); }

 private:
  const std::size_t bytes_max_;
  std::size_t alignment_ = 0;
  Slice block_;
};

}  // namespace kronika
