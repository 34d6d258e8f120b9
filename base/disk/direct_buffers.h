// DirectBuffers: the aligned memory through which appends go past the page cache.
//
// Called by any thread. It keeps a huge page for each append that was ever under way at once.
#pragma once

#include <algorithm>
#include <mutex>

#include "base/buffer.h"

namespace kronika {

class DirectBuffers {
 public:
  // It is the caller's until the slice is released.
  Slice Take() {
    const std::lock_guard lock(mutex_);
    const auto unused = std::ranges::find_if(buffers_, &Slice::unique);
    return unused != buffers_.end() ? *unused : buffers_.emplace_back(Slice::InHugePages(1));
  }

 private:
  std::mutex mutex_;
  Slices buffers_;
};

}  // namespace kronika
