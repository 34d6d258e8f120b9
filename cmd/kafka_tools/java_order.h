// The order in which Java's HashMap gives its entries: Kafka's tools print in it, and who compares
// their text with ours should find the same.
//
// Pure. Entries of one bucket keep the order that they have here.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/java_hash.h"

namespace kronika::cmd {

inline constexpr std::size_t kJavaCapacity = 16;  // of a map that was made without a number

inline std::uint32_t JavaHashOf(std::string_view text) {
  return static_cast<std::uint32_t>(broker::JavaHash(text));
}
// Of Kafka's TopicPartition.
inline std::uint32_t JavaHashOf(std::string_view topic, std::int32_t partition) {
  return 31 * (31 + static_cast<std::uint32_t>(partition)) + JavaHashOf(topic);
}

// `capacity`: the number that the map was made with. It grows when three quarters are used.
template <class Item, class HashOf>
void ArrangeAsJava(std::vector<Item>& items, std::size_t capacity, HashOf hash_of) {
  std::size_t buckets = 1;
  while (buckets < capacity) buckets *= 2;
  while (items.size() > buckets * 3 / 4) buckets *= 2;
  std::ranges::stable_sort(items, {}, [&](const Item& item) {
    const std::uint32_t hash = hash_of(item);
    return (hash ^ (hash >> 16)) & (buckets - 1);
  });
}

// `names` in the order of a HashSet.
inline std::vector<std::string> InJavaOrder(std::vector<std::string> names) {
  ArrangeAsJava(names, kJavaCapacity, [](const std::string& name) { return JavaHashOf(name); });
  return names;
}

}  // namespace kronika::cmd
