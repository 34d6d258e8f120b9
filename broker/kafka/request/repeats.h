// What a request names more than once.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace kronika::broker {

// Keeps the first of each key: what a request repeats would be answered again and again, and few
// bytes of request become many of answer. Texts have to stay where they are, as views do.
template <class Item, class KeyOf>
void DropRepeats(std::vector<Item>& items, KeyOf key_of) {
  std::set<std::remove_cvref_t<decltype(key_of(std::declval<const Item&>()))>> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(key_of(item)).second; });
}

// Of a partition that a request names more than once only the last entry stays, as in Kafka.
template <class Topic>
void KeepLastOfEachPartition(std::vector<Topic>& topics) {
  std::set<std::pair<std::string_view, std::int32_t>> seen;
  for (auto topic = topics.rbegin(); topic != topics.rend(); ++topic) {
    std::ranges::reverse(topic->partitions);
    std::erase_if(topic->partitions, [&](const auto& partition) {
      return !seen.emplace(topic->name, partition.partition_index).second;
    });
    std::ranges::reverse(topic->partitions);
  }
}

}  // namespace kronika::broker
