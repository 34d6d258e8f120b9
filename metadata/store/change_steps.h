// ChangeSteps: AddChanges() of store.h, with topics and partitions encoded in steps.
//
// Pure; any thread. It holds what it needs of both images. Defined in store.cc, beside the keys.
#pragma once

#include <cstddef>

#include "base/disk/kv.h"
#include "metadata/image/delta.h"

namespace kronika::metadata {

class ChangeSteps {
 public:
  static constexpr std::size_t kPerStep = 2'000;

  // Adds all but the topics and partitions to `batch`.
  ChangeSteps(const Image& before, const Image& after, KvBatch& batch);
  // True: it was the last.
  bool AddSome(KvBatch& batch);

 private:
  Delta delta_;
  std::size_t topics_added_ = 0;
  std::size_t groups_added_ = 0;
};

}  // namespace kronika::metadata
