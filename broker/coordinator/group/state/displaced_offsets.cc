// See displaced_offsets.h.
#include "broker/coordinator/group/state/displaced_offsets.h"

namespace kronika::broker {
namespace {

constexpr char kBeforeTopicId = '@';

}  // namespace

const StoredOffset* FindUnderKey(const GroupMap::Offsets& offsets, std::string_view key_name,
                                 std::int32_t partition) {
  const auto partitions = offsets.find(key_name);
  if (partitions == offsets.end()) return nullptr;
  const auto found = partitions->second.find(partition);
  return found == partitions->second.end() ? nullptr : &found->second;
}

std::string DisplacedName(std::string_view name, const Uuid& topic) {
  return std::string(name) + kBeforeTopicId + topic.ToString();
}

std::string_view TopicNameOfKey(std::string_view key_name) {
  return key_name.substr(0, key_name.find(kBeforeTopicId));
}

const StoredOffset* FindOffsetOfTopic(const GroupMap::Offsets& offsets, std::string_view name,
                                      const Uuid& topic, std::int32_t partition) {
  const StoredOffset* plain = FindUnderKey(offsets, name, partition);
  if (plain != nullptr && plain->topic == topic) return plain;
  return FindUnderKey(offsets, DisplacedName(name, topic), partition);
}

bool IsSuperseded(const GroupMap::Offsets& offsets, std::string_view key_name,
                  std::int32_t partition, const StoredOffset& stored) {
  const std::string_view name = TopicNameOfKey(key_name);
  return name.size() < key_name.size() &&
         FindOffsetOfTopic(offsets, name, stored.topic, partition) != &stored;
}

}  // namespace kronika::broker
