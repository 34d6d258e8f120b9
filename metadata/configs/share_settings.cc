// See share_settings.h.
#include "metadata/configs/share_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>

namespace kronika::metadata {
namespace {

constexpr std::string_view kStartConfig = "share.auto.offset.reset";
constexpr std::string_view kFilterConfig = "kronika.share.filter";
constexpr std::size_t kFilterBytesMax = 1024;

std::string_view OwnOrDefault(std::span<const ConfigValue> own, std::string_view name) {
  const auto set = std::ranges::find(own, name, &ConfigValue::name);
  return set != own.end() ? set->value : FindConfig(GroupConfigs(), name)->default_value;
}

// ISO 8601 as Java's Duration reads it, without signs: PnDTnHnMn.nS.
std::optional<std::int64_t> ParseDurationMs(std::string_view text) {
  constexpr double kMsMax = 1e15;
  const auto take = [&text](char letter) {
    const bool found = !text.empty() && std::toupper(static_cast<unsigned char>(text[0])) == letter;
    if (found) text.remove_prefix(1);
    return found;
  };
  double sum = 0;
  const auto take_part = [&](char unit, double unit_ms) {
    if (text.empty() || text[0] < '0' || text[0] > '9') return false;
    const std::string_view before = text;
    double count = 0;
    const auto parsed = std::from_chars(text.begin(), text.end(), count, std::chars_format::fixed);
    text = {parsed.ptr, text.end()};
    const bool found = parsed.ec == std::errc() && take(unit);
    if (found) sum += count * unit_ms;
    if (!found) text = before;
    return found;
  };
  if (!take('P')) return std::nullopt;
  bool has_part = take_part('D', 86'400'000);
  if (take('T')) {
    has_part = take_part('H', 3'600'000);
    has_part = take_part('M', 60'000) || has_part;
    has_part = take_part('S', 1'000) || has_part;
  }
  if (!has_part || !text.empty()) return std::nullopt;
  return static_cast<std::int64_t>(std::min(sum, kMsMax));
}

std::optional<ShareStart> ParseStart(std::string_view text) {
  constexpr std::string_view kByDuration = "by_duration:";
  if (text == "latest") return ShareStart{ShareStart::Kind::kLatest};
  if (text == "earliest") return ShareStart{ShareStart::Kind::kEarliest};
  if (!text.starts_with(kByDuration)) return std::nullopt;
  const auto age_ms = ParseDurationMs(text.substr(kByDuration.size()));
  if (!age_ms) return std::nullopt;
  return ShareStart{ShareStart::Kind::kByDuration, *age_ms};
}

std::optional<HeaderFilter> ParseFilter(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == 0 || equals == std::string_view::npos || text.size() > kFilterBytesMax)
    return std::nullopt;
  return HeaderFilter{std::string(text.substr(0, equals)), std::string(text.substr(equals + 1))};
}

}  // namespace

ShareSettings ResolveShareSettings(std::span<const ConfigValue> own,
                                   const BrokerSettings& defaults) {
  const auto text = [own](std::string_view name) { return OwnOrDefault(own, name); };
  const auto own_or = [own](std::string_view name, std::int32_t otherwise) {
    const auto set = std::ranges::find(own, name, &ConfigValue::name);
    return set != own.end() ? static_cast<std::int32_t>(ConfigAsInt(set->value)) : otherwise;
  };
  return {
      .times = {own_or("share.session.timeout.ms", defaults.share_session_timeout_ms),
                own_or("share.heartbeat.interval.ms", defaults.share_heartbeat_interval_ms)},
      .start = ParseStart(text(kStartConfig)).value_or(ShareStart()),
      .read_committed = text("share.isolation.level") == "read_committed",
      .may_renew = ConfigAsBool(text("share.renew.acknowledge.enable")),
      .lock_duration_ms = own_or("share.record.lock.duration.ms", defaults.share_lock_duration_ms),
      .delivery_count_limit =
          own_or("share.delivery.count.limit", defaults.share_delivery_count_limit),
      .record_locks_max =
          own_or("share.partition.max.record.locks", defaults.share_record_locks_max),
      .unfinished_max = ConfigAsInt(text("kronika.share.unfinished.max")),
      .backoff_ms = ConfigAsInt(text("kronika.share.retry.backoff.ms")),
      .backoff_max_ms = ConfigAsInt(text("kronika.share.retry.backoff.max.ms")),
      .delay_ms = ConfigAsInt(text("kronika.share.delay.ms")),
      .ttl_ms = ConfigAsInt(text("kronika.share.ttl.ms")),
      .filter = ParseFilter(text(kFilterConfig)),
      .dead_letter_topic = std::string(text(kDeadLetterTopicConfig)),
      .dead_letters_copy_record = ConfigAsBool(text("errors.deadletterqueue.copy.record.enable"))};
}

Status CheckShareConfigs(std::span<const ConfigValue> own, const BrokerSettings& defaults) {
  const auto refuse = [](std::string text) {
    return Fail(ErrorCode::kInvalidArgument, std::move(text));
  };
  const ShareSettings settings = ResolveShareSettings(own, defaults);
  if (!ParseStart(OwnOrDefault(own, kStartConfig))) {
    return refuse(fmt::format(
        "{} must be latest, earliest, or by_duration: followed by a duration such as P1DT2H",
        kStartConfig));
  }
  if (!settings.filter && !OwnOrDefault(own, kFilterConfig).empty()) {
    return refuse(fmt::format("{} must be a header as name=value, of at most {} bytes",
                              kFilterConfig, kFilterBytesMax));
  }
  const auto [session_ms, heartbeat_ms] = settings.times;
  if (session_ms <= heartbeat_ms) {
    return refuse(fmt::format(
        "share.session.timeout.ms ({}) must be greater than share.heartbeat.interval.ms ({})",
        session_ms, heartbeat_ms));
  }
  if (settings.ttl_ms >= 0 && settings.ttl_ms <= settings.delay_ms) {
    return refuse(
        fmt::format("every record would expire: kronika.share.ttl.ms ({}) must be "
                    "greater than kronika.share.delay.ms ({}), or -1",
                    settings.ttl_ms, settings.delay_ms));
  }
  return {};
}

}  // namespace kronika::metadata
