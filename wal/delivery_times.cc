// See delivery_times.h.
#include "wal/delivery_times.h"

#include <charconv>

namespace kronika::wal {

std::optional<DeliveryTimes> ParseDeliveryTimes(std::span<const RecordHeader> headers) {
  DeliveryTimes out;
  for (const auto& [key, value] : headers) {
    if (key != kDeliverAtHeader && key != kExpiresAtHeader) continue;
    std::int64_t& time_ms = key == kDeliverAtHeader ? out.deliver_at_ms : out.expires_at_ms;
    const std::string_view text = AsText(value.value_or(Bytes()));
    const auto [end, error] = std::from_chars(text.begin(), text.end(), time_ms);
    if (error != std::errc() || end != text.end() || time_ms < 0) return std::nullopt;
  }
  return out;
}

}  // namespace kronika::wal
