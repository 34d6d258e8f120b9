// What share groups did with the records of the partitions that one shard leads; for metrics.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/ids.h"

namespace kronika::broker {

// Of records, but for the last two.
struct ShareCounts {
  std::int64_t delivered = 0;
  std::int64_t accepted = 0;
  std::int64_t released = 0;  // by their member, with its session, or with an unsent answer
  std::int64_t rejected = 0;
  std::int64_t lock_expired = 0;
  std::int64_t exhausted = 0;
  std::int64_t delayed = 0;  // by back-off, or by their header
  std::int64_t expired = 0;
  std::int64_t filtered = 0;
  std::int64_t deleted_unfinished = 0;
  std::int64_t dead_letters = 0;
  std::int64_t dead_letters_without_record = 0;  // although it was to be copied
  // Of now.
  std::int64_t locked = 0;
  std::int64_t waiting = 0;
  std::int64_t dead_letters_due = 0;
  std::int64_t stopped_cursors = 0;       // at the bound of unfinished records
  std::int64_t dead_letter_failures = 0;  // attempts
};

// Why dead letters have not been written for some seconds, by partition and share group.
using StuckDeadLetters = std::map<std::pair<GroupId, std::string>, std::string>;

// What the health warning needs of those.
struct StuckDeadLetterSummary {
  static constexpr std::size_t kLinesMax = 3;

  std::size_t count = 0;
  StuckDeadLetters first = {};  // each shard names up to kLinesMax
};

}  // namespace kronika::broker
