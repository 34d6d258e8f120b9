// ScrubRecord: what the scrubber has to know after a restart: how far its passes are, and which
// replicas it found to be damaged or to differ.
//
// In the store under `scrub` (docs/internals/formats.md). Nothing else
// depends on it: without it the passes begin anew.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "raft/core/types.h"

namespace kronika::broker {

inline constexpr std::string_view kScrubKey = "scrub";

struct Difference {
  Incarnation own;
  raft::ReplicaId peer;
  std::int64_t offset = 0;
  bool operator==(const Difference&) const = default;
};

struct ScrubRecord {
  static constexpr std::size_t kGroupsMax = 1000;  // of each kind
  // Wall times.
  std::int64_t began_ms = 0;     // the last pass; 0: none has
  std::int64_t whole_ms = 0;     // the last one ended; before that, the first start
  std::optional<GroupId> next;   // of the pass that is under way
  std::vector<GroupId> damaged;  // and not repaired
  std::map<GroupId, Difference> differences;
  bool operator==(const ScrubRecord&) const = default;
};

std::string Encode(const ScrubRecord& record);
// kCorruption.
Result<ScrubRecord> DecodeScrubRecord(Bytes bytes);

}  // namespace kronika::broker
