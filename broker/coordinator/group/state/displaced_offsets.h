// Displaced offsets. An offset's key has its topic's name, so a commit for a later topic of that
// name would overwrite the offset of a deleted topic that can still be undeleted. The coordinator
// first copies it to the name `<name>@<topic id>`, which no topic can have. The copy counts only
// while the plain key has no offset for that topic, and is removed like any offset of the topic.
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/coordinator/group/state/group_map.h"

namespace kronika::broker {

std::string DisplacedName(std::string_view name, const Uuid& topic);
// The topic's name, of a plain or a displaced key.
std::string_view TopicNameOfKey(std::string_view key_name);
// Null: there is none.
const StoredOffset* FindUnderKey(const GroupMap::Offsets& offsets, std::string_view key_name,
                                 std::int32_t partition);
// The group's offset in that topic, under either key. Null: it has none.
const StoredOffset* FindOffsetOfTopic(const GroupMap::Offsets& offsets, std::string_view name,
                                      const Uuid& topic, std::int32_t partition);
// Whether `stored`, which `offsets` has under that key, is a copy that a later commit has replaced.
bool IsSuperseded(const GroupMap::Offsets& offsets, std::string_view key_name,
                  std::int32_t partition, const StoredOffset& stored);

}  // namespace kronika::broker
