// The metrics with the label `topic`. Called on the broker's loop, at a scrape.
//
// The number of series is bounded: the topics beyond a bound are added up as "(other)", which no
// topic can be named.
#pragma once

#include <cstddef>

#include "broker/admin/metrics.h"
#include "broker/metrics/topic_traffic.h"
#include "broker/partition/partition.h"
#include "metadata/image.h"

namespace kronika::broker {

inline constexpr std::size_t kTopicSizesMax = 100;

// `traffic` forgets the topics that `image` does not have.
void CollectTopicTraffic(admin::MetricsText& out, TopicTraffic& traffic,
                         const metadata::Image& image);
// Of the kTopicSizesMax topics that take the most room on this broker.
void CollectTopicSizes(admin::MetricsText& out, Partitions& replicas, const metadata::Image& image);

}  // namespace kronika::broker
