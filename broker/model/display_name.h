// How log lines and errors name a Raft group: by topic and partition, since a Kafka operator would
// read "group 7" as a consumer group. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "metadata/image/image.h"

namespace kronika::broker {

// For example "orders-3". A partition that was deleted, or is newer than `image`, is named by its
// `directory` if the caller knows that.
inline std::string DisplayName(const metadata::Image& image, GroupId group,
                               std::string_view directory = {}) {
  if (group == kMetadataGroup) return "cluster metadata";
  if (const metadata::PartitionRef place = image.FindGroup(group))
    return place.topic->name + "-" + std::to_string(place.partition->number);
  if (!directory.empty()) return std::string(directory);
  return "unknown partition (Raft group " + std::to_string(group.value) + ")";
}

}  // namespace kronika::broker
