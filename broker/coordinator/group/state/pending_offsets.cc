#include "broker/coordinator/group/state/pending_offsets.h"

#include <fmt/core.h>

#include <array>

#include "base/bytes.h"

namespace kronika::broker {
namespace {

// Keys and values in the store begin with such a tag and a number of eight bytes.
constexpr std::string_view kKeyTag("\xff\xff", 2);  // Kafka has no negative record type
constexpr std::string_view kValueTag("\0\0", 2);
constexpr std::size_t kTagBytes = 2;
constexpr std::size_t kPrefixBytes = kTagBytes + sizeof(std::int64_t);

std::string Prefix(std::string_view tag, std::int64_t number) {
  std::array<std::byte, sizeof number> bytes{};
  StoreBe(bytes.data(), number);
  return std::string(tag).append(AsText(bytes));
}

std::int64_t NumberInPrefix(std::string_view text) {
  return LoadBe<std::int64_t>(AsBytes(text).data() + kTagBytes);
}

std::string StoreKey(std::int64_t producer, const OffsetKey& key) {
  return Prefix(kKeyTag, producer) + EncodeKey(key);
}

std::string StoreValue(const PendingOffset& pending) {
  return Prefix(kValueTag, pending.record_offset) + EncodeValue(pending.offset);
}

}  // namespace

void PendingOffsets::Insert(std::int64_t producer, const OffsetKey& key, PendingOffset pending) {
  groups_[key.group][key].insert_or_assign(producer, std::move(pending));
  producers_[producer].insert(key);
}

PendingOffset PendingOffsets::Extract(std::int64_t producer, const OffsetKey& key,
                                      Changes& changes) {
  changes[StoreKey(producer, key)] = std::nullopt;
  ByKey& by_key = groups_.at(key.group);
  ByProducer& by_producer = by_key.at(key);
  PendingOffset out = std::move(by_producer.at(producer));
  by_producer.erase(producer);
  if (by_producer.empty()) by_key.erase(key);
  if (by_key.empty()) groups_.erase(key.group);
  std::set<OffsetKey>& keys = producers_.at(producer);
  keys.erase(key);
  if (keys.empty()) producers_.erase(producer);
  return out;
}

void PendingOffsets::Add(std::int64_t producer, const OffsetKey& key, PendingOffset pending,
                         Changes& changes) {
  changes[StoreKey(producer, key)] = StoreValue(pending);
  Insert(producer, key, std::move(pending));
}

void PendingOffsets::Overtake(const OffsetKey& key, std::int64_t record_offset, Changes& changes) {
  if (!Has(key)) return;
  for (auto& [producer, pending] : groups_.at(key.group).at(key)) {
    if (pending.record_offset >= record_offset) continue;
    pending.record_offset = PendingOffset::kOvertaken;
    changes[StoreKey(producer, key)] = StoreValue(pending);
  }
}

void PendingOffsets::Remove(const OffsetKey& key, Changes& changes) {
  while (Has(key)) Extract(Of(key.group).at(key).begin()->first, key, changes);
}

std::vector<std::pair<OffsetKey, PendingOffset>> PendingOffsets::End(std::int64_t producer,
                                                                     Changes& changes) {
  std::vector<std::pair<OffsetKey, PendingOffset>> out;
  while (producers_.contains(producer)) {
    OffsetKey key = *producers_.at(producer).begin();
    PendingOffset pending = Extract(producer, key, changes);
    out.emplace_back(std::move(key), std::move(pending));
  }
  return out;
}

bool PendingOffsets::IsStoreKey(std::string_view key) {
  return key.starts_with(kKeyTag);
}

bool PendingOffsets::Load(std::string_view key, std::string_view value) {
  if (key.size() < kPrefixBytes || value.size() < kPrefixBytes || !value.starts_with(kValueTag))
    return false;
  const auto decoded = DecodeKey(AsBytes(key.substr(kPrefixBytes)));
  auto offset = DecodeOffset(AsBytes(value.substr(kPrefixBytes)));
  if (!decoded || !std::holds_alternative<OffsetKey>(*decoded) || !offset) return false;
  Insert(NumberInPrefix(key), std::get<OffsetKey>(*decoded),
         {NumberInPrefix(value), std::move(*offset)});
  return true;
}

std::vector<std::string> PendingOffsets::StoreKeys() const {
  std::vector<std::string> out;
  for (const auto& [producer, keys] : producers_) {
    for (const OffsetKey& key : keys) out.push_back(StoreKey(producer, key));
  }
  return out;
}

const PendingOffsets::ByKey& PendingOffsets::Of(std::string_view group) const {
  static const ByKey kNone;
  const auto found = groups_.find(group);
  return found == groups_.end() ? kNone : found->second;
}

std::string PendingOffsets::Describe() const {
  std::string out;
  for (const auto& [group, by_key] : groups_) {
    for (const auto& [key, by_producer] : by_key) {
      for (const auto& [producer, pending] : by_producer) {
        const bool overtaken = pending.record_offset == PendingOffset::kOvertaken;
        out +=
            fmt::format("pending {} {}-{}: {} producer={}{}\n", group, key.topic, key.partition,
                        broker::Describe(pending.offset), producer, overtaken ? " overtaken" : "");
      }
    }
  }
  return out;
}

}  // namespace kronika::broker
