// PartitionWalk: visits the partitions of all topics, in steps.
//
// On the main loop. Each step goes by the newest image: a topic that was deleted meanwhile is
// left out, as it would seem to have lost its leaders. One that was created is not visited.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "metadata/image/image.h"

namespace kronika::broker {

using SomePartitions = std::span<const metadata::PartitionPtr>;

class PartitionWalk {
 public:
  static constexpr std::size_t kPerStep = 1'000;
  // A large topic comes in several parts, one after the other.
  using Visit = std::function<void(const metadata::TopicPtr&, SomePartitions)>;

  explicit PartitionWalk(const metadata::Image& image);
  // Of these topics only, in this order.
  explicit PartitionWalk(std::vector<Uuid> topics) : topics_(std::move(topics)) {}
  // True: it was the last. Hidden topics are not visited.
  bool Step(const metadata::Image& image, const Visit& visit);

 private:
  std::vector<Uuid> topics_;
  std::size_t topic_ = 0;      // the next of them
  std::size_t partition_ = 0;  // the next of its
};

}  // namespace kronika::broker
