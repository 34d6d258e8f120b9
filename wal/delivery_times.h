// The headers by which a record says when share groups may get it, in topics that have
// kronika.delivery.headers. Both hold decimal milliseconds since 1970.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "wal/record_reader.h"

namespace kronika::wal {

inline constexpr std::string_view kDeliverAtHeader = "kronika-deliver-at";
inline constexpr std::string_view kExpiresAtHeader = "kronika-expires-at";

struct DeliveryTimes {
  std::int64_t deliver_at_ms = 0;
  std::int64_t expires_at_ms = INT64_MAX;
  bool operator==(const DeliveryTimes&) const = default;
};

// None: one of the two is malformed. Of a repeated header the last one counts.
std::optional<DeliveryTimes> ParseDeliveryTimes(std::span<const RecordHeader> headers);

// Whether a producer may send the record.
bool HasSoundDeliveryTimes(const RecordView& record, const RecordRules::Delivery& rules);

}  // namespace kronika::wal
