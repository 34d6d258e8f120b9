// How the records of consumer groups and streams groups are written and applied, whatever their
// types. Only the files that know those types include this.
//
// Pure.
#pragma once

#include <algorithm>

#include "broker/coordinator/group/state/consumer_map.h"
#include "proto/kafka/versioned.h"

namespace kronika::broker {

template <class Value>
const Value* FindByText(const ByText<Value>& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? nullptr : &found->second;
}

// `write` turns the value into Kafka's message. Null gives a tombstone.
template <class Key, class Value>
GroupRecord MemberRecord(const Key& key, const Value* value, const auto& write) {
  constexpr std::int16_t kVersion = 0;
  GroupRecord out{std::string(kafka::EncodeKey(key).text()), std::nullopt};
  if (value) out.value = kafka::EncodeVersioned(write(*value), kVersion).text();
  return out;
}

// Older records have no `epochs`.
inline void AddHeld(HeldPartitions& held, const Uuid& id, const std::vector<std::int32_t>& numbers,
                    const std::optional<std::vector<std::int32_t>>& epochs,
                    std::int32_t member_epoch) {
  const bool has_epochs = epochs && epochs->size() == numbers.size();
  for (std::size_t i = 0; i < numbers.size(); ++i)
    held[{id, numbers[i]}] = has_epochs ? (*epochs)[i] : std::max(member_epoch, 0);
}

// A RecordApplier. `Reader::Read` turns Kafka's message into what `kField` holds.
template <class Reader, class Key, class Value, auto kField>
bool ApplyMemberRecord(ByText<StoredConsumerGroup>& groups, Bytes key_bytes,
                       std::optional<Bytes> value_bytes) {
  const auto key = kafka::DecodeKey<Key>(Slice::CopyOf(key_bytes));
  if (!key) return false;
  std::optional<decltype(Reader::Read(Value{}))> value;
  if (value_bytes) {
    const auto decoded = kafka::DecodeVersioned<Value>(Slice::CopyOf(*value_bytes));
    if (!decoded) return false;
    value = Reader::Read(*decoded);
  }
  const auto group = groups.try_emplace(std::string(key->group_id)).first;
  auto& field = group->second.*kField;
  const auto store_under = [&](auto& by_name, std::string_view name) {
    if (value) {
      by_name.insert_or_assign(std::string(name), std::move(*value));
    } else {
      by_name.erase(std::string(name));
    }
  };
  if constexpr (requires { key->member_id; }) {
    store_under(field, key->member_id);
  } else if constexpr (requires { key->regular_expression; }) {
    store_under(field, key->regular_expression);
  } else if (value) {
    field = std::move(*value);
  } else {
    field.reset();
  }
  if (!group->second.HasRecords()) groups.erase(group);
  return true;
}

}  // namespace kronika::broker
