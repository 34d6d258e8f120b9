#include "broker/admin/metrics/partition_walk.h"

#include <algorithm>

namespace kronika::broker {

PartitionWalk::PartitionWalk(const metadata::Image& image) {
  topics_.reserve(image.topics.size());
  image.topics.ForEach([&](const Uuid& id, const metadata::TopicPtr&) { topics_.push_back(id); });
}

bool PartitionWalk::Step(const metadata::Image& image, const Visit& visit) {
  for (std::size_t left = kPerStep; left > 0 && topic_ < topics_.size();) {
    const metadata::TopicPtr topic = image.FindTopic(topics_[topic_]);
    const std::size_t all = topic ? topic->partitions.size() : 0;
    const std::size_t count = std::min(left, all - std::min(all, partition_));
    if (count > 0) visit(topic, SomePartitions(topic->partitions).subspan(partition_, count));
    left -= std::max<std::size_t>(count, 1);
    partition_ += count;
    if (partition_ < all) continue;
    ++topic_;
    partition_ = 0;
  }
  return topic_ == topics_.size();
}

}  // namespace kronika::broker
