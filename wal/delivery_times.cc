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

bool HasSoundDeliveryTimes(const RecordView& record, const RecordRules::Delivery& rules) {
  const auto times = ParseDeliveryTimes(ParseHeaders(record));
  if (!times) return false;
  if (rules.retention_ms < 0 || times->deliver_at_ms <= rules.now_ms) return true;
  const bool is_older =
      rules.ages_by_own_time && record.timestamp >= 0 && record.timestamp < rules.now_ms;
  return times->deliver_at_ms - (is_older ? record.timestamp : rules.now_ms) <= rules.retention_ms;
}

}  // namespace kronika::wal
