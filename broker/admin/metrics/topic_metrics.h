// The metrics with the label `topic`. Called on the broker's loop, at a scrape.
//
// The number of series is bounded: the topics beyond a bound are added up as "(other)", which no
// topic can be named.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "broker/admin/metrics/partition_walk.h"
#include "broker/model/metrics.h"
#include "broker/model/topic_traffic.h"
#include "broker/partition/partition.h"
#include "metadata/image/image.h"

namespace kronika::broker {

inline constexpr std::size_t kTopicSizesMax = 100;

// `traffic` forgets the topics that `image` does not have.
void CollectTopicTraffic(admin::MetricsText& out, TopicTraffic& traffic,
                         const metadata::Image& image);

// The kTopicSizesMax topics that take the most room on this broker.
class LargestTopics {
 public:
  // The parts of one topic follow each other.
  void Add(Partitions& replicas, const metadata::Topic& topic, SomePartitions partitions);
  void Collect(admin::MetricsText& out);

 private:
  void EndTopic();

  std::pair<std::uint64_t, std::string> adding_;  // bytes and name, as the next
  std::set<std::pair<std::uint64_t, std::string>, std::greater<>> largest_;
  std::uint64_t others_ = 0;
};

}  // namespace kronika::broker
