// Client quotas as the metadata holds them: for whom, of what, and how much.
//
// Plain values; any thread. Source: KIP-13, KIP-55, KIP-124, KIP-546, KIP-599 and KIP-612.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kronika::metadata {

// The numbers are stored.
enum class QuotaType : std::uint8_t { kProduce, kFetch, kRequest, kMutation, kConnection };

// Kafka's keys, by QuotaType.
inline constexpr std::array<std::string_view, 5> kQuotaNames = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
    "connection_creation_rate"};

inline std::string_view NameOf(QuotaType type) {
  return kQuotaNames.at(std::to_underlying(type));
}

inline std::optional<QuotaType> ParseQuotaType(std::string_view name) {
  const auto* found = std::ranges::find(kQuotaNames, name);
  if (found == kQuotaNames.end()) return std::nullopt;
  return static_cast<QuotaType>(found - kQuotaNames.begin());
}

// A user, a client id, both, or an address. An empty name stands for the default.
struct QuotaEntity {
  std::optional<std::string> user = {};  // without "User:"
  std::optional<std::string> client_id = {};
  std::optional<std::string> ip = {};
  auto operator<=>(const QuotaEntity&) const = default;
};

// One of the three members of an entity, under its name in Kafka's protocol.
struct EntityType {
  std::string_view name;
  std::optional<std::string> QuotaEntity::* member;
};
inline constexpr std::array<EntityType, 3> kEntityTypes = {{{"user", &QuotaEntity::user},
                                                            {"client-id", &QuotaEntity::client_id},
                                                            {"ip", &QuotaEntity::ip}}};

// Returns null for an unknown name.
inline const EntityType* FindEntityType(std::string_view name) {
  const auto* found = std::ranges::find(kEntityTypes, name, &EntityType::name);
  return found == kEntityTypes.end() ? nullptr : found;
}

// "user=alice,client-id=<default>".
inline std::string Describe(const QuotaEntity& entity) {
  std::string out;
  for (const auto& [type, member] : kEntityTypes) {
    const std::optional<std::string>& name = entity.*member;
    if (!name) continue;
    out.append(out.empty() ? "" : ",").append(type).append("=");
    out.append(name->empty() ? "<default>" : *name);
  }
  return out;
}

// Adds the entity to a list of a Kafka message. A request's list views the entity's names.
void AddToMessage(const QuotaEntity& entity, auto& list) {
  for (const auto& [type, member] : kEntityTypes) {
    const std::optional<std::string>& name = entity.*member;
    if (!name) continue;
    auto& added = list.emplace_back();
    added.entity_type = type;
    added.entity_name.reset();
    if (!name->empty()) added.entity_name = *name;
  }
}

struct QuotaKey {
  QuotaEntity entity;
  QuotaType type = QuotaType::kProduce;
  auto operator<=>(const QuotaKey&) const = default;
};

// The record that sets a quota.
struct QuotaSet {
  QuotaKey key;
  std::optional<double> value = {};  // above 0; none removes the quota
  bool operator==(const QuotaSet&) const = default;
};

}  // namespace kronika::metadata
