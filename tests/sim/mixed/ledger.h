// Ledger: every record that was sent to one partition, and every config that its topic has had. It
// tells whether a record that is gone was allowed to go (safety rule G1).
//
// Plain values; times are those of the true wall clock. A config can end a record only if it was
// still in force after the record was sent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/records.h"

namespace kronika::sim {

// A decision may go by metadata that was confirmed so long ago (decision 0055).
inline constexpr std::int64_t kConfirmationCountsMs = 3000;

// The committed configs of one topic or group, in their order.
struct ConfigHistory {
  struct Period {
    metadata::ConfigValues values;
    std::int64_t from_ms = 0;  // when the first broker had applied them
    std::int64_t until_ms = INT64_MAX;

    // Empty: it is not set.
    std::string_view Value(std::string_view name) const;
  };

  // Takes those of the newest image.
  void Observe(std::span<const metadata::ConfigValue> values, std::int64_t now_ms);
  // Those that were in force at that time or later, a line each.
  std::string DescribeSince(std::int64_t time_ms) const;

  std::vector<Period> periods;
};

struct LedgerWrite {
  std::int64_t sent_ms = 0;
  std::string key;
  std::string value;
  std::int64_t batch_bytes = 0;
  bool is_answered = false;  // else it may be appended behind later writes
};

struct Ledger {
  // Of an acknowledged record. Brokers' clocks may have been wrong by `clock_error_ms`.
  bool MayBeGone(std::int64_t offset, std::int64_t now_ms, std::int64_t clock_error_ms) const;
  std::int64_t end_offset() const {
    return acknowledged.empty() ? 0 : acknowledged.rbegin()->first + 1;
  }

  std::vector<LedgerWrite> writes;                   // one at a time, and none is repeated
  std::map<std::int64_t, std::size_t> acknowledged;  // places in `writes`, by offset
  ConfigHistory configs;
};

}  // namespace kronika::sim
