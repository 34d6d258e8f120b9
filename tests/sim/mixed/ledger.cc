// See ledger.h.
#include "tests/sim/mixed/ledger.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/parse_number.h"

namespace kronika::sim {

namespace {

// What may have been appended behind one record.
struct LaterWrites {
  std::int64_t bytes = 0;
  bool has_its_key = false;
};

LaterWrites FindLaterWrites(std::span<const LedgerWrite> writes, std::size_t place,
                            std::int64_t until_ms) {
  LaterWrites out;
  for (std::size_t i = 0; i < writes.size() && writes[i].sent_ms <= until_ms; ++i) {
    if (i <= place && writes[i].is_answered) continue;
    out.bytes += writes[i].batch_bytes;
    out.has_its_key = out.has_its_key || writes[i].key == writes[place].key;
  }
  return out;
}

// The default of retention.ms is longer than any run.
bool ReachesLimit(std::int64_t amount, std::string_view limit) {
  const std::int64_t number = ParseWhole<std::int64_t>(limit).value_or(-1);
  return number >= 0 && amount >= number;
}

}  // namespace

std::string_view ConfigHistory::Period::Value(std::string_view name) const {
  const auto found = std::ranges::find(values, name, &metadata::ConfigValue::name);
  return found == values.end() ? std::string_view() : found->value;
}

void ConfigHistory::Observe(std::span<const metadata::ConfigValue> values, std::int64_t now_ms) {
  if (!periods.empty() && std::ranges::equal(periods.back().values, values)) return;
  if (!periods.empty()) periods.back().until_ms = now_ms;
  periods.push_back({.values = {values.begin(), values.end()}, .from_ms = now_ms});
}

std::string ConfigHistory::DescribeSince(std::int64_t time_ms) const {
  std::string out;
  for (const Period& period : periods) {
    if (period.until_ms < time_ms) continue;
    out += fmt::format("\n  configs from {:+} ms on:", period.from_ms - time_ms);
    for (const auto& [name, value] : period.values) out += fmt::format(" {}={}", name, value);
  }
  return out;
}

bool Ledger::MayBeGone(std::int64_t offset, std::int64_t now_ms,
                       std::int64_t clock_error_ms) const {
  const std::size_t place = acknowledged.at(offset);
  const std::int64_t sent_ms = writes[place].sent_ms;
  return std::ranges::any_of(configs.periods, [&](const ConfigHistory::Period& period) {
    if (period.until_ms < sent_ms) return false;
    const std::string_view policy = period.Value("cleanup.policy");
    if (policy.contains("compact") && FindLaterWrites(writes, place, period.until_ms).has_its_key)
      return true;
    if (policy == "compact") return false;
    const std::int64_t last_ms =
        std::min(period.until_ms, now_ms - kConfirmationCountsMs) + kConfirmationCountsMs;
    // One clock may date the record, and another one judge its age.
    return ReachesLimit(last_ms - sent_ms + 2 * clock_error_ms, period.Value("retention.ms")) ||
           ReachesLimit(FindLaterWrites(writes, place, last_ms).bytes,
                        period.Value("retention.bytes"));
  });
}

}  // namespace kronika::sim
