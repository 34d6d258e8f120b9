// PartitionId: a partition by its topic's id. Pure; any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <cstring>
#include <functional>

#include "base/ids.h"

namespace kronika::broker {

struct PartitionId {
  Uuid topic;
  std::int32_t number = 0;
  auto operator<=>(const PartitionId&) const = default;
};

}  // namespace kronika::broker

template <>
struct std::hash<kronika::broker::PartitionId> {
  // Topic ids are random, so half of one is enough.
  std::size_t operator()(const kronika::broker::PartitionId& id) const noexcept {
    std::uint64_t topic = 0;
    std::memcpy(&topic, id.topic.bytes.data(), sizeof topic);
    return topic + static_cast<std::uint64_t>(id.number);
  }
};
