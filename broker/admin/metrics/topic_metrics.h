// The metrics with the label `topic`. Called on the main loop, at a scrape.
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

#include "broker/admin/metrics/shard_walks.h"
#include "broker/model/metrics.h"
#include "broker/model/topic_traffic.h"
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
  void Add(const TopicPart& part);
  // Without samples if a shard did not answer, since any size could be too low.
  void Collect(admin::MetricsText& out);

 private:
  void EndTopic();

  std::pair<std::uint64_t, std::string> adding_;  // bytes and name, as the next
  std::set<std::pair<std::uint64_t, std::string>, std::greater<>> largest_;
  std::uint64_t others_ = 0;
  bool is_complete_ = true;
};

}  // namespace kronika::broker
