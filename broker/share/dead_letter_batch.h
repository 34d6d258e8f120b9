// The batch of dead letters for some records of a partition.
//
// Pure; any thread. It decompresses, so it belongs beside the loop. Source: KIP-1191.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/share/read_window.h"
#include "broker/share/share_environment.h"

namespace kronika::broker {

struct DeadLetterOrder {
  DeadLetterRoute route;
  std::string group;
  std::int64_t wall_ms = 0;
  Term term = {};  // of the leader; no record of the order has a higher leader epoch
  std::int64_t count_max = 1;
  std::vector<RangeMap<Unfinished>::Part> records = {};  // ascending; not empty
  // With it, the letters have key, value and headers of their records. It covers the first record.
  std::optional<ReadWindow> originals = std::nullopt;
};

struct DeadLetterBatch {
  Slice bytes;
  std::vector<OffsetRange> records = {};  // a front part of the order's; not empty
  std::int64_t count = 0;
  // Letters whose record is too large for the target, or was compacted away.
  std::int64_t without_record = 0;
};

DeadLetterBatch BuildDeadLetters(const DeadLetterOrder& order);

}  // namespace kronika::broker
